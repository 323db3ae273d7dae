package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Exit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Comparator;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** The scrubber finds damage in the bucket of a sleeping database, and an operator repairs it. */
@Slow.Storage
public class IntegrityIT {

    private static final String SHOP = "/v2/tenants/demo/dbs/shop";
    private static final String CHECKSUM = "SELECT md5(string_agg(x || hash, '' ORDER BY x)) FROM t";

    @Test
    void givenDamagedObjects_whenScrubbedAndRepaired_thenTheyAreNamedAndNoRowIsLost() throws Exception {
        Path directory = DevProcess.temporaryDirectory();
        Path settings = Files.writeString(directory.resolve("scrub.conf"), "spg99.scrub.interval = 2s");
        BucketRecovery recovery = new BucketRecovery(directory.resolve("data"));
        try (DevProcess dev = DevProcess.start(recovery.data(), "--config", settings.toString())) {
            ApiClient api = dev.api();
            Path bucket = dev.data().resolve("objects");
            JsonNode shop =
                    api.post("/v2/tenants/demo/dbs", "{\"name\":\"shop\"}").body();
            String timeline = "timelines/" + shop.path("timeline_id").asText();
            String rows = query(
                    dev,
                    "CREATE TABLE t AS SELECT x, md5(x::text) AS hash FROM generate_series(1, 100000) x",
                    CHECKSUM);
            api.stop("demo", "shop");
            api.awaitSnapshot("demo", "shop", WaitLimits.HANG);
            assertEquals(0, run(api, SHOP, "verify").path("damaged").asInt());
            int generation = api.database("demo", "shop").path("generation").asInt();

            String layer = largest(bucket, timeline + "/layers");
            flip(bucket.resolve(layer));
            String message = Awaitility.await("health names the damage")
                    .atMost(WaitLimits.HANG)
                    .until(
                            () -> api.get("/v2/health").body().path("problems").toString(),
                            text -> text.contains(layer));
            assertTrue(message.contains(shop.path("id").asText()) && !message.contains("shop"), message);
            assertTrue(api.text("/metrics").contains("object=\"" + layer + "\""));
            JsonNode listed = api.get("/v2/damage").body().path("items").path(0);
            assertEquals(
                    "shop scrub data",
                    String.join(
                            " ",
                            listed.path("database").asText(),
                            listed.path("checked_by").asText(),
                            listed.at("/damage/0/effect").asText()));
            recovery.backUpKeys();
            String report = recovery.recover("--check", "--replay");
            assertTrue(report.contains("DAMAGED: " + layer), report);
            assertTrue(report.contains("replayed from an earlier snapshot"), report);

            JsonNode repair = run(api, SHOP, "repair");
            assertEquals(0, repair.path("damaged").asInt(), repair::toString);
            Awaitility.await("health is ready again")
                    .atMost(WaitLimits.HANG)
                    .until(() -> !api.get("/v2/health")
                            .body()
                            .path("problems")
                            .toString()
                            .contains(layer));
            assertEquals(
                    generation, api.database("demo", "shop").path("generation").asInt(), "nothing has woken it");
            assertEquals(rows, query(dev, CHECKSUM));

            repairSystemRecord(api, bucket);
            loseWalOfFormerTimeline(dev, recovery, timeline);
        } finally {
            FileTree.delete(directory);
        }
    }

    private static void repairSystemRecord(ApiClient api, Path bucket) throws IOException {
        Path record;
        try (Stream<Path> files = Files.walk(bucket.resolve("system"))) {
            record = files.filter(file -> file.endsWith("begin")).findFirst().orElseThrow();
        }
        String content = Files.readString(record);
        flip(record);
        String key = bucket.relativize(record).toString();
        assertEquals(
                key,
                run(api, "/v2/system-database", "verify").at("/damage/0/object").asText());
        Files.delete(record);
        assertEquals(
                0, run(api, "/v2/system-database", "repair").path("damaged").asInt());
        assertEquals(content, Files.readString(record));
    }

    /** After a restore, the moments before it are in a timeline that the database no longer writes. */
    private static void loseWalOfFormerTimeline(DevProcess dev, BucketRecovery recovery, String timeline)
            throws Exception {
        ApiClient api = dev.api();
        ApiClient.Answer restored = api.post(SHOP + "/restore", "{\"at\":\"now\"}");
        assertEquals(202, restored.status(), restored::toString);
        api.awaitDatabase(
                "demo",
                "shop",
                WaitLimits.HANG,
                view -> !timeline.endsWith(view.path("timeline_id").asText()));
        BucketRecovery.awaitArchived(dev, "demo", "shop");
        Path bucket = dev.data().resolve("objects");
        String wal = largest(bucket, timeline + "/wal");
        Files.delete(bucket.resolve(wal));

        JsonNode damage = run(api, SHOP, "repair").at("/damage/0");
        assertEquals(
                wal + " history",
                damage.path("object").asText() + " " + damage.path("effect").asText());
        assertCheckNames(recovery, wal, "--check");
    }

    private static void assertCheckNames(BucketRecovery recovery, String key, String... options) throws Exception {
        Exit check = Exit.of(recovery.startRecover(options));
        assertEquals(1, check.code(), check.output());
        assertTrue(
                check.output().lines().anyMatch(line -> line.startsWith("demo/shop ") && line.contains(key)),
                check.output());
    }

    /** Returns the report, or that of a scrub which has followed it. */
    public static JsonNode run(ApiClient api, String path, String action) {
        assertEquals(202, api.post(path + "/" + action, "{}").status());
        JsonNode report = Awaitility.await(action)
                .atMost(WaitLimits.HANG)
                .until(
                        () -> api.get(path + "/integrity").body(),
                        found -> found.path("state").asText().equals("idle"));
        assertTrue(report.path("last_error").isNull(), report::toString);
        return report;
    }

    private static String largest(Path bucket, String prefix) throws IOException {
        try (Stream<Path> files = Files.list(bucket.resolve(prefix))) {
            return bucket.relativize(files.max(Comparator.comparingLong(
                                    file -> file.toFile().length()))
                            .orElseThrow())
                    .toString();
        }
    }

    private static void flip(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
    }

    /** Returns the value that the last statement selects. */
    private static String query(DevProcess dev, String... statements) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl("shop"), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
            try (ResultSet row = statement.getResultSet()) {
                assertTrue(row.next());
                return row.getString(1);
            }
        }
    }
}
