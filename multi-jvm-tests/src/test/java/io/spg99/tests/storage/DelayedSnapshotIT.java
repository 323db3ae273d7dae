package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LiveTree;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.IdleSleep;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The WAL of short wakes waits for its snapshot, and nothing else waits with it. */
@Slow.Storage
class DelayedSnapshotIT {

    private static final String APP = "/v2/tenants/demo/dbs/app";
    private static final Map<String, String> SHORT_GRACE = Map.of("SPG99_SNAPSHOT_RETENTION", "1s");
    private static final String ROWS = "SELECT count(*) || ' ' || sum(id) FROM item";

    private Path directory;
    private DevProcess dev;

    @BeforeEach
    void sleepWithSnapshot() throws Exception {
        IdleSleep.awaitRoomInHour();
        directory = DevProcess.temporaryDirectory();
        start();
        sql(
                "app",
                "CREATE TABLE item AS SELECT 0 AS id; CREATE TABLE other WITH (fillfactor = 10) AS SELECT generate_series(1, 6000) AS id");
        dev.api().stop("demo", "app");
        dev.api().awaitSnapshot("demo", "app", WaitLimits.HANG);
    }

    private void start() {
        dev = DevProcess.start(directory.resolve("data"), SHORT_GRACE);
    }

    @AfterEach
    void stop() throws IOException {
        try {
            dev.close();
        } finally {
            FileTree.delete(directory);
        }
    }

    @Test
    void givenShortWakes_thenFewGetASnapshot_andEachCanBeBranchedAndRecoveredFromTheBucket() throws Exception {
        int cycles = Rounds.of(3, 100);
        Set<String> snapshots = new HashSet<>();
        List<String> ends = new ArrayList<>();
        for (int cycle = 1; cycle <= cycles; cycle++) {
            JsonNode view = cycle("INSERT INTO item VALUES (" + cycle + ")");
            snapshots.add(view.path("snapshot_lsn").asText());
            ends.add(view.path("wal_lsn").asText());
        }
        assertTrue(snapshots.size() <= 1 + cycles / 16, snapshots::toString);
        assertTrue(IdleSleep.waitsForSnapshot(dev.api().database("demo", "app")));

        BucketRecovery recovery = new BucketRecovery(dev.data());
        recovery.backUpKeys();
        recovery.awaitCheck("demo/app");
        recovery.destroy(dev);
        recovery.recover("--yes", "--force");
        start();
        assertEquals(rowsAfter(cycles), sql("app", ROWS));
        for (int cycle = Math.max(1, cycles - 5); cycle <= cycles; cycle++) {
            String json = "{\"name\":\"b%d\",\"from\":{\"database\":\"app\",\"at\":\"%s\"}}"
                    .formatted(cycle, ends.get(cycle - 1));
            ApiClient.Answer answer = dev.api().post("/v2/tenants/demo/dbs", json);
            assertEquals(201, answer.status(), answer::toString);
            assertEquals(rowsAfter(cycle), sql("b" + cycle, ROWS));
        }
    }

    @Test
    void givenGenerationsWithoutASnapshot_thenAReplicaAndACopyOfTheBucketHaveTheirCommits() throws Exception {
        assertEquals(200, dev.api().call("PATCH", APP, "{\"replicas\":1}").status());
        String snapshot =
                cycle("INSERT INTO item VALUES (1)").path("snapshot_lsn").asText();
        cycle("INSERT INTO item VALUES (2)");

        String read = "SELECT (" + ROWS + ") || ' ' || pg_is_in_recovery()";
        Awaitility.await("a replica")
                .atMost(WaitLimits.HANG)
                .until(() -> sql("app.read", read), rows -> rows.equals(rowsAfter(2) + " true"));
        assertEquals(200, dev.api().call("PATCH", APP, "{\"replicas\":0}").status());
        assertEquals(
                snapshot,
                cycle("INSERT INTO item VALUES (3)").path("snapshot_lsn").asText());

        dev.stop();
        Path restored = Files.createDirectory(directory.resolve("restored"));
        BucketRecovery original = new BucketRecovery(dev.data());
        original.backUpKeys();
        BucketRecovery.succeed(original.startCopy(restored.resolve("objects"), "--wait", "0"));
        new BucketRecovery(restored).recover("--yes", "--force");
        dev = DevProcess.start(restored, SHORT_GRACE);
        assertEquals(rowsAfter(3), sql("app", ROWS));
    }

    private static String rowsAfter(int cycles) {
        return (cycles + 1) + " " + cycles * (cycles + 1) / 2;
    }

    @Test
    void givenStatementsThatFreeSpace_thenEachGetsItsSnapshotAtOnce() throws Exception {
        for (String statement : List.of(
                "DELETE FROM other WHERE id > 500; VACUUM other",
                "TRUNCATE other",
                "BEGIN; DROP TABLE other; PREPARE TRANSACTION 'p'; COMMIT PREPARED 'p'",
                "DROP TABLE item")) {
            JsonNode view = cycle(statement);
            assertEquals(view.path("wal_lsn"), view.path("snapshot_lsn"), statement);
        }
        assertTrue(IdleSleep.waitsForSnapshot(cycle("SELECT 1")));
    }

    @Test
    void givenAChangeThatWaits_whenThePlatformRestarts_thenTheReplacedSnapshotStillLeavesTheBucket() throws Exception {
        // A replaced snapshot that costs little would stay as a spare, so this changes every block.
        JsonNode before = cycle("UPDATE other SET id = -id WHERE id % 20 = 0");
        assertTrue(IdleSleep.waitsForSnapshot(before));
        Path snapshots = dev.data()
                .resolve("objects/timelines/" + before.path("timeline_id").asText() + "/snapshots");
        List<Path> replaced = LiveTree.paths(snapshots).stream()
                .filter(path -> !path.equals(snapshots))
                .toList();
        assertNotEquals(List.of(), replaced);
        assertEquals(
                200,
                dev.api().call("PATCH", APP, "{\"history_retention\":\"20s\"}").status());
        dev.stop();
        start();

        // The request loads the actor, as the Reconciler would within a minute.
        dev.api().awaitSnapshot("demo", "app", WaitLimits.HANG);
        Awaitility.await("the snapshot with the old rows is gone")
                .atMost(WaitLimits.HANG)
                .until(() -> replaced.stream().noneMatch(Files::exists));
        JsonNode after = dev.api().database("demo", "app");
        assertEquals(before.path("generation"), after.path("generation"));
        assertEquals(before.path("wal_lsn"), after.path("snapshot_lsn"));
        assertEquals("-6000", sql("app", "SELECT min(id) FROM other"));
    }

    private JsonNode cycle(String statement) throws SQLException {
        sql("app", statement);
        return IdleSleep.await(dev.api(), "demo", "app");
    }

    /** Returns the first value of the last result, if there is one. */
    private String sql(String database, String statements) throws SQLException {
        String value = "";
        try (Connection connection = dev.connect(database);
                Statement statement = connection.createStatement()) {
            for (String sql : statements.split("; ", -1)) {
                if (statement.execute(sql)) {
                    try (ResultSet row = statement.getResultSet()) {
                        row.next();
                        value = row.getString(1);
                    }
                }
            }
        }
        return value;
    }
}
