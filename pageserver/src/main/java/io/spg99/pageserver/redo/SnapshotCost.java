package io.spg99.pageserver.redo;

import io.spg99.snapshot.readthrough.RelationFile;
import java.util.BitSet;
import java.util.Collection;

/**
 * What one snapshot costs. All values are bytes.
 *
 * @param wal      the WAL that it covers
 * @param uploaded what it adds to object storage, up to the size of the existing blocks that it changes. New blocks must
 *                 be stored after any gap.
 * @param extent   the parts of the files in which that WAL changes existing blocks, each from the first such block to
 *                 the last. More WAL of the same work changes no more than that.
 */
public record SnapshotCost(long wal, long uploaded, long extent) {

    private static final int FEWEST_PATCHES = 1024;
    private static final int MOST_WAL_FOR_A_PATCH = 2048;

    /**
     * @param changed for each file, the existing blocks that the WAL has changed
     * @param added   the size of all objects that the snapshot has stored
     */
    public static SnapshotCost of(long wal, Collection<BitSet> changed, long added) {
        long extent = changed.stream()
                .filter(file -> !file.isEmpty())
                .mapToLong(file -> file.length() - file.nextSetBit(0))
                .sum();
        return new SnapshotCost(wal, Math.min(added, count(changed) * RelationFile.BLOCK), extent * RelationFile.BLOCK);
    }

    /** Returns whether WAL changes so many existing blocks, and so little in each, that patches pay off. */
    static boolean isScattered(long wal, Collection<BitSet> changed) {
        long blocks = count(changed);
        return blocks >= FEWEST_PATCHES && wal <= blocks * MOST_WAL_FOR_A_PATCH;
    }

    private static long count(Collection<BitSet> blocks) {
        return blocks.stream().mapToLong(BitSet::cardinality).sum();
    }
}
