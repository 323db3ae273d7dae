package io.spg99.storage.snapshot;

import io.spg99.storage.patch.BlockPatch;
import java.util.List;

/** The patches of one read. They are fetched together with their bases, and then applied in place. For one thread. */
final class PatchRead {

    /** @param offset where the base of the run's first block is in the result */
    record Patches(SnapshotFile file, SnapshotFile.Run run, int offset) {}

    private final List<Patches> all;
    private final byte[] stored;

    /** Adds the patches to a read that has not begun. */
    PatchRead(List<Patches> all, ScatteredRead read) {
        this.all = all;
        this.stored = new byte[all.stream().mapToInt(some -> some.run().count()).sum() * Blocks.SIZE];
        int at = 0;
        for (Patches some : all) {
            read.want(some.file(), some.run(), stored, at);
            at += some.run().count() * Blocks.SIZE;
        }
    }

    /** Call it when that read has ended. */
    void applyTo(byte[] result) throws CorruptSnapshotException {
        byte[] base = new byte[Math.min(stored.length, Blocks.SIZE)];
        int at = 0;
        for (Patches some : all) {
            for (int i = 0; i < some.run().count(); i++, at += Blocks.SIZE) {
                int offset = some.offset() + i * Blocks.SIZE;
                System.arraycopy(result, offset, base, 0, Blocks.SIZE);
                try {
                    BlockPatch.apply(stored, at, base, result, offset);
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
