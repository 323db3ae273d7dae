package io.spg99.snapshot.build;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.thread.Parallel;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.CountingStore;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.LayerChunks;
import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.SoftBasebackup;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.damage.StoredLayer;
import io.spg99.snapshot.pages.Basebackup;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How many requests to the bucket a scan, a wake and a point read take after snapshots of scattered updates. */
class PatchedReadsTest {

    private static final int BLOCKS = 1536;
    private static final int REQUEST = ReadThrough.MOST_BLOCKS;
    private static final Set<Integer> COUNTED_SNAPSHOTS = Set.of(1, 10, 100);

    @TempDir
    Path root;

    private final Random random = Seed.random();

    private UpdatedTable table(SnapshotLimits limits, int snapshots, int changes) throws IOException {
        UpdatedTable table = new UpdatedTable(root, BLOCKS, limits, random);
        for (int i = 0; i < snapshots; i++) {
            table.update(changes);
        }
        return table;
    }

    /** Returns a reader on a node that has nothing in memory. */
    private SnapshotReader reader(UpdatedTable table, ObjectStore objects) {
        return new SnapshotReader(new SnapshotStore(objects, table.newest().timeline()), table.newest(), root);
    }

    private static void assertReads(UpdatedTable table, SnapshotReader reader, int first, int count)
            throws IOException {
        assertArrayEquals(
                table.content(first, count),
                reader.read(List.of(new BlockRange(UpdatedTable.FILE, first, count)), BaseCache.NONE));
    }

    private static void scan(UpdatedTable table, SnapshotReader reader, int blocks, int threads) throws IOException {
        Parallel.map(IntStream.range(0, blocks / REQUEST).boxed().toList(), threads, number -> {
            assertReads(table, reader, number * REQUEST, REQUEST);
            return number;
        });
    }

    @Test
    void givenUpdatesOfFewBlocks_thenReadsStayWithinTheirLimits() throws Exception {
        assertLimits(table(SnapshotLimits.DEFAULT, 0, 0), BLOCKS / 50);
    }

    @Test
    void givenUpdatesOfManyBlocks_thenReadsStayWithinTheirLimits_andFewBlocksAreCopied() throws Exception {
        UpdatedTable table = table(SnapshotLimits.DEFAULT, 0, 0);

        assertLimits(table, BLOCKS / 4);

        assertTrue(table.storedBlocks < 1.4 * table.changedBlocks, table.storedBlocks + " " + table.changedBlocks);
    }

    /** With these limits a layer of 15 patches is not small, as if it also had the patches of many other files. */
    @Test
    void givenALargeDatabase_thenAFileHasALimitedNumberOfLayers() throws Exception {
        UpdatedTable table = table(new SnapshotLimits(128, 16 << 20, 64, 8192), 0, 0);

        assertLimits(table, BLOCKS / 100);

        assertTrue(table.newest().layers().size() > Compaction.MOST_SMALL_LAYERS);
        assertTrue(table.storedBlocks < 2.2 * table.changedBlocks, table.storedBlocks + " " + table.changedBlocks);
    }

    private void assertLimits(UpdatedTable table, int changes) throws IOException {
        for (int snapshots = 1; snapshots <= 100; snapshots++) {
            table.update(changes);
            for (SnapshotFile file : table.newest().files()) {
                assertTrue(Compaction.layersOf(file).count() <= Compaction.mostLayers(BLOCKS), file.path());
            }
            if (COUNTED_SNAPSHOTS.contains(snapshots)) {
                assertScan(table, 1);
                assertScan(table, 8);
                assertWake(table, 1);
                assertWake(table, 12);
                assertPointReads(table);
            }
        }
    }

    private void assertScan(UpdatedTable table, int threads) throws IOException {
        CountingStore bucket = new CountingStore(table.objects);

        scan(table, reader(table, bucket), BLOCKS, threads);

        List<Layer> layers = table.newest().layers();
        long bytes = layers.stream().mapToLong(Layer::bytes).sum();
        // Two run tables, and for each layer its index and its last chunk.
        long limit = BLOCKS / REQUEST + 2 + 2L * layers.size() + bytes / LayerChunks.BYTES;
        assertTrue(bucket.ranges.size() <= limit, "requests=" + bucket.ranges.size() + " limit=" + limit);
        assertTrue(bucket.bytesRead.get() < 1.3 * bytes, "bytes=" + bucket.bytesRead + " stored=" + bytes);
    }

    /** The Pageserver records a prewarm list of every so many blocks in small steps. A compute takes larger ones. */
    private void assertWake(UpdatedTable table, int every) throws IOException {
        List<BlockRange> list = IntStream.range(0, BLOCKS / every)
                .mapToObj(i -> new BlockRange(UpdatedTable.FILE, i * every, 1))
                .toList();
        CountingStore recording = new CountingStore(table.objects);
        SnapshotReader recorder = reader(table, recording);
        for (int i = 0; i < list.size(); i += 16) {
            SoftBasebackup.readBlocks(recorder, list.subList(i, i + 16));
        }
        Basebackup.Builder copies = new Basebackup.Builder();
        for (ObjectRange range : recording.ranges) {
            copies.addPart(range.key(), range.offset(), table.objects.reread(range));
        }
        CountingStore bucket = new CountingStore(table.objects);
        SnapshotReader reader =
                reader(table, copies.buildStartObject("", Optional.empty()).before(bucket));

        for (int i = 0; i < list.size(); i += REQUEST) {
            byte[] last = table.content(list.get(i + REQUEST - 1).first(), 1);
            byte[] read = reader.read(list.subList(i, i + REQUEST), BaseCache.NONE);
            assertArrayEquals(last, Arrays.copyOfRange(read, read.length - Blocks.SIZE, read.length));
        }

        assertEquals(List.of(), bucket.ranges);
    }

    private void assertPointReads(UpdatedTable table) throws IOException {
        SnapshotStore node = new SnapshotStore(table.objects, table.newest().timeline());
        scan(table, new SnapshotReader(node, table.newest(), root), BLOCKS, 1);
        CountingStore bucket = new CountingStore(table.objects);
        SnapshotReader reader =
                new SnapshotReader(new SnapshotStore(bucket, node.timeline(), node.indexes()), table.newest(), root);
        for (int i = 0; i < 20; i++) {
            assertReads(table, reader, random.nextInt(BLOCKS), 1);

            assertTrue(bucket.calls.getAndSet(0) <= 1 && bucket.ranges.size() <= 2, bucket.ranges::toString);
            assertTrue(bucket.bytesRead.getAndSet(0) < 10_000, "a point read fetches two groups, and no chunk");
            bucket.ranges.clear();
        }
    }

    @Test
    void givenACacheThatDamagesEveryRange_whenScanned_thenTheGroupsAreReadAgain() throws Exception {
        UpdatedTable table = table(SnapshotLimits.DEFAULT, 3, BLOCKS / 4);
        CountingStore damaging = new CountingStore(table.objects);
        damaging.damages = true;

        scan(table, reader(table, damaging), BLOCKS, 4);
    }

    @Test
    void givenADamagedPatch_thenOnlyItsReadsFail_andTheSameReaderSeesTheRepair() throws Exception {
        UpdatedTable table = table(SnapshotLimits.DEFAULT, 1, BLOCKS);
        CountingStore bucket = new CountingStore(table.objects);
        SnapshotReader reader = reader(table, bucket);
        byte[] patches = table.objects.content(
                StoredLayer.of(table.objects, table.newest()).getLast().key());
        patches[LayerFormat.HEADER + 10] ^= 1;

        assertReads(table, reader, REQUEST, REQUEST);
        assertThrows(CorruptSnapshotException.class, () -> assertReads(table, reader, 0, REQUEST));
        assertReads(table, reader, REQUEST, REQUEST);
        patches[LayerFormat.HEADER + 10] ^= 1;
        assertReads(table, reader, 0, REQUEST);

        bucket.calls.set(0);
        assertReads(table, reader, 0, REQUEST);
        assertTrue(bucket.calls.get() <= 1, "the damaged chunk is gone, so nothing is read twice");
    }
}
