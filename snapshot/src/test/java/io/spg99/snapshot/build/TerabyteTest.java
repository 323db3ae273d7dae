package io.spg99.snapshot.build;

import static io.spg99.snapshot.build.SnapshotFixtures.directoryChanges;
import static io.spg99.snapshot.build.SnapshotFixtures.snapshotBlocks;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.CountingStore;
import io.spg99.snapshot.IndexCache;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodecTest;
import io.spg99.snapshot.MemoryStore;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.SoftBasebackup;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts what a generated database of 1 TB costs, of whose blocks 5 % were updated at random. */
@Slow.Storage
class TerabyteTest {

    private static final TimelineBase BASE =
            new TimelineBase(ManifestCodecTest.TIMELINE, 99, 4 << 20, Lsn.parse("0/1000000"), new byte[160]);
    private static final OsUser SELF = new OsUser("self", 0, 0, false);
    private static final RelationFile LARGE = new RelationFile(5, 1_000_000, RelationFile.Fork.MAIN, 0);

    /** About as many as a new database has. */
    private static final int CATALOG_FILES = 1000;

    private static final MemoryStore TEN_MEGABYTES = new MemoryStore();
    private static final MemoryStore TERABYTE = new MemoryStore();

    @TempDir
    static Path root;

    @BeforeAll
    static void generate() throws IOException {
        generate(TEN_MEGABYTES, 10L << 20);
        Manifest large = generate(TERABYTE, 1L << 40);
        assertTrue(large.files().stream().mapToLong(SnapshotFile::runCount).sum() > 12_000_000);
    }

    /** Only the control file has real blocks. */
    private static Manifest generate(MemoryStore objects, long bytes) throws IOException {
        Path data = root.resolve("data");
        Files.createDirectories(data.resolve("global"));
        Files.write(data.resolve(PostgresDirectory.CONTROL), new byte[] {1});
        SnapshotStore store = new SnapshotStore(objects, BASE.timeline());
        Manifest image = new PostgresDirectory.Content(List.of(), Map.of()).imageManifest("image", BASE);
        Manifest real = SnapshotBuilder.build(
                store,
                new SnapshotReader(store, image, root),
                new PostgresDirectory(data),
                new PostgresDirectory.Content(List.of(), Map.of()),
                Optional.empty(),
                target(image),
                root.resolve("scratch"),
                BlockObserver.NONE,
                BaseCache.NONE);
        List<SnapshotFile> files = new ArrayList<>();
        for (int i = 0; i < CATALOG_FILES; i++) {
            files.add(new SnapshotFile(
                    "base/5/" + (2000 + i), Blocks.SIZE, List.of(new SnapshotFile.Run(0, 1, SnapshotFile.IMAGE, 0))));
        }
        files.addAll(real.files());
        Manifest small = new Manifest(
                real.timeline(),
                real.systemIdentifier(),
                real.segmentSize(),
                real.image(),
                real.generation(),
                real.redo(),
                real.end(),
                0,
                real.layers(),
                List.of("base", "base/5", "global"),
                files);
        return GeneratedRelation.addTo(store, small, LARGE, bytes, Seed.get());
    }

    private static SnapshotBuilder.Target target(Manifest before) {
        return new SnapshotBuilder.Target(2, before.end(), before.end().plus(100), Clock.systemUTC(), 1);
    }

    private record Cost(long calls, long bytesRead, long cachedBytes, long allocatedBytes) {}

    private static Cost wake(MemoryStore objects) throws IOException {
        CountingStore counting = new CountingStore(objects);
        IndexCache cache = new IndexCache();
        Path pgdata = Files.createTempDirectory(root, "pgdata");
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long allocated = threads.getCurrentThreadAllocatedBytes();

        SnapshotStore store = new SnapshotStore(counting, BASE.timeline(), cache);
        SnapshotReader reader = new SnapshotReader(store, store.newest().orElseThrow(), root);
        SoftBasebackup laid =
                SoftBasebackup.lay(reader, pgdata, new PostgresDirectory.Content(List.of(), Map.of()), SELF);
        snapshotBlocks(reader, Runnable::run).together(LARGE, 1);

        allocated = threads.getCurrentThreadAllocatedBytes() - allocated;
        assertTrue(laid.sizes().containsKey(LARGE));
        return new Cost(counting.calls.get(), counting.bytesRead.get(), cache.bytes(), allocated);
    }

    @Test
    void givenATerabyte_whenItsSoftBasebackupIsLaid_thenItCostsAboutWhatTenMegabytesCost() throws Exception {
        wake(TEN_MEGABYTES); // Loading classes allocates too.
        Cost small = wake(TEN_MEGABYTES);
        Cost large = wake(TERABYTE);
        System.out.println("[figures] wake of 10 MB: " + small + ", of 1 TB: " + large);

        assertEquals(small.calls(), large.calls());
        assertEquals(small.cachedBytes(), large.cachedBytes(), "no run table is loaded");
        // The manifest names 1,024 more files and 4,400 more layers. The 13 million runs would take 400 MB.
        assertTrue(large.bytesRead() < small.bytesRead() + (128 << 10), large.toString());
        assertTrue(large.allocatedBytes() < small.allocatedBytes() + (8 << 20), large.toString());
    }

    @Test
    void givenATerabyte_whenOneBlockChanges_thenTheSnapshotAndTheCollectionTouchOneTable() throws Exception {
        MemoryStore objects = new MemoryStore();
        for (String key : TERABYTE.list("")) {
            objects.putIfAbsent(key, TERABYTE.content(key));
        }
        CountingStore counting = new CountingStore(objects);
        SnapshotStore store = new SnapshotStore(counting, BASE.timeline());
        Manifest before = store.newest().orElseThrow();
        Path data = root.resolve("changed");
        Files.createDirectories(data.resolve("base/5"));
        try (RandomAccessFile file =
                new RandomAccessFile(data.resolve(LARGE.path()).toFile(), "rw")) {
            file.setLength(Blocks.SIZE);
            file.write(1);
        }
        BitSet firstBlock = BitSet.valueOf(new long[] {1});
        List<FileChange> files = before.files().stream()
                .map(file -> file.path().equals(LARGE.path())
                        ? FileChange.of(file, file.size(), firstBlock)
                        : FileChange.none(file))
                .toList();

        Manifest made = new SnapshotBuilder(
                        store,
                        new SnapshotReader(store, before, root),
                        directoryChanges(data, before.directories(), files),
                        target(before),
                        root.resolve("scratch"),
                        SnapshotLimits.DEFAULT)
                .build();
        assertTrue(store.publish(made, before));

        assertEquals(12, counting.calls.get(), "2 to find the snapshot, 1 table, 5 stores, 4 checks");
        assertEquals(8, counting.namesListed.get(), "twice the manifest, and twice the three new objects");
        assertTrue(counting.bytesWritten.get() < 300_000, "bytes=" + counting.bytesWritten);
        assertEquals(counting.bytesWritten.get(), store.addedBytes());
        SnapshotRetention.collect(store, made.madeAtMillis() + 1, Duration.ZERO);
        assertEquals(1, counting.ranges.size());
    }

    @Test
    void givenACacheSmallerThanTheTables_whenManyAreLoaded_thenItStaysWithinItsCapacity() throws Exception {
        IndexCache cache = new IndexCache(1 << 20);
        SnapshotStore store = new SnapshotStore(TERABYTE, BASE.timeline(), cache);
        SnapshotReader reader = new SnapshotReader(store, store.newest().orElseThrow(), root);

        for (SnapshotFile file : reader.manifest().files().subList(0, 20)) {
            assertEquals(file.blocks(), reader.runs(file).getLast().end());
            assertTrue(cache.bytes() > 0 && cache.bytes() <= 1 << 20, "bytes=" + cache.bytes());
        }
    }
}
