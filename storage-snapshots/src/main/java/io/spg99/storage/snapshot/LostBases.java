package io.spg99.storage.snapshot;

import io.spg99.storage.patch.BlockPatch;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The blocks of a damaged layer that are bases of patches in its oldest manifest. They are older than that snapshot, so
 * the caller offers earlier ones until the checksum in each patch has found its base. For one thread; methods block.
 */
public final class LostBases {

    private record Wanted(SnapshotFile patches, int block) {}

    private final SnapshotReader original;
    private final Path scratch;

    /** By position in the layer. */
    private final Map<Integer, Wanted> wanted = new TreeMap<>();

    private final BitSet found = new BitSet();

    /**
     * @param lost    the positions that no copy of the layer has
     * @param scratch a temporary file for the bases, which the caller deletes
     */
    LostBases(StoredLayer layer, BitSet lost, SnapshotReader original, Path scratch) throws IOException {
        this.original = original;
        this.scratch = scratch;
        for (StoredLayer.Use use : layer.uses(original.manifest())) {
            Optional<SnapshotFile> patches = PatchFiles.of(original.manifest(), use.file());
            if (patches.isEmpty() || use.run().first() < 0) {
                continue;
            }
            FileRuns runs = original.tables().of(patches.get());
            for (int i = 0; i < use.run().count(); i++) {
                int block = use.run().first() + i;
                if (lost.get(use.run().position() + i) && runs.at(block).layer() >= 0) {
                    wanted.put(use.run().position() + i, new Wanted(patches.get(), block));
                }
            }
        }
    }

    public boolean areFound() {
        return wanted.isEmpty();
    }

    /** Takes the bases that an earlier snapshot has, as its blocks or as the bases of its own patches. */
    public void searchIn(SnapshotReader earlier) throws IOException {
        List<SnapshotReader> versions =
                earlier.manifest().hasPatches() ? List.of(earlier.withoutPatches(), earlier) : List.of(earlier);
        try (RandomAccessFile file = new RandomAccessFile(scratch.toFile(), "rw")) {
            for (Map.Entry<Integer, Wanted> one : wanted.entrySet()) {
                int position = one.getKey();
                Optional<byte[]> base = find(one.getValue(), versions);
                if (base.isPresent()) {
                    file.seek((long) position * Blocks.SIZE);
                    file.write(base.get());
                    found.set(position);
                }
            }
        }
        wanted.keySet().removeIf(found::get);
    }

    private Optional<byte[]> find(Wanted one, List<SnapshotReader> versions) throws IOException {
        for (SnapshotReader version : versions) {
            Optional<SnapshotFile> file = version.manifest()
                    .file(PatchFiles.dataPath(one.patches().path()))
                    .filter(data -> one.block() < data.blocks());
            if (file.isEmpty()) {
                continue;
            }
            try {
                byte[] block = version.block(file.get(), one.block());
                if (BlockPatch.isFor(original.block(one.patches(), one.block()), 0, block)) {
                    return Optional.of(block);
                }
            } catch (CorruptSnapshotException | FileNotFoundException | EOFException e) {
                // Another layer is damaged too, and an older snapshot may not need it.
            }
        }
        return Optional.empty();
    }

    Optional<byte[]> at(int position) throws IOException {
        if (!found.get(position)) {
            return Optional.empty();
        }
        byte[] base = new byte[Blocks.SIZE];
        try (RandomAccessFile file = new RandomAccessFile(scratch.toFile(), "r")) {
            file.seek((long) position * Blocks.SIZE);
            file.readFully(base);
        }
        return Optional.of(base);
    }
}
