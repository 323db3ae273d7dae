package io.spg99.harness.process;

import java.io.IOException;

/** Signals that Java's own process handles do not know. */
public enum ProcessSignal {
    /** Suspends a process. Its connections stay open, but it sends nothing any more. */
    STOP,
    /** Resumes a suspended process. */
    CONT,
    /** Interrupts a process, as Ctrl-C does. */
    INT,
    KILL;

    /** Returns when the signal is sent. It is no error if the process is gone. */
    public void send(long pid) throws IOException {
        Process kill = new ProcessBuilder("kill", "-" + name(), String.valueOf(pid))
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            kill.waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
