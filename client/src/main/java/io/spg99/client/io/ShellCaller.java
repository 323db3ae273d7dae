package io.spg99.client.io;

import java.io.Console;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * The environment, the directory and the streams with which the client was called.
 *
 * @param terminal present if input and output are a terminal, so that a user can be asked
 */
public record ShellCaller(
        Map<String, String> environment,
        Path directory,
        InputStream in,
        PrintStream out,
        PrintStream err,
        Optional<Console> terminal) {

    /** An empty variable counts as unset, as users expect when they write {@code SPG99_URL= spg99 …}. */
    public Optional<String> variable(String name) {
        return Optional.ofNullable(environment.get(name)).filter(value -> !value.isEmpty());
    }

    public boolean colours() {
        return terminal.isPresent()
                && variable("NO_COLOR").isEmpty()
                && !variable("TERM").orElse("dumb").equals("dumb");
    }

    /** Prints a message for people. It must never be used for data. */
    public void say(String line) {
        err.println(Cells.message(line));
    }

    /** Returns the directory of the user's settings. */
    public Path settings() {
        Path config = variable("XDG_CONFIG_HOME")
                .map(Path::of)
                .filter(Path::isAbsolute)
                .orElseGet(() -> Path.of(variable("HOME").orElse(System.getProperty("user.home")), ".config"));
        return config.resolve("spg99");
    }
}
