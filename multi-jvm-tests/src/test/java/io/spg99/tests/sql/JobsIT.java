package io.spg99.tests.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.TickJob;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

/** Scheduled jobs on a whole platform. JobTablesTest and JobSchedulerTest have the single rules. */
@Slow.Sql
class JobsIT {

    private static final String DBS = "/v2/tenants/demo/dbs/";

    private static Path directory;
    private static DevProcess dev;

    @BeforeAll
    static void start() throws IOException {
        directory = DevProcess.temporaryDirectory();
        dev = DevProcess.start(directory.resolve("data"), "--idle-timeout", "1h");
    }

    @AfterAll
    static void stop() throws IOException {
        dev.close();
        FileTree.delete(directory);
    }

    private static JsonNode call(String method, String path, String body) {
        ApiClient.Answer answer = dev.api().call(method, DBS + path, body);
        assertEquals(2, answer.status() / 100, answer.body()::toString);
        return answer.body();
    }

    private static void createWithJob(String database, String schedule) throws SQLException {
        call("PUT", database, "{}");
        execute(database, TickJob.create(schedule));
    }

    private static void execute(String database, String sql) throws SQLException {
        try (Connection connection = dev.connect(database);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static long number(String database, String query) throws SQLException {
        try (Connection connection = dev.connect(database);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getLong(1);
        }
    }

    private static JsonNode describe(String database) {
        return dev.api().database("demo", database);
    }

    private static JsonNode await(String database, Predicate<JsonNode> wanted) {
        return dev.api().awaitDatabase("demo", database, WaitLimits.HANG, wanted);
    }

    /** No client connects meanwhile, so only a job can have started the next writer. */
    private static void awaitWriterAfter(JsonNode before) {
        await(
                before.path("name").asText(),
                json -> json.path("state").asText().equals("ready")
                        && json.path("generation").asInt()
                                > before.path("generation").asInt());
    }

    private static void awaitMoreTicks(String database) throws SQLException {
        long before = number(database, TickJob.RUNS);
        Awaitility.await("the job runs")
                .atMost(WaitLimits.HANG)
                .pollInterval(Duration.ofMillis(300))
                .until(() -> number(database, TickJob.RUNS) > before + 1);
    }

    @Test
    @Ci
    void givenJobs_whenServersSleepMoveAndAreKilled_thenNoTimeRunsTwiceAndEachMissingOneIsRecorded() throws Exception {
        createWithJob("sleeper", "* * * * *");
        execute("sleeper", "SELECT cron.schedule('bad', '* * * * *', 'SELECT 1 / 0')");
        execute("sleeper", "SELECT cron.schedule('news', '* * * * *', 'NOTIFY news')");
        Connection listener = dev.connect("sleeper");
        listener.createStatement().execute("LISTEN news");
        dev.api().stop("demo", "sleeper");
        Instant due = Instant.parse(describe("sleeper").path("next_job_at").asText());

        createWithJob("busy", "1 second");
        awaitMoreTicks("busy");
        assertTrue(describe("busy").path("awake_because").toString().contains("tick"), "the job is named");
        JsonNode before = describe("busy");
        call("POST", "busy/scale", "{\"profile\": \"L2\"}");
        awaitWriterAfter(before);
        awaitMoreTicks("busy");

        before = describe("busy");
        call("POST", "busy/stop", "");
        call("POST", "busy/start", "");
        awaitWriterAfter(before);
        awaitMoreTicks("busy");

        before = describe("busy");
        String id = before.path("id").asText();
        // The server of the handoff is removed some seconds after it.
        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .until(() -> WriterAgent.ofOnlyServer(dev.data(), id).isPresent());
        ProcessHandle.of(PostgresProcesses.postmaster(dev.data(), id))
                .orElseThrow()
                .destroyForcibly();
        awaitWriterAfter(before);
        awaitMoreTicks("busy");

        // The idle timeout is an hour, so only the end of its jobs can have stopped it.
        await(
                "sleeper",
                json -> json.path("state").asText().equals("stopped")
                        && Instant.parse(json.path("next_job_at").asText()).isAfter(due));
        Awaitility.await("the event of the failed run")
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api().get("/v2/activity?kind=job").body().findValuesAsText("reason").stream()
                        .anyMatch(
                                reason -> reason.matches("job \"bad\" has failed with SQLSTATE 22012 \\(job \\d+\\)")));
        try (listener) {
            assertEquals(
                    "news",
                    listener.unwrap(PGConnection.class)
                            .getNotifications((int) WaitLimits.HANG.toMillis())[0]
                            .getName());
        }
        assertEquals(1, number("sleeper", "SELECT count(*) FROM tick WHERE due = '" + due + "'"));
        execute("sleeper", "DROP EXTENSION pg_cron");

        before = describe("busy");
        dev.kill();
        dev = DevProcess.start(dev.data());
        awaitWriterAfter(before);
        awaitMoreTicks("busy");

        execute("busy", "SELECT cron.unschedule('tick')");
        assertEquals(0, number("busy", TickJob.REPEATED));
        assertEquals(0, number("busy", TickJob.UNEXPLAINED));
        assertTrue(describe("busy").path("next_job_at").isNull());
    }

    @Test
    void givenJobs_whenTheDatabaseIsCopiedOrRestored_thenNoneRunsUntilJobsAreTurnedOn() throws Exception {
        createWithJob("parent", "1 second");
        awaitMoreTicks("parent");
        JsonNode branch = call("PUT", "branch", "{\"from\": {\"database\": \"parent\"}}");
        assertEquals(List.of("jobs"), branch.path("losses").findValuesAsText("kind"));
        execute(
                "parent",
                "ALTER DATABASE parent SET cron.timezone = 'Asia/Tokyo'; ALTER DATABASE parent SET work_mem = 77");
        execute("parent", "CREATE DATABASE copy TEMPLATE parent");
        assertEquals(
                1,
                number(
                        "copy",
                        "SELECT count(*) FROM pg_db_role_setting WHERE setconfig = '{cron.timezone=Asia/Tokyo}'"));
        String restore = call("POST", "parent/restore", "{\"at\": \"now\"}")
                .path("operation_id")
                .asText();
        await("parent", json -> !json.path("restoring").asBoolean());
        Awaitility.await("the record of the restore names the jobs")
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api()
                        .get("/v2/operations/" + restore)
                        .body()
                        .path("losses")
                        .findValuesAsText("kind")
                        .equals(List.of("jobs")));

        Instant off = Instant.now();
        List<String> all = List.of("parent", "branch", "copy");
        for (String database : all) {
            JsonNode shown = describe(database);
            assertFalse(shown.path("jobs").asBoolean(true), shown::toString);
            assertTrue(shown.path("next_job_at").isNull(), shown::toString);
            execute(database, "SELECT cron.alter_job(1, active := true)");
        }
        for (String database : all) {
            String meanwhile = " BETWEEN '%s' AND '%s'".formatted(off, Instant.now());
            call("PATCH", database, "{\"jobs\": true}");
            awaitMoreTicks(database);
            execute(database, "SELECT cron.unschedule('tick')");
            assertEquals(0, number(database, "SELECT count(*) FROM cron.job_run_details WHERE start_time" + meanwhile));
            assertEquals(0, number(database, "SELECT count(*) FROM tick WHERE due" + meanwhile));
        }
    }
}
