package io.spg99.tests.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.Limits;
import io.spg99.tests.process.ApiClient;
import java.time.Instant;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Scheduled jobs on a whole platform. JobTablesTest and JobSchedulerTest have the single rules. */
@Slow
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class JobsIT {

    private static final String TICKS = "CREATE TABLE tick (due timestamptz)";
    private static final String TICK = "$$INSERT INTO tick SELECT current_setting('cron.due_at')::timestamptz$$";

    /** Counts the due times of a job for every second that have no row, no failed run, and no late run. */
    private static final String UNEXPLAINED = """
            SELECT count(*) FROM generate_series((SELECT min(due) FROM tick), (SELECT max(due) FROM tick), '1 s') t
            WHERE t NOT IN (TABLE tick) AND NOT EXISTS (
                SELECT FROM cron.job_run_details WHERE start_time >= t AND (
                    t >= substring(return_message FROM 'late run for all times since (.*)')::timestamptz
                    OR (status = 'failed' AND start_time < t + interval '1 s')))""";

    private static void awaitMoreTicks(TestDatabase database) throws Exception {
        long before = database.number("SELECT count(*) FROM tick");
        Awaitility.await("the job runs")
                .atMost(Limits.HANG)
                .ignoreExceptions()
                .until(() -> database.number("SELECT count(*) FROM tick") > before + 1);
    }

    private static JsonNode patch(TestDatabase database, String body) {
        ApiClient.Answer answer = database.platform().dev().api().call("PATCH", database.path(), body);
        assertEquals(200, answer.status(), answer.body()::toString);
        return answer.body();
    }

    @Test
    void givenJobs_whenServersSleepMoveAndAreKilled_thenNoTimeRunsTwiceAndEachMissingOneIsRecorded(Platform platform)
            throws Exception {
        TestDatabase busy = platform.createDatabase();
        busy.execute("CREATE EXTENSION pg_cron", TICKS, "SELECT cron.schedule('tick', '1 second', " + TICK + ")");
        TestDatabase sleeper = platform.createDatabase();
        patch(sleeper, "{\"idle_timeout\": \"1h\"}");
        sleeper.execute("CREATE EXTENSION pg_cron", TICKS);
        sleeper.execute(
                "SELECT cron.schedule('* * * * *', " + TICK + "), cron.schedule('bad', '* * * * *', 'SELECT 1 / 0')");
        sleeper.stop();
        Instant due = Instant.parse(sleeper.describe().path("next_job_at").asText());

        awaitMoreTicks(busy);
        assertTrue(busy.describe().path("awake_because").toString().contains("tick"), "the job is named");
        busy.scale("L2");
        busy.awaitProfile("L2");
        awaitMoreTicks(busy);
        busy.stop();
        awaitMoreTicks(busy);

        // No client connects before the next writer is ready, so only the job can have started it.
        long generation = busy.generation();
        ProcessHandle.of(busy.postmaster()).orElseThrow().destroyForcibly();
        busy.awaitReadyAfter(generation);
        awaitMoreTicks(busy);

        // The idle timeout is an hour, so only the end of its jobs can have stopped it.
        sleeper.await(json -> json.path("state").asText().equals("stopped")
                && Instant.parse(json.path("next_job_at").asText()).isAfter(due));
        Awaitility.await("the event of the failed run")
                .atMost(Limits.HANG)
                .until(() -> platform.dev()
                        .api()
                        .get("/v2/activity?kind=job")
                        .body()
                        .findValuesAsText("reason")
                        .contains("job \"bad\" has failed with SQLSTATE 22012"));
        assertEquals(1, sleeper.number("SELECT count(*) FROM tick WHERE due = '" + due + "'"));
        sleeper.execute("DROP EXTENSION pg_cron");

        generation = busy.generation();
        platform.killDev();
        platform.startDev();
        busy.awaitReadyAfter(generation);
        awaitMoreTicks(busy);

        busy.execute("SELECT cron.unschedule('tick')");
        assertEquals(0, busy.number("SELECT count(*) - count(DISTINCT due) FROM tick"));
        assertEquals(0, busy.number(UNEXPLAINED));
        assertTrue(busy.describe().path("next_job_at").isNull());
    }

    @Test
    void givenJobs_whenTheDatabaseIsCopiedOrRestored_thenNoneRunsUntilJobsAreTurnedOn(Platform platform)
            throws Exception {
        TestDatabase parent = platform.createDatabase();
        parent.execute("CREATE EXTENSION pg_cron", TICKS, "SELECT cron.schedule('1 second', " + TICK + ")");
        awaitMoreTicks(parent);
        TestDatabase branch = parent.branch("branch", "now");
        parent.execute("CREATE DATABASE copy TEMPLATE app");
        TestDatabase copy =
                new TestDatabase(platform, parent.tenant(), "copy", "", "", parent.user(), parent.password());
        parent.restore("now");
        assertTrue(platform.dev()
                .api()
                .get("/v2/operations?database=" + parent.tenant() + "/app")
                .body()
                .findValuesAsText("kind")
                .contains("jobs"));

        Instant off = Instant.now();
        List<TestDatabase> all = List.of(parent, branch, copy);
        for (TestDatabase database : all) {
            JsonNode shown = database.describe();
            assertFalse(shown.path("jobs").asBoolean(true), shown::toString);
            assertTrue(shown.path("next_job_at").isNull(), shown::toString);
            database.execute("SELECT cron.alter_job(1, active := true)");
        }
        for (TestDatabase database : all) {
            Instant on = Instant.now();
            patch(database, "{\"jobs\": true}");
            awaitMoreTicks(database);
            assertEquals(
                    0,
                    database.number("SELECT count(*) FROM cron.job_run_details WHERE start_time BETWEEN '%s' AND '%s'"
                            .formatted(off, on)));
            assertEquals(
                    0, database.number("SELECT count(*) FROM tick WHERE due BETWEEN '%s' AND '%s'".formatted(off, on)));
        }
    }
}
