package io.spg99.storage.pageserver;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.StorageMessage;
import java.util.Optional;

/** What a Pageserver answers; see {@link PageserverCommand}. */
public sealed interface PageserverReply extends StorageMessage {

    TimelineId timeline();

    /**
     * The newest snapshot ends at {@code end}.
     *
     * @param horizon     start of the first WAL segment that a start on it needs; everything before that is archived
     * @param storedBytes what object storage holds of the timeline, archived WAL included
     * @param liveBytes   the part of that which the snapshot's layers take
     * @param sharedBytes the size of the snapshot's layers that belong to other timelines
     */
    record Snapshot(
            TimelineId timeline, Lsn end, Lsn horizon, long storedBytes, Optional<Long> liveBytes, long sharedBytes)
            implements PageserverReply {}

    /**
     * The Pageserver is ready for the next snapshot, or is advancing with it. Only this lets a writer be slowed.
     *
     * @param plan present if the asker has named a checkpoint
     */
    record Progress(TimelineId timeline, ReplayCost cost, Optional<SnapshotPlan> plan) implements PageserverReply {}

    record Forgotten(TimelineId timeline) implements PageserverReply {}
}
