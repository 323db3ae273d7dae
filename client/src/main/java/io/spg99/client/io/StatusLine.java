package io.spg99.client.io;

import java.io.PrintStream;
import java.time.Duration;

/** Shows the current step of a long command on the standard error stream. */
public final class StatusLine {

    private static final String CLEAR_LINE = "\r\033[K";

    private StatusLine() {}

    /** A terminal has one line that shows the current step. A log gets a line every few seconds. */
    public static Progress progress(ShellCaller caller) {
        if (!caller.colours()) {
            return new Progress(caller::say, caller::say, Duration.ofSeconds(5));
        }
        PrintStream err = caller.err();
        return new Progress(
                line -> {
                    clear(caller);
                    caller.say(line);
                },
                status -> {
                    err.print(CLEAR_LINE + Cells.message(status));
                    err.flush();
                },
                Duration.ofSeconds(1));
    }

    public static void clear(ShellCaller caller) {
        if (caller.colours()) {
            caller.err().print(CLEAR_LINE);
            caller.err().flush();
        }
    }
}
