package io.spg99.nodes.pageserver;

import io.spg99.storage.readthrough.RelationFile;
import io.spg99.storage.snapshot.Layer;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;

/**
 * What one snapshot costs. All values are bytes.
 *
 * @param wal      the WAL that it covers
 * @param uploaded what it adds to object storage
 * @param extent   the parts of the files in which that WAL changes existing blocks, each from the first such block to
 *                 the last. More WAL of the same work changes no more than that.
 */
public record SnapshotCost(long wal, long uploaded, long extent) {

    private static final int FEWEST_PATCHES = 1024;
    private static final int MOST_WAL_FOR_A_PATCH = 2048;

    /**
     * Estimates a snapshot that is not made yet. It leaves out new blocks, because they take no more than their WAL.
     *
     * @param changed for each file, the existing blocks that the WAL changes
     * @param layers  those of the previous snapshot, which show how well the blocks compress
     */
    static SnapshotCost estimate(long wal, Collection<BitSet> changed, List<Layer> layers) {
        long storedBlocks = layers.stream().mapToLong(Layer::blocks).sum();
        long bytesPerBlock = layers.stream().mapToLong(Layer::bytes).sum() / Math.max(1, storedBlocks);
        long extent = changed.stream()
                .filter(file -> !file.isEmpty())
                .mapToLong(file -> file.length() - file.nextSetBit(0))
                .sum();
        return new SnapshotCost(wal, count(changed) * bytesPerBlock, extent * RelationFile.BLOCK);
    }

    /** Returns whether WAL changes so many existing blocks, and so little in each, that patches pay off. */
    static boolean isScattered(long wal, Collection<BitSet> changed) {
        long blocks = count(changed);
        return blocks >= FEWEST_PATCHES && wal <= blocks * MOST_WAL_FOR_A_PATCH;
    }

    private static long count(Collection<BitSet> blocks) {
        return blocks.stream().mapToLong(BitSet::cardinality).sum();
    }

    SnapshotCost withUploaded(long bytes) {
        return new SnapshotCost(wal, bytes, extent);
    }
}
