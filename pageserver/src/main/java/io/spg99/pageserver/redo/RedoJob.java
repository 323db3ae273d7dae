package io.spg99.pageserver.redo;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.util.List;

/**
 * The WAL of which a snapshot is to be made.
 *
 * @param image key of the timeline's base image
 * @param history lineage up to {@code end}
 * @param end two Safekeepers have the WAL up to here
 * @param sources Safekeepers that serve the WAL
 * @param mayWait nobody waits for the snapshot, so it leaves processors to the commits
 * @param ended the generation has ended, so no further snapshot follows soon
 */
public record RedoJob(
        TimelineBase base,
        String image,
        WalHistory history,
        Lsn end,
        List<WalSource> sources,
        boolean mayWait,
        boolean ended) {

    public RedoJob {
        sources = List.copyOf(sources);
    }

    public RedoJob with(boolean hasEnded) {
        return new RedoJob(base, image, history, end, sources, mayWait, hasEnded);
    }

    RedoJob with(WalHistory lineage) {
        return new RedoJob(base, image, lineage, end, sources, mayWait, ended);
    }
}
