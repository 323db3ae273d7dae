package io.spg99.client;

import io.spg99.client.Command.Option;
import java.io.Console;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A command as it was called, with what it needs to do its work. */
final class Call {

    private static final String DEFAULT_WAIT = "60s";

    private final Command command;
    private final Caller caller;
    private final List<String> arguments = new ArrayList<>();
    private final Map<String, String> options = new HashMap<>();
    private @Nullable Api api;

    /** @throws Failure if it was called wrongly */
    Call(Command command, List<String> words, Caller caller) {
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
            if (onlyArguments || !word.startsWith("-") || word.equals("-")) {
                arguments.add(word);
            } else if (word.equals("--")) {
                onlyArguments = true;
            } else {
                i += option(word, i + 1 < words.size() ? Optional.of(words.get(i + 1)) : Optional.empty());
            }
        }
    }

    /** @return how many more words it took */
    private int option(String word, Optional<String> next) {
        int equals = word.indexOf('=');
        boolean attached = !word.startsWith("--") && word.length() > 2;
        String name = attached ? word.substring(0, 2) : equals > 0 ? word.substring(0, equals) : word;
        Option option = command.find(name)
                .orElseThrow(() -> Failure.wrongCall("%s is unknown here; there are %s"
                        .formatted(
                                name,
                                String.join(
                                        ", ",
                                        command.allOptions().map(Option::name).toList()))));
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
        if (!option.choices().isEmpty() && !option.choices().contains(value)) {
            throw Failure.wrongCall(
                    "%s %s: must be one of %s".formatted(option.name(), value, String.join(", ", option.choices())));
        }
        options.put(option.name(), value);
        return inWord ? 0 : 1;
    }

    /** @throws Failure naming what is missing, too much or wrong, before anything is done */
    void checkArguments() {
        if (has("--timeout")) {
            patience();
        }
        List<String> names = command.argumentNames();
        for (int i = arguments.size(); i < names.size(); i++) {
            if (!names.get(i).startsWith("[")) {
                throw Failure.wrongCall(
                        "%s is missing: spg99 %s %s".formatted(names.get(i), command.name(), command.arguments()));
            }
        }
        if (!command.passesOn() && arguments.size() > names.size()) {
            throw Failure.wrongCall("'%s' is too much: spg99 %s %s"
                    .formatted(arguments.get(names.size()), command.name(), command.arguments())
                    .stripTrailing());
        }
    }

    Command command() {
        return command;
    }

    Caller caller() {
        return caller;
    }

    Api api() {
        Api known = api;
        if (known == null) {
            known = new Api(Server.choose(caller, value("--profile")), command);
            api = known;
        }
        return known;
    }

    Output output() {
        return new Output(caller, value("--output").orElse("table"));
    }

    boolean has(String option) {
        return options.containsKey(option);
    }

    Optional<String> value(String option) {
        return Optional.ofNullable(options.get(option));
    }

    String required(String option) {
        return value(option).orElseThrow(() -> Failure.wrongCall(option + " is missing"));
    }

    String argument(int index) {
        return arguments.get(index);
    }

    Optional<String> optionalArgument(int index) {
        return index < arguments.size() ? Optional.of(arguments.get(index)) : Optional.empty();
    }

    /** All that follows the first one. */
    List<String> otherArguments() {
        return arguments.subList(1, arguments.size());
    }

    DatabaseName database() {
        return DatabaseName.parse(argument(0));
    }

    /** How long {@code --wait} waits. */
    Duration patience() {
        return Durations.parse(value("--timeout").orElse(DEFAULT_WAIT))
                .orElseThrow(() -> Failure.wrongCall("--timeout: " + Durations.RULE));
    }

    /**
     * Before what cannot be taken back.
     *
     * @param question what will be done, to what, on which server
     */
    void confirm(String question) {
        if (has("--yes")) {
            return;
        }
        Console terminal = caller.terminal()
                .orElseThrow(() -> Failure.wrongCall(question + " Say so with --yes: there is no terminal to ask"));
        caller.err().print(Cells.message(question) + " [y/N] ");
        caller.err().flush();
        String answer = terminal.readLine();
        if (answer == null || !answer.strip().toLowerCase(Locale.ROOT).startsWith("y")) {
            throw Failure.failed("nothing was changed");
        }
    }
}
