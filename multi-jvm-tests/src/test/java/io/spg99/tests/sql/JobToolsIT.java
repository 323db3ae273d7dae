package io.spg99.tests.sql;

import static io.spg99.testrules.Texts.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.Programs;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.ScratchDatabases;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** How the API and the commands show scheduled jobs, and how imports, exports and copies carry them. */
@Slow.Sql
@ExtendWith(SharedDev.class)
class JobToolsIT {

    /** It has the form in which pg_dump writes the tables of pg_cron 1.6. */
    private static final String DUMP = """
            CREATE DATABASE shop;
            ALTER DATABASE shop SET "cron.timezone" TO 'Asia/Tokyo';
            CREATE EXTENSION IF NOT EXISTS pg_cron WITH SCHEMA pg_catalog;
            CREATE TABLE public.t (id int);
            COPY cron.job (jobid, schedule, command, nodename, nodeport, database, username, active, jobname) FROM stdin;
            1\t1 seconds\tINSERT INTO t VALUES (1)\tlocalhost\t5432\tshop\tpostgres\tt\ttick
            2\t0 3 * * *\tVACUUM\tlocalhost\t5432\tshop\tsupabase_admin\tt\ttick
            3\t0 3 * * *\tVACUUM\tlocalhost\t5432\tother\tpostgres\tt\tfar
            4\t@reboot\tVACUUM\tlocalhost\t5432\tshop\tpostgres\tt\tboot
            5\t0 3 * * *\tVACUUM\tlocalhost\t5432\tshop\tgone\tt\t\\N
            \\.
            COPY cron.job_run_details (jobid, runid, status, start_time) FROM stdin;
            2\t7\tsucceeded\t2026-01-01 03:00:00+00
            \\.
            SELECT pg_catalog.setval('cron.jobid_seq', 5, true);
            SELECT pg_catalog.setval('cron.runid_seq', 7, true);
            """;

    private static final String JOBS = """
            SELECT concat_ws(' ', jobname, active, database = current_database(), replace(username, current_user, 'owner'))
            FROM cron.job ORDER BY jobid""";

    private static final String ARRIVED = "tick t t owner,tick (2) t t owner,far f f owner,boot f t owner,t t gone";

    private final DevProcess dev;
    private final Cli cli;
    private final ScratchDatabases databases;

    @TempDir
    Path directory;

    JobToolsIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
        this.databases = new ScratchDatabases(dev);
    }

    @AfterEach
    void deleteDatabases() {
        List.of("jobs_branch", "jobs_loaded", "jobs_exported", "jobs_copied", "jobs_central")
                .forEach(cli::delete);
        databases.close();
    }

    private JsonNode get(String database, String rest, int status) {
        ApiClient.Answer answer = dev.api().get(databases.path(database) + rest);
        assertEquals(status, answer.status(), answer::toString);
        return answer.body();
    }

    private Cli.Outcome run(String... arguments) throws Exception {
        return cli.run(
                        Map.of(
                                "SPG99_POSTGRES_BUILDS",
                                SourceServer.shared(StockBuilds.TESTED).builds()),
                        arguments)
                .good();
    }

    @Test
    void givenJobsOfTwoRoles_whenListed_thenTheAnswerHasAllOfThemWithinItsLimits() throws Exception {
        databases.create("jobs_listed", "CREATE USER app; GRANT CREATE ON DATABASE jobs_listed TO app");
        JsonNode none = get("jobs_listed", "/jobs", 200);
        assertEquals("false []", none.path("installed") + " " + none.path("items"));
        get("jobs_listed", "/jobs/1/runs", 404);

        databases.execute("jobs_listed", """
                SET ROLE app; CREATE EXTENSION pg_cron;
                SELECT cron.schedule('long', '0 3 29 2 *', 'SELECT ' || repeat('1', 5000));
                SELECT cron.schedule('bad', '1 second', 'SELECT 1 / 0');
                RESET ROLE; GRANT app TO CURRENT_USER WITH INHERIT FALSE""");
        Awaitility.await("two runs")
                .atMost(WaitLimits.HANG)
                .until(() -> get("jobs_listed", "/jobs/2/runs?limit=2", 200)
                        .at("/items/1/status")
                        .asText()
                        .equals("failed"));
        databases.execute("jobs_listed", "SET ROLE app; SELECT cron.alter_job(2, active := false); RESET ROLE");

        JsonNode all = get("jobs_listed", "/jobs", 200);
        assertEquals("true 2", all.path("enabled") + " " + all.path("total"));
        assertEquals(2001, all.at("/items/0/command").asText().length());
        assertTrue(all.at("/items/0/next_at").asText().endsWith("-02-29T03:00:00Z"), all::toString);
        assertTrue(
                all.at("/items/0/last_run").isNull()
                        && all.at("/items/1/next_at").isNull(),
                all::toString);
        assertEquals(
                "bad",
                get("jobs_listed", "/jobs?limit=1&offset=1", 200)
                        .at("/items/0/name")
                        .asText());
        JsonNode oldest = get("jobs_listed", "/jobs/2/runs?before=2", 200).path("items");
        assertEquals(1, oldest.size());
        assertContains(oldest.at("/0/message").asText(), "division by zero");
        assertEquals(0, get("jobs_listed", "/jobs/1/runs", 200).path("items").size());
        get("jobs_listed", "/jobs/3/runs", 404);
        assertContains(run("jobs", cli.name("jobs_listed"), "--runs", "bad").out(), "division by zero");

        JsonNode key = dev.api()
                .post("/v2/keys", "{\"name\": \"jobs\", \"permissions\": [\"can_scale\"]}")
                .body();
        ApiClient withoutSql =
                new ApiClient(dev.get("api_url"), key.path("secret").asText());
        assertEquals(
                403, withoutSql.get(databases.path("jobs_listed") + "/jobs").status());
        assertEquals(
                403,
                withoutSql.get(databases.path("jobs_listed") + "/jobs/2/runs").status());
        dev.api().delete("/v2/keys/" + key.path("id").asText());

        // The extension's owner can replace what the API reads, which must not let it write.
        databases.execute("jobs_listed", """
                SET ROLE app; ALTER TABLE cron.job_run_details RENAME TO old;
                CREATE VIEW cron.job_run_details AS SELECT * FROM cron.old
                    WHERE set_config('transaction_read_only', 'off', true) || nextval('cron.runid_seq') <> '';
                RESET ROLE""");
        assertContains(get("jobs_listed", "/jobs/2/runs", 409).path("message").asText(), "read");
    }

    @Test
    void givenJobs_whenTheDatabaseIsCopiedOrRestored_thenTheCommandsSayThatTheyAreOff() throws Exception {
        String name = cli.name("jobs_parent");
        String lsn = databases.create("jobs_parent", """
                CREATE EXTENSION pg_cron; CREATE TABLE t AS SELECT 'private' AS mail;
                INSERT INTO cron.job_run_details (jobid, return_message)
                VALUES (cron.schedule('leap', '0 3 29 2 *', 'VACUUM'), 'private')""");
        Path mask = Files.writeString(directory.resolve("mask.sql"), "UPDATE t SET mail = 'masked'");

        assertContains(
                run("db", "branch", name, "jobs_branch", "--prepare", mask.toString())
                        .err(),
                "jobs");
        assertEquals("masked leap", databases.query("jobs_branch", "SELECT mail || ' ' || jobname FROM t, cron.job"));
        JsonNode off = get("jobs_branch", "/jobs", 200);
        assertEquals("false null", off.path("enabled") + " " + off.at("/items/0/next_at"));
        assertTrue(get("jobs_branch", "/diff", 200).path("identical").asBoolean());

        databases.add("jobs_empty", "{\"from\": {\"database\": \"jobs_parent\", \"schema_only\": true}}");
        assertEquals(
                "leap", databases.query("jobs_empty", "SELECT concat(jobname, last_message) FROM cron.job_status"));

        Cli.Running restore;
        // The restore waits for this transaction, so its temporary branch stays.
        try (Connection holder = databases.connect("jobs_parent")) {
            holder.createStatement().execute("BEGIN; CREATE TABLE old ()");
            restore = cli.start(Map.of(), "db", "restore", name, "--table", "t", "--at", lsn, "--as", "old");
            String temporary = "/v2/dbs?search=jobs_parent_table";
            JsonNode branch = Awaitility.await("the temporary branch")
                    .atMost(WaitLimits.HANG)
                    .until(() -> dev.api().get(temporary).body().at("/items/0"), JsonNode::isObject);
            assertEquals("false", branch.path("jobs").asText());
        }
        restore.await().good();
        assertEquals("private", databases.query("jobs_parent", "TABLE old"));
        assertTrue(cli.show("jobs_parent").hasNonNull("next_job_at"));

        assertContains(run("db", "restore", name, "--at", lsn, "--yes").err(), "jobs");
    }

    @Test
    void givenAnOwnerThatCannotLogIn_whenJobsAreListed_thenTheCommandSaysWhyNoneStarts() throws Exception {
        databases.create("jobs_blocked", """
                CREATE USER deploy; GRANT CREATE ON DATABASE jobs_blocked TO deploy; SET ROLE deploy;
                CREATE EXTENSION pg_cron; SELECT cron.schedule('1 second', 'SELECT'); RESET ROLE""");
        databases.execute("jobs_blocked", "ALTER ROLE deploy NOLOGIN");

        Awaitility.await()
                .until(() -> get("jobs_blocked", "/jobs", 200)
                        .at("/obstacle/cause")
                        .asText()
                        .equals("rights"));
        assertContains(
                run("jobs", cli.name("jobs_blocked")).err(), "No job can start, because the role that owns pg_cron");
    }

    @Test
    void givenALockThatBlocksJobsAndTheirList_whenJobsAreListed_thenTheErrorSaysWhyNoneStarts() throws Exception {
        databases.create("jobs_locked", "CREATE EXTENSION pg_cron; SELECT cron.schedule('1 second', 'SELECT')");
        try (Connection holder = databases.connect("jobs_locked")) {
            holder.setAutoCommit(false);
            AgentStatements.execute(holder, "LOCK cron.job_run_details");

            Awaitility.await()
                    .untilAsserted(() -> assertContains(
                            cli.run("jobs", cli.name("jobs_locked")).err(),
                            "no job can start, because a transaction holds a lock"));
        }
    }

    @Test
    void givenAServerThatKeepsAllJobsInOneDatabase_whenAnotherIsImported_thenItsJobsArrive() throws Exception {
        try (SourceServer source = SourceServer.start(StockBuilds.TESTED, "cron.database_name=postgres")) {
            source.createDatabase("shop", "");
            source.execute("postgres", """
                    CREATE SCHEMA cron;
                    CREATE TABLE cron.job (jobid, schedule, command, database, username, active, jobname) AS VALUES
                        (4, '0 3 * * *', 'VACUUM', 'shop', current_user, true, 'nightly'),
                        (5, '0 3 * * *', 'VACUUM', 'other', current_user, true, 'far'),
                        (6, '0 0 3 * * *', 'VACUUM', 'shop', current_user, true, 'six')""");

            assertContains(
                    run("db", "import", cli.name("jobs_central"), "--from", source.dsn("shop"))
                            .err(),
                    "without their past runs: nightly, six.",
                    "schedules arrive inactive: 0 0 3 * * *.");
        }
        assertEquals("nightly t t owner,six f t owner", databases.query("jobs_central", JOBS));
        assertFalse(cli.show("jobs_central").path("jobs").asBoolean());
    }

    @Test
    void givenJobsInAnotherDatabaseAndAnOwnSchemaCron_whenImported_thenTheDataArrivesOnlyIfTheJobsAreExcluded()
            throws Exception {
        try (SourceServer source = SourceServer.start(StockBuilds.TESTED, "cron.database_name=postgres")) {
            source.createDatabase("shop", "");
            source.execute("shop", "CREATE SCHEMA cron; CREATE TABLE cron.note AS SELECT 'kept'");
            source.execute("postgres", """
                    CREATE SCHEMA cron;
                    CREATE TABLE cron.job (jobid, schedule, command, database, username, active, jobname) AS VALUES
                        (4, '0 3 * * *', 'VACUUM', 'shop', current_user, true, 'nightly')""");

            assertContains(
                    cli.run("db", "import", cli.name("jobs_central"), "--from", source.dsn("shop"))
                            .err(),
                    "blocker (job)",
                    "these jobs would stay behind in postgres: nightly.");
            run("db", "import", cli.name("jobs_central"), "--from", source.dsn("shop"), "--exclude-extension=pg_cron");
        }
        assertEquals("kept", databases.query("jobs_central", "TABLE cron.note"));
    }

    @Test
    void givenADumpWithJobs_whenImportedAndCopiedOn_thenItsOwnJobsStayActiveAndRunOnlyWhenTurnedOn() throws Exception {
        String loaded = cli.name("jobs_loaded");
        String file = Files.writeString(directory.resolve("shop.sql"), DUMP).toString();

        assertContains(
                run("db", "import", loaded, "--from", file, "--jobs", "2").err(),
                "arrive inactive: other.",
                "schedules arrive inactive: @reboot.",
                "has LOGIN: gone.",
                "are inactive: far, boot.",
                "has 5 scheduled jobs, in the time zone Asia/Tokyo",
                "db set " + loaded + " --jobs on");
        assertEquals(ARRIVED, databases.query("jobs_loaded", JOBS));
        assertEquals("jobs_loaded", databases.query("jobs_loaded", "SHOW cron.database_name"), "the import resets it");

        String export = directory.resolve("shop.dump").toString();
        run("db", "export", loaded, export);
        String rows = Programs.run(
                List.of(StockBuilds.programs(StockBuilds.TESTED) + "/pg_restore", "--data-only", "--file=-", export),
                Map.of(),
                "",
                WaitLimits.HANG);
        assertContains(rows, "\tjobs_loaded\tgone\tt\t");
        run("db", "import", cli.name("jobs_exported"), "--from", export);
        run(
                "db",
                "import",
                cli.name("jobs_copied"),
                "--from",
                run("dsn", loaded).out().strip());
        for (String database : List.of("jobs_loaded", "jobs_exported", "jobs_copied")) {
            assertEquals(ARRIVED, databases.query(database, JOBS));
            assertEquals("7", databases.query(database, "SELECT runid FROM cron.job_run_details"));
            assertFalse(cli.show(database).path("jobs").asBoolean());
        }

        // This role has no rights on the schema cron.
        databases.execute("jobs_copied", """
                CREATE ROLE first_role; GRANT first_role TO CURRENT_USER;
                ALTER DATABASE jobs_copied SET role = first_role""");
        run(
                "db",
                "export",
                cli.name("jobs_copied"),
                directory.resolve("copied.dump").toString());

        run("db", "set", cli.name("jobs_exported"), "--jobs", "on");
        Awaitility.await("a run")
                .atMost(WaitLimits.HANG)
                .until(() -> !databases.query("jobs_exported", "TABLE t").isEmpty());
    }
}
