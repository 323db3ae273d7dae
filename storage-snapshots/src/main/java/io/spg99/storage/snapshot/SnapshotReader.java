package io.spg99.storage.snapshot;

import io.spg99.storage.readthrough.BlockRange;
import io.spg99.storage.readthrough.RelationFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads blocks of one snapshot. However fragmented they are, a read asks object storage once for the run tables that
 * the node lacks, once for the layer indexes that it lacks, and once for the blocks. Thread-safe; reads block.
 */
public final class SnapshotReader {

    /** A long read is made in batches of this many blocks, 8 MB. */
    private static final int BLOCKS_AT_ONCE = 1024;

    /** A read of one short range keeps its groups, because the next read is likely to continue there. */
    private static final int KEPT_OF_A_RANGE = 2;

    /** Small files share groups, and a start reads some of them twice. */
    static final int KEPT_OF_FILES = OpenLayers.CACHED_GROUPS / 2;

    private final SnapshotStore store;
    private final Manifest manifest;
    private final Path image;
    private final OpenLayers layers;
    private final RunTables tables;
    private final boolean appliesPatches;

    /** @param image files of the base image that the manifest names, unpacked */
    public SnapshotReader(SnapshotStore store, Manifest manifest, Path image) {
        this(store, manifest, image, manifest.hasPatches());
    }

    private SnapshotReader(SnapshotStore store, Manifest manifest, Path image, boolean appliesPatches) {
        this.store = store;
        this.manifest = manifest;
        this.image = image;
        this.layers = new OpenLayers(store, manifest.layers());
        this.tables = new RunTables(store, manifest);
        this.appliesPatches = appliesPatches;
    }

    /** Returns a reader that gives the base of each block that has a patch. */
    SnapshotReader withoutPatches() {
        return appliesPatches ? new SnapshotReader(store, manifest, image, false) : this;
    }

    public Manifest manifest() {
        return manifest;
    }

    Path image() {
        return image;
    }

    RunTables tables() {
        return tables;
    }

    /** Where the blocks of a file are. It loads the file's run table, if it has one. */
    public List<SnapshotFile.Run> runs(SnapshotFile file) throws IOException {
        return new ArrayList<>(tables.of(file).all());
    }

    /** Of another snapshot of the same timeline. */
    public SnapshotReader at(Manifest other) {
        return new SnapshotReader(store, other, image);
    }

    /** Blocks of a file; 0 if the snapshot does not have it. */
    public int blocks(RelationFile file) {
        return manifest.file(file.path()).map(SnapshotFile::blocks).orElse(0);
    }

    /** Receives blocks in order. */
    @FunctionalInterface
    public interface Sink {
        /** @param bytes holds {@code count} blocks from {@code offset} on; not to be kept or changed */
        void accept(int first, int count, byte[] bytes, int offset) throws IOException;
    }

    /**
     * Reads {@code count} blocks of a file from block number {@code first} on, in pieces.
     *
     * @throws CorruptSnapshotException if what is stored is not what was written
     */
    public void read(SnapshotFile file, int first, int count, Sink sink) throws IOException {
        read(
                List.of(new FilePart(file, first, count)),
                (part, bytes, offset) -> sink.accept(part.first(), part.count(), bytes, offset));
    }

    byte[] block(SnapshotFile file, int number) throws IOException {
        return fetch(List.of(new FilePart(file, number, 1)), KEPT_OF_A_RANGE);
    }

    /** Receives parts of files in order. A long part arrives in several pieces. */
    @FunctionalInterface
    interface PartSink {
        /** @param bytes holds the part's blocks from {@code offset} on; not to be kept or changed */
        void accept(FilePart part, byte[] bytes, int offset) throws IOException;
    }

    /** Reads any number of blocks of any files, in batches of bounded size. */
    void read(List<FilePart> parts, PartSink sink) throws IOException {
        List<FilePart> batch = new ArrayList<>();
        int room = BLOCKS_AT_ONCE;
        for (FilePart part : parts) {
            int done = 0;
            while (done < part.count()) {
                int count = Math.min(room, part.count() - done);
                batch.add(new FilePart(part.file(), part.first() + done, count));
                done += count;
                room -= count;
                if (room == 0) {
                    deliver(batch, sink);
                    batch.clear();
                    room = BLOCKS_AT_ONCE;
                }
            }
        }
        deliver(batch, sink);
    }

    private void deliver(List<FilePart> batch, PartSink sink) throws IOException {
        byte[] bytes = fetch(batch, KEPT_OF_FILES);
        int offset = 0;
        for (FilePart part : batch) {
            sink.accept(part, bytes, offset);
            offset += part.count() * Blocks.SIZE;
        }
    }

    /**
     * Reads several ranges, of any files, in their order.
     *
     * @throws CorruptSnapshotException if what is stored is not what was written
     */
    byte[] read(List<BlockRange> ranges) throws IOException {
        List<FilePart> parts = new ArrayList<>(ranges.size());
        for (BlockRange range : ranges) {
            parts.add(new FilePart(file(range), range.first(), range.count()));
        }
        return fetch(parts, parts.size() == 1 ? KEPT_OF_A_RANGE : 0);
    }

    private byte[] fetch(List<FilePart> parts, int keepUpTo) throws IOException {
        byte[] result = new byte
                [Math.multiplyExact(parts.stream().mapToInt(FilePart::count).sum(), Blocks.SIZE)];
        ScatteredRead scattered = scatteredRead(result);
        List<PatchRead.Patches> patches = new ArrayList<>();
        for (Located blocks : locate(parts)) {
            if (blocks.arePatches() && blocks.run().layer() >= 0) {
                patches.add(new PatchRead.Patches(blocks.file(), blocks.run(), blocks.offset()));
            } else if (blocks.run().layer() >= 0) {
                scattered.want(blocks.file(), blocks.run(), blocks.offset());
            } else if (blocks.run().isIn(SnapshotFile.IMAGE)) {
                readImage(blocks.file(), blocks.run(), result, blocks.offset());
            }
        }
        PatchRead patching = new PatchRead(patches, scattered);
        scattered.read(keepUpTo);
        patching.applyTo(result);
        return result;
    }

    ScatteredRead scatteredRead(byte[] result) {
        return new ScatteredRead(store.objects(), layers, result);
    }

    /** @param offset of the run's first block in the result of a read */
    private record Located(SnapshotFile file, SnapshotFile.Run run, int offset, boolean arePatches) {}

    /** @param offset of the part's first block in the result of a read */
    private record Wanted(FilePart part, int offset, boolean arePatches) {}

    /** The runs of these parts in their order, and then those of their patch files. */
    private List<Located> locate(List<FilePart> parts) throws IOException {
        List<Wanted> wanted = new ArrayList<>(parts.size());
        int offset = 0;
        for (FilePart part : parts) {
            wanted.add(new Wanted(part, offset, false));
            offset += part.count() * Blocks.SIZE;
        }
        if (appliesPatches) {
            wanted.addAll(
                    wanted.stream().flatMap(data -> patchesOf(data).stream()).toList());
        }
        List<Located> located = new ArrayList<>();
        tables.forEach(wanted.stream().map(one -> one.part().file()).toList(), (i, runs) -> {
            Wanted one = wanted.get(i);
            FilePart part = one.part();
            for (SnapshotFile.Run run : runs.of(part.first(), part.count())) {
                int at = one.offset() + (run.first() - part.first()) * Blocks.SIZE;
                located.add(new Located(part.file(), run, at, one.arePatches()));
            }
        });
        return located;
    }

    private Optional<Wanted> patchesOf(Wanted data) {
        FilePart part = data.part();
        return PatchFiles.of(manifest, part.file())
                .map(file -> new Wanted(new FilePart(file, part.first(), part.count()), data.offset(), true));
    }

    /** Reads the blocks of these parts that are in layers, and discards them. It does not need the base image. */
    void touch(List<FilePart> parts) throws IOException {
        List<FilePart> stored = locate(parts).stream()
                .filter(blocks -> blocks.run().layer() >= 0 && !blocks.arePatches())
                .map(blocks -> new FilePart(
                        blocks.file(), blocks.run().first(), blocks.run().count()))
                .toList();
        read(stored, (part, bytes, offset) -> {});
    }

    private SnapshotFile file(BlockRange range) throws IOException {
        String path = range.file().path();
        return manifest.file(path).orElseThrow(() -> new IOException("snapshot has no such file: path=" + path));
    }

    /**
     * Returns these blocks one by one, in the order in which they lie in the layers. It leaves out those that the
     * snapshot does not have. It takes some microseconds for each block, and loads the run tables of their files.
     *
     * @throws UncheckedIOException if a run table cannot be read
     */
    public List<BlockRange> inOrder(Map<RelationFile, BitSet> blocks) {
        List<Map.Entry<RelationFile, BitSet>> wanted = new ArrayList<>();
        List<SnapshotFile> files = new ArrayList<>();
        blocks.forEach((relation, numbers) -> manifest.file(relation.path()).ifPresent(file -> {
            wanted.add(Map.entry(relation, numbers.get(0, file.blocks())));
            files.add(file);
        }));
        List<Placed> placed = new ArrayList<>();
        try {
            tables.forEach(
                    files,
                    (i, runs) -> wanted.get(i).getValue().stream().forEach(block -> {
                        SnapshotFile.Run run = runs.at(block);
                        long place = ((long) run.layer() << 32) | (run.position() + block - run.first());
                        placed.add(
                                new Placed(place, new BlockRange(wanted.get(i).getKey(), block, 1)));
                    }));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        placed.sort(Comparator.comparingLong(Placed::place));
        return placed.stream().map(Placed::block).toList();
    }

    private record Placed(long place, BlockRange block) {}

    private void readImage(SnapshotFile file, SnapshotFile.Run run, byte[] result, int offset) throws IOException {
        long start = (long) run.first() * Blocks.SIZE;
        int length = (int) Math.min((long) run.count() * Blocks.SIZE, file.size() - start);
        ByteBuffer into = ByteBuffer.wrap(result, offset, length).slice();
        try (FileChannel channel = FileChannel.open(image.resolve(file.path()), StandardOpenOption.READ)) {
            while (into.hasRemaining()) {
                if (channel.read(into, start + into.position()) < 0) {
                    throw new EOFException("base image lacks a block: image=" + manifest.image() + " path="
                            + file.path() + " block=" + (run.first() + into.position() / Blocks.SIZE));
                }
            }
        }
    }
}
