package io.spg99.client;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Completion in shells. What a shell loads is a few lines that ask this program at each Tab, so that commands, options, and the names
 * of databases on the server in use are always those there are.
 */
final class Completion {

    private static final String ASK = "complete-words";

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
    static Command candidates() {
        return Command.of(ASK, "WORD [ARGS...]", "", call -> {
            List<String> words = Stream.concat(Stream.of(call.argument(0)), call.otherArguments().stream())
                    .toList();
            String last = words.getLast();
            candidates(words.subList(0, words.size() - 1), last, call)
                    .filter(word -> word.startsWith(last))
                    .distinct()
                    .sorted()
                    .forEach(call.caller().out()::println);
        });
    }

    private static Stream<String> candidates(List<String> before, String last, Call call) {
        List<Command> commands = Main.commands();
        Optional<Command> found = new CommandLine(commands).find(before);
        if (found.isEmpty()) {
            return names(commands, before);
        }
        Command command = found.get();
        Optional<Command.Option> open = before.isEmpty() ? Optional.empty() : command.find(before.getLast());
        if (open.isPresent() && !open.get().value().isEmpty()) {
            return open.get().name().equals("--profile")
                    ? Profiles.of(call.caller()).names().stream()
                    : values(open.get().value(), open.get().choices(), last, call);
        }
        if (last.startsWith("-")) {
            return command.allOptions().flatMap(option -> option.names().stream());
        }
        int position = (int) before.stream()
                .skip(command.name().split(" ").length)
                .filter(word -> !word.startsWith("-"))
                .count();
        List<String> arguments = command.argumentNames();
        if (position >= arguments.size()) {
            // A command such as 'nodes' is also a group.
            return names(commands, before);
        }
        String argument = arguments.get(position).replaceAll("[\\[\\]]", "");
        return values(argument, argument.indexOf('|') < 0 ? List.of() : List.of(argument.split("\\|")), last, call);
    }

    /** The next word of those commands that begin so. */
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

    private static Stream<String> values(String kind, List<String> choices, String last, Call call) {
        return switch (kind) {
            case "TENANT" -> tenants(call);
            case "TENANT/DB", "TENANT[/DB]", "PATTERN" -> {
                int slash = last.indexOf('/');
                yield slash < 0
                        ? tenants(call).map(tenant -> tenant + "/")
                        : call.api().all(Api.path("v2", "tenants", last.substring(0, slash), "dbs")).stream()
                                .map(database -> database.at("tenant/name").text());
            }
            case "NODE" -> NodeCommands.nodes(call).stream().map(node -> node.text("name"));
            case "GROUP" -> GroupCommands.groups(call).stream().map(group -> group.text("group"));
            case Size.PLACEHOLDER -> Stream.of(Size.values()).map(Size::name);
            default -> choices.stream();
        };
    }

    private static Stream<String> tenants(Call call) {
        return call.api().all("/v2/tenants").stream().map(tenant -> tenant.text("name"));
    }
}
