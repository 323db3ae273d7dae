package io.spg99.base.time;

import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Dates the events that a clock has put in the future. Such an event happened before this process first saw it, so a
 * period that counts from then never ends early. Forgetting one only makes its period begin again. Thread-safe.
 */
public final class FutureStamps {
    private static final int REMEMBERED = 50_000;

    /** The least recently used entry comes first. */
    private final SequencedMap<Instant, Instant> firstSeen = new LinkedHashMap<>();

    /** Returns the stamp itself, unless it is in the future. */
    public synchronized Instant settle(Instant stamp, Instant now) {
        if (!ClusterClock.isAhead(stamp, now)) {
            return stamp;
        }
        Instant seen = Collections.min(List.of(firstSeen.getOrDefault(stamp, now), now));
        firstSeen.putLast(stamp, seen);
        if (firstSeen.size() > REMEMBERED) {
            firstSeen.pollFirstEntry();
        }
        return seen;
    }
}
