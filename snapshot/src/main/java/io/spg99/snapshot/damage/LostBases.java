package io.spg99.snapshot.damage;

import io.spg99.snapshot.FileRuns;
import io.spg99.snapshot.PatchFiles;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.patch.BlockPatch;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The blocks of a damaged layer that are bases of patches in its oldest manifest. They are older than that snapshot, so
 * the caller offers earlier ones until the checksum in each patch has found its base. If the patch is lost too, the
 * base is known only if all earlier snapshots have the same version of the block. For one thread; methods block.
 */
public final class LostBases {

    private record Wanted(SnapshotFile patches, int block) {}

    private final SnapshotReader original;
    private final Path scratch;

    /** The key is the position in the layer. */
    private final Map<Integer, Wanted> wanted = new TreeMap<>();

    private final BitSet found = new BitSet();

    /** The positions whose patch is lost, and for which the scratch file has the only version so far. */
    private final BitSet candidates = new BitSet();

    /** The positions whose patch is lost, and whose block has had several versions, or one that cannot be read. */
    private final BitSet ambiguous = new BitSet();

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
                search(one.getKey(), one.getValue(), versions, file);
            }
        }
        wanted.keySet().removeIf(position -> found.get(position) || ambiguous.get(position));
    }

    /** Call it when the state at every checkpoint has been offered, back to a snapshot from before the layer. */
    public void endSearch() {
        candidates.andNot(ambiguous);
        found.or(candidates);
        wanted.clear();
    }

    private void search(int position, Wanted one, List<SnapshotReader> versions, RandomAccessFile bases)
            throws IOException {
        Optional<byte[]> patch = readIfIntact(original, one.patches(), one.block());
        for (SnapshotReader version : versions) {
            Optional<SnapshotFile> file = version.manifest()
                    .file(PatchFiles.dataPath(one.patches().path()))
                    .filter(data -> one.block() < data.blocks());
            if (file.isEmpty()) {
                continue;
            }
            Optional<byte[]> block = readIfIntact(version, file.get(), one.block());
            if (patch.isEmpty()
                    && (block.isEmpty()
                            || (candidates.get(position) && !Arrays.equals(block.get(), read(bases, position))))) {
                ambiguous.set(position);
            } else if (block.isPresent() && (patch.isEmpty() || BlockPatch.isFor(patch.get(), 0, block.get()))) {
                bases.seek((long) position * Blocks.SIZE);
                bases.write(block.get());
                (patch.isEmpty() ? candidates : found).set(position);
            }
        }
    }

    private static Optional<byte[]> readIfIntact(SnapshotReader reader, SnapshotFile file, int block)
            throws IOException {
        try {
            return Optional.of(reader.block(file, block));
        } catch (CorruptSnapshotException | FileNotFoundException | EOFException e) {
            return Optional.empty();
        }
    }

    private static byte[] read(RandomAccessFile bases, int position) throws IOException {
        byte[] base = new byte[Blocks.SIZE];
        bases.seek((long) position * Blocks.SIZE);
        bases.readFully(base);
        return base;
    }

    Optional<byte[]> at(int position) throws IOException {
        if (!found.get(position)) {
            return Optional.empty();
        }
        try (RandomAccessFile file = new RandomAccessFile(scratch.toFile(), "r")) {
            return Optional.of(read(file, position));
        }
    }
}
