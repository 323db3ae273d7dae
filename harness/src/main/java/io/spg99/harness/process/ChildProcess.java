package io.spg99.harness.process;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Ends child processes. The limits only detect a hang: a busy machine stays far below them. */
public final class ChildProcess {

    public static final Duration START_LIMIT = Duration.ofMinutes(3);
    public static final Duration STOP_LIMIT = Duration.ofMinutes(2);

    private ChildProcess() {}

    /** Sends SIGTERM and waits as {@link #awaitEnd} does. */
    public static void stop(Process process, String name) {
        process.destroy();
        awaitEnd(process, name);
    }

    /** Sends SIGKILL and waits as {@link #awaitEnd} does. */
    public static void kill(Process process, String name) {
        process.destroyForcibly();
        awaitEnd(process, name);
    }

    /** @throws IllegalStateException if the process hangs or this thread is interrupted; the process is killed then */
    public static void awaitEnd(Process process, String name) {
        if (!awaitOrKill(process, STOP_LIMIT)) {
            throw new IllegalStateException(
                    Thread.currentThread().isInterrupted()
                            ? "interrupted"
                            : name + " did not end: limit=" + STOP_LIMIT + " pid=" + process.pid());
        }
    }

    /** Returns whether the process ended within {@code limit}, and kills it if not. */
    public static boolean awaitOrKill(Process process, Duration limit) {
        try {
            if (process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                return true;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        process.destroyForcibly();
        return false;
    }
}
