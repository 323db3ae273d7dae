package io.spg99.compute.pace;

import io.spg99.storage.pageserver.ReplayCost;
import java.time.Duration;

/**
 * A writer's WAL that is in no snapshot.
 *
 * @param beforeCheckpoint the bytes up to the writer's last checkpoint, which the next snapshot can contain
 * @param afterCheckpoint  the later bytes, which need another checkpoint first
 */
public record ReplayLag(ReplayCost cost, long beforeCheckpoint, long afterCheckpoint) {

    static final ReplayLag NONE = new ReplayLag(ReplayCost.ASSUMED, 0, 0);

    /** Returns the time that a recovery would take now. */
    public Duration recovery() {
        return cost.of(beforeCheckpoint + afterCheckpoint);
    }

    /** Returns the part of that time which depends on the WAL, at the cost for which a writer is slowed. */
    double secondsForWal() {
        return cost.cautious().secondsForWal(beforeCheckpoint + afterCheckpoint);
    }
}
