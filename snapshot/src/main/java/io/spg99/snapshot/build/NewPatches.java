package io.spg99.snapshot.build;

import io.spg99.base.thread.Parallel;
import io.spg99.snapshot.FilePart;
import io.spg99.snapshot.FileRuns;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.PatchFiles;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.patch.PatchEncoder;
import io.spg99.snapshot.patch.PatchQueue;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Chooses the written blocks that one snapshot stores as patches, and keeps the {@link PatchFiles} in step with their
 * relations' files. A patch always refers to the last whole version of its block, so a read needs at most one. It grows
 * with each change, until the block is stored whole again. For one caller; methods block.
 */
final class NewPatches implements Closeable {

    /** A patch may take half of what a block takes in its base's layer, within these numbers of bytes. */
    private static final int LEAST_LIMIT = 128;

    private static final int MOST_LIMIT = 1024;

    /** One thread fetches the bases of this many blocks together and makes their patches. 1 MB stays in a CPU's cache. */
    private static final int BLOCKS_OF_A_PART = 128;

    /** The patches of this many parts for each thread wait in memory, at most 4 MB. */
    private static final int PARTS_OF_A_THREAD = 32;

    private final SnapshotReader before;
    private final SnapshotReader bases;
    private final DirectoryChanges changes;
    private final PatchQueue queue;
    private final int threads;

    /** The blocks whose patches are in the queue, by the path of their patch file. */
    private final Map<String, BitSet> queued = new HashMap<>();

    /** Room for the bases of one part each. New memory for every part would cost as much as its comparisons. */
    private final Queue<byte[]> buffers = new ConcurrentLinkedQueue<>();

    /** @param threads how many may make patches at once; the result is the same for any number */
    NewPatches(SnapshotReader before, DirectoryChanges changes, Path scratch, int threads) {
        this.before = before;
        this.bases = before.withoutPatches();
        this.threads = threads;
        this.changes = changes;
        this.queue = new PatchQueue(scratch);
    }

    /**
     * Returns the same changes without the blocks that become patches, and after them the changes of all patch files.
     *
     * @param makesPatches false to store all written blocks whole, which removes their old patches
     */
    List<FileChange> split(List<FileChange> files, boolean makesPatches) throws IOException {
        List<FileChange> data = new ArrayList<>();
        List<FileChange> patches = new ArrayList<>();
        for (FileChange file : files) {
            BitSet patched = makesPatches && mayHavePatches(file) ? encode(file) : new BitSet(0);
            Optional<SnapshotFile> old = PatchFiles.of(before.manifest(), file.known());
            BitSet whole = file.written().get(0, file.blocks());
            whole.andNot(patched);
            changes.bases().invalidate(file.known().path(), file.blocks(), whole);
            if (old.isEmpty() && patched.isEmpty()) {
                data.add(file);
                continue;
            }
            data.add(new FileChange(file.known(), file.size(), whole));
            String path = PatchFiles.pathFor(file.known().path());
            patches.add(old.map(known -> FileChange.of(known, file.size(), file.written()))
                    .orElseGet(() -> FileChange.whole(path, file.size())));
            queued.put(path, patched);
        }
        data.addAll(patches);
        return data;
    }

    /** System catalogs get no patches, so that a start needs no run table. */
    private static boolean mayHavePatches(FileChange file) {
        return !file.written().isEmpty()
                && file.size() % Blocks.SIZE == 0
                && file.known().size() % Blocks.SIZE == 0
                && RelationFile.parse(file.known().path())
                        .filter(relation -> relation.fork() == RelationFile.Fork.MAIN && !relation.isCatalog())
                        .isPresent();
    }

    @SuppressWarnings("ArrayRecordComponent") // patches are never compared
    private record Patch(int block, byte[] bytes) {}

    /** Queues a patch for each written block that has a short one, and returns these blocks. */
    private BitSet encode(FileChange file) throws IOException {
        FileRuns runs = before.tables().of(file.known());
        int[] blocks = file.written().get(0, file.known().blocks()).stream()
                .filter(number -> runs.at(number).layer() >= 0)
                .toArray();
        List<int[]> parts = new ArrayList<>();
        for (int first = 0; first < blocks.length; first += BLOCKS_OF_A_PART) {
            parts.add(Arrays.copyOfRange(blocks, first, Math.min(blocks.length, first + BLOCKS_OF_A_PART)));
        }
        BitSet patched = new BitSet();
        for (int first = 0; first < parts.size(); first += threads * PARTS_OF_A_THREAD) {
            List<int[]> some = parts.subList(first, Math.min(parts.size(), first + threads * PARTS_OF_A_THREAD));
            for (List<Patch> patches : Parallel.map(some, threads, part -> encode(file, runs, part))) {
                for (Patch patch : patches) {
                    queue.add(patch.bytes());
                    patched.set(patch.block());
                }
            }
        }
        return patched;
    }

    private List<Patch> encode(FileChange file, FileRuns runs, int[] blocks) throws IOException {
        List<Patch> patches = new ArrayList<>();
        PatchEncoder encoder = new PatchEncoder();
        byte[] block = new byte[Blocks.SIZE];
        String path = file.known().path();
        try (FileChannel channel = FileChannel.open(changes.root().resolve(path), StandardOpenOption.READ)) {
            readBases(file.known(), blocks, (number, base) -> {
                DirectoryChanges.read(channel, number, 1, file.size(), block);
                changes.observer().observe(path, number, block);
                encoder.encode(base, block, limit(runs.at(number)))
                        .ifPresent(patch -> patches.add(new Patch(number, patch)));
            });
        }
        patches.sort(Comparator.comparingInt(Patch::block));
        return patches;
    }

    @FunctionalInterface
    private interface BaseSink {
        void accept(int block, byte[] base) throws IOException;
    }

    /** Passes on the bases that the cache has, and then fetches the others. */
    private void readBases(SnapshotFile file, int[] blocks, BaseSink sink) throws IOException {
        byte[] base = new byte[Blocks.SIZE];
        List<FilePart> missing = new ArrayList<>();
        for (int number : blocks) {
            if (changes.bases().read(file.path(), number, base)) {
                sink.accept(number, base);
            } else {
                missing.add(new FilePart(file, number, 1));
            }
        }
        if (missing.isEmpty()) {
            return;
        }
        byte[] buffer = Objects.requireNonNullElseGet(buffers.poll(), () -> new byte[BLOCKS_OF_A_PART * Blocks.SIZE]);
        bases.readInto(missing, buffer, (part, bytes, offset) -> {
            changes.bases().offer(file.path(), part.first(), bytes, offset);
            System.arraycopy(bytes, offset, base, 0, Blocks.SIZE);
            sink.accept(part.first(), base);
        });
        buffers.add(buffer);
    }

    private int limit(SnapshotFile.Run base) {
        Layer layer = before.manifest().layers().get(base.layer());
        return Math.clamp(layer.bytes() / layer.blocks() / 2, LEAST_LIMIT, MOST_LIMIT);
    }

    /**
     * Puts the new patch of a block into {@code into}, and returns false if it has none. Ask for every written block of
     * the patch files, in the order of {@link #split}.
     */
    boolean take(SnapshotFile patchFile, int block, byte[] into) throws IOException {
        BitSet blocks = queued.get(patchFile.path());
        if (blocks == null || !blocks.get(block)) {
            return false;
        }
        queue.take(into);
        return true;
    }

    @Override
    public void close() throws IOException {
        queue.close();
    }
}
