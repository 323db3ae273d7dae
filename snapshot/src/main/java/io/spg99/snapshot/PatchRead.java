package io.spg99.snapshot;

import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.patch.BlockPatch;
import java.util.ArrayList;
import java.util.List;

/** The patches of one read. They are fetched together with their bases, and then applied in place. For one thread. */
final class PatchRead {

    private record Patches(SnapshotFile file, SnapshotFile.Run run, int offset) {}

    private final List<Patches> all = new ArrayList<>();
    private final ScatteredRead read;

    /** @param read fetches the bases, and has not begun */
    PatchRead(ScatteredRead read) {
        this.read = read;
    }

    /** @param offset where the base of the run's first block is in the result */
    void want(SnapshotFile file, SnapshotFile.Run run, int offset) {
        all.add(new Patches(file, run, offset));
        read.wantPatches(file, run, offset);
    }

    /** Call it when that read has ended. */
    void applyTo(byte[] result) throws CorruptSnapshotException {
        byte[] base = new byte[all.isEmpty() ? 0 : Blocks.SIZE];
        for (Patches some : all) {
            for (int i = 0; i < some.run().count(); i++) {
                int offset = some.offset() + i * Blocks.SIZE;
                System.arraycopy(result, offset, base, 0, Blocks.SIZE);
                try {
                    BlockPatch.apply(read.patchFor(offset), 0, base, result, offset);
                } catch (IllegalArgumentException e) {
                    throw new CorruptSnapshotException(
                            some.file().path(),
                            "block=%d cannot be patched: %s"
                                    .formatted(some.run().first() + i, e.getMessage()));
                }
            }
        }
    }
}
