package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LiveTree;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.wal.Lsn;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Old history leaves the bucket, and what the window, branches and restore points need stays. */
@Slow.Storage
class RetentionIT {

    private static final String APP = "/v2/tenants/demo/dbs/app";
    private static final String POINTS = APP + "/restore-points";
    private static final String POINT = POINTS + "/before_migration";
    private static final int ROWS = 20_000;

    /** The hashes do not compress, so each round costs about the table's size in WAL and again in layers. */
    private static final String FILL =
            "(SELECT string_agg(md5(id || '/' || part || '/%d'), '') FROM generate_series(1, 8) part)";

    @Test
    void givenManyUpdates_whenTheRetentionIsShortened_thenOnlyTheLiveDataAndTheBranchesRemain() throws Exception {
        Path directory = DevProcess.temporaryDirectory();
        try (DevProcess dev = DevProcess.start(directory.resolve("data"), Map.of("SPG99_SNAPSHOT_RETENTION", "1s"))) {
            ApiClient api = dev.api();
            Path timelines = dev.data().resolve("objects/timelines");
            execute(
                    dev,
                    "app",
                    "CREATE TABLE item AS SELECT id, %s AS text FROM generate_series(1, %d) id"
                            .formatted(FILL.formatted(0), ROWS));
            sleep(api);
            Path own = timelines.resolve(api.get(APP).body().path("timeline_id").asText());
            // An update writes a second version of each row, and VACUUM does not shrink the table again.
            long live = 2 * size(own.resolve("layers"));
            String firstSum = checksum(dev, "app");
            Instant first = Instant.now();
            int rounds = Rounds.of(2, 24);
            for (int round = 1; round <= rounds; round++) {
                execute(dev, "app", "UPDATE item SET text = " + FILL.formatted(round));
                execute(dev, "app", "VACUUM item");
                sleep(api);
            }
            String lastSum = checksum(dev, "app");
            sleep(api);
            assertTrue(size(own) > rounds * live / 2, "the WAL of every round is kept");
            assertEquals(201, branch(api, "early", first).status());

            assertEquals(
                    200, api.call("PATCH", APP, "{\"history_retention\":\"0\"}").status());

            awaitAtMost(own, 2 * live);
            assertEquals(400, branch(api, "late", first).status());
            assertEquals(firstSum, checksum(dev, "early"));
            api.delete("/v2/tenants/demo/dbs/early?force=true&purge=true");
            awaitAtMost(own, live);
            assertEquals(lastSum, checksum(dev, "app"));
        } finally {
            FileTree.delete(directory);
        }
    }

    @Test
    void givenARestorePoint_whenItsDatabaseIsWrittenAndSleepsPastItsRetention_thenItHasItsExactRows() throws Exception {
        Path directory = DevProcess.temporaryDirectory();
        try (DevProcess dev = DevProcess.start(directory.resolve("data"), Map.of("SPG99_SNAPSHOT_RETENTION", "1s"))) {
            ApiClient api = dev.api();
            execute(
                    dev,
                    "app",
                    "CREATE TABLE item AS SELECT id, %s AS text FROM generate_series(1, %d) id"
                            .formatted(FILL.formatted(0), ROWS));
            sleep(api);
            Path own = dev.data()
                    .resolve("objects/timelines")
                    .resolve(api.get(APP).body().path("timeline_id").asText());
            long live = size(own.resolve("layers"));
            // The point then needs both the snapshot's layers and a commit that is only in the WAL.
            execute(dev, "app", "DELETE FROM item WHERE id < 10");
            String rows = checksum(dev, "app");
            JsonNode point = createPoint(api);
            assertTrue(point.path("stored_bytes").asLong(live) < live / 2, "it shares its layers: " + point);
            Path kept =
                    own.resolveSibling(own.resolve("pins").toFile().list()[0].substring(0, 32));

            execute(dev, "app", "UPDATE item SET text = " + FILL.formatted(1));
            execute(dev, "app", "VACUUM FULL item");
            sleep(api);
            api.call("PATCH", APP, "{\"history_retention\":\"0\"}");
            awaitWalDeleted(own, Lsn.parse(point.path("lsn").asText()));

            ApiClient.Answer late = branch(api, "late", point.path("at").asText());
            assertEquals(400, late.status());
            assertTrue(late.body().path("message").asText().contains("\"before_migration\""), late::toString);
            assertTrue(api.get(POINT).body().path("stored_bytes").asLong() > live / 2, "it keeps the old table");
            assertEquals(201, branch(api, "early", "before_migration").status());
            assertEquals(rows, checksum(dev, "early"));
            assertEquals(point.path("lsn"), api.database("demo", "early").path("branched_lsn"));
            assertEquals(
                    0,
                    api.get("/v2/tenants/demo/dbs/early/restore-points")
                            .body()
                            .path("total")
                            .asInt(-1));

            assertEquals(
                    202,
                    api.post(APP + "/restore", "{\"at\":\"before_migration\"}").status());
            api.awaitDatabase(
                    "demo",
                    "app",
                    WaitLimits.HANG,
                    json -> !json.path("restoring").asBoolean());
            assertEquals(point.path("lsn"), api.get(APP + "/history").body().at("/restores/0/to_lsn"));
            assertEquals(point.path("lsn"), api.get(POINT).body().path("lsn"));
            assertRepairs(api, kept.resolve("snapshot-copies"));

            assertEquals(
                    200, api.call("PATCH", POINT, "{\"expires_at\":\"1s\"}").status());
            Awaitility.await("the point's deletion")
                    .atMost(WaitLimits.HANG)
                    .until(() -> size(kept.resolve("snapshots")) == 0);
            assertEquals(404, api.get(POINT).status());
            assertEquals(rows, checksum(dev, "app"));

            createPoint(api);
            api.delete("/v2/tenants/demo?cascade=true&purge=true");
            Awaitility.await("no point outlives its database")
                    .atMost(WaitLimits.HANG)
                    .until(() -> size(own.resolve("layers")) == 0);
        } finally {
            FileTree.delete(directory);
        }
    }

    private static JsonNode createPoint(ApiClient api) {
        String body = "{\"name\":\"before_migration\"}";
        ApiClient.Answer made = api.post(POINTS, body);
        assertEquals(2, made.status() / 100, made::toString);
        assertEquals(409, api.post(POINTS, body).status());
        return Awaitility.await("the point is ready")
                .atMost(WaitLimits.HANG)
                .until(
                        () -> api.get(POINT).body(),
                        point -> point.path("stored_bytes").isNumber());
    }

    private static void awaitWalDeleted(Path timeline, Lsn position) {
        Awaitility.await("the archive begins after the point")
                .atMost(WaitLimits.HANG)
                .until(() -> LiveTree.paths(timeline.resolve("wal-begin")).stream()
                        .map(marker -> marker.getFileName().toString())
                        .anyMatch(name -> name.matches("\\p{XDigit}+") && Long.parseLong(name, 16) > position.value()));
    }

    /** A repair finds damage with the same check as the scrubber. */
    private static void assertRepairs(ApiClient api, Path objects) throws IOException {
        FileTree.delete(objects);
        JsonNode report = IntegrityIT.run(api, APP, "repair");
        assertEquals(0, report.path("damaged").asInt(-1), report::toString);
        assertTrue(size(objects) > 0, report::toString);
    }

    /** The window's WAL is one segment, in which the newest snapshot begins. */
    private static void awaitAtMost(Path timeline, long liveBytes) {
        long segment = 4 << 20;
        Awaitility.await("the collection")
                .atMost(WaitLimits.HANG)
                .untilAsserted(() -> assertTrue(
                        size(timeline) <= liveBytes * 3 / 2 + segment, size(timeline) + " bytes for " + liveBytes));
    }

    private static ApiClient.Answer branch(ApiClient api, String name, Object at) {
        return api.post(
                "/v2/tenants/demo/dbs",
                "{\"name\":\"%s\",\"from\":{\"database\":\"app\",\"at\":\"%s\"}}".formatted(name, at));
    }

    private static void sleep(ApiClient api) {
        api.stop("demo", "app");
        api.awaitDatabase(
                "demo",
                "app",
                WaitLimits.HANG,
                json -> json.path("archived_lsn").equals(json.path("snapshot_lsn"))
                        && json.path("history_bytes").isNumber()
                        && json.path("wal_lsn").equals(json.path("snapshot_lsn")));
    }

    private static long size(Path directory) throws IOException {
        return LiveTree.paths(directory).stream()
                .map(Path::toFile)
                .filter(File::isFile)
                .mapToLong(File::length)
                .sum();
    }

    private static void execute(DevProcess dev, String database, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(database), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static String checksum(DevProcess dev, String database) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(database), dev.user(), dev.password());
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT md5(string_agg(text, '' ORDER BY id)) FROM item")) {
            row.next();
            return row.getString(1);
        }
    }
}
