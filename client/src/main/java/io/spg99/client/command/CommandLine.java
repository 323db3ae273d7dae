package io.spg99.client.command;

import io.spg99.base.text.Spelling;
import io.spg99.client.io.Failure;
import io.spg99.client.io.ShellCaller;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the command that a command line names, and runs it or prints its help. The client does not use picocli: its
 * class files are too old for the archive of loaded classes, so its parser alone makes {@code db list} a third slower.
 */
public record CommandLine(List<Command> commands) {

    public void run(List<String> given, ShellCaller caller) throws IOException {
        List<String> words = new ArrayList<>(given);
        List<String> before = takeCommonOptions(words);
        boolean help = before.remove("--help") || before.remove("-h");
        if (!words.isEmpty() && words.getFirst().equals("help")) {
            words.removeFirst();
            help = true;
        }
        expandLs(words);
        Optional<Command> found = find(words);
        if (found.isEmpty()) {
            refuseUnknownOptions(before, words.isEmpty());
            if (words.isEmpty()) {
                caller.out().print(Help.all(commands));
            } else {
                onNoCommand(words, help || words.contains("--help") || words.contains("-h"), caller);
            }
            return;
        }
        Command command = found.get();
        List<String> rest = words.subList(command.name().split(" ").length, words.size());
        before.addAll(rest);
        Call call = new Call(command, before, caller);
        if (help || call.has("--help")) {
            caller.out().print(Help.of(command));
            return;
        }
        call.checkArguments();
        call.explainDurations();
        command.action().run(call);
    }

    /** A group such as {@code nodes} is itself the command that lists. */
    public void expandLs(List<String> words) {
        if (words.size() < 2 || !List.of("ls", "list").contains(words.get(1))) {
            return;
        }
        List<String> verbs = verbs(words.getFirst());
        if (verbs.contains("list")) {
            words.set(1, "list");
        } else if (!verbs.isEmpty() && find(words).isPresent()) {
            words.remove(1);
        }
    }

    private List<Command> members(String group) {
        return commands.stream()
                .filter(command -> command.name().startsWith(group + " "))
                .toList();
    }

    private List<String> verbs(String group) {
        return members(group).stream()
                .map(command -> command.name().substring(group.length() + 1))
                .toList();
    }

    /** The second word, as in {@code db psql}, can also be a command by itself. */
    private Failure unknownVerb(String group, String verb) {
        List<String> verbs = verbs(group);
        List<String> inGroup = UsualGuesses.commands(verb).stream()
                .filter(name -> name.startsWith(group + " "))
                .toList();
        if (!inGroup.isEmpty()) {
            return unknownCommand(group + " " + verb, inGroup, "");
        }
        List<String> meant = UsualGuesses.verbs(verb).stream()
                .filter(verbs::contains)
                .findFirst()
                .or(() -> Spelling.nearest(verb, verbs.stream()))
                .map(near -> List.of(group + " " + near))
                .orElseGet(() -> find(List.of(verb)).isPresent() ? List.of(verb) : UsualGuesses.commands(verb));
        return unknownCommand(group + " " + verb, meant, "use one of " + String.join(", ", verbs));
    }

    /** After a mistyped option, its value would be reported as an unknown command. */
    private static void refuseUnknownOptions(List<String> leading, boolean alone) {
        List<String> known = Stream.concat(
                        Command.COMMON.stream().flatMap(option -> option.names().stream()),
                        Stream.of("--version", Command.JSON))
                .toList();
        for (String word : leading) {
            String name = word.replaceFirst("=.*", "");
            if (name.startsWith("-") && !known.contains(name)) {
                Optional<String> meant = Spelling.nearest(name, known.stream()).filter(near -> name.startsWith("--"));
                if (meant.isPresent() || alone) {
                    throw Failure.wrongCall("unknown option %s; %s"
                            .formatted(
                                    name,
                                    meant.map("did you mean %s?"::formatted).orElse("see 'spg99 --help'")));
                }
            }
        }
    }

    /** Prints the help of a group such as {@code db}, or fails with the commands that the user may have meant. */
    private void onNoCommand(List<String> words, boolean help, ShellCaller caller) {
        String group = words.getFirst();
        List<Command> members = members(group);
        if (members.isEmpty()) {
            throw unknownCommand(group, similarTo(group), "'spg99 --help' lists the commands");
        }
        List<String> verbs = verbs(group);
        if (words.size() > 1 && !words.get(1).startsWith("-")) {
            throw unknownVerb(group, words.get(1));
        }
        if (!help) {
            throw Failure.wrongCall("'spg99 %s' needs a command: %s".formatted(group, String.join(", ", verbs)));
        }
        refuseUnknownOptions(words, true);
        caller.out().print(Help.group(group, members));
    }

    /** Returns the commands whose second word this is, such as {@code db show}, or else the nearest first word. */
    private List<String> similarTo(String word) {
        if (!UsualGuesses.commands(word).isEmpty()) {
            return UsualGuesses.commands(word);
        }
        List<String> names = Stream.concat(
                        commands.stream()
                                .filter(command -> !command.description().isEmpty())
                                .map(Command::name),
                        Stream.concat(Help.PLATFORM.stream().map(List::getFirst), Stream.of("help", "--version")))
                .toList();
        List<String> withoutGroup = names.stream()
                .filter(name -> name.endsWith(" " + word)
                        || UsualGuesses.verbs(word).stream().anyMatch(verb -> name.equals("db " + verb)))
                .toList();
        return withoutGroup.isEmpty()
                ? Spelling.nearest(word, names.stream().map(name -> name.replaceFirst(" .*", ""))).stream()
                        .toList()
                : withoutGroup;
    }

    private static Failure unknownCommand(String typed, List<String> meant, String otherwise) {
        String advice = meant.isEmpty()
                ? otherwise
                : meant.stream().collect(Collectors.joining("' or 'spg99 ", "did you mean 'spg99 ", "'?"));
        return Failure.wrongCall("unknown command '%s'; %s".formatted(typed, advice));
    }

    /** The common options may also stand before the command's name. */
    public static List<String> takeCommonOptions(List<String> words) {
        List<String> options = new ArrayList<>();
        while (!words.isEmpty() && words.getFirst().startsWith("-")) {
            String word = words.removeFirst();
            options.add(word);
            boolean takesNext = Command.COMMON.stream()
                    .anyMatch(option ->
                            option.names().contains(word) && !option.value().isEmpty());
            if (takesNext && !words.isEmpty()) {
                options.add(words.removeFirst());
            }
        }
        return options;
    }

    /** Returns the command with the longest name that the words start with. */
    public Optional<Command> find(List<String> words) {
        return commands.stream()
                .filter(command -> {
                    List<String> name = List.of(command.name().split(" "));
                    return words.size() >= name.size()
                            && words.subList(0, name.size()).equals(name);
                })
                .max(Comparator.comparingInt(command -> command.name().length()));
    }
}
