package io.spg99.pageserver.redo;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** The port through which a Pageserver's actors make snapshots. All methods block, and an interrupt ends them soon. */
public interface SnapshotMaker {

    /**
     * The stored state of a timeline after a run.
     *
     * @param newest may be an older one if no checkpoint followed it; empty if there is none at all
     * @param storedBytes what object storage holds of the timeline, archived WAL included
     * @param liveBytes the part of that which the newest snapshot's layers take
     * @param cost of the snapshot that was made, unless it has very little WAL
     */
    record Result(Optional<Manifest> newest, long storedBytes, Optional<Long> liveBytes, Optional<SnapshotCost> cost) {}

    /** Makes a snapshot at the newest checkpoint of the writers up to {@code job.end()}, and archives their WAL on the way. */
    Result advance(RedoJob job) throws IOException;

    /**
     * Thins the snapshots and deletes the layers that nothing needs, as far as that is safe for any window.
     *
     * @return whether more can be deleted later, because it is not old enough yet or is being read
     */
    boolean collect(TimelineId timeline) throws IOException;

    /** Returns the CPU time of the PostgreSQL server that is making the timeline's snapshot, or zero if none runs. */
    default Duration serverCpu(TimelineId timeline) {
        return Duration.ZERO;
    }

    /** Returns how many blocks have been fetched for that server, or zero if none runs. */
    default long fetchedBlocks(TimelineId timeline) {
        return 0;
    }

    /** Drops what is kept locally for a timeline that is being deleted. */
    default void forget(TimelineId timeline) {}
}
