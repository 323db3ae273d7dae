package io.spg99.simulation.world;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.MalformedWalException;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.simulation.world.Coverage.Visited;
import io.spg99.storage.safekeeper.TimelineBase;

/**
 * Stands in for object storage and the Pageserver, as far as rule W6 concerns them. From time to time it archives the
 * quorum's WAL and publishes a snapshot, on which the next generation starts.
 */
final class ArchiveSim {

    /**
     * A snapshot on which generations start.
     *
     * @param history the lineage up to {@code position}
     * @param position the end of a record; nothing in the snapshot is newer
     * @param record the beginning of that record; zero if there is none
     */
    record Snapshot(WalHistory history, Lsn position, Lsn record) {

        /** Returns the position from which a start needs WAL. Everything before it is archived. */
        Lsn horizon() {
            return position.segmentStart(GenerationWal.SEGMENT_SIZE);
        }
    }

    private final TimelineBase base;
    private final WalChecker checker;
    private final Coverage coverage;
    private Snapshot newest;

    ArchiveSim(TimelineBase base, WalChecker checker, Coverage coverage) {
        this.base = base;
        this.checker = checker;
        this.coverage = coverage;
        this.newest = new Snapshot(base.history(), base.start(), Lsn.ZERO);
    }

    Snapshot newest() {
        return newest;
    }

    /** A Pageserver was told that the quorum has {@code history} up to {@code end}, and makes a snapshot of it. */
    void publish(WalHistory history, Lsn end) {
        if (!end.isAfter(newest.position())) {
            return;
        }
        checker.archived(history.upTo(end), end);
        WalRecordWalker walker = new WalRecordWalker(
                base.systemIdentifier(), base.segmentSize(), history, newest.position(), newest.record());
        try {
            walker.accept(checker.read(history, newest.position(), end));
        } catch (MalformedWalException e) {
            throw new Violation("one history", "WAL up to " + end + " cannot be replayed: " + e.getMessage(), e);
        }
        if (!walker.recordEnd().equals(end)) {
            throw new Violation("one history", "a quorum position is not where a record ends: " + end);
        }
        newest = new Snapshot(history.upTo(end), end, walker.lastRecord());
        coverage.count(Visited.SNAPSHOTS_PUBLISHED);
    }
}
