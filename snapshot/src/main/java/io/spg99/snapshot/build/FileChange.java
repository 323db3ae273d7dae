package io.spg99.snapshot.build;

import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.codec.Blocks;
import java.util.BitSet;
import java.util.List;

/**
 * One file of the next snapshot.
 *
 * @param known   the file in the previous snapshot; an empty one if it is new
 * @param size    its new size in bytes
 * @param written the blocks whose content comes from the data directory. They include all that {@code known} lacks
 */
record FileChange(SnapshotFile known, long size, BitSet written) {

    static FileChange none(SnapshotFile known) {
        return new FileChange(known, known.size(), new BitSet(0));
    }

    static FileChange whole(String path, long size) {
        return of(new SnapshotFile(path, 0, List.of()), size, new BitSet());
    }

    /** @param changed of the blocks that {@code known} has */
    static FileChange of(SnapshotFile known, long size, BitSet changed) {
        int blocks = Blocks.count(size);
        BitSet written = changed.get(0, blocks);
        if (size != known.size()) {
            // A last block that is not full changes with the size, even if it is filled with zeros.
            written.set((int) (Math.min(size, known.size()) / Blocks.SIZE), blocks);
        }
        return new FileChange(known, size, written);
    }

    int blocks() {
        return Blocks.count(size);
    }

    boolean isNone() {
        return size == known.size() && written.isEmpty();
    }

    /** At most this many runs result from it, if no written block is all zeros. */
    long mostRuns() {
        long runs = known.runCount();
        for (int at = written.nextSetBit(0); at >= 0; at = written.nextSetBit(written.nextClearBit(at))) {
            runs += 2;
        }
        return runs;
    }
}
