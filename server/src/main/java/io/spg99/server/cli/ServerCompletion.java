package io.spg99.server.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Tab completion after a command of the server program. The shell's script comes from the client. */
final class ServerCompletion {

    /** The words that a shell's script puts before those typed so far. */
    static final List<String> ASK = List.of("complete-words", "--");

    private ServerCompletion() {}

    /** Returns the words that {@code last} may become. */
    static Stream<String> of(CommandLine commands, List<String> before, String last) {
        // Bash passes --output=json as three words, and the other shells pass it as one.
        int equals = last.indexOf('=');
        if (last.startsWith("--") && equals > 0) {
            String option = last.substring(0, equals);
            return of(
                            commands,
                            Stream.concat(before.stream(), Stream.of(option)).toList(),
                            last.substring(equals + 1))
                    .map(value -> option + "=" + value);
        }
        String prefix = last.equals("=") ? "" : last;
        String[] words = before.stream().filter(word -> !word.equals("=")).toArray(String[]::new);
        List<CharSequence> found = new ArrayList<>();
        AutoComplete.complete(commands.getCommandSpec(), words, words.length, 0, 0, found);
        // Picocli also offers the options that the help leaves out.
        CommandLine command = commands;
        for (String word : words) {
            command = command.getSubcommands().getOrDefault(word, command);
        }
        List<String> hidden = command.getCommandSpec().options().stream()
                .filter(OptionSpec::hidden)
                .flatMap(option -> Stream.of(option.names()))
                .toList();
        // Options are offered only after a dash, so that the shell offers files where there is no other word.
        return found.stream()
                .map(CharSequence::toString)
                .filter(word -> !hidden.contains(word))
                .filter(word -> word.startsWith("-") == prefix.startsWith("-"))
                .map(word -> word.startsWith("-") ? word : word.toLowerCase(Locale.ROOT))
                .filter(word -> word.startsWith(prefix))
                .distinct()
                .sorted();
    }
}
