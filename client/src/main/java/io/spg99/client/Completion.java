package io.spg99.client;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.api.Profiles;
import io.spg99.client.api.Size;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.CommandLine;
import io.spg99.client.command.Help;
import io.spg99.client.command.access.KeyCommands;
import io.spg99.client.command.cluster.GroupCommands;
import io.spg99.client.command.cluster.NodeCommands;
import io.spg99.client.command.database.DatabaseCommands;
import io.spg99.client.command.monitoring.AwakeDatabases;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Completes command lines in shells. A shell loads a few lines that ask this program at each Tab, so the commands,
 * options and database names are always current.
 */
final class Completion {

    private static final String ASK = "complete-words";

    private static final List<String> NODE_ROLES = List.of("control", "gateway", "compute", "safekeeper", "pageserver");

    private Completion() {}

    static Command command() {
        return Command.of(
                        "completion",
                        "bash|zsh|fish",
                        "Print a tab completion script, for your shell to source.",
                        call -> {
                            String script = script(call.argument(0));
                            call.output()
                                    .text(
                                            script,
                                            Json.object()
                                                    .with("shell", call.argument(0))
                                                    .with("script", script));
                        })
                .examples("bash");
    }

    private static String script(String shell) {
        return switch (shell) {
            case "bash" -> """
                    _spg99() {
                        local IFS=$'\\n' word
                        COMPREPLY=()
                        while read -r word; do
                            COMPREPLY+=("$(printf '%q' "$word")")
                        done < <("${COMP_WORDS[0]/#\\~/$HOME}" complete-words -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
                        [[ ${COMPREPLY[0]} != */ ]] || compopt -o nospace
                    }
                    complete -o default -F _spg99 spg99 ./spg99
                    """;
            case "zsh" -> """
                    #compdef spg99
                    _spg99() {
                        local -a found
                        found=(${(f)"$("${words[1]/#\\~/$HOME}" complete-words -- "${(@)words[2,CURRENT]}" 2>/dev/null)"})
                        compadd -S '' -- ${(M)found:#*/}
                        compadd -- ${found:#*/}
                    }
                    compdef _spg99 spg99
                    """;
            case "fish" -> """
                    function __spg99
                        set -l words (commandline -opc)
                        set -l last (commandline -ct)
                        set -l program $words[1]
                        set -e words[1]
                        $program complete-words -- $words "$last" 2>/dev/null
                    end
                    complete -c spg99 -f -a '(__spg99)'
                    """;
            default -> throw Failure.wrongCall("unknown shell '%s': use bash, zsh or fish".formatted(shell));
        };
    }

    /** The hidden command that the scripts call with the words typed so far. It completes the last one. */
    static Command candidates(Supplier<List<Command>> commands) {
        return Command.of(ASK, "WORD [ARGS...]", "", call -> {
            List<String> words = Stream.concat(Stream.of(call.argument(0)), call.otherArguments().stream())
                    .toList();
            matches(commands.get(), words.subList(0, words.size() - 1), words.getLast(), call)
                    .distinct()
                    .sorted()
                    .forEach(call.caller().out()::println);
        });
    }

    /** Bash passes {@code --state=ready} as three words, and the other shells pass it as one. */
    private static Stream<String> matches(List<Command> commands, List<String> typed, String last, Call call) {
        List<String> before = typed.stream().filter(word -> !word.equals("=")).toList();
        if (last.equals("=")) {
            return candidates(commands, before, "", call);
        }
        int equals = last.indexOf('=');
        if (last.startsWith("--") && equals > 0) {
            String option = last.substring(0, equals);
            return matches(
                            commands,
                            Stream.concat(before.stream(), Stream.of(option)).toList(),
                            last.substring(equals + 1),
                            call)
                    .map(value -> option + "=" + value);
        }
        return candidates(commands, before, last, call).filter(word -> word.startsWith(last));
    }

    private static Stream<String> candidates(List<Command> commands, List<String> typed, String last, Call call) {
        List<String> before = new ArrayList<>(typed);
        List<String> leading = CommandLine.takeCommonOptions(before);
        if (!before.isEmpty() && before.getFirst().equals("help")) {
            before.removeFirst();
        }
        CommandLine line = new CommandLine(commands);
        line.expandLs(before);
        Optional<Command> found = line.find(before);
        if (found.isEmpty() && !before.isEmpty()) {
            return names(commands, before);
        }
        // Without a command, there are only the common options.
        Command command = found.orElseGet(() -> Command.of("", "", "", none -> {}));
        Deque<String> words = new ArrayDeque<>(leading);
        words.addAll(before.subList(found.isEmpty() ? 0 : command.name().split(" ").length, before.size()));
        List<String> arguments = new ArrayList<>();
        List<String> server = List.of();
        while (!words.isEmpty()) {
            String word = words.removeFirst();
            Optional<Command.Option> option =
                    command.find(word).filter(known -> !known.value().isEmpty());
            if (word.equals("--") || (command.passesOn() && !arguments.isEmpty())) {
                return Stream.empty();
            } else if (option.isPresent() && words.isEmpty()) {
                return optionValues(option.get(), arguments, last, new Call(command, server, call.caller()));
            } else if (option.isPresent()) {
                String value = words.removeFirst();
                server = word.equals("--profile") ? List.of(word, value) : server;
            } else if (!word.startsWith("-")) {
                arguments.add(word);
            }
        }
        if (last.startsWith("-")) {
            return Stream.concat(
                    command.allOptions().flatMap(option -> option.names().stream()), Stream.of(Command.JSON));
        }
        // A command such as 'nodes' is also a group.
        Stream<String> verbs = names(commands, before);
        if (arguments.size() >= command.argumentNames().size()) {
            return verbs;
        }
        String argument = command.argumentNames().get(arguments.size()).replaceAll("[\\[\\]]", "");
        return Stream.concat(verbs, values(argument, last, new Call(command, server, call.caller())));
    }

    private static Stream<String> optionValues(Command.Option option, List<String> arguments, String last, Call call) {
        // A list continues after its last comma.
        String listed = last.substring(0, last.lastIndexOf(',') + 1);
        return switch (option.name() + " " + option.value()) {
            case "--profile NAME" -> Profiles.of(call.caller()).names().stream();
            case "--state STATE" -> DatabaseCommands.stateWords();
            case "--can WORDS" ->
                Stream.of((KeyCommands.PERMISSIONS + ", all").split(", ")).map(listed::concat);
            case "--roles WORDS" -> NODE_ROLES.stream().map(listed::concat);
            case "--sort FIGURE" ->
                Stream.of(AwakeDatabases.Order.values())
                        .map(order -> order.name().toLowerCase(Locale.ROOT));
            case "--verify HOW" -> Stream.of("checksums", "counts");
            case "--against DB" ->
                arguments.stream()
                        .limit(1)
                        .flatMap(name -> databases(DatabaseName.parse(name).tenant(), call))
                        .map(database -> database.text("name"));
            default -> values(option.value(), last, call);
        };
    }

    /** Returns the next word of each command that begins with these words. */
    private static Stream<String> names(List<Command> commands, List<String> before) {
        Stream<String> platform = before.isEmpty() ? Help.PLATFORM.stream().map(List::getFirst) : Stream.empty();
        return Stream.concat(
                platform,
                commands.stream()
                        .filter(command -> !command.description().isEmpty())
                        .map(command -> List.of(command.name().split(" ")))
                        .filter(name -> name.size() > before.size()
                                && name.subList(0, before.size()).equals(before))
                        .map(name -> name.get(before.size())));
    }

    private static Stream<String> values(String kind, String last, Call call) {
        return switch (kind) {
            case "TENANT" -> tenants(call);
            case "TENANT/DB", "TENANT[/DB]", "PATTERN" -> {
                int slash = last.indexOf('/');
                yield slash < 0
                        ? tenants(call).map(tenant -> tenant + "/")
                        : databases(last.substring(0, slash), call)
                                .map(database -> database.at("tenant/name").text());
            }
            case "NODE" -> NodeCommands.nodes(call).stream().map(node -> node.text("name"));
            case "GROUP" -> GroupCommands.groups(call).stream().map(group -> group.text("group"));
            case Size.PLACEHOLDER -> Stream.of(Size.values()).map(Size::name);
            default -> kind.contains("|") ? Stream.of(kind.split("\\|")) : Stream.empty();
        };
    }

    private static Stream<Json> databases(String tenant, Call call) {
        return call.api().all(Api.path("v2", "tenants", tenant, "dbs")).stream();
    }

    private static Stream<String> tenants(Call call) {
        return call.api().all("/v2/tenants").stream().map(tenant -> tenant.text("name"));
    }
}
