package io.spg99.snapshot.build;

import io.spg99.snapshot.FileRuns;
import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.RunList;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotFile.Run;
import io.spg99.snapshot.codec.Blocks;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;
import java.util.List;

/** Makes the new runs of one file, and adds its written and compacted blocks to the new layers. For one use. */
final class FileRewrite {

    /** One read of the file takes up to this many written blocks. */
    private static final int BLOCKS_AT_ONCE = 16;

    private final FileRuns old;
    private final Compaction compaction;
    private final NewLayers layers;
    private final RunList runs = new RunList();

    FileRewrite(FileRuns old, Compaction compaction, NewLayers layers) {
        this.old = old;
        this.compaction = compaction;
        this.layers = layers;
    }

    /** Returns the new runs of a file. A file without written blocks need not exist in the data directory. */
    List<Run> apply(FileChange file, DirectoryChanges changes) throws IOException {
        String path = file.known().path();
        compaction.begin(file.known(), old);
        BitSet written = file.written();
        int next = 0;
        if (!written.isEmpty()) {
            try (FileChannel channel = FileChannel.open(changes.root().resolve(path), StandardOpenOption.READ)) {
                byte[] bytes = new byte[Math.min(BLOCKS_AT_ONCE, file.blocks()) * Blocks.SIZE];
                for (int at = written.nextSetBit(0); at >= 0; at = written.nextSetBit(next)) {
                    carryOver(file.known(), next, at);
                    next = Math.min(written.nextClearBit(at), at + BLOCKS_AT_ONCE);
                    DirectoryChanges.read(channel, at, next - at, file.size(), bytes);
                    add(bytes, next - at);
                    for (int block = at; block < next; block++) {
                        changes.bases().replace(path, block, bytes, (block - at) * Blocks.SIZE);
                    }
                }
            }
        }
        carryOver(file.known(), next, file.blocks());
        return runs.finish();
    }

    /** Does the same for a patch file. */
    List<Run> apply(FileChange file, NewPatches patches) throws IOException {
        compaction.begin(file.known(), old);
        byte[] patch = new byte[Blocks.SIZE];
        int next = 0;
        for (int at = file.written().nextSetBit(0); at >= 0; at = file.written().nextSetBit(next)) {
            carryOver(file.known(), next, at);
            next = at + 1;
            if (patches.take(file.known(), at, patch)) {
                layers.add(patch, 0, runs);
            } else {
                runs.add(1, SnapshotFile.ZEROS, 0);
            }
        }
        carryOver(file.known(), next, file.blocks());
        return runs.finish();
    }

    private void add(byte[] bytes, int count) throws IOException {
        for (int from = 0; from < count * Blocks.SIZE; from += Blocks.SIZE) {
            if (LayerFormat.isZeros(bytes, from)) {
                runs.add(1, SnapshotFile.ZEROS, 0);
            } else {
                layers.add(bytes, from, runs);
            }
        }
    }

    /** Appends unchanged blocks. They stay where they are, unless compaction copies them. */
    private void carryOver(SnapshotFile file, int from, int to) throws IOException {
        for (Run run : old.of(from, to - from)) {
            int copied = compaction.take(run);
            if (copied > 0) {
                layers.copy(file, run.part(run.first(), run.first() + copied), runs);
            }
            if (copied < run.count()) {
                runs.add(run.count() - copied, run.layer(), run.position() + copied);
            }
        }
    }
}
