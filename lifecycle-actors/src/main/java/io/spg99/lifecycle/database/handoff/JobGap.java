package io.spg99.lifecycle.database.handoff;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Finds a moment without a running job for a handoff. Jobs that overlap, or take longer than their period, would never
 * leave a gap. So when the oldest run has ended, no job begins until the others have too. They may take hours, so jobs
 * wait only as long as the handoff has.
 */
final class JobGap {

    /** The time that a handoff gets to begin its freeze after a job that it has waited for. */
    private static final Duration GAP = Duration.ofSeconds(5);

    /** The scheduled job of the oldest run that the writer is running or claiming. */
    private Optional<String> job = Optional.empty();

    /** The handoff has been waiting since this time for a moment without a running job. */
    private Optional<Instant> awaitedSince = Optional.empty();

    /** Until then no job begins, because the handoff is about to use the gap between two runs. */
    private Instant end = Instant.MIN;

    Optional<String> runningJob() {
        return job;
    }

    /** The handoff was postponed because of the running job. */
    void onAwaited(Instant now) {
        awaitedSince = awaitedSince.or(() -> Optional.of(now));
    }

    /** Returns true if the gap that the handoff has waited for begins now. */
    boolean onJobs(Optional<String> running, Instant now) {
        boolean oldestEnded = !running.equals(job);
        job = running;
        if (awaitedSince.isEmpty() || !oldestEnded) {
            return false;
        }
        end = now.plus(GAP);
        if (running.isPresent()) {
            end = end.plus(Duration.between(awaitedSince.get(), now));
            return false;
        }
        awaitedSince = Optional.empty();
        return true;
    }

    boolean holdsJobsBack(Instant now) {
        return now.isBefore(end);
    }

    /** The handoff has ended, so it needs no gap. */
    void release() {
        awaitedSince = Optional.empty();
        end = Instant.MIN;
    }
}
