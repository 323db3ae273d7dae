package io.spg99.safekeeper.store;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Decides whether a Safekeeper that has just started can stand in for another. Until it follows the same writers as the
 * others, commits would wait if one of those failed. It does not know which databases are awake, so it compares its
 * number of writers with those that the others report. Durability does not depend on this. Time is a parameter, in
 * nanoseconds.
 */
final class CatchingUp {

    /** A writer that it cannot follow, whatever the cause, must not keep an operator waiting for ever. */
    static final Duration LIMIT = Duration.ofMinutes(1);

    /** Stores greet each other at least every two seconds, so one that is silent for this long may be gone. */
    private static final Duration FRESH = Duration.ofSeconds(5);

    private record Said(int writers, long at) {}

    /** The last report of each other store. */
    private final Map<String, Said> others = new HashMap<>();

    private final long since;

    /** @param now when it got its seat */
    CatchingUp(long now) {
        this.since = now;
    }

    /**
     * @param writers how many writers the other store follows. If no store reports that, as at the start of an upgrade,
     *     only the time limit applies
     */
    void hear(String store, Optional<Integer> writers, long now) {
        writers.ifPresent(count -> others.put(store, new Said(count, now)));
    }

    /**
     * @param writers the number of writers with which this store has caught up
     */
    boolean isDone(int writers, long now) {
        others.values().removeIf(said -> now - said.at() > FRESH.toNanos());
        return !others.isEmpty() && others.values().stream().allMatch(said -> said.writers() <= writers);
    }

    boolean isOverdue(long now) {
        return now - since > LIMIT.toNanos();
    }
}
