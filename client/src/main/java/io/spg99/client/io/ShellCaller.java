package io.spg99.client.io;

import java.io.Console;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/**
 * Who called the client, and from where.
 *
 * @param terminal there is somebody to ask: input and output are a terminal
 */
public record ShellCaller(
        Map<String, String> environment,
        Path directory,
        InputStream in,
        PrintStream out,
        PrintStream err,
        Optional<Console> terminal) {

    /** An empty variable counts as none, as users expect who write {@code SPG99_URL= spg99 …}. */
    public Optional<String> variable(String name) {
        return Optional.ofNullable(environment.get(name)).filter(value -> !value.isEmpty());
    }

    public boolean colours() {
        return terminal.isPresent()
                && variable("NO_COLOR").isEmpty()
                && !variable("TERM").orElse("dumb").equals("dumb");
    }

    /** For people only: never data. */
    public void say(String line) {
        err.println(Cells.message(line));
    }

    /** Where users keep their settings. */
    public Path settings() {
        Path config = variable("XDG_CONFIG_HOME")
                .map(Path::of)
                .filter(Path::isAbsolute)
                .orElseGet(() -> Path.of(variable("HOME").orElse(System.getProperty("user.home")), ".config"));
        return config.resolve("spg99");
    }
}
