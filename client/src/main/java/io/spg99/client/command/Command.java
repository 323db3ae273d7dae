package io.spg99.client.command;

import io.spg99.client.api.CallingCommand;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One command of the client, with its help text and its action.
 *
 * @param name      one or two words; commands with the same first word form a group
 * @param arguments the names of the arguments, in brackets if optional; {@code [ARGS...]} takes all remaining words,
 *     and {@link #PROGRAM} those after {@code --}
 * @param examples  command lines for the help page, each starting with "spg99"
 */
public record Command(
        String name, String arguments, String description, List<Option> options, List<String> examples, Action action)
        implements CallingCommand {

    public interface Action {
        void run(Call call) throws IOException;
    }

    /**
     * @param names its names; the program looks it up by the last one
     * @param value the name of its value, or empty if it has none; {@code a|b|c} allows only these words
     */
    public record Option(List<String> names, String value, String description) {

        /** The value of an option that can be repeated, although its values may have commas. */
        public static final String PAIR = "NAME=VALUE";

        /** @param form {@code --yes}, {@code --size SIZE} or {@code -f, --file FILE} */
        static Option of(String form, String description) {
            int space = form.lastIndexOf(' ');
            boolean hasValue = space > 0 && form.charAt(space + 1) != '-';
            String names = hasValue ? form.substring(0, space) : form;
            return new Option(List.of(names.split(", ")), hasValue ? form.substring(space + 1) : "", description);
        }

        public String name() {
            return names.getLast();
        }

        /** Returns the allowed values, or an empty list if any value is allowed. */
        public List<String> choices() {
            return value.indexOf('|') < 0 ? List.of() : Arrays.asList(value.split("\\|"));
        }

        /** Returns true if its value is a list with commas, to which a repetition of the option adds. */
        public boolean isList() {
            return value.equals("LIST") || value.equals("WORDS");
        }

        public String form() {
            return String.join(", ", names) + (value.isEmpty() ? "" : " " + value);
        }
    }

    public static final String PROGRAM = "[-- PROGRAM]";

    /** The short form of {@code --output json}. */
    public static final String JSON = "--json";

    /** The options that every command has. */
    static final List<Option> COMMON = List.of(
            Option.of(
                    "-o, --output table|json|yaml", "The output format (default: table); --json is short for -o json."),
            Option.of("--profile NAME", "The server to use, by the name that 'spg99 login' saved."),
            Option.of("-h, --help", "Show this help."));

    public static Command of(String name, String arguments, String description, Action action) {
        return new Command(name, arguments, description, List.of(), List.of(), action);
    }

    public Command option(String form, String text) {
        List<Option> more = new ArrayList<>(options);
        more.add(Option.of(form, text));
        return new Command(name, arguments, description, List.copyOf(more), examples, action);
    }

    /** @param lines what follows the command's name in each example */
    public Command examples(String... lines) {
        List<String> whole = Stream.of(lines)
                .map(line -> ("spg99 " + name + " " + line).strip())
                .toList();
        return new Command(name, arguments, description, options, whole, action);
    }

    /** Returns the name with its arguments, such as {@code db show TENANT/DB}. */
    public String synopsis() {
        return (name + " " + arguments).strip();
    }

    public List<String> argumentNames() {
        String names = arguments.replace(PROGRAM, "").strip();
        return names.isEmpty() ? List.of() : Arrays.asList(names.split(" "));
    }

    /** Returns true if the words after {@code --} are a program with its arguments. */
    boolean runsProgram() {
        return arguments.endsWith(PROGRAM);
    }

    /** Returns true if the words after its first argument belong to another program. */
    public boolean passesOn() {
        return arguments.endsWith("...]");
    }

    /** A command's own option replaces a common one of the same name. */
    public Stream<Option> allOptions() {
        return Stream.concat(
                options.stream(),
                COMMON.stream()
                        .filter(common ->
                                options.stream().noneMatch(own -> own.name().equals(common.name()))));
    }

    @Override
    public boolean has(String option) {
        return find(option).isPresent();
    }

    public Optional<Option> find(String option) {
        return allOptions().filter(known -> known.names().contains(option)).findFirst();
    }
}
