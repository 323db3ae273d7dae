package io.spg99.tests.control;

import static io.spg99.testrules.Jdbc.execute;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.EventFollower;
import io.spg99.harness.client.Metrics;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.SharedDev;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Limits that are set through the API reach every writer of a database. WriteLimitsTest has the single statements. */
@Slow.Control
@ExtendWith(SharedDev.class)
class DatabaseLimitsIT {

    private static final String DBS = "/v2/tenants/demo/dbs/";

    /** Writes about 4.7 MB of rows, and more WAL than that. */
    private static final String LOAD = "INSERT INTO t SELECT repeat('x', 200) FROM generate_series(1, 20000)";

    private final DevProcess dev;

    DatabaseLimitsIT(DevProcess dev) {
        this.dev = dev;
    }

    @AfterEach
    void deleteDatabases() {
        for (String name : List.of("limited-branch", "limited", "growing")) {
            dev.api().delete(DBS + name + "?force=true&purge=true&if_exists=true");
        }
    }

    @Test
    void givenLimits_thenTheyHoldAfterAHandoffAWakeAndARestoreAndInABranchUntilTheyAreRaised() throws Exception {
        send(201, "PUT", "limited", "{'max_storage_bytes':'15MB'}");
        try (Connection session = connect("limited")) {
            execute(session, "CREATE TABLE t (body text) WITH (autovacuum_enabled = off)");
            execute(session, LOAD);
            assertFull(session);

            send(202, "POST", "limited/scale", "{'profile':'L2'}");
            awaitDatabase(
                    "limited", json -> json.path("current_profile").asText().equals("L2"));
            assertFull(session);
        }
        send(201, "PUT", "limited-branch", "{'from':{'database':'limited'}}");
        awaitDatabase("limited-branch", json -> json.path("state").asText().equals("stopped"));
        try (Connection session = connect("limited-branch")) {
            assertFull(session);
        }
        send(202, "POST", "limited/restore", "{'at':'now'}");
        awaitDatabase("limited", json -> !json.path("restoring").asBoolean());

        try (Connection session = connect("limited")) {
            // This server has not read most of the files yet.
            assertFull(session);
            send(200, "PATCH", "limited", "{'max_storage_bytes':'none','max_wal_rate':'2MB/s'}");
            await().atMost(WaitLimits.HANG)
                    .ignoreExceptions()
                    .untilAsserted(() -> execute(session, "CREATE TABLE u AS TABLE t"));

            long began = System.nanoTime();
            execute(session, LOAD);
            Duration took = Duration.ofNanos(System.nanoTime() - began);
            assertTrue(took.compareTo(Duration.ofSeconds(1)) >= 0, "took=" + took);
        }
        Metrics metrics = new Metrics(dev.api().text("/metrics"));
        assertTrue(metrics.sum("spg99_storage_limit_refusals_total") >= 4, metrics.text());
        assertTrue(metrics.sum("spg99_wal_rate_wait_seconds_total") > 0, metrics.text());
    }

    @Test
    void whenADatabaseNearsItsLimit_thenItsSizeItsStateAndOneEventForEachStepSaySo() throws Exception {
        try (EventFollower events = dev.api().follow()) {
            send(201, "PUT", "growing", "{'max_storage_bytes':'15MB'}");
            try (Connection session = connect("growing")) {
                execute(session, "CREATE TABLE t (body text) WITH (autovacuum_enabled = off)");
                execute(session, LOAD);
                awaitDatabase(
                        "growing", json -> json.path("storage_state").asText().equals("nearly_full"));
                assertThrows(SQLException.class, () -> execute(session, LOAD));
                awaitDatabase(
                        "growing", json -> json.path("storage_state").asText().equals("full"));
                assertFull(session);
            }
            dev.api().stop("demo", "growing");
            dev.api().awaitSnapshot("demo", "growing", WaitLimits.HANG);

            // This server opens few of its files.
            try (Connection session = connect("growing")) {
                execute(session, "COMMENT ON TABLE t IS 'full'");
            }
            dev.api().stop("demo", "growing");
            JsonNode asleep = dev.api().database("demo", "growing");
            assertEquals("full", asleep.path("storage_state").asText());
            try (Connection session = connect("growing")) {
                long own = FirstColumn.number(session, "SELECT pg_database_size(current_database())");
                long shared = asleep.path("database_bytes").asLong() - own;
                assertTrue(shared > 200_000 && shared < 1_000_000, "shared=" + shared);
                execute(session, "TRUNCATE t");
            }
            dev.api().stop("demo", "growing");
            send(200, "PATCH", "growing", "{'max_storage_bytes':'9MB'}");

            await().atMost(WaitLimits.HANG)
                    .untilAsserted(() -> assertEquals(
                            List.of("ok nearly_full", "nearly_full full", "full ok", "ok nearly_full"),
                            events.steps(asleep.path("id").asText(), "storage").stream()
                                    .map(step -> step.from() + " " + step.to())
                                    .toList()));
        }
        String listed = new Cli(dev)
                .run("db", "list", "demo", "--changed-since", "1h")
                .good()
                .out();
        assertTrue(listed.contains("demo/growing") && listed.contains("CHANGED"), listed);
        for (String wrong : List.of("2026-01-01T10:00:00", "2999-01-01", "soon", "1h&deleted=true")) {
            ApiClient.Answer refused = dev.api().get("/v2/dbs?changed_since=" + wrong);
            assertEquals(400, refused.status(), wrong);
            assertTrue(refused.body().toString().contains("changed_since"), refused::toString);
        }
    }

    private void send(int status, String method, String path, String body) {
        var answer = dev.api().call(method, DBS + path, body.replace('\'', '"'));
        assertEquals(status, answer.status(), answer.body().toString());
    }

    private void awaitDatabase(String name, Predicate<JsonNode> condition) {
        await().atMost(WaitLimits.HANG).until(() -> condition.test(dev.api().database("demo", name)));
    }

    private Connection connect(String name) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(name), dev.user(), dev.password());
    }

    private static void assertFull(Connection session) {
        SQLException refused = assertThrows(SQLException.class, () -> execute(session, "CREATE TABLE u AS TABLE t"));
        assertEquals("53100", refused.getSQLState(), refused.getMessage());
    }
}
