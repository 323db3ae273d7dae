package io.spg99.storage.snapshot;

import io.spg99.storage.snapshot.SnapshotFile.Run;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/** Makes the new runs of one file, and adds its written and compacted blocks to the new layers. For one use. */
final class FileRewrite {

    private static final byte[] ZEROS = new byte[Blocks.SIZE];

    private final FileRuns old;
    private final Compaction compaction;
    private final NewLayers layers;
    private final RunList runs = new RunList();

    FileRewrite(FileRuns old, Compaction compaction, NewLayers layers) {
        this.old = old;
        this.compaction = compaction;
        this.layers = layers;
    }

    /** @param root the data directory. A file without written blocks need not exist there */
    List<Run> apply(FileChange file, Path root) throws IOException {
        BitSet written = file.written();
        int next = 0;
        if (!written.isEmpty()) {
            try (FileChannel channel =
                    FileChannel.open(root.resolve(file.known().path()), StandardOpenOption.READ)) {
                byte[] block = new byte[Blocks.SIZE];
                for (int at = written.nextSetBit(0); at >= 0; at = written.nextSetBit(next)) {
                    carryOver(next, at);
                    DirectoryChanges.read(channel, at, file.size(), block);
                    if (Arrays.equals(block, ZEROS)) {
                        runs.add(1, SnapshotFile.ZEROS, 0);
                    } else {
                        layers.add(block, runs);
                    }
                    next = at + 1;
                }
            }
        }
        carryOver(next, file.blocks());
        return runs.finish();
    }

    /** Appends unchanged blocks. They stay where they are, unless compaction copies them. */
    private void carryOver(int from, int to) throws IOException {
        for (Run run : old.of(from, to - from)) {
            int copied = compaction.take(run);
            if (copied > 0) {
                layers.copy(run.part(run.first(), run.first() + copied), runs);
            }
            if (copied < run.count()) {
                runs.add(run.count() - copied, run.layer(), run.position() + copied);
            }
        }
    }
}
