package io.spg99.compute.server;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Wakes the startup process of a {@link Follower} when WAL has arrived, so that PostgreSQL need not look for WAL often.
 * Any thread may call it.
 */
final class ReplayWaker {

    /** The startup process logs this before each pause. */
    private static final Pattern WAITING =
            Pattern.compile("\\[(\\d{1,9})] startup \\w{5} LOG:  waiting for WAL to become available");

    private Optional<LongConsumer> wake = Optional.empty();

    /** The ID of the startup process, if that has paused since the last wake-up. */
    private OptionalLong waiting = OptionalLong.empty();

    /** WAL may arrive between the server's last look and its pause, so only a wake-up clears this. */
    private boolean hasNewWal;

    private volatile boolean hasPaused;

    /** @param signal wakes the process with this ID */
    synchronized void onLaunched(LongConsumer signal) {
        wake = Optional.of(signal);
        wakeIfDue();
    }

    /** Returns true if this line of the server's log announces a pause. */
    boolean onLine(String line) {
        Matcher pause = WAITING.matcher(line);
        if (!pause.lookingAt()) {
            return false;
        }
        onPause(Long.parseLong(pause.group(1)));
        return true;
    }

    private synchronized void onPause(long startup) {
        hasPaused = true;
        waiting = OptionalLong.of(startup);
        wakeIfDue();
    }

    /** Returns true if the server has ever run out of WAL. */
    boolean hasPaused() {
        return hasPaused;
    }

    synchronized void onWal() {
        hasNewWal = true;
        wakeIfDue();
    }

    private void wakeIfDue() {
        if (hasNewWal && waiting.isPresent() && wake.isPresent()) {
            wake.get().accept(waiting.getAsLong());
            waiting = OptionalLong.empty();
            hasNewWal = false;
        }
    }
}
