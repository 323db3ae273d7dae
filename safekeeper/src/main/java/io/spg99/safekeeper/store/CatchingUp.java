package io.spg99.safekeeper.store;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Whether a Safekeeper that has started can stand in for another: until it follows the writers that the others follow, commits would wait if
 * one of these went. It does not know itself which databases are awake, so it compares numbers with what the others say. Nothing durable rests
 * on this. Time is a parameter, in nanoseconds.
 */
final class CatchingUp {

    /** A writer that it cannot follow, whatever the cause, must not keep an operator waiting for ever. */
    static final Duration LIMIT = Duration.ofMinutes(1);

    /** Stores greet each other every two seconds at least: one that is silent for longer may be gone. */
    private static final Duration FRESH = Duration.ofSeconds(5);

    private record Said(int writers, long at) {}

    /** By store. */
    private final Map<String, Said> others = new HashMap<>();

    private final long since;

    /** @param now when it got its seat */
    CatchingUp(long now) {
        this.since = now;
    }

    /** @param writers how many another store follows; if none says, as at the beginning of an upgrade, only the limit is left */
    void hear(String store, Optional<Integer> writers, long now) {
        writers.ifPresent(count -> others.put(store, new Said(count, now)));
    }

    /** @param writers how many this one is abreast of */
    boolean isDone(int writers, long now) {
        others.values().removeIf(said -> now - said.at() > FRESH.toNanos());
        return !others.isEmpty() && others.values().stream().allMatch(said -> said.writers() <= writers);
    }

    boolean isOverdue(long now) {
        return now - since > LIMIT.toNanos();
    }
}
