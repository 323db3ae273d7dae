package io.spg99.snapshot.build;

import static io.spg99.snapshot.build.SnapshotFixtures.directoryChanges;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodecTest;
import io.spg99.snapshot.MemoryStore;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;

/** A timeline with one table, whose snapshots have scattered updates. */
final class UpdatedTable {

    static final RelationFile FILE = new RelationFile(5, 16400, RelationFile.Fork.MAIN, 0);

    /** A block has so many random bytes, and zeros after them. It takes about as much in a layer as one of pgbench. */
    private static final int DATA = 600;

    private static final int ROW = 24;

    final MemoryStore objects = new MemoryStore();
    final int blocks;

    private final SnapshotStore store = new SnapshotStore(objects, ManifestCodecTest.TIMELINE);
    private final Path root;
    private final SnapshotLimits limits;
    private final Random random;
    private final byte[] content;

    private Manifest newest = new Manifest(
            ManifestCodecTest.TIMELINE, 1, 4 << 20, "image", 2, Lsn.ZERO, Lsn.ZERO, 0, List.of(), List.of(), List.of());

    /** The blocks that the updates have changed, and those that their snapshots have stored, including copies. */
    long changedBlocks;

    long storedBlocks;

    UpdatedTable(Path root, int blocks, SnapshotLimits limits, Random random) throws IOException {
        this.root = root;
        this.blocks = blocks;
        this.limits = limits;
        this.random = random;
        this.content = new byte[blocks * Blocks.SIZE];
        for (int block = 0; block < blocks; block++) {
            change(block, 0, DATA);
        }
        Files.createDirectories(root.resolve("base/5"));
        Files.write(root.resolve(FILE.path()), content);
        snapshot(FileChange.whole(FILE.path(), content.length));
        storedBlocks = 0;
    }

    Manifest newest() {
        return newest;
    }

    byte[] content(int first, int count) {
        return Arrays.copyOfRange(content, first * Blocks.SIZE, (first + count) * Blocks.SIZE);
    }

    /** Changes one row in each of so many blocks, and makes a snapshot. A block is stored whole after about ten. */
    void update(int count) throws IOException {
        BitSet written = new BitSet();
        random.ints(0, blocks).distinct().limit(count).forEach(written::set);
        try (RandomAccessFile file =
                new RandomAccessFile(root.resolve(FILE.path()).toFile(), "rw")) {
            for (int block : written.stream().toArray()) {
                change(block, ROW * random.nextInt(DATA / ROW), ROW);
                file.seek((long) block * Blocks.SIZE);
                file.write(content, block * Blocks.SIZE, DATA);
            }
        }
        changedBlocks += count;
        snapshot(FileChange.of(newest.file(FILE.path()).orElseThrow(), content.length, written));
    }

    private void change(int block, int offset, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        System.arraycopy(bytes, 0, content, block * Blocks.SIZE + offset, length);
    }

    private void snapshot(FileChange change) throws IOException {
        Lsn end = newest.end().plus(100);
        long now = newest.madeAtMillis() + 1;
        Clock clock = Clock.fixed(Instant.ofEpochMilli(now), ZoneOffset.UTC);
        newest = new SnapshotBuilder(
                        store,
                        new SnapshotReader(store, newest, root),
                        directoryChanges(root, List.of("base", "base/5"), List.of(change)),
                        new SnapshotBuilder.Target(2, end, end, clock, random.nextLong(), ManifestFormat.WITH_PATCHES),
                        root.resolve("scratch"),
                        limits)
                .build();
        storedBlocks += newest.layers().stream()
                .filter(layer -> Layer.madeAtMillis(layer.name()) == now)
                .mapToLong(Layer::blocks)
                .sum();
    }
}
