package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.client.Metrics;
import io.spg99.postgres.Programs;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.ResidentClient;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What an operator's tools read from a running platform: its metrics and its log. */
@Slow.Control
@ExtendWith(SharedDev.class)
class MonitoringIT {

    /** These need a fault or a bucket. {@code ReferencePagesTest} holds the reference page to the code. */
    private static final Set<String> CONDITIONAL = Set.of(
            "spg99_health_problems",
            "spg99_damaged_objects",
            "spg99_object_storage_requests_total",
            "spg99_database_held_back");

    private static final String COMMITS = "spg99_commit_latency_seconds_count";

    private final DevProcess dev;

    MonitoringIT(DevProcess dev) {
        this.dev = dev;
    }

    private Metrics scrape() {
        return new Metrics(dev.api().text("/metrics"));
    }

    @Test
    void givenADatabaseInUse_thenItsCommitsAreMeasuredTheLogNamesItAndEveryMetricExists(@TempDir Path directory)
            throws Exception {
        assertEquals(
                201,
                dev.api().post("/v2/tenants/demo/dbs", "{\"name\":\"watched\"}").status());
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl("watched"), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            assertOnlyWritesAreMeasured(statement);
            assertItsLoadIsShown(statement);
            assertTopShowsIt(statement, directory);
            assertEveryMetricExists(statement);
            assertTheLogNamesTheDatabase();
        } finally {
            assertEquals(
                    202,
                    dev.api()
                            .delete("/v2/tenants/demo/dbs/watched?force=true&purge=true")
                            .status());
        }
    }

    @Test
    void givenAFileThatTheNextStartNeeds_whenItIsCutInHalf_thenHealthNamesItUntilItIsWhole() throws IOException {
        Path file = dev.data().resolve("pki/ca.crt");
        byte[] whole = Files.readAllBytes(file);
        try {
            Files.write(file, Arrays.copyOf(whole, whole.length / 2));

            awaitDamagedFiles(List.of("the next start of dev needs pki/ca.crt, which is damaged"));
        } finally {
            Files.write(file, whole);
        }
        awaitDamagedFiles(List.of());
    }

    private void awaitDamagedFiles(List<String> messages) {
        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .untilAsserted(() -> assertEquals(
                        messages,
                        dev.api().get("/v2/health").body().path("problems").findParents("kind").stream()
                                .filter(problem -> problem.path("kind").asText().equals("node_file"))
                                .map(problem -> problem.path("message").asText())
                                .toList()));
    }

    /** The system database commits too, so the counts are not exact. */
    private void assertOnlyWritesAreMeasured(Statement statement) throws SQLException {
        statement.execute("CREATE TABLE item (id int)");
        double before = scrape().sum(COMMITS);
        for (int row = 0; row < 20; row++) {
            statement.execute("INSERT INTO item VALUES (1)");
        }
        Metrics written = scrape();
        assertTrue(written.sum(COMMITS) >= before + 20, written.text());
        assertTrue(written.sum("spg99_commit_latency_seconds_sum") > 0, written.text());

        statement.execute("DO $$BEGIN FOR i IN 1..10000 LOOP PERFORM FROM item; COMMIT; END LOOP; END$$");
        assertTrue(scrape().sum(COMMITS) < written.sum(COMMITS) + 10_000, "read-only commits were measured");
    }

    private static void work(Statement statement) throws SQLException {
        statement.execute("INSERT INTO item SELECT generate_series(1, 20000)");
    }

    private void assertItsLoadIsShown(Statement statement) {
        Awaitility.await().atMost(WaitLimits.HANG).untilAsserted(() -> {
            work(statement);
            JsonNode listed = dev.api()
                    .get("/v2/dbs?search=demo/watched&sort=-cpu_used")
                    .body()
                    .at("/items/0");
            String metrics = scrape().text();
            for (String field : List.of("cpu_used", "wal_bytes_per_second", "memory_bytes", "local_disk_bytes")) {
                assertTrue(listed.path(field).asDouble() > 0, field + " of " + listed);
            }
            assertTrue(metrics.contains("spg99_database_wal_bytes_per_second{database=" + listed.path("id")), metrics);
        });
    }

    private void assertTopShowsIt(Statement statement, Path directory)
            throws IOException, ReflectiveOperationException, SQLException {
        try (ResidentClient client = new ResidentClient(directory)) {
            client.installIn(directory);
            work(statement);
            String table = Programs.run(
                    List.of(directory.resolve("spg99").toString(), "top", "--sort", "wal"),
                    Map.of("SPG99_URL", dev.get("api_url"), "SPG99_TOKEN", dev.get("api_key")),
                    "",
                    WaitLimits.HANG);
            assertTrue(
                    table.lines().anyMatch(line -> line.matches("demo/watched .* \\d\\.\\d\\d .*B/s .*B .*B.*")),
                    table);
        }
    }

    /** Only a database that works has a series for its CPU and its WAL. */
    private void assertEveryMetricExists(Statement statement) throws IOException {
        Set<String> named = MonitoringFiles.metrics();
        assertTrue(named.containsAll(CONDITIONAL) && named.contains(COMMITS), named.toString());
        named.removeAll(CONDITIONAL);
        String reference = Files.readString(Path.of("..", "docs/reference/metrics.md"));
        CONDITIONAL.forEach(name -> assertTrue(reference.contains("\n| `" + name + "` "), name));
        Awaitility.await().atMost(WaitLimits.HANG).untilAsserted(() -> {
            work(statement);
            String text = scrape().text();
            assertEquals(
                    List.of(),
                    named.stream()
                            .filter(name -> !text.contains("\n" + name + " ") && !text.contains("\n" + name + "{"))
                            .toList());
        });
    }

    private void assertTheLogNamesTheDatabase() {
        String id = dev.api().database("demo", "watched").path("id").asText();
        String timeline =
                dev.api().database("demo", "watched").path("timeline_id").asText();
        Awaitility.await().atMost(WaitLimits.HANG).untilAsserted(() -> {
            String log = NodeLogs.read(dev.data());
            for (String line : List.of(
                    "] demo/watched database=" + id + " stopped -> booting",
                    "] demo/watched database=" + id + " generation=2 starts on timeline=" + timeline,
                    "] demo/watched database " + id + ": lease on generation")) {
                assertTrue(log.contains(line), line);
            }
        });
    }
}
