package io.spg99.client.command;

import io.spg99.base.text.Spelling;
import io.spg99.base.time.Durations;
import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.api.Size;
import io.spg99.client.command.Command.Option;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.io.ShellCaller;
import java.io.Console;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One invocation of a command: its parsed arguments and options, its server and its output. */
public final class Call {

    private final Command command;
    private final ShellCaller caller;
    private final List<String> arguments = new ArrayList<>();
    private final List<String> program = new ArrayList<>();
    private final Map<String, String> options = new HashMap<>();
    private @Nullable Api api;
    private volatile boolean interrupted;

    /** @throws Failure if an option is unknown, has an invalid value, or has two values that cannot be combined */
    public Call(Command command, List<String> words, ShellCaller caller) {
        this.command = command;
        this.caller = caller;
        read(words);
    }

    private void read(List<String> words) {
        boolean onlyArguments = false;
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            if (command.passesOn() && !arguments.isEmpty()) {
                List<String> rest = words.subList(i, words.size());
                arguments.addAll(word.equals("--") ? rest.subList(1, rest.size()) : rest);
                return;
            }
            if (command.runsProgram() && word.equals("--")) {
                program.addAll(words.subList(i + 1, words.size()));
                return;
            }
            if (onlyArguments || !word.startsWith("-") || word.equals("-")) {
                arguments.add(word);
            } else if (word.equals("--")) {
                onlyArguments = true;
            } else {
                i += option(word, i + 1 < words.size() ? Optional.of(words.get(i + 1)) : Optional.empty());
            }
        }
    }

    /** @return the number of following words that the option has consumed */
    private int option(String word, Optional<String> next) {
        if (word.equals(Command.JSON)) {
            return option("--output=json", next);
        }
        int equals = word.indexOf('=');
        boolean attached = !word.startsWith("--") && word.length() > 2;
        String name = attached ? word.substring(0, 2) : equals > 0 ? word.substring(0, equals) : word;
        Option option = command.find(name).orElseThrow(() -> unknownOption(word, name));
        if (option.value().isEmpty()) {
            if (attached || equals > 0) {
                throw Failure.wrongCall(option.name() + " takes no value");
            }
            options.put(option.name(), "");
            return 0;
        }
        boolean inWord = attached || equals > 0;
        String value = inWord
                ? word.substring(attached ? 2 : equals + 1)
                : next.orElseThrow(() -> Failure.wrongCall(option.name() + " needs a value: " + option.value()));
        // The type of a setting knows further spellings, such as true for on.
        if (!option.choices().isEmpty()
                && !option.choices().contains(value)
                && !SettingNames.options().contains(option.name())) {
            throw Failure.wrongCall(
                    "%s %s: must be one of %s".formatted(option.name(), value, String.join(", ", option.choices())));
        }
        options.merge(option.name(), value, (earlier, later) -> combine(option, earlier, later));
        return inWord ? 0 : 1;
    }

    /** The message leaves out the values, because one can be a connection string with a password. */
    private static String combine(Option option, String earlier, String later) {
        if (earlier.equals(later)) {
            return earlier;
        }
        if (option.isList()) {
            return earlier + "," + later;
        }
        if (option.value().equals(Option.PAIR)) {
            return earlier + "\n" + later;
        }
        throw Failure.wrongCall(option.name() + " is given twice with different values; give it once");
    }

    private Failure unknownOption(String word, String name) {
        // "-wait" was read as the option -w with a value.
        String typed = word.matches("-[a-z-]{3,}") ? word : name;
        List<String> known = command.allOptions().map(Option::name).toList();
        Stream<String> forms =
                command.allOptions().flatMap(option -> option.names().stream()).filter(form -> form.startsWith("--"));
        String advice = Spelling.nearest(typed, forms)
                .or(() -> UsualGuesses.options(typed).stream()
                        .filter(known::contains)
                        .findFirst())
                .map(meant -> "did you mean " + meant + "?")
                .orElse("its options are " + String.join(", ", known));
        return Failure.wrongCall("'spg99 %s' has no option %s; %s".formatted(command.name(), typed, advice));
    }

    /** @throws Failure if an argument is missing, unexpected or invalid */
    public void checkArguments() {
        if (has("--timeout")) {
            patience();
        }
        List<String> names = command.argumentNames();
        for (int i = arguments.size(); i < names.size(); i++) {
            if (!names.get(i).startsWith("[")) {
                String choices = names.get(i).equals(Size.PLACEHOLDER) ? ": give " + Size.choices() : "";
                throw Failure.wrongCall("%s is missing%s; %s".formatted(names.get(i), choices, usage()));
            }
        }
        if (!command.passesOn() && arguments.size() > names.size()) {
            throw Failure.wrongCall("unexpected argument '%s'; %s".formatted(arguments.get(names.size()), usage()));
        }
    }

    /** Says how a duration such as {@code 1M} is read. The options for which that could delete data refuse it. */
    void explainDurations() {
        command.options().stream()
                .filter(option -> List.of("TIME", "MOMENT").contains(option.value()))
                .map(Option::name)
                .filter(name ->
                        !List.of("--history-retention", "--expires", "--valid").contains(name))
                .forEach(name -> value(name)
                        .flatMap(text -> Durations.ambiguity(text.replaceFirst("^-|(?i) +ago$", "")))
                        .ifPresent(advice -> say("%s is read as minutes. %s.".formatted(name, advice))));
    }

    private String usage() {
        return command.examples().isEmpty()
                ? "usage: spg99 " + command.synopsis()
                : "for example: " + command.examples().getFirst();
    }

    public Command command() {
        return command;
    }

    public ShellCaller caller() {
        return caller;
    }

    public Api api() {
        Api known = api;
        if (known == null) {
            known = new Api(SignIn.server(this), command);
            api = known;
        }
        return known;
    }

    public String serverUrl() {
        return api().server().url();
    }

    public Map<String, String> environment() {
        return caller.environment();
    }

    public void say(String line) {
        caller.say(line);
    }

    public Output output() {
        return new Output(caller, value("--output").orElse("table"));
    }

    public void printOne(Json object) {
        output().one(object);
    }

    public void printList(List<Json> rows, String... columns) {
        output().list(rows, columns);
    }

    public boolean has(String option) {
        return options.containsKey(option);
    }

    public Optional<String> value(String option) {
        return Optional.ofNullable(options.get(option));
    }

    public String required(String option) {
        return value(option).orElseThrow(() -> Failure.wrongCall(option + " is missing; " + usage()));
    }

    public String argument(int index) {
        return arguments.get(index);
    }

    public Optional<String> optionalArgument(int index) {
        return index < arguments.size() ? Optional.of(arguments.get(index)) : Optional.empty();
    }

    /** Returns the arguments after the first one. */
    public List<String> otherArguments() {
        return arguments.subList(1, arguments.size());
    }

    /** Returns the words after {@code --}, for a command that runs a program. */
    public List<String> program() {
        return program;
    }

    /** Ends the waits of all threads of this call. An interrupt of a thread would also break its clean-up. */
    public void interrupt() {
        interrupted = true;
    }

    public boolean isInterrupted() {
        return interrupted;
    }

    public DatabaseName database() {
        return DatabaseName.parse(argument(0));
    }

    /** Returns what the first argument or {@code --tenant} names, for a command that takes either. */
    public Optional<String> argumentOrTenant() {
        if (has("--tenant") && !arguments.isEmpty()) {
            throw Failure.wrongCall("name the tenant once: as the argument, or with --tenant");
        }
        return optionalArgument(0).or(() -> value("--tenant"));
    }

    /** Returns the value of {@code --limit}, if the call has one. */
    public Optional<Integer> limit(int most) {
        return value("--limit").map(text -> {
            if (!text.matches("[1-9]\\d{0,8}") || Integer.parseInt(text) > most) {
                throw Failure.wrongCall("--limit must be a number from 1 to " + most);
            }
            return Integer.parseInt(text);
        });
    }

    /** Returns how long {@code --wait} waits. */
    public Duration patience() {
        return Durations.parse(value("--timeout").orElse(Watch.defaultLimit(command)))
                .orElseThrow(() -> Failure.wrongCall("--timeout: " + Durations.RULE));
    }

    /**
     * Asks for confirmation of an action that loses data or disturbs clients.
     *
     * @param question what will be done, to what, on which server
     */
    public void confirm(String question) {
        if (has("--yes")) {
            return;
        }
        Console terminal = caller.terminal()
                .orElseThrow(() ->
                        Failure.wrongCall(question + " Confirm with --yes, because there is no terminal for a prompt"));
        caller.err().print(Cells.message(question) + " [y/N] ");
        caller.err().flush();
        String answer = terminal.readLine();
        if (answer == null || !answer.strip().toLowerCase(Locale.ROOT).startsWith("y")) {
            throw Failure.failed("nothing was changed");
        }
    }
}
