package io.spg99.compute.job;

import static io.spg99.compute.job.CronServer.SUPERUSER;
import static io.spg99.compute.job.CronServer.TENANT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.QuietSession;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The update of the extension that release 0.4.0 has created. */
class CronUpdateTest {

    private static final String OBJECTS = """
            SELECT pg_describe_object(classid, objid, 0), md5(pg_get_functiondef(p.oid)), proowner::regrole, proacl,
                relacl, (SELECT array_agg((attname, attacl) ORDER BY attnum) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0),
                nspowner::regrole, nspacl, typacl
            FROM pg_depend LEFT JOIN pg_proc p ON p.oid = objid LEFT JOIN pg_class c ON c.oid = objid
                LEFT JOIN pg_namespace n ON n.oid = objid LEFT JOIN pg_type t ON t.oid = objid
            WHERE deptype = 'e' AND refobjid = (SELECT oid FROM pg_extension WHERE extname = 'pg_cron')
            ORDER BY 1""";

    private static final String ATTACK = "UPDATE cron.job SET command = 'DELETE FROM sale'";

    private static CronServer server;

    private String database = "";

    @BeforeAll
    static void start() throws IOException {
        server = new CronServer();
        server.query("postgres", TENANT, "CREATE ROLE backup LOGIN");
        server.query("postgres", SUPERUSER, "ALTER ROLE backup BYPASSRLS; GRANT pg_read_all_data TO backup");
    }

    @AfterAll
    static void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void createOldExtension() throws IOException {
        database = server.newDatabaseOfEarlierRelease();
        assertEquals("1", as(TENANT, "SELECT cron.schedule('@daily', 'SELECT')"));
        assertEquals("", as("backup", "BEGIN; " + ATTACK + "; ROLLBACK"));
    }

    private Optional<String> update() throws IOException {
        try (QuietSession session = QuietSession.open(server.socket, database, "", AgentSession.WORK_LIMIT)) {
            return CronExtension.update(session);
        }
    }

    private String as(String role, String sql) throws IOException {
        return server.query(database, role, sql);
    }

    @Test
    void itThenEqualsANewOne_whateverEventTriggersAndPrivilegesTheOwnerHas() throws IOException {
        assertEquals("", as(SUPERUSER, """
                CREATE FUNCTION forbid() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no DDL''; END';
                REVOKE CREATE ON DATABASE %s FROM tenant;
                CREATE EVENT TRIGGER forbid ON ddl_command_start EXECUTE FUNCTION forbid()""".formatted(database)));

        assertEquals(Optional.empty(), update());
        assertEquals(Optional.empty(), update());

        assertEquals(server.query(server.newDatabase(), TENANT, OBJECTS), as(TENANT, OBJECTS));
        assertTrue(as("backup", ATTACK).startsWith("42501"));
        assertEquals("2", as("backup", "SELECT cron.schedule('@daily', 'SELECT')"));
        assertEquals("1|tenant\n2|backup", as(TENANT, "SELECT jobid, username FROM cron.job ORDER BY 1"));
    }

    /** PostgreSQL evaluates an immutable call whenever it loads an expression. */
    @Test
    void noCodeOfTheOwnerRunsInTheSuperusersSession() throws IOException {
        assertEquals("", as(TENANT, """
                CREATE FUNCTION own(n bigint) RETURNS bigint IMMUTABLE LANGUAGE plpgsql
                    AS $$BEGIN ASSERT session_user = 'tenant'; RETURN n; END$$;
                ALTER TABLE cron.job_plan RENAME TO old;
                CREATE TABLE cron.job_plan (LIKE cron.old, more bigint GENERATED ALWAYS AS (own(1)) STORED, CHECK (own(1) > 0))
                    PARTITION BY LIST ((jobid + own(1)));
                CREATE TABLE part PARTITION OF cron.job_plan DEFAULT;
                CREATE INDEX ON cron.job_plan ((jobid + own(1))) WHERE jobid > own(1);
                INSERT INTO cron.job_plan VALUES (1, '', '', now(), false)"""));

        assertEquals(Optional.empty(), update());
    }

    @Test
    void ifItFails_thenOnlyTheOwnerCanChangeJobs() throws IOException {
        as(TENANT, "CREATE SCHEMA cron_internal");

        assertEquals(Optional.of("42P06"), update());

        assertTrue(as("backup", ATTACK).startsWith("42501"));
        assertEquals("2", as(TENANT, "SELECT cron.schedule('@daily', 'SELECT')"));
        assertEquals(List.of(), poll(Instant.now()).claimed());
        assertEquals(2, poll(Instant.now().plus(Duration.ofDays(1))).claimed().size());
    }

    private JobTables.State poll(Instant now) throws IOException {
        return new JobTables(server.socket, database, TENANT)
                .poll(new JobTables.Request(now, List.of(), Map.of(), Optional.of(Instant.EPOCH)));
    }

    @Test
    void itsFunctionsInTheSchemaCronPassTheirCallsOn() throws IOException {
        assertEquals(Optional.empty(), update());

        assertEquals("f\n1|SELECT\n\n1|SELECT\n1|\nsucceeded\nfailed", as(TENANT, """
                SELECT cron.plan_jobs(now(), 'epoch');
                SELECT run, (job).command FROM cron.claim_runs(now() + '1 day', 'epoch', '{}', 4);
                SELECT cron.record_run(1, 7, 'succeeded', '1 row', now());
                SELECT run - 1, (job).command FROM cron.claim_runs(now() + '2 days', 'epoch', '{}', 4);
                SELECT * FROM cron.fail_lost_runs('{}', now()) LIMIT 16;
                SELECT status FROM cron.job_run_details ORDER BY runid"""));
    }
}
