package io.spg99.snapshot;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.WalBlocks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the blocks that recovery will read, before PostgreSQL asks for them. The WAL names these blocks. PostgreSQL
 * itself looks ahead only a few hundred blocks, in the order of the WAL, which is random for the layers. So each block
 * would cost either a write of all eight blocks of its group, or another decompression of that group.
 */
public final class RecoveryReadAhead {

    private static final Logger LOG = LoggerFactory.getLogger(RecoveryReadAhead.class);

    /** Up to this many bytes of WAL, a search for the changed blocks takes longer than it saves. */
    public static final long LITTLE_WAL = 128 << 10;

    private RecoveryReadAhead() {}

    /**
     * Starts the fetches, and does not block. A block that cannot be fetched now is fetched when PostgreSQL reads it.
     *
     * @param snapshot the snapshot that {@code agent} reads
     * @param wal the directory in which recovery finds the WAL; the search ends at a file that is gone meanwhile
     * @param redo where recovery begins
     * @param most the most bytes to fetch
     * @param blocking runs the blocking work
     */
    public static void start(
            SnapshotReader snapshot, ReadThrough agent, PgWalDirectory wal, Lsn redo, long most, Executor blocking) {
        // Each short generation may change other blocks, and each block could cost a round trip.
        boolean hasLaterGeneration =
                wal.history().upTo(wal.end()).last().begin().isAfter(redo);
        if (wal.end().minus(redo) > LITTLE_WAL || hasLaterGeneration) {
            blocking.execute(() -> run(snapshot, agent, () -> WalBlocks.read(wal, redo), most));
        }
    }

    /** Does the same for a caller that has the result of {@link WalBlocks#read} already. */
    public static void start(
            SnapshotReader snapshot,
            ReadThrough agent,
            Map<RelationFile, BitSet> blocks,
            long most,
            Executor blocking) {
        blocking.execute(() -> run(snapshot, agent, () -> blocks, most));
    }

    /** Joins each block with those that follow it in its file, so that one call writes them. */
    static List<BlockRange> joined(List<BlockRange> blocks) {
        List<BlockRange> ranges = new ArrayList<>();
        for (BlockRange next : blocks) {
            BlockRange last = ranges.isEmpty() ? null : ranges.getLast();
            if (last != null
                    && last.first() + last.count() == next.first()
                    && last.file().equals(next.file())) {
                ranges.set(ranges.size() - 1, new BlockRange(last.file(), last.first(), last.count() + next.count()));
            } else {
                ranges.add(next);
            }
        }
        return ranges;
    }

    private static void run(
            SnapshotReader snapshot, ReadThrough agent, Parallel.Task<Map<RelationFile, BitSet>> read, long most) {
        TimelineId timeline = snapshot.manifest().timeline();
        try {
            List<BlockRange> blocks = snapshot.inOrder(read.call());
            long bounded = Math.min(blocks.size(), most / RelationFile.BLOCK);
            agent.foresee(joined(blocks.subList(0, (int) bounded))).exceptionally(e -> {
                LOG.debug("what recovery reads could not be fetched ahead: timeline={}", timeline, e);
                return null;
            });
        } catch (IOException | UncheckedIOException e) {
            LOG.debug("WAL cannot be read ahead: timeline={}", timeline, e);
        }
    }
}
