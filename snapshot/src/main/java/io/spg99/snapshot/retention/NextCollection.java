package io.spg99.snapshot.retention;

import io.spg99.base.time.FutureStamps;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The time of one collection, and the earliest time at which another one could delete more. Not thread-safe. */
public final class NextCollection {

    /** Keeps a caller from repeating a collection without a pause if the grace period is zero. */
    private static final long SHORTEST_WAIT_MILLIS = 1000;

    private final long nowMillis;
    private final long graceMillis;
    private final FutureStamps stamps;
    private long againMillis = Long.MAX_VALUE;

    NextCollection(long nowMillis, Duration grace, FutureStamps stamps) {
        this.stamps = stamps;
        this.nowMillis = nowMillis;
        this.graceMillis = grace.toMillis();
    }

    long nowMillis() {
        return nowMillis;
    }

    /** Returns when an object with this date was made at the latest. The grace period covers a small difference. */
    long settled(long millis) {
        return millis <= graceEnd(nowMillis)
                ? millis
                : stamps.settle(Instant.ofEpochMilli(millis), Instant.ofEpochMilli(nowMillis))
                        .toEpochMilli();
    }

    /** Returns the time after which the grace period is over that began at the given one. */
    long graceEnd(long beginMillis) {
        return beginMillis + graceMillis;
    }

    /** Returns whether this time has passed. If it has not, the next collection is due when it has. */
    boolean hasPassed(long millis) {
        if (millis >= nowMillis) {
            dueAt(millis + 1);
        }
        return millis < nowMillis;
    }

    void dueAt(long millis) {
        againMillis = Math.min(againMillis, millis);
    }

    /** Makes the next collection due soon, because something is kept for a reason that may end at any time. */
    public void poll() {
        pollSince(nowMillis);
    }

    /** Like {@link #poll}, but the intervals double, because the reason may also last while a database sleeps. */
    public void pollSince(long beginMillis) {
        dueAt(nowMillis + Math.max(Math.max(graceMillis, SHORTEST_WAIT_MILLIS), nowMillis - beginMillis));
    }

    /** Returns empty if no later collection could delete more, unless something is written. */
    public Optional<Instant> due() {
        return againMillis == Long.MAX_VALUE ? Optional.empty() : Optional.of(Instant.ofEpochMilli(againMillis));
    }
}
