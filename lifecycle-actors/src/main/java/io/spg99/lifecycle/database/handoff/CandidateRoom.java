package io.spg99.lifecycle.database.handoff;

import io.spg99.compute.capacity.MemoryLedger;
import java.time.Duration;
import java.time.Instant;

/** Remembers how long the candidate of a handoff has been waiting for memory on its node. */
public final class CandidateRoom {

    /** Earlier starts in the queue cannot explain a wait of this length. */
    private static final Duration LONG_WAIT = Duration.ofSeconds(5);

    /** A candidate that waits says so twice a second. */
    private static final Duration SILENCE = Duration.ofSeconds(2);

    private Instant since = Instant.MAX;
    private Instant last = Instant.MIN;

    /** Returns true once the candidate has waited long enough to try another node. */
    boolean onAwaitsRoom(Instant now) {
        since = now.isBefore(since) ? now : since;
        last = now;
        return !now.minus(MemoryLedger.FREEING_TIME).isBefore(since);
    }

    /** Returns true if the candidate has waited for long, and still does. */
    boolean isLacking(Instant now) {
        return now.minus(LONG_WAIT).isAfter(since) && now.minus(SILENCE).isBefore(last);
    }

    void forget() {
        since = Instant.MAX;
        last = Instant.MIN;
    }
}
