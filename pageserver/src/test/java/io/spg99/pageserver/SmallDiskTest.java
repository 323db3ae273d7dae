package io.spg99.pageserver;

import static io.spg99.pageserver.BigTable.EXPECTED;
import static io.spg99.pageserver.BigTable.ROWS;
import static io.spg99.pageserver.BigTable.diskUse;
import static io.spg99.pageserver.BigTable.filled;
import static io.spg99.pageserver.BigTable.store;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.testrules.Slow;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Real computes whose cache holds less than what they write: the rest is given back when a snapshot has it. */
@Slow.Storage
class SmallDiskTest {

    private static TestTimelines timelines;

    @BeforeAll
    static void begin() throws Exception {
        timelines = new TestTimelines();
    }

    @AfterAll
    static void end() throws Exception {
        timelines.close();
    }

    private static void awaitHeld(TestTimelines.Timeline timeline, Manifest snapshot) {
        Awaitility.await("it reads the new snapshot, and no other").until(() -> timeline.reads(snapshot));
    }

    /** Each row must have the version that the one before wrote. */
    private static void update(Connection connection, int[] versions, Random random, int rows) throws SQLException {
        try (PreparedStatement update =
                connection.prepareStatement("UPDATE big SET version = version + 1 WHERE id = ? RETURNING version")) {
            for (int i = 0; i < rows; i++) {
                int id = random.nextInt(versions.length);
                update.setInt(1, id);
                try (ResultSet row = update.executeQuery()) {
                    assertTrue(row.next(), "row is there: id=" + id);
                    versions[id]++;
                    assertEquals(versions[id], row.getInt(1), "version of id=" + id);
                }
            }
        }
    }

    @Test
    void givenWritesThatAreMoreThanTheCacheHolds_whenSnapshotsHaveThem_thenTheDiskStaysSmallAndNothingReadIsStale()
            throws Exception {
        TestTimelines.Timeline timeline = timelines.timeline();
        RedoWorker worker = timelines.redoWorker(timelines.objects);
        int rows = 35_000;
        timeline.start();
        try (Connection connection = timeline.connect()) {
            Workload.run(
                    connection,
                    "CREATE TABLE big (id int PRIMARY KEY, version int NOT NULL, filler text) WITH (fillfactor = 40)",
                    "INSERT INTO big SELECT i, 0, repeat('x', 400) FROM generate_series(0, " + (rows - 1) + ") i");
        }
        timeline.stop();
        assertTrue(worker.advance(timeline.job(timeline.prepare())).newest().isPresent());
        timeline.limitCache(16);
        timeline.start();
        int[] versions = new int[rows];
        Random random = new Random(rows);
        try (Connection connection = timeline.connect();
                Connection writer = timeline.connect();
                Connection holder = timeline.connect()) {
            Path table = timeline.pgdata().resolve(Workload.ask(connection, "SELECT pg_relation_filepath('big')"));
            for (int round = 0; round < 2; round++) {
                Workload.run(connection, "UPDATE big SET version = version + 1", "CHECKPOINT");
                for (int id = 0; id < rows; id++) {
                    versions[id]++;
                }
                assertTrue(diskUse(table) > 32 << 20, "what no snapshot has stays: bytes=" + diskUse(table));
                CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> {
                    try {
                        update(writer, versions, random, 3000);
                    } catch (SQLException e) {
                        throw new IllegalStateException(e);
                    }
                });
                Manifest snapshot = timeline.publish(worker, connection);
                awaitHeld(timeline, snapshot);
                writing.get(HANG_SECONDS, TimeUnit.SECONDS);
                awaitHeld(timeline, timeline.publish(worker, connection));
                Awaitility.await("the disk is small again").until(() -> diskUse(table) < 24 << 20);
                long sum = 0;
                for (int version : versions) {
                    sum += version;
                }
                assertEquals(
                        rows + " " + sum, Workload.ask(connection, "SELECT count(*) || ' ' || sum(version) FROM big"));
            }

            // What a running transaction has written is not taken from a snapshot: that has lost its command ids.
            List<String> before = timeline.held();
            Workload.run(
                    holder,
                    "BEGIN",
                    "UPDATE big SET version = -1 WHERE id < 1000",
                    "DECLARE before CURSOR FOR SELECT count(*) FROM big WHERE version = -1",
                    "UPDATE big SET version = -2 WHERE id < 1000");
            Manifest withHalf = timeline.publish(worker, connection);
            Awaitility.await("it goes on reading the snapshot it has, and keeps the one it will read")
                    .during(Duration.ofMillis(2500))
                    .until(() -> {
                        List<String> held = timeline.held();
                        return held.size() == 2 && held.containsAll(before);
                    });
            Manifest later = timeline.publish(worker, connection);
            Clock muchLater = Clock.offset(Clock.systemUTC(), Duration.ofDays(1));
            new HistoryCollector(timelines.objects, Duration.ofMinutes(10), muchLater, () -> true)
                    .collect(timeline.base, muchLater.instant());
            assertTrue(
                    store(timelines, timeline).has(withHalf), "it waits for the transactions that were running then");
            Workload.ask(connection, "SELECT sum(length(filler)) FROM big");
            assertEquals("1000", Workload.ask(holder, "FETCH before"));
            Workload.run(holder, "ROLLBACK");
            awaitHeld(timeline, later);
            update(connection, versions, random, 3000);
            Workload.run(connection, "CREATE EXTENSION IF NOT EXISTS amcheck");
            Workload.run(connection, "SELECT bt_index_check('big_pkey', true)");
            assertEquals("", Workload.ask(connection, "SELECT msg FROM verify_heapam('big')"));
        }
        timeline.kill();
    }

    @Test
    void givenANewTableThatIsMoreThanTheCacheHolds_whenASnapshotHasIt_thenTheDiskStaysSmallAndAllIsRight()
            throws Exception {
        TestTimelines.Timeline timeline = timelines.timeline();
        filled(timelines, timeline);
        RedoWorker worker = timelines.redoWorker(timelines.objects);
        timeline.limitCache(16);
        timeline.start();
        try (Connection connection = timeline.connect()) {
            Path relations = timeline.pgdata().resolve("base");
            long before = diskUse(relations);
            String sums = "SELECT count(*) || ' ' || sum(id) || ' ' || sum(length(filler)) FROM ";
            Workload.run(
                    connection,
                    "CREATE EXTENSION IF NOT EXISTS amcheck",
                    "CREATE TABLE fresh (id int PRIMARY KEY, filler text)",
                    "INSERT INTO fresh SELECT i, repeat('y', 450) FROM generate_series(1, 80000) i",
                    "INSERT INTO big SELECT i, repeat('x', 200) FROM generate_series(100001, 200000) i",
                    "CREATE INDEX ON fresh (length(filler), id)",
                    // A change that is no part of the tables: free space maps, hints, all-visible bits.
                    "VACUUM fresh, big");
            assertTrue(diskUse(relations) > before + (60 << 20), "bytes=" + diskUse(relations));
            for (int round = 0; round < 2; round++) {
                awaitHeld(timeline, timeline.publish(worker, connection));
                Awaitility.await("the disk is small").until(() -> diskUse(relations) < before + (24 << 20));
                assertEquals("80000 3200040000 36000000", Workload.ask(connection, sums + "fresh"));
                assertEquals("200000 20000100000 40000000", Workload.ask(connection, sums + "big"));
                Workload.run(
                        connection,
                        "SELECT bt_index_check('fresh_pkey', true)",
                        "SELECT bt_index_check('fresh_length_id_idx', true)");
                assertEquals("", Workload.ask(connection, "SELECT msg FROM verify_heapam('fresh')"));
                assertEquals("", Workload.ask(connection, "SELECT msg FROM verify_heapam('big')"));
            }
            Workload.run(
                    connection,
                    "DELETE FROM fresh WHERE id > 20000",
                    "VACUUM fresh",
                    "INSERT INTO fresh SELECT i, repeat('z', 450) FROM generate_series(20001, 80000) i",
                    "CREATE TABLE gone AS SELECT * FROM fresh",
                    "DROP TABLE gone",
                    "TRUNCATE big",
                    "INSERT INTO big SELECT i, repeat('x', 200) FROM generate_series(1, 100000) i");
            awaitHeld(timeline, timeline.publish(worker, connection));
            assertEquals("80000 3200040000 36000000", Workload.ask(connection, sums + "fresh"));
            assertEquals(EXPECTED, Workload.ask(connection, ROWS));
            Workload.run(connection, "SELECT bt_index_check('fresh_pkey', true)");
            assertEquals("", Workload.ask(connection, "SELECT msg FROM verify_heapam('fresh')"));
        }
        timeline.kill();

        timeline.start();
        try (Connection connection = timeline.connect()) {
            assertEquals("80000 3200040000", Workload.ask(connection, "SELECT count(*) || ' ' || sum(id) FROM fresh"));
            assertEquals(EXPECTED, Workload.ask(connection, ROWS));
        }
        timeline.kill();
    }

    @Test
    void givenADatabaseWithoutASnapshot_whenItIsFilledAndThereIsOne_thenTheDiskBecomesSmall() throws Exception {
        TestTimelines.Timeline timeline = timelines.timeline();
        RedoWorker worker = timelines.redoWorker(timelines.objects);
        timeline.limitCache(8);
        timeline.start();
        try (Connection connection = timeline.connect()) {
            Workload.run(
                    connection,
                    "CREATE TABLE big AS SELECT id, repeat('x', 200) AS filler FROM generate_series(1, 200000) id",
                    "VACUUM big");
            Path table = timeline.pgdata().resolve(Workload.ask(connection, "SELECT pg_relation_filepath('big')"));
            assertTrue(diskUse(table) > 40 << 20, "bytes=" + diskUse(table));
            awaitHeld(timeline, timeline.publish(worker, connection));
            Awaitility.await("the disk is small").until(() -> diskUse(table) < 12 << 20);
            assertEquals("200000 20000100000", Workload.ask(connection, ROWS));
        }
        timeline.kill();
    }
}
