package io.spg99.compute.generation;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationEvent.Jobs;
import io.spg99.compute.job.JobTables;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.testing.TestClients;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A writer's scheduled jobs, with the platform's libraries. The test is the Database actor and the catalog. */
@Slow.Sql
@Ci
class JobRunnerTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    /** No generation sends this: it marks the end of a statement among the events. */
    private static final GenerationEvent ANSWERED = new GenerationEvent.InLine(0);

    private final TestDatabase database = new TestDatabase(KIT);
    private TestDatabase.Run generation = database.start(2);
    private WriterAddress writer = generation.configured().writer();

    /** The reports that were saved during the last statement. */
    private final List<Jobs> saved = new ArrayList<>();

    private boolean jobsAreOn = true;
    private long orders;

    JobRunnerTest() throws Exception {}

    /** Runs a statement as the owner, answers what the writer reports meanwhile, and returns the first warning. */
    private String execute(String sql) throws Exception {
        FutureTask<String> statement = new FutureTask<>(() -> {
            try (Connection connection = database.connect(writer);
                    Statement running = connection.createStatement()) {
                running.execute(sql);
                return running.getWarnings() == null
                        ? ""
                        : running.getWarnings().getMessage();
            } catch (SQLException e) {
                return String.valueOf(e.getSQLState());
            } finally {
                generation.owner.getRef().tell(ANSWERED);
            }
        });
        Thread.startVirtualThread(statement);
        saved.clear();
        for (GenerationEvent event = generation.owner.receiveMessage();
                !event.equals(ANSWERED);
                event = generation.owner.receiveMessage()) {
            if (event instanceof Jobs report && report.awaited()) {
                saved.add(report);
                generation.actor.tell(new GenerationCommand.JobsSaved(report.number(), jobsAreOn));
            }
        }
        return statement.get();
    }

    private Optional<Instant> next() {
        return saved.getLast().report().next();
    }

    private Jobs awaitReport(Predicate<Jobs> wanted) {
        return (Jobs) generation
                .owner
                .fishForMessage(
                        HANG,
                        event -> event instanceof Jobs report && wanted.test(report)
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndIgnore())
                .getLast();
    }

    private Jobs runJobs() {
        long number = ++orders;
        generation.actor.tell(new GenerationCommand.RunJobs(number, Instant.EPOCH));
        return awaitReport(report -> report.answers() == number);
    }

    private List<String> column(String query) throws SQLException {
        try (Connection connection = database.connect(writer)) {
            return AgentStatements.column(connection, query);
        }
    }

    @Test
    void givenAnyWayToChangeJobs_whenItIsCommitted_thenTheCatalogHasTheNextTime() throws Exception {
        assertEquals("", execute("CREATE TABLE job (); ALTER TABLE job ADD n int; SET spg99.jobs_changed = on"));
        assertEquals(List.of(), saved, "a database without the extension reports nothing");
        assertEquals("", execute("BEGIN; CREATE EXTENSION pg_cron; ROLLBACK"));
        assertFalse(saved.isEmpty(), "the catalog learns of the extension before its commit");
        assertEquals("", execute("CREATE EXTENSION pg_cron; SELECT cron.schedule('0 12 29 2 *', 'SELECT')"));
        Instant noon = next().orElseThrow();
        assertTrue(noon.toString().endsWith("-02-29T12:00:00Z"), noon::toString);

        assertEquals(
                List.of("app GMT"),
                column("SELECT current_setting('cron.database_name') || ' ' || current_setting('cron.timezone')"));
        assertEquals(List.of(Integer.toString(JobTables.MOST_RUNS)), column("SHOW cron.max_running_jobs"));
        assertEquals(
                List.of("t"), column("SELECT current_setting('shared_preload_libraries') ~ 'spg99_guard.*, pg_cron$'"));
        assertEquals("22023", execute("ALTER DATABASE app SET cron.timezone = 'Mars/Olympus'"));
        assertEquals("", execute("ALTER DATABASE app SET cron.timezone = 'Asia/Kolkata'"));
        assertEquals(Optional.of(noon.minusSeconds(330 * 60)), next());
        assertEquals("", execute("BEGIN; DELETE FROM cron.job; ROLLBACK"));
        assertEquals(List.of(), saved);
        assertEquals("42501", execute("BEGIN; DELETE FROM cron.job; PREPARE TRANSACTION 'a'"));
        assertEquals("", execute("SET session_replication_role = replica; UPDATE cron.job SET active = false"));
        assertEquals(Optional.empty(), next());
        execute("ALTER TABLE cron.job DISABLE TRIGGER ALL");
        assertEquals("", execute("SELECT cron.schedule('unseen', '@daily', 'SELECT')"));
        assertTrue(next().isPresent());
        assertEquals("", execute("SELECT cron.alter_job(jobid, active := false) FROM cron.job"));
        assertEquals(Optional.empty(), next());
        execute("UPDATE cron.job SET active = true");
        assertEquals("", execute("ALTER TABLE cron.job ENABLE TRIGGER ALL"));
        assertTrue(next().isPresent());
        assertEquals("", execute("SET session_replication_role = replica; UPDATE cron.job SET active = false"));
        assertEquals(Optional.empty(), next());

        jobsAreOn = false;
        assertEquals(
                "no job runs in this database, because its setting jobs is off",
                execute("SELECT cron.schedule('@daily', 'SELECT')"));
        assertEquals("", execute("CREATE EXTENSION hstore; DROP EXTENSION hstore"));
        jobsAreOn = true;
        try (Connection reader = database.connect(writer, "-c spg99.read_only=on")) {
            SQLException refusal = assertThrows(
                    SQLException.class, () -> TestClients.run(reader, "SELECT cron.schedule('@daily', '')"));
            assertEquals("25006", refusal.getSQLState());
        }
        assertEquals("", execute("DROP EXTENSION pg_cron"));
        assertEquals(Optional.empty(), next());
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenARunningJob_whenTheWriterStopsOrIsKilled_thenTheRunIsRecordedAsFailed() throws Exception {
        execute("CREATE EXTENSION pg_cron; SELECT cron.schedule('slow', '1 second', 'SELECT pg_sleep(1000)')");
        // The database is over its limit, which must not keep a job from starting.
        long size = Long.parseLong(
                column("SELECT pg_database_size(current_database())").getFirst());
        generation.actor.tell(new GenerationCommand.SetLimits(new WriteLimits(size - 1_000_000, 0)));
        Awaitility.await()
                .until(() -> execute("SET spg99.job_scheduler = on; CREATE TEMP TABLE t AS SELECT 1")
                        .equals("53100"));
        startSlowJob();
        generation.actor.tell(GenerationCommand.Stop.INSTANCE);
        Jobs last = awaitReport(report -> report.report().running().isEmpty());
        assertEquals(
                List.of("job \"slow\" has failed with SQLSTATE 57P01 (job 1)"),
                last.report().failures());
        assertTrue(generation.ended().orderly());
        restart(3);
        assertEquals(List.of("failed"), column("SELECT status FROM cron.job_run_details"));

        startSlowJob();
        generation.actor.tell(GenerationCommand.Kill.INSTANCE);
        generation.await(GenerationEvent.Ended.class);
        restart(4);
        execute("UPDATE cron.job SET active = false");
        assertEquals(
                List.of("job \"slow\" has failed, because its server has ended during the run (job 1)"),
                saved.getFirst().report().failures());
        assertEquals(List.of("failed", "failed"), column("SELECT status FROM cron.job_run_details"));
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenRunningJobs_whenOneIsUnscheduledAndOneUnschedulesItself_thenOnlyTheFirstIsCancelled() throws Exception {
        execute("CREATE EXTENSION pg_cron; SELECT cron.schedule('slow', '1 second', 'SELECT pg_sleep(1000)')");
        startSlowJob();
        execute(
                "SELECT cron.schedule('once', '1 second', $$SELECT cron.unschedule('once'); COMMIT; SELECT pg_sleep(999)$$)");
        Awaitility.await().until(() -> runJobs().report().running().size() == 2);
        Awaitility.await().until(() -> column("SELECT jobname FROM cron.job").equals(List.of("slow")));
        execute("SELECT cron.unschedule('slow')");

        Awaitility.await()
                .until(() -> column(
                                "SELECT concat(status, ' ', return_message) FROM cron.job_run_details WHERE jobid = 1")
                        .getFirst()
                        .startsWith("failed job canceled"));
        Awaitility.await()
                .until(() -> column("SELECT pid FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(1000)'")
                        .isEmpty());
        assertEquals(List.of("job \"once\""), runJobs().report().running());
        generation.actor.tell(GenerationCommand.Kill.INSTANCE);
        generation.await(GenerationEvent.Ended.class);
    }

    @Test
    void givenATriggerThatDeactivatesAJob_whenTheAgentRecordsTheRun_thenItDoesNotWaitForItself() throws Exception {
        assertEquals("", execute("""
                CREATE EXTENSION pg_cron;
                CREATE FUNCTION once() RETURNS trigger LANGUAGE plpgsql
                    AS 'BEGIN PERFORM cron.alter_job(NEW.jobid, active := false); RETURN NULL; END';
                CREATE TRIGGER once AFTER UPDATE ON cron.job_run_details FOR EACH ROW EXECUTE FUNCTION once();
                SELECT cron.schedule('1 second', 'SELECT')"""));
        Awaitility.await().until(() -> runJobs().report().next().isEmpty());

        assertFalse(runJobs().awaited());
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenTheExtensionOfAnEarlierRelease_whenTheWriterStarts_thenItIsUpdatedBeforeAnyClient() throws Exception {
        assertEquals(
                "",
                execute(
                        "CREATE EXTENSION pg_cron; ALTER EXTENSION pg_cron DROP SCHEMA cron_internal;"
                                + " ALTER SCHEMA cron_internal RENAME TO unused; GRANT UPDATE (command) ON cron.job TO PUBLIC"));
        generation.actor.tell(GenerationCommand.Stop.INSTANCE);
        generation.await(GenerationEvent.Ended.class);
        database.known = GenerationSpec.CONFIGURATION_VERSION - 1;
        restart(3);

        assertEquals(List.of("f"), column("SELECT has_column_privilege('public', 'cron.job', 'command', 'UPDATE')"));
        assertEquals("", execute("SELECT cron.schedule('@daily', 'SELECT')"));
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenAnUpdateOfTheExtensionThatHasFailed_whenItsCauseIsGone_thenTheNextStartRepeatsIt() throws Exception {
        assertEquals("", execute("CREATE EXTENSION pg_cron; ALTER EXTENSION pg_cron DROP SCHEMA cron_internal"));
        generation.actor.tell(GenerationCommand.Stop.INSTANCE);
        generation.await(GenerationEvent.Ended.class);
        database.known = GenerationSpec.CONFIGURATION_VERSION - 1;
        restart(3);
        assertEquals("", execute("ALTER SCHEMA cron_internal RENAME TO unused"));
        generation.actor.tell(GenerationCommand.Stop.INSTANCE);
        generation.await(GenerationEvent.Ended.class);
        restart(4);

        assertEquals("", execute("SELECT cron.schedule('@daily', 'SELECT')"));
        assertEquals(GenerationSpec.CONFIGURATION_VERSION, database.known);
        assertTrue(generation.stop().orderly());
    }

    private void startSlowJob() {
        Awaitility.await().until(() -> runJobs().report().running().equals(List.of("job \"slow\"")));
        Awaitility.await("the run has the process ID of its session")
                .until(() -> column("SELECT runid FROM cron.job_run_details JOIN pg_stat_activity ON pid = job_pid"
                                        + " WHERE status = 'running' AND wait_event = 'PgSleep'")
                                .size()
                        == 1);
    }

    private void restart(int number) throws Exception {
        generation.advance();
        generation = database.start(number);
        writer = generation.configured().writer();
    }
}
