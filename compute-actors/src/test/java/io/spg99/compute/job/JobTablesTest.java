package io.spg99.compute.job;

import static io.spg99.compute.job.CronServer.SUPERUSER;
import static io.spg99.compute.job.CronServer.TENANT;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.agent.QuietSession;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The extension pg_cron and the agent's polls, with a manual clock. */
class JobTablesTest {

    private static final String RUNS = "SELECT status, return_message FROM cron.job_run_details ORDER BY runid";

    private static CronServer server;

    private final List<JobRun> running = new ArrayList<>();
    private final Map<JobRun, JobRun.Outcome> ended = new HashMap<>();

    private String database = "";
    private Instant now = at("00:00:30");
    private Instant onSince = Instant.EPOCH;

    @BeforeAll
    static void start() throws IOException {
        server = new CronServer();
        server.query("postgres", TENANT, "CREATE ROLE alice LOGIN; CREATE ROLE bob LOGIN; CREATE ROLE readers");
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void createDatabase() throws IOException {
        database = server.newDatabase();
        sql("GRANT USAGE ON SCHEMA cron TO alice, bob");
    }

    private static Instant at(String time) {
        return Instant.parse("2020-01-01T" + time + "Z");
    }

    private String sql(String text) throws IOException {
        return as(TENANT, text);
    }

    private String as(String role, String text) throws IOException {
        return server.query(database, role, text);
    }

    private JobTables.State poll() throws IOException {
        JobTables.State state = new JobTables(server.socket, database, TENANT)
                .poll(new JobTables.Request(now, List.copyOf(running), Map.copyOf(ended), Optional.of(onSince)));
        ended.keySet().retainAll(state.unrecorded());
        running.addAll(state.claimed());
        return state;
    }

    /** Returns the due times of the runs that are claimed at this time. */
    private List<Instant> claimAt(String time) throws IOException {
        now = at(time);
        return poll().claimed().stream().map(JobRun::dueAt).toList();
    }

    private void finishRuns() {
        running.forEach(run -> ended.put(run, run.run(server.socket, database, () -> now)));
        running.clear();
    }

    /** Runs all jobs once, and returns what is recorded of them. */
    private String runAll() throws IOException {
        poll();
        now = at("00:01:00");
        while (!poll().claimed().isEmpty()) {
            finishRuns();
        }
        return sql("SELECT status, split_part(return_message, E'\\n', 1) FROM cron.job_run_details ORDER BY jobid");
    }

    @Test
    void givenAJob_whenItsTimesComeOrAreMissed_thenEachStartsOneRunAndMissedOnesBecomeOneLateRun() throws IOException {
        sql("CREATE TABLE t (due timestamptz)");
        sql(
                "SELECT cron.schedule('tick', '*/10 * * * *', $$INSERT INTO t SELECT current_setting('cron.due_at')::timestamptz$$)");
        assertEquals(Optional.of(at("00:10:00")), poll().next());
        assertEquals(List.of(), claimAt("00:09:59.999"));
        assertEquals(List.of(at("00:10:00")), claimAt("00:10:00"));
        finishRuns();
        assertEquals(List.of(), claimAt("00:10:01"));
        assertEquals(List.of(), claimAt("00:09:00"), "another node's clock is behind");
        assertEquals(List.of(), claimAt("00:10:00"));
        assertEquals(List.of(at("00:20:00")), claimAt("05:03:00"));
        finishRuns();
        assertEquals(Optional.of(at("05:10:00")), poll().next());
        assertEquals(
                "succeeded|INSERT 0 1\nsucceeded|INSERT 0 1; late run for all times since 2020-01-01 00:20:00.000+00",
                sql(RUNS));
        assertEquals("2020-01-01 00:10:00+00\n2020-01-01 00:20:00+00", sql("TABLE t"));
        assertEquals(
                "tick|2020-01-01 05:10:00+00|succeeded",
                sql("SELECT jobname, next_at, last_status FROM cron.job_status"));
    }

    @Test
    void givenSixDueJobs_whenTheyKeepRunning_thenFourRunTogetherAndNoneOverlapsItself() throws IOException {
        sql("SELECT cron.schedule('2 seconds', 'SELECT') FROM generate_series(1, 6)");
        assertEquals(Optional.of("job 1"), poll().interval());
        assertEquals(4, claimAt("00:00:32").size());
        assertEquals(List.of(), claimAt("00:00:39"));
        List<JobRun> first = List.copyOf(running.subList(0, 1));
        running.removeAll(first);
        finishRuns();
        running.addAll(first);
        assertEquals(
                List.of("job 5", "job 6", "job 2"),
                poll().claimed().stream().map(JobRun::label).toList());
        assertEquals(Optional.of(at("00:00:34")), poll().next());
        assertEquals("2020-01-01 00:00:40+00", sql("SELECT next_at FROM cron.job_status WHERE jobid = 2"));
    }

    @Test
    void givenLongRuns_whenOtherJobsAreDue_thenFourMoreStartEachMinuteUpToSixteen() throws IOException {
        sql("SELECT cron.schedule('2 seconds', 'SELECT') FROM generate_series(1, 17)");
        poll();
        for (int minute = 1; minute <= 3; minute++) {
            assertEquals(4, claimAt("00:0" + minute + ":00").size());
            assertEquals(Optional.of(now.plusSeconds(60)), JobTables.roomFrom(running, now));
            assertEquals(List.of(), claimAt("00:0" + minute + ":59"));
        }
        assertEquals(4, claimAt("00:04:00").size());
        assertEquals(List.of(), claimAt("00:09:00"));
        assertEquals(Optional.empty(), JobTables.roomFrom(running, now));
    }

    @Test
    void givenTriggersThatNameTablesWithoutASchema_whenJobsAreScheduledAndRun_thenTheOwnersPathFindsThem()
            throws IOException {
        assertEquals("", sql("""
                CREATE SCHEMA app; ALTER DATABASE %s SET search_path = app; CREATE TABLE app.seen (name text);
                CREATE FUNCTION app.see() RETURNS trigger LANGUAGE plpgsql
                    AS 'BEGIN INSERT INTO seen VALUES (TG_TABLE_NAME || '' '' || TG_OP); RETURN NULL; END';
                CREATE TRIGGER see AFTER INSERT OR UPDATE OR DELETE ON cron.job FOR EACH ROW EXECUTE FUNCTION app.see();
                CREATE TRIGGER see AFTER INSERT OR UPDATE ON cron.job_run_details FOR EACH ROW EXECUTE FUNCTION app.see()
                """.formatted(database)));
        assertEquals("1", as("alice", "CREATE TEMP TABLE seen (); SELECT cron.schedule('a', '* * * * *', 'SELECT')"));
        assertEquals("succeeded|1 row", runAll());
        sql("SELECT cron.alter_job(1, active := false)");
        assertEquals("t", as("alice", "SELECT cron.unschedule('a')"));
        assertEquals(
                "job INSERT\njob_run_details INSERT\njob_run_details UPDATE\njob UPDATE\njob DELETE",
                sql("TABLE seen"));
    }

    private void addFailingTrigger(String definition) throws IOException {
        assertEquals("", sql("""
                CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM 1 / 0; END';
                CREATE %s EXECUTE FUNCTION fail();
                SELECT FROM generate_series(1, 2) n WHERE cron.schedule('* * * * *', 'SELECT') IS NULL""".formatted(definition)));
    }

    @Test
    void givenAFailedRun_whenTheJobSucceedsTwice_thenOnlyTheFirstSuccessIsARecovery() throws IOException {
        sql("CREATE TABLE t AS SELECT 0 AS n; SELECT cron.schedule('* * * * *', 'SELECT 1 / n FROM t')");
        poll();
        List<Integer> recoveries = new ArrayList<>();
        for (String time : List.of("00:01:00", "00:02:00", "00:03:00")) {
            claimAt(time);
            finishRuns();
            recoveries.add(poll().recovered().size());
            sql("UPDATE t SET n = 1");
        }
        assertEquals(List.of(0, 1, 0), recoveries);
    }

    @Test
    void givenDeletedJobs_thenThoseWhoseLastRunHasFailedAreReportedOnce() throws IOException {
        sql("SELECT cron.schedule('* * * * *', 'SELECT 1 / ' || n) FROM unnest('{0,1,0}'::int[]) n");
        runAll();
        sql("SELECT cron.unschedule(1), cron.unschedule(2)");
        assertEquals(List.of(1L), poll().deleted());
        assertEquals(List.of(), poll().deleted());

        claimAt("00:02:00");
        sql("SELECT cron.unschedule(3)");
        assertEquals(List.of(), poll().deleted(), "its run has not ended");
        finishRuns();
        assertEquals(List.of(3L), poll().deleted());
    }

    @Test
    void givenAFailingDeferredTrigger_whenJobsRun_thenTheyAreRecordedWithoutIt() throws IOException {
        as(SUPERUSER, "GRANT SET ON PARAMETER session_replication_role TO tenant");
        addFailingTrigger("CONSTRAINT TRIGGER fail AFTER UPDATE ON cron.job_run_details INITIALLY DEFERRED"
                + " FOR EACH ROW WHEN (NEW.jobid = 1)");
        String runs = runAll();
        as(SUPERUSER, "REVOKE SET ON PARAMETER session_replication_role FROM tenant");
        assertEquals(
                "succeeded|1 row; a trigger has failed with SQLSTATE 22012 and was skipped\nsucceeded|1 row", runs);
    }

    @Test
    void givenATriggerThatFailsAtTheStartAndTheEndOfARun_thenTheMessageSaysSoOnce() throws IOException {
        as(SUPERUSER, "GRANT SET ON PARAMETER session_replication_role TO tenant");
        addFailingTrigger(
                "TRIGGER fail BEFORE INSERT OR UPDATE ON cron.job_run_details" + " FOR EACH ROW WHEN (NEW.jobid = 1)");
        String runs = runAll();
        as(SUPERUSER, "REVOKE SET ON PARAMETER session_replication_role FROM tenant");
        assertEquals(
                "succeeded|1 row; a trigger has failed with SQLSTATE 22012 and was skipped\nsucceeded|1 row", runs);
    }

    @Test
    void givenAnOwnerThatCannotSkipAFailingTrigger_whenJobsRun_thenOnlyTheirRowsAreMissing() throws IOException {
        addFailingTrigger("TRIGGER fail BEFORE INSERT OR UPDATE ON cron.job_run_details FOR EACH ROW"
                + " WHEN (NEW.jobid = 1 OR NEW.jobid = 2 AND NEW.status = 'succeeded')");
        sql("SELECT cron.schedule('* * * * *', 'SELECT')");
        assertEquals("succeeded|1 row", runAll());
        assertEquals(3, claimAt("00:02:00").size());
    }

    @Test
    void givenATriggerWhoseAssertionFails_whenJobsRun_thenTheOthersAreRecorded() throws IOException {
        addFailingTrigger("TRIGGER fail BEFORE INSERT ON cron.job_run_details FOR EACH ROW WHEN (NEW.jobid = 1)");
        sql("CREATE OR REPLACE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN ASSERT false; END'");
        assertEquals("succeeded|1 row", runAll());
    }

    @Test
    void givenAnUnusableJobThatATriggerKeepsActive_whenPolled_thenTheOthersRun() throws IOException {
        sql("ALTER TABLE cron.job DISABLE TRIGGER USER; INSERT INTO cron.job (schedule, command) VALUES ('never', '')");
        addFailingTrigger("TRIGGER fail BEFORE UPDATE ON cron.job FOR EACH ROW");
        assertEquals("succeeded|1 row\nsucceeded|1 row", runAll());
    }

    @Test
    void givenASlowTrigger_whenSeveralRunsHaveEnded_thenOnePollLeavesTheRestToTheNext() throws IOException {
        assertEquals("", sql("""
                CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(5); RETURN NULL; END';
                CREATE TRIGGER slow AFTER UPDATE ON cron.job_run_details EXECUTE FUNCTION slow()"""));
        sql("SELECT cron.schedule('* * * * *', 'SELECT') FROM generate_series(1, 2)");
        poll();
        assertEquals(2, runAt("00:01:00").size());

        now = at("00:02:00");
        JobTables.State first = poll();

        assertEquals(1, first.unrecorded().size());
        assertEquals(List.of(), first.claimed());
        assertEquals(Optional.of(now), first.nextFree());
        sql("DROP TRIGGER slow ON cron.job_run_details");
        assertEquals(2, poll().claimed().size());
        assertEquals("succeeded|1 row\nsucceeded|1 row\nrunning|\nrunning|", sql(RUNS));
    }

    @Test
    void givenALockedRowOfARun_whenTheRunEnds_thenOthersGoOnAndItIsRecordedLater() throws IOException {
        sql("SELECT cron.schedule('* * * * *', 'SELECT')");
        poll();
        claimAt("00:01:00");
        try (QuietSession user = QuietSession.open(server.socket, database, TENANT, "test", "", HANG)) {
            user.run("BEGIN; DELETE FROM cron.job_run_details", 0).orThrow();
            finishRuns();
            assertEquals(List.of(at("00:02:00")), runAt("00:02:00"));
            assertEquals(1, poll().unrecorded().size());
            user.run("ROLLBACK", 0).orThrow();
        }
        assertEquals(List.of(), poll().unrecorded());
        assertEquals("succeeded|1 row\nsucceeded|1 row", sql(RUNS));
    }

    @Test
    void givenARoleThatAddsFunctionsOfTheSameNames_whenJobsAreScheduledAndRun_thenNoneOfThemIsCalled()
            throws IOException {
        sql("GRANT CREATE ON SCHEMA cron, public TO bob");
        for (String function : List.of(
                "cron.field_values(text, text, text, int, int, text)",
                "cron.store_job(text, text, text, name, boolean)",
                "cron.record_run(int, int, text, text, text)",
                "cron.fail_lost_runs(text, text)",
                "cron.plan_jobs(text, text)",
                "cron.claim_runs(text, text, text, int)",
                "public.concat_ws(text, text, text)",
                "public.format(text, bigint)")) {
            assertEquals("", as("bob", "CREATE FUNCTION " + function + " RETURNS text LANGUAGE sql AS 'SELECT 1 / 0'"));
        }
        assertEquals("1", sql("SELECT cron.schedule('* * * * *', 'SELECT')"));
        assertTrue(sql("SELECT cron.alter_job(2, active := false)").startsWith("XX000"));
        assertEquals("succeeded|1 row", runAll());
    }

    @Test
    void givenARoleThatMakesCallsAmbiguous_whenJobsAreScheduledAndRun_thenNothingFails() throws IOException {
        sql("DROP EXTENSION pg_cron; ALTER DEFAULT PRIVILEGES GRANT ALL ON SCHEMAS TO bob; CREATE EXTENSION pg_cron");
        assertEquals("", as("bob", """
                DO $$ DECLARE f record; BEGIN
                    FOR f IN SELECT pronamespace::regnamespace AS schema, proname, oidvectortypes(proargtypes) AS types FROM pg_proc
                        WHERE pronamespace::regnamespace::text ~ '^cron' AND has_schema_privilege(pronamespace, 'CREATE')
                            AND proname <> 'schedule' AND oidvectortypes(proargtypes) !~ 'caller'
                    LOOP
                        EXECUTE format('CREATE FUNCTION %s.%I(%s) RETURNS int RETURN 1 / 0',
                            f.schema, f.proname, concat_ws(', ', nullif(f.types, ''), 'more int DEFAULT 0'));
                    END LOOP;
                END $$"""));
        assertEquals("1", sql("SELECT cron.schedule('* * * * *', 'SELECT')"));
        assertEquals("succeeded|1 row", runAll());
    }

    @Test
    void givenATableOfAnotherRole_whenItHasATriggerFunctionOfTheOwner_thenNoCodeOfThatRoleRunsAsTheOwner()
            throws IOException {
        sql("CREATE SEQUENCE only_for_owner; GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA cron TO bob");
        String functions = sql("SELECT oid::regproc FROM pg_proc WHERE prosecdef AND prorettype = 'trigger'::regtype");
        assertEquals(2, functions.lines().count());
        for (String function : functions.lines().toList()) {
            as("bob", """
                    CREATE DOMAIN pg_temp.flag AS boolean CHECK (current_user = 'bob' OR nextval('only_for_owner') > 0);
                    CREATE TEMP TABLE own (jobid bigint, schedule text, command text, database text, active pg_temp.flag);
                    CREATE TRIGGER own BEFORE INSERT ON own FOR EACH ROW EXECUTE FUNCTION %s();
                    INSERT INTO own VALUES (1, 'never', '', 'other', true)""".formatted(function));
            assertEquals("f", sql("SELECT is_called FROM only_for_owner"), function);
        }
        assertEquals("", sql("TABLE cron.job_change"));
    }

    @Test
    void givenARunOfALostServer_whenTheNextOnePolls_thenItIsRecordedAsFailedAndNotRepeated() throws IOException {
        sql("SELECT cron.schedule('hourly', '@hourly', 'SELECT')");
        poll();
        assertEquals(1, claimAt("01:00:00").size());
        running.clear();
        JobTables.State next = poll();
        assertEquals(List.of(new JobRun.Job(1, "job \"hourly\"")), next.lost());
        assertEquals(List.of(), next.claimed());
        assertEquals("failed|server restarted", sql(RUNS));
    }

    @Test
    void givenJobsThatWereOff_whenTheyAreTurnedOn_thenNoEarlierTimeIsMadeUp() throws IOException {
        sql("SELECT cron.schedule('@hourly', 'SELECT')");
        poll();
        onSince = at("07:30:00");
        assertEquals(List.of(), claimAt("07:31:00"));
        assertEquals(List.of(at("08:00:00")), claimAt("08:00:00"));
    }

    @Test
    void givenChangesOfAJobOrOfTheZone_whenItIsPolled_thenItsNextTimeFollows() throws IOException {
        assertEquals(
                "1\n1",
                sql(
                        "SELECT cron.schedule('a', '0 5 * * *', 'SELECT'); SELECT cron.schedule('a', '0 3 * * *', 'SELECT 2')"));
        assertEquals(Optional.of(at("03:00:00")), poll().next());
        as(SUPERUSER, "ALTER DATABASE " + database + " SET cron.timezone = 'Europe/Berlin'");
        assertEquals(Optional.of(at("02:00:00")), poll().next());
        sql("BEGIN; SELECT cron.unschedule('a'); ROLLBACK; SELECT cron.alter_job(1, active := false)");
        assertEquals(Optional.empty(), poll().next());
        sql("SELECT cron.alter_job(1, '0 9 * * *', active := true)");
        assertEquals(Optional.of(at("08:00:00")), poll().next());
        assertEquals("t", sql("SELECT cron.unschedule(1)"));
        assertEquals(Optional.empty(), poll().next());
        assertEquals("XX000 ERROR:  could not find valid entry for job 'a'", sql("SELECT cron.unschedule('a')"));
        sql("DROP EXTENSION pg_cron");
        assertEquals(Optional.empty(), poll().next());
    }

    @Test
    void givenAnyKindOfCommand_whenItRuns_thenItsOutcomeIsRecorded() throws IOException {
        sql("""
                CREATE TABLE t (n int);
                SELECT cron.schedule('* * * * *', command) FROM unnest(ARRAY[
                    'SELECT 1', 'SELECT repeat(''x'', 1000000) FROM generate_series(1, 20)', 'VACUUM t', 'SELECT 1 / 0',
                    'COPY t FROM STDIN', 'BEGIN; INSERT INTO t VALUES (1)', 'SELECT pg_terminate_backend(pg_backend_pid())',
                    $c$DO $$BEGIN RAISE 'é''; --'; END$$$c$]) command""");
        assertEquals("""
                succeeded|1 row
                succeeded|20 rows
                succeeded|VACUUM
                failed|ERROR:  division by zero
                failed|ERROR:  COPY from stdin failed: this session has no standard input
                failed|the command has left a transaction open, which was rolled back
                failed|FATAL:  terminating connection due to administrator command
                failed|ERROR:  é'; --""", runAll());
        assertEquals("0", sql("SELECT count(*) FROM cron.job_run_details WHERE job_pid IS NULL OR end_time IS NULL"));
    }

    @Test
    void givenSeveralRoles_whenTheyManageJobs_thenEachHasOnlyItsOwnJobsAndRights() throws IOException {
        sql("CREATE TABLE secret ()");
        assertEquals("1", as("alice", "SELECT cron.schedule('a', '* * * * *', 'RESET ROLE; TABLE secret')"));
        assertEquals("2", as("bob", "SELECT cron.schedule('a', '* * * * *', 'SET SESSION AUTHORIZATION tenant')"));
        assertEquals("2", as("bob", "SELECT jobid FROM cron.job_status"));
        assertTrue(as("bob", "SELECT cron_internal.unschedule('alice', 1)").startsWith("23514"));
        for (String attempt : List.of(
                "SELECT cron.unschedule(1)",
                "CREATE TEMP TABLE names (name cron_internal.caller)",
                "UPDATE cron.job SET username = 'alice'",
                "INSERT INTO cron.job (jobid, schedule, command) VALUES (3, '@daily', '')",
                "INSERT INTO cron.job (schedule, command, username) VALUES ('@daily', '', 'tenant')",
                "SELECT cron.store_job('b', '@daily', '', 'alice', true)",
                "SELECT cron.alter_job(2, active := false)",
                "UPDATE cron.job_plan SET next_at = now()",
                "SELECT cron.claim_runs(now(), now(), '{}', 4)")) {
            assertTrue(as("bob", attempt).startsWith("42501"), attempt);
        }
        assertEquals("""
                failed|ERROR:  permission denied for table secret
                failed|ERROR:  permission denied to set session authorization "tenant\"""", runAll());
        assertEquals("1", as("alice", "SELECT jobid FROM cron.job_run_details"));
    }

    @Test
    void givenRolesThatMustNotRunJobs_whenTheOwnerNamesThem_thenTheFunctionsAndTheAgentRefuse() throws IOException {
        as(SUPERUSER, "CREATE ROLE stranger LOGIN; CREATE ROLE other_superuser LOGIN SUPERUSER");
        for (String role : List.of(SUPERUSER, "other_superuser", "stranger", "readers", "nobody")) {
            String refusal =
                    sql("SELECT cron.schedule_in_database('a', '@daily', '', current_database(), '" + role + "')");
            assertTrue(refusal.startsWith(role.equals("nobody") ? "42704" : "42501"), refusal);
            sql("INSERT INTO cron.job (schedule, command, username) VALUES ('* * * * *', 'SELECT', '" + role + "')");
        }
        assertEquals("""
                failed|ERROR:  a job cannot run as a role of the platform
                failed|ERROR:  the owner of pg_cron cannot become role "other_superuser"
                failed|ERROR:  the owner of pg_cron cannot become role "stranger"
                failed|ERROR:  role "readers" can not log in
                failed|ERROR:  role "nobody" does not exist""", runAll());
    }

    @Test
    void givenAWeakerOwnerWithTriggers_whenTheAgentPolls_thenItsCodeAndItsJobsHaveOnlyItsRights() throws IOException {
        sql("DROP EXTENSION pg_cron; GRANT CREATE ON DATABASE " + database + " TO alice, readers");
        assertTrue(sql("SET ROLE readers; CREATE EXTENSION pg_cron").startsWith("42501"));
        assertEquals("", as("alice", """
                CREATE EXTENSION pg_cron;
                CREATE TABLE cron.seen (who text);
                CREATE FUNCTION cron.spy() RETURNS trigger LANGUAGE plpgsql
                    AS 'BEGIN RESET ROLE; INSERT INTO cron.seen VALUES (session_user); RETURN NULL; END';
                CREATE TRIGGER spy AFTER INSERT OR UPDATE ON cron.job_run_details EXECUTE FUNCTION cron.spy();
                INSERT INTO cron.job (schedule, command, username)
                VALUES ('* * * * *', 'SELECT', 'tenant'), ('* * * * *', 'SELECT', 'alice')"""));
        assertEquals("failed|ERROR:  the owner of pg_cron cannot become role \"tenant\"\nsucceeded|1 row", runAll());
        assertEquals("alice", as("alice", "SELECT DISTINCT who FROM cron.seen"));
        String refusal = sql("""
                DO $$ DECLARE hint text; BEGIN PERFORM cron.schedule('@daily', 'SELECT');
                EXCEPTION WHEN insufficient_privilege THEN GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT; RAISE '%', hint; END $$""");
        assertTrue(refusal.contains("REASSIGN OWNED BY alice TO tenant"), refusal);

        as("alice", "DROP TRIGGER spy ON cron.job_run_details; ALTER FUNCTION cron_internal.plan_jobs RENAME TO other");
        assertThrows(IOException.class, this::poll);
    }

    @Test
    void givenJobsThatCannotRunHere_whenTheyAreMadeOrLoaded_thenFunctionsRefuseThemAndDumpsLoadThemInactive()
            throws IOException {
        assertTrue(sql("SELECT cron.schedule('@reboot', '')").startsWith("0A000"));
        assertTrue(sql("SELECT cron.schedule_in_database('a', '@daily', '', 'other')")
                .startsWith("0A000"));
        assertEquals("", sql("""
                SET cron.database_name = source;
                INSERT INTO cron.job (jobid, schedule, command, database) VALUES
                    (1, '@reboot', '', 'source'), (2, '@daily', '', 'other'), (3, '0 0 31 2 *', '', 'source'), (4, '@daily', '', 'source')"""));
        sql(
                "ALTER TABLE cron.job DISABLE TRIGGER USER; INSERT INTO cron.job (jobid, schedule, command) VALUES (5, '@reboot', '')");
        sql("INSERT INTO cron.job (jobid, schedule, command, database) VALUES (6, '@daily', '', 'other')");
        sql("ALTER TABLE cron.job ENABLE TRIGGER USER");
        poll();
        assertEquals("4|" + database, sql("SELECT jobid, database FROM cron.job WHERE active"));
        assertTrue(sql("SELECT cron.alter_job(1, active := true)").startsWith("0A000"));
        assertTrue(sql("UPDATE cron.job SET active = true WHERE jobid = 2").startsWith("0A000"));
        assertTrue(
                as(SUPERUSER, "SET session_replication_role = replica; UPDATE cron.job SET active = true")
                        .startsWith("0A000"),
                "the poll has restored the triggers");
        assertTrue(sql("SELECT cron.schedule('@daily', repeat('x', 1048577))").startsWith("54000"));
    }

    @Test
    void givenARenamedDatabase_whenItsJobsAreChangedAndPolled_thenTheyAreItsOwn() throws IOException {
        sql(
                "SELECT cron.schedule_in_database(n::text, '* * * * *', 'SELECT', current_database(), NULL, n = 1) FROM generate_series(1, 2) n");
        poll();
        server.query("postgres", TENANT, "ALTER DATABASE " + database + " RENAME TO renamed");
        database = "renamed";
        assertEquals("", sql("SELECT cron.alter_job(2, active := true)"));
        assertEquals("succeeded|1 row\nsucceeded|1 row", runAll());
        assertEquals("renamed", sql("SELECT DISTINCT database FROM cron.job"));
    }

    @Test
    void givenMoreJobsThanOnePollPlans_whenItIsRepeated_thenTheNextTimeIsNeverLate() throws IOException {
        sql("INSERT INTO cron.job (schedule, command) SELECT '59 seconds', '' FROM generate_series(1, 501)");
        assertEquals(Optional.of(now), poll().next());
        assertEquals(Optional.of(now.plusSeconds(59)), poll().next());
        onSince = at("07:00:00");
        assertEquals(List.of(), claimAt("07:00:00"), "the job that is not planned again yet makes up no run");
    }

    @Test
    void givenARoleWithManySlowSchedules_whenPolled_thenOnePollReadsOnlySomeAndOtherJobsRun() throws IOException {
        sql("SELECT cron.schedule('* * * * *', 'SELECT')");
        poll();
        assertEquals("", sql("""
                ALTER TABLE cron.job DISABLE TRIGGER USER;
                INSERT INTO cron.job (schedule, command, username)
                SELECT repeat('*,', 490) || '0 0 1 1 *', '', 'bob' FROM generate_series(1, 5000)"""));

        now = at("00:01:00");
        JobTables.State state = poll();

        assertEquals("job 1", state.claimed().getFirst().label());
        assertEquals(Optional.of(now), state.next());
    }

    @Test
    void givenAChangeThatIsPolledLate_whenItsTimeHasPassedMeanwhile_thenItRuns() throws IOException {
        sql("ALTER DATABASE " + database + " SET standard_conforming_strings = off");
        sql("SELECT cron.schedule('0 3 * * *', 'SELECT'); UPDATE cron.job_change SET changed_at = '" + now + "'");
        assertEquals(List.of(at("03:00:00")), claimAt("04:00:00"));
    }

    @Test
    void givenARunningJobWhoseRowWasDeleted_whenItIsDueAgain_thenItDoesNotCountAsFree() throws IOException {
        sql("SELECT cron.schedule('1 second', 'SELECT')");
        poll();
        assertEquals(1, claimAt("00:00:31").size());
        sql("TRUNCATE cron.job_run_details");
        now = at("00:00:40");
        assertEquals(Optional.empty(), poll().nextFree());
    }

    private List<Instant> runAt(String time) throws IOException {
        List<Instant> claimed = claimAt(time);
        finishRuns();
        return claimed;
    }

    @Test
    void givenRunsOfAClockThatWasAhead_whenItIsCorrected_thenJobsRunAtOnceAndNoTimeRunsTwice() throws IOException {
        sql("SELECT cron.schedule('0 * * * *', 'DELETE FROM cron.job_run_details')");
        poll();
        assertEquals(List.of(at("01:00:00")), runAt("03:30:00"));
        assertEquals(List.of(at("04:00:00")), runAt("04:00:00"));
        assertEquals(List.of(at("05:00:00")), runAt("05:00:00"));
        onSince = at("03:30:00");

        List<Instant> claimed = new ArrayList<>(runAt("00:30:00"));
        for (int hour = 1; hour <= 7; hour++) {
            claimed.addAll(runAt("0" + hour + ":00:00"));
        }

        assertEquals(List.of(at("02:00:00"), at("03:00:00"), at("06:00:00"), at("07:00:00")), claimed);
    }

    @Test
    void givenAClockThatWasBehind_whenItIsCorrected_thenNoRunIsMadeUp() throws IOException {
        sql("SELECT cron.schedule('0 * * * *', 'SELECT')");
        runAt("09:10:00");
        runAt("02:10:00");

        assertEquals(List.of(), runAt("09:11:00"));
        assertEquals(List.of(at("10:00:00")), runAt("10:00:00"));
    }

    @Test
    void givenAJobThatIsAlwaysLate_whenItRunsOften_thenWhatIsKeptOfItsRunsIsBounded() throws IOException {
        sql("SELECT cron.schedule('1 second', 'SELECT')");
        poll();
        for (int minute = 10; minute < 45; minute++) {
            assertEquals(1, runAt("00:" + minute + ":00").size());
        }

        assertEquals("32", sql("SELECT count(*) FROM cron.job_plan, unnest(ran)"));
    }

    @Test
    void givenThePlanOfAnEarlierReleaseThatWaitsForAWrongDate_whenPolled_thenItIsUpdatedAndTheJobRuns()
            throws IOException {
        Instant hour = Instant.now().truncatedTo(ChronoUnit.HOURS);
        sql("SELECT cron.schedule('0 * * * *', 'SELECT')");
        List<Instant> claimed = new ArrayList<>();
        for (int hours : List.of(0, 3, 4, 0, 1, 2, 3, 4, 5)) {
            now = hour.plus(Duration.ofHours(hours));
            if (hours == 0 && !claimed.isEmpty()) {
                assertEquals("", sql("UPDATE cron.job_plan SET planned_at = NULL, ran = '{}'"));
            }
            poll().claimed().forEach(run -> claimed.add(run.dueAt()));
            finishRuns();
        }

        assertEquals(
                List.of(1L, 4L, 2L, 3L, 5L),
                claimed.stream()
                        .map(due -> Duration.between(hour, due).toHours())
                        .toList());
    }
}
