package io.spg99.client;

import io.spg99.client.transfer.Progress;
import java.io.PrintStream;
import java.time.Duration;

/** Shows the current step of a long command on the standard error stream. */
final class StatusLine {

    private static final String CLEAR_LINE = "\r\033[K";

    private StatusLine() {}

    /** A terminal has one line that shows the current step. A log gets a line every few seconds. */
    static Progress progress(Caller caller) {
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

    static void clear(Caller caller) {
        if (caller.colours()) {
            caller.err().print(CLEAR_LINE);
            caller.err().flush();
        }
    }
}
