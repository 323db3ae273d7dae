package io.spg99.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Counts what snapshots of a real, large database cost. {@code -Dspg99.large.megabytes} sets its size, from 300 on.
 * Each block holds one row, so the table is loaded with little WAL, and an update of n rows changes n blocks.
 */
@LongRunning
@Slow.Storage
class LargeDatabaseTest {

    private static final int ROWS = Integer.getInteger("spg99.large.megabytes", Rounds.of(300, 8192)) * 128;

    /** 512 MB. */
    private static final int ROWS_OF_A_LOAD = 65_536;

    /** The limits that the manual states, in blocks. */
    private static final int LAYER = 32_000;

    private static final int LEAST_BUDGET = 16_000;
    private static final int MOST_BUDGET = 128_000;

    /** More than the blocks of catalogs, maps and status files that change beside the table's. */
    private static final int OTHER_BLOCKS = 500;

    private final Random random = Seed.random();
    private final int[] versions = new int[ROWS];
    private final Set<String> knownLayers = new HashSet<>();

    /** What one snapshot read and wrote of layers and run tables. */
    private record Cost(int rows, long newBlocks, long ranges, long bytesRead, long bytesWritten, long listed) {}

    private static final class CountingStore extends ForwardingObjectStore {
        final AtomicLong ranges = new AtomicLong();
        final AtomicLong bytesRead = new AtomicLong();
        final AtomicLong bytesWritten = new AtomicLong();
        final AtomicLong listed = new AtomicLong();
        final AtomicLong sums = new AtomicLong();

        CountingStore(ObjectStore next) {
            super(next);
        }

        @Override
        public List<byte[]> read(List<ObjectRange> wanted) throws IOException {
            ranges.addAndGet(wanted.size());
            wanted.forEach(range -> bytesRead.addAndGet(range.length()));
            return super.read(wanted);
        }

        @Override
        public boolean putIfAbsent(String key, Path content) throws IOException {
            bytesWritten.addAndGet(Files.size(content));
            return super.putIfAbsent(key, content);
        }

        @Override
        public boolean putIfAbsent(String key, byte[] content) throws IOException {
            bytesWritten.addAndGet(key.contains("/wal/") || key.contains("/tail/") ? 0 : content.length);
            return super.putIfAbsent(key, content);
        }

        @Override
        public List<String> list(String prefix) throws IOException {
            return count(prefix, super.list(prefix));
        }

        @Override
        public List<String> listAfter(String prefix, String after) throws IOException {
            return count(prefix, super.listAfter(prefix, after));
        }

        private List<String> count(String prefix, List<String> names) {
            listed.addAndGet(prefix.endsWith("/layers/") ? names.size() : 0);
            return names;
        }

        @Override
        public long size(String prefix) throws IOException {
            sums.addAndGet(prefix.endsWith("/") ? 1 : 0);
            return super.size(prefix);
        }

        Cost take(int rows, long newBlocks) {
            return new Cost(
                    rows,
                    newBlocks,
                    ranges.getAndSet(0),
                    bytesRead.getAndSet(0),
                    bytesWritten.getAndSet(0),
                    listed.getAndSet(0));
        }
    }

    @Test
    void givenALargeDatabase_whenItIsUpdatedAtRandom_thenASnapshotCostsWhatChangedAndCompactionKeepsItsBudget()
            throws Exception {
        try (TestTimelines timelines = new TestTimelines()) {
            TestTimelines.Timeline timeline = timelines.timeline();
            CountingStore counting = new CountingStore(timelines.objects);
            RedoWorker worker = timelines.redoWorker(counting);
            timeline.start();
            try (Connection connection = timeline.connect()) {
                Snapshots snapshots = new Snapshots(timeline, worker, connection, counting);
                snapshots.load();
                snapshots.fragment();
                snapshots.changeLittle();
                snapshots.emptyLayers();
            }
            timeline.stop();
            assertEquals(
                    2,
                    worker.advance(timeline.job(timeline.prepare()))
                            .newest()
                            .orElseThrow()
                            .version());
            assertEquals(1, counting.sums.get(), "only the first snapshot lists the whole timeline");

            timeline.start();
            try (Connection connection = timeline.connect()) {
                long expected = IntStream.range(0, ROWS)
                        .filter(id -> id % 37 == 0)
                        .mapToLong(id -> (long) id * versions[id])
                        .sum();
                String sum = "SELECT sum(id::bigint * version) FROM big"
                        + " WHERE id = ANY (ARRAY(SELECT generate_series(0, " + (ROWS - 1) + ", 37)))";
                assertEquals(Long.toString(expected), Workload.ask(connection, sum));
            }
            timeline.kill();
        }
    }

    /** The steps of the test, each with its snapshots. */
    private final class Snapshots {
        private final TestTimelines.Timeline timeline;
        private final RedoWorker worker;
        private final Connection connection;
        private final CountingStore counting;

        Snapshots(TestTimelines.Timeline timeline, RedoWorker worker, Connection connection, CountingStore counting) {
            this.timeline = timeline;
            this.worker = worker;
            this.connection = connection;
            this.counting = counting;
        }

        void load() throws SQLException {
            Workload.run(
                    connection,
                    "CREATE TABLE big (id int PRIMARY KEY, version int NOT NULL, filler text)"
                            + " WITH (fillfactor = 10, autovacuum_enabled = off)",
                    "SET enable_seqscan = off");
            for (int first = 0; first < ROWS; first += ROWS_OF_A_LOAD) {
                int end = Math.min(ROWS, first + ROWS_OF_A_LOAD);
                Workload.run(
                        connection,
                        "INSERT INTO big SELECT i, 0, repeat(md5(i::text), 13) FROM generate_series(%d, %d) i"
                                .formatted(first, end - 1));
                snapshot(end - first);
            }
        }

        /** Updates 5 % of the blocks, or as many as a small table needs for version 2. */
        void fragment() throws SQLException {
            for (int round = 0; round < 5; round++) {
                update(random.ints(Math.max(ROWS / 100, 1500), 0, ROWS));
            }
        }

        void changeLittle() throws SQLException {
            List<Cost> costs = new ArrayList<>();
            for (int round = 0; round < 3; round++) {
                costs.add(update(random.ints(100, 0, ROWS)));
            }
            // One of them may have merged small layers.
            Cost least = costs.stream()
                    .min(Comparator.comparingLong(Cost::newBlocks))
                    .orElseThrow();
            assertTrue(least.newBlocks() < 150, least.toString());
            assertTrue(least.ranges() < 300, least.toString());
            assertTrue(least.bytesRead() < 150L * 8 * Blocks.SIZE, least.toString());
            assertTrue(least.bytesWritten() < 150L * Blocks.SIZE, least.toString());
            // The new layer, the run tables and their copy are listed before and after the manifest is stored.
            assertTrue(least.listed() <= 2 * 3, least.toString());
        }

        /** Leaves a third in use of the first layers. */
        void emptyLayers() throws SQLException {
            Cost cost =
                    update(IntStream.range(0, Math.min(ROWS / LAYER, 3) * LAYER).filter(id -> id % 3 != 0));
            assertTrue(cost.newBlocks() > cost.rows() + OTHER_BLOCKS, "compaction has copied blocks: " + cost);
            update(random.ints(100, 0, ROWS));
        }

        private Cost update(IntStream ids) throws SQLException {
            Integer[] distinct = ids.distinct().sorted().boxed().toArray(Integer[]::new);
            try (PreparedStatement update =
                    connection.prepareStatement("UPDATE big SET version = version + 1 WHERE id = ANY (?)")) {
                update.setArray(1, connection.createArrayOf("int4", distinct));
                assertEquals(distinct.length, update.executeUpdate());
            }
            Arrays.stream(distinct).forEach(id -> versions[id]++);
            return snapshot(distinct.length);
        }

        private Cost snapshot(int rows) throws SQLException {
            long began = System.nanoTime();
            Manifest made = timeline.publish(worker, connection);
            long newBlocks = made.layers().stream()
                    .filter(layer -> knownLayers.add(layer.name()))
                    .mapToLong(Layer::blocks)
                    .sum();
            Cost cost = counting.take(rows, newBlocks);
            System.out.printf(
                    "[figures] snapshot of %d MB: version=%d layers=%d millis=%d %s%n",
                    made.size() >> 20,
                    made.version(),
                    made.layers().size(),
                    (System.nanoTime() - began) / 1_000_000,
                    cost);
            long changed = (long) rows + OTHER_BLOCKS;
            assertTrue(newBlocks <= changed + Math.min(MOST_BUDGET, LEAST_BUDGET + changed), cost.toString());
            assertTrue(made.layers().stream().allMatch(layer -> layer.blocks() <= LAYER));
            long held = made.layers().stream().mapToLong(Layer::blocks).sum();
            assertTrue(held * Blocks.SIZE <= 2 * made.storedBytes(), "blocks in layers=" + held);
            return cost;
        }
    }
}
