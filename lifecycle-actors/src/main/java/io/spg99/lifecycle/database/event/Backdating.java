package io.spg99.lifecycle.database.event;

import io.spg99.base.time.ClusterClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * A note that a writer's clock was behind, so that its commits are younger than their times say.
 *
 * @param by the most by which a commit is dated too early
 * @param at when the note was last renewed, by the cluster's clock
 */
public record Backdating(Duration by, Instant at) {

    private static final Duration RENEWAL = Duration.ofMinutes(1);

    /** Returns a note that covers the commits of a clock that is behind now, and those of the last note. */
    public static Backdating covering(Optional<Backdating> last, Duration behind, Instant now) {
        // The measured error varies a little, which must not cost an event each time.
        Duration most = Collections.max(List.of(
                behind.plus(ClusterClock.TOLERANCE), last.map(Backdating::by).orElse(Duration.ZERO)));
        return last.filter(note -> note.by.compareTo(behind) >= 0 && now.isBefore(note.at.plus(RENEWAL)))
                .orElse(new Backdating(most, now));
    }

    /** The note covers the commits up to this time, which leaves the next note a minute to be persisted. */
    public Instant until() {
        return at.plus(RENEWAL.multipliedBy(2));
    }

    /** A note in the future does not count: the cluster's time was ahead, and this clock was corrected first. */
    public boolean concerns(Instant historyStart, Instant now) {
        return historyStart.isBefore(until()) && !ClusterClock.isAhead(at, now);
    }
}
