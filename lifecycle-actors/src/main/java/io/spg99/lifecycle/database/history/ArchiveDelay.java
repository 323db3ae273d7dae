package io.spg99.lifecycle.database.history;

import io.spg99.base.time.ClusterClock;
import io.spg99.lifecycle.metrics.RoutineCommits;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Decides whether an upload of the system database's WAL waits, because it has only {@link RoutineCommits}. */
final class ArchiveDelay {

    /** The loss of all Safekeepers costs the metrics and usage of about this time. */
    private static final Duration LIMIT = Duration.ofMinutes(1);

    /** The upload after another kind of commit may end before that commit, so the next one does not wait either. */
    private static final Duration CAUTION = Duration.ofSeconds(5);

    private long mark;
    private Instant cautiousUntil = Instant.MIN;
    private Optional<Instant> waitingSince = Optional.empty();

    long mark() {
        return mark;
    }

    /** @param answer empty if the catalog did not answer */
    boolean mayWait(Optional<RoutineCommits.Answer> answer, Instant now) {
        answer.ifPresent(known -> mark = known.mark());
        if (answer.filter(RoutineCommits.Answer::only).isEmpty()) {
            cautiousUntil = now.plus(CAUTION);
        }
        Instant since = waitingSince.orElse(now);
        boolean waits = (now.isAfter(cautiousUntil) || ClusterClock.isAhead(cautiousUntil, now.plus(CAUTION)))
                && !ClusterClock.isAhead(since, now)
                && now.isBefore(since.plus(LIMIT));
        waitingSince = waits ? Optional.of(since) : Optional.empty();
        return waits;
    }
}
