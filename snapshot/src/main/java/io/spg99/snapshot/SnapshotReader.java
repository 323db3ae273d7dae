package io.spg99.snapshot;

import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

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

    /** A read belongs to a scan if it has more blocks than a group, and at least one in so many of those it spans. */
    private static final int SPARSEST_SCAN = 8;

    private final SnapshotStore store;
    private final Manifest manifest;
    private final @Nullable Path image;
    private final OpenLayers layers;
    private final RunTables tables;
    private final boolean appliesPatches;

    /** @param image files of the base image that the manifest names, unpacked */
    public SnapshotReader(SnapshotStore store, Manifest manifest, Path image) {
        this(store, manifest, image, manifest.hasPatches());
    }

    private SnapshotReader(SnapshotStore store, Manifest manifest, @Nullable Path image, boolean appliesPatches) {
        this.store = store;
        this.manifest = manifest;
        this.image = image;
        this.layers = new OpenLayers(store, manifest.layers());
        this.tables = new RunTables(store, manifest);
        this.appliesPatches = appliesPatches;
    }

    /** Returns a reader for files that have no blocks in the base image, such as patch files. */
    public static SnapshotReader withoutImage(SnapshotStore store, Manifest manifest) {
        return new SnapshotReader(store, manifest, null, manifest.hasPatches());
    }

    /** Returns a reader that gives the base of each block that has a patch. */
    public SnapshotReader withoutPatches() {
        return appliesPatches ? new SnapshotReader(store, manifest, image, false) : this;
    }

    public Manifest manifest() {
        return manifest;
    }

    public Path image() {
        if (image == null) {
            throw new IllegalStateException("this reader has no base image: image=" + manifest.image());
        }
        return image;
    }

    public RunTables tables() {
        return tables;
    }

    /** Where the blocks of a file are. It loads the file's run table, if it has one. */
    public List<SnapshotFile.Run> runs(SnapshotFile file) throws IOException {
        return new ArrayList<>(tables.of(file).all());
    }

    /** Returns a reader of another snapshot of the same timeline. */
    public SnapshotReader at(Manifest other) {
        return new SnapshotReader(store, other, image, other.hasPatches());
    }

    /** Returns the number of blocks in a file, or 0 if the snapshot does not have it. */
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

    public byte[] block(SnapshotFile file, int number) throws IOException {
        byte[] block = new byte[Blocks.SIZE];
        fetch(List.of(new FilePart(file, number, 1)), block, KEPT_OF_A_RANGE);
        return block;
    }

    /** Receives parts of files in order. A long part arrives in several pieces. */
    @FunctionalInterface
    public interface PartSink {
        /** @param bytes holds the part's blocks from {@code offset} on; not to be kept or changed */
        void accept(FilePart part, byte[] bytes, int offset) throws IOException;
    }

    /** Reads any number of blocks of any files, in batches of bounded size. */
    public void read(List<FilePart> parts, PartSink sink) throws IOException {
        byte[] bytes = new byte[(int) Math.min(BLOCKS_AT_ONCE, blocksOf(parts)) * Blocks.SIZE];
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
                    deliver(batch, bytes, sink);
                    batch.clear();
                    room = BLOCKS_AT_ONCE;
                }
            }
        }
        deliver(batch, bytes, sink);
    }

    private static long blocksOf(List<FilePart> parts) {
        long blocks = 0;
        for (FilePart part : parts) {
            blocks += part.count();
        }
        return blocks;
    }

    /** Reads parts that fit into the caller's buffer, and keeps none of their groups. */
    public void readInto(List<FilePart> parts, byte[] buffer, PartSink sink) throws IOException {
        fetch(parts, buffer, 0);
        pass(parts, buffer, sink);
    }

    private void deliver(List<FilePart> batch, byte[] bytes, PartSink sink) throws IOException {
        fetch(batch, bytes, KEPT_OF_FILES);
        pass(batch, bytes, sink);
    }

    private static void pass(List<FilePart> batch, byte[] bytes, PartSink sink) throws IOException {
        int offset = 0;
        for (FilePart part : batch) {
            sink.accept(part, bytes, offset);
            offset += part.count() * Blocks.SIZE;
        }
    }

    /**
     * Reads the blocks of these ranges, and offers the cache each block before its patch is applied.
     *
     * @throws CorruptSnapshotException if what is stored is not what was written
     */
    public byte[] read(List<BlockRange> ranges, BaseCache bases) throws IOException {
        List<FilePart> parts = new ArrayList<>(ranges.size());
        RelationFile previous = null;
        for (BlockRange range : ranges) {
            SnapshotFile file = range.file().equals(previous) ? parts.getLast().file() : file(range);
            parts.add(new FilePart(file, range.first(), range.count()));
            previous = range.file();
        }
        byte[] result = new byte[Math.toIntExact(blocksOf(parts) * Blocks.SIZE)];
        PatchRead patches = fetchBases(parts, result, parts.size() == 1 ? KEPT_OF_A_RANGE : 0, isOfScan(parts));
        pass(parts, result, (part, bytes, offset) -> {
            for (int i = 0; i < part.count(); i++) {
                bases.offer(part.file().path(), part.first() + i, bytes, offset + i * Blocks.SIZE);
            }
        });
        patches.applyTo(result);
        return result;
    }

    /** A scan skips the blocks that are local already, so its read can have several parts. */
    private static boolean isOfScan(List<FilePart> parts) {
        long blocks = blocksOf(parts);
        if (blocks <= LayerFormat.GROUP || endOfFile(parts, 0) < parts.size()) {
            return false;
        }
        FilePart last = parts.getLast();
        int span = last.first() + last.count() - parts.getFirst().first();
        return span >= blocks && span <= SPARSEST_SCAN * blocks;
    }

    /** Returns the number of the first part after {@code from} that belongs to another file. */
    private static int endOfFile(List<FilePart> parts, int from) {
        String path = parts.get(from).file().path();
        int end = from + 1;
        while (end < parts.size() && parts.get(end).file().path().equals(path)) {
            end++;
        }
        return end;
    }

    /** @param result gets the blocks from its first byte on, whatever it held before */
    private void fetch(List<FilePart> parts, byte[] result, int keepUpTo) throws IOException {
        fetchBases(parts, result, keepUpTo, false).applyTo(result);
    }

    /** Returns the patches that the result still needs. */
    private PatchRead fetchBases(List<FilePart> parts, byte[] result, int keepUpTo, boolean isOfScan)
            throws IOException {
        ScatteredRead scattered = new ScatteredRead(store.objects(), layers, result, isOfScan);
        PatchRead patches = new PatchRead(scattered);
        locate(parts, (file, run, offset, arePatches) -> {
            if (arePatches) {
                patches.want(file, run, offset);
            } else if (run.layer() >= 0) {
                scattered.want(file, run, offset);
            } else if (run.isIn(SnapshotFile.IMAGE)) {
                readImage(file, run, result, offset);
            } else {
                Arrays.fill(result, offset, offset + run.count() * Blocks.SIZE, (byte) 0);
            }
        });
        scattered.read(keepUpTo);
        return patches;
    }

    public ScatteredRead scatteredRead(byte[] result) {
        return new ScatteredRead(store.objects(), layers, result, false);
    }

    @FunctionalInterface
    private interface RunVisitor {
        /** @param offset of the run's first block in the result of a read */
        void visit(SnapshotFile file, SnapshotFile.Run run, int offset, boolean arePatches) throws IOException;
    }

    /**
     * Consecutive parts of a read that are looked up in one file, which is their own or its patch file.
     *
     * @param offset of their first block in the result
     */
    private record Lookup(SnapshotFile file, List<FilePart> parts, int offset, boolean arePatches) {}

    /** Visits the runs of these parts in their order, and the runs of their patch files that have patches. */
    private void locate(List<FilePart> parts, RunVisitor visitor) throws IOException {
        List<Lookup> lookups = new ArrayList<>();
        long blocks = 0;
        for (int from = 0; from < parts.size(); ) {
            List<FilePart> ofFile = parts.subList(from, endOfFile(parts, from));
            SnapshotFile file = ofFile.getFirst().file();
            int offset = (int) (blocks * Blocks.SIZE);
            lookups.add(new Lookup(file, ofFile, offset, false));
            if (appliesPatches) {
                PatchFiles.of(manifest, file).ifPresent(found -> lookups.add(new Lookup(found, ofFile, offset, true)));
            }
            blocks += blocksOf(ofFile);
            from += ofFile.size();
        }
        tables.forEach(lookups.stream().map(Lookup::file).toList(), (i, runs) -> {
            Lookup lookup = lookups.get(i);
            int offset = lookup.offset();
            for (FilePart part : lookup.parts()) {
                for (SnapshotFile.Run run : runs.of(part.first(), part.count())) {
                    if (!lookup.arePatches() || run.layer() >= 0) {
                        visitor.visit(lookup.file(), run, offset, lookup.arePatches());
                    }
                    offset += run.count() * Blocks.SIZE;
                }
            }
        });
    }

    /** Reads the blocks of these parts that are in layers, and discards them. It does not need the base image. */
    void touch(List<FilePart> parts) throws IOException {
        List<FilePart> stored = new ArrayList<>();
        locate(parts, (file, run, offset, arePatches) -> {
            if (run.layer() >= 0 && !arePatches) {
                stored.add(new FilePart(file, run.first(), run.count()));
            }
        });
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
        Arrays.fill(result, offset + length, offset + run.count() * Blocks.SIZE, (byte) 0);
        ByteBuffer into = ByteBuffer.wrap(result, offset, length).slice();
        try (FileChannel channel = FileChannel.open(image().resolve(file.path()), StandardOpenOption.READ)) {
            while (into.hasRemaining()) {
                if (channel.read(into, start + into.position()) < 0) {
                    throw new EOFException("base image lacks a block: image=" + manifest.image() + " path="
                            + file.path() + " block=" + (run.first() + into.position() / Blocks.SIZE));
                }
            }
        }
    }
}
