package io.spg99.tests.deployment;

import static io.spg99.testrules.Jdbc.execute;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.Machines;
import io.spg99.harness.WriterAgent;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.Programs;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.OwnTenant;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The usual extensions, from Debian 13's packages. The platform sees those in /usr, above this machine's own files. */
@Slow.Deployment
class DebianExtensionsIT {

    private static final Path PACKAGES = InstalledTools.directory("debian-extensions/usr");
    private static final Path POSTGRES = Path.of("/usr/lib/postgresql/17");
    private static final List<String> IN_DEBIAN = List.of(
            "unshare",
            "--mount",
            "sh",
            "-c",
            "mount -t overlay overlay -o \"lowerdir=$0:/usr\" /usr && exec \"$@\"",
            PACKAGES.toString());

    private static final String READ_ONLY = "&options=-c%20spg99.read_only=on";
    private static final String ITEMS = """
            CREATE TABLE item (id int PRIMARY KEY, n int);
            INSERT INTO item SELECT i, i FROM generate_series(1, 2000) i;
            ANALYZE item""";
    private static final String READINGS = """
            CREATE EXTENSION timescaledb;
            CREATE TABLE reading (at timestamptz NOT NULL, n int);
            SELECT create_hypertable('reading', by_range('at', interval '1 day'));
            INSERT INTO reading SELECT timestamptz '2030-01-01Z' + i * interval '12 hours', 1 FROM generate_series(0, 5) i""";
    private static final String SUM_AND_CHUNKS =
            "SELECT concat(sum(n), ' in ', (SELECT count(*) FROM show_chunks('reading'))) FROM reading";

    private static Path directory;
    private static DevProcess dev;

    private OwnTenant tenant;

    @BeforeAll
    static void start() throws IOException {
        assumeTrue(Machines.allowed(), "needs root, for namespaces");
        assumeTrue(Files.isDirectory(PACKAGES), "Debian's extensions are missing: run .ci/install as root");
        directory = DevProcess.temporaryDirectory();
        Path builds = FileTree.makeOpen(directory.resolve("builds"));
        Files.createSymbolicLink(builds.resolve("debian"), POSTGRES);
        String[] options = {
            "-Dspg99.compute.extensions.0=pg_repack",
            "-Dspg99.compute.preload-libraries.0=auto_explain",
            "-Dspg99.compute.preload-libraries.1=pg_hint_plan",
            "-Dspg99.compute.preload-libraries.2=pgaudit",
            "-Dspg99.compute.preload-libraries.3=timescaledb"
        };
        Path data = directory.resolve("data");
        Map<String, String> environment =
                Map.of(BuildDirectories.VARIABLE, builds.toString(), "SPG99_DEFAULT_POSTGRES_VERSION", "17");
        dev = DevProcess.ready(DevProcess.launch(IN_DEBIAN, data, environment, options), data);
    }

    @AfterAll
    static void stop() throws IOException {
        if (dev != null) {
            dev.close();
            FileTree.delete(directory);
        }
    }

    @BeforeEach
    void createTenant() {
        tenant = OwnTenant.create(dev);
    }

    @AfterEach
    void deleteTenant() {
        tenant.close();
    }

    private void preload(String database, String libraries) {
        tenant.put(database, "{\"preload_libraries\": \"%s\"}".formatted(libraries));
    }

    private String program(String name, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(IN_DEBIAN);
        command.add(POSTGRES.resolve("bin").resolve(name).toString());
        command.addAll(List.of(arguments));
        Map<String, String> environment = new HashMap<>(tenant.environment());
        environment.put("PATH", "/usr/bin:/bin");
        return Programs.run(command, environment, "", WaitLimits.HANG);
    }

    private Connection connectAsOther() throws SQLException {
        tenant.execute("app", "CREATE ROLE other LOGIN PASSWORD 'a-long-password'");
        return DriverManager.getConnection(dev.jdbcUrl("app"), "other." + tenant.user(), "a-long-password");
    }

    private Connection connectReadOnly() throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl("app") + READ_ONLY, tenant.user(), tenant.password());
    }

    private static void assertRefused(String sqlState, Connection connection, String sql) {
        SQLException error = assertThrows(SQLException.class, () -> execute(connection, sql), sql);
        assertEquals(sqlState, error.getSQLState(), error::toString);
    }

    private String log() {
        return dev.api().get(tenant.path("app") + "/logs").body().toString();
    }

    @Test
    void pgauditLogsWhatTheOwnerHasChosen_andNoOtherSessionTurnsItOff() throws Exception {
        assertTrue(tenant.refused("55000", "app", "CREATE EXTENSION pgaudit").contains("setting preload_libraries"));
        preload("app", "pgaudit, auto_explain, pg_hint_plan");
        await().ignoreExceptions().untilAsserted(() -> tenant.execute("app", "CREATE EXTENSION pgaudit"));
        tenant.execute("app", "ALTER DATABASE app SET pgaudit.log = 'ddl, role'");
        tenant.execute(
                "app",
                "CREATE TABLE audited ()",
                "CREATE FUNCTION own_audit() RETURNS text SET pgaudit.log = read RETURN current_setting('pgaudit.log')",
                "CREATE FUNCTION audit_while_planning() RETURNS text IMMUTABLE RETURN current_setting('pgaudit.log')");
        try (Connection other = connectAsOther();
                Connection readOnly = connectReadOnly()) {
            assertRefused("42501", other, "SET pgaudit.log = 'none'");
            for (String attempt : List.of(
                    "SELECT set_config('PGAudit.log', 'none', false)",
                    "UPDATE pg_settings SET setting = 'none' WHERE name = 'pgaudit.log'",
                    "DO 'BEGIN SET LOCAL pgaudit.log = none; END'",
                    "RESET pgaudit.log")) {
                assertRefused("25006", readOnly, attempt);
            }
            assertEquals("read", FirstColumn.text(readOnly, "SELECT own_audit()"));
            assertEquals(
                    "ddl, role",
                    FirstColumn.text(readOnly, "/*+ Set(PGAudit.log none) */ SELECT audit_while_planning()"));
            execute(readOnly, "RESET ALL");
            assertEquals("ddl, role", FirstColumn.text(readOnly, "SHOW pgaudit.log"));
        }
        await().until(() -> log().contains("ROLE,CREATE ROLE"));
        assertTrue(log().contains("DDL,CREATE TABLE,TABLE,public.audited"), this::log);
        assertFalse(log().contains("a-long-password"), this::log);

        preload("app", "none");
        await().until(() -> tenant.query("app", "SELECT name FROM pg_settings WHERE name = 'pgaudit.log'")
                .isEmpty());
        assertTrue(tenant.refused("55000", "app", "CREATE TABLE later ()").contains("setting preload_libraries"));
        tenant.execute(
                "app", "DROP EXTENSION pgaudit", "ALTER DATABASE app RESET pgaudit.log", "CREATE TABLE later ()");
    }

    @Test
    void anImportCopiesPartman_andPgauditIfItsLibraryIsChosen() throws Exception {
        preload("app", "pgaudit");
        tenant.execute("app", """
                CREATE EXTENSION pgaudit; ALTER DATABASE app SET pgaudit.log = role;
                CREATE SCHEMA partman; CREATE EXTENSION pg_partman SCHEMA partman;
                CREATE TABLE event (at timestamptz NOT NULL) PARTITION BY RANGE (at);
                SELECT partman.create_parent('public.event', 'at', '1 day')""");
        Cli cli = new Cli(dev);
        String source = cli.run("dsn", tenant.name() + "/app").good().out().strip();
        String copy = tenant.name() + "/copy";

        Cli.Outcome refused = cli.run("db", "import", copy, "--from", source);
        assertEquals(1, refused.exitCode(), refused::toString);
        assertTrue(refused.err().contains("--preload-libraries pgaudit"), refused::toString);

        String report = cli.run("db", "import", copy, "--from", source, "--preload-libraries", "pgaudit")
                .good()
                .err();
        assertFalse(report.contains("the platform manages them"), report);
        assertEquals("role", tenant.query("copy", "SHOW pgaudit.log"));
        assertEquals("public.event", tenant.query("copy", "SELECT parent_table FROM partman.part_config"));
    }

    @Test
    void hintsWorkForTheOwner_butNotInTheScriptOfAnExtension() throws Exception {
        preload("app", "pg_hint_plan");
        tenant.execute("app", "CREATE EXTENSION pg_hint_plan", ITEMS);
        String explain = "EXPLAIN /*+ SeqScan(item) */ SELECT * FROM item WHERE id = 1";
        assertTrue(tenant.query("app", explain).startsWith("Seq Scan"));

        // With the hint table on, each statement that could get a hint reads that table.
        String reads = "SELECT seq_scan + idx_scan FROM pg_stat_xact_all_tables WHERE relname = 'hints'";
        try (Connection owner = tenant.connect("app")) {
            owner.setAutoCommit(false);
            execute(owner, "SET LOCAL pg_hint_plan.enable_hint_table = on");
            long first = FirstColumn.number(owner, reads);
            long second = FirstColumn.number(owner, reads);
            assertTrue(second > first);
            execute(owner, "CREATE EXTENSION pg_repack");
            assertEquals(second - first, FirstColumn.number(owner, reads) - second);
        }
        try (Connection readOnly = connectReadOnly()) {
            assertRefused("25006", readOnly, "/*+ Set(transaction_read_only off) */ DELETE FROM item");
        }
    }

    @Test
    void hypotheticalAndHiddenIndexesReachNoOtherClient() throws Exception {
        tenant.execute("app", "CREATE EXTENSION hypopg", ITEMS);
        String explain = "EXPLAIN SELECT * FROM item WHERE n = 1";
        String state = "SELECT (SELECT count(*) FROM hypopg()) + (SELECT count(*) FROM hypopg_hidden_indexes)";
        for (String options : List.of("", "&options=-c%20spg99.pool_mode=session")) {
            for (String call :
                    List.of("create_index('CREATE INDEX ON item (n)')", "hide_index('item_pkey'::regclass)")) {
                try (Connection client =
                        DriverManager.getConnection(dev.jdbcUrl("app") + options, tenant.user(), tenant.password())) {
                    execute(client, "SELECT * FROM hypopg_" + call);
                    assertEquals("0", tenant.query("app", state));
                    assertEquals(1, FirstColumn.number(client, state));
                    assertEquals(
                            call.startsWith("create"),
                            FirstColumn.text(client, explain).startsWith("Index Scan"));
                }
                for (int i = 0; i < 3; i++) {
                    assertEquals("0", tenant.query("app", state));
                }
            }
        }
    }

    @Test
    void theOwnerDumpsAndRestoresTheTablesOfExtensions() throws Exception {
        preload("app", "timescaledb, pg_hint_plan, pgaudit");
        tenant.execute("app", READINGS, ITEMS, """
                CREATE EXTENSION pg_hint_plan; CREATE EXTENSION pgaudit; CREATE EXTENSION pg_repack; CREATE EXTENSION hypopg;
                INSERT INTO hint_plan.hints (query_id, application_name, hints) VALUES (1, '', 'SeqScan(item)');
                CREATE SCHEMA partman; CREATE EXTENSION pg_partman SCHEMA partman;
                CREATE TABLE event (at timestamptz NOT NULL) PARTITION BY RANGE (at);
                SELECT partman.create_parent('public.event', 'at', '1 day')""");
        String file = directory.resolve("app.dump").toString();
        program("pg_dump", "--format=custom", "--file=" + file);

        preload("copy", "timescaledb, pg_hint_plan, pgaudit");
        tenant.execute("copy", "CREATE EXTENSION timescaledb", "SELECT timescaledb_pre_restore()");
        program("pg_restore", "--exit-on-error", "--dbname=copy", file);
        tenant.execute("copy", "SELECT timescaledb_post_restore()");

        tenant.execute("copy", "INSERT INTO reading VALUES ('2031-01-01Z', 1)");
        assertEquals("7 in 4", tenant.query("copy", SUM_AND_CHUNKS));
        assertEquals("SeqScan(item)", tenant.query("copy", "SELECT hints FROM hint_plan.hints"));
        assertEquals("public.event", tenant.query("copy", "SELECT parent_table FROM partman.part_config"));
        try (Connection other = connectAsOther()) {
            assertRefused("42501", other, "DELETE FROM hint_plan.hints");
            assertRefused("42501", other, "DELETE FROM _timescaledb_catalog.chunk");
            assertRefused("42501", other, "SET timescaledb.restoring = on");
        }
    }

    @Test
    void hypertablesWorkInBranches_andTimescaleRunsNothingAsASuperuser() throws Exception {
        preload("app", "timescaledb");
        tenant.execute("app", READINGS, ITEMS);
        tenant.put("plain", "{\"from\": {\"database\": \"app\"}}");
        assertEquals("6 in 3", tenant.query("plain", SUM_AND_CHUNKS));
        tenant.put("masked", """
                {"from": {"database": "app", "prepare": "UPDATE reading SET n = 2; INSERT INTO reading VALUES ('2031-01-01Z', 1)"}}""");
        assertEquals("13 in 4", tenant.query("masked", SUM_AND_CHUNKS));
        tenant.put("empty", "{\"from\": {\"database\": \"app\", \"schema_only\": true}}");
        assertEquals(" in 3", tenant.query("empty", SUM_AND_CHUNKS));
        String lsn = tenant.query("app", "SELECT pg_current_wal_lsn()");
        new Cli(dev)
                .run("db", "restore", tenant.name() + "/app", "--table", "reading", "--at", lsn)
                .good();
        assertEquals("6", tenant.query("app", "SELECT count(*) FROM reading_restored"), "the rows of all chunks");
        dev.api().stop(tenant.name(), "app");
        tenant.execute("app", "SELECT drop_chunks('reading', older_than => timestamptz '2030-01-02Z')");
        assertEquals("4 in 2", tenant.query("app", SUM_AND_CHUNKS));
        assertEquals("", tenant.query("app", "SELECT pid FROM pg_stat_activity WHERE backend_type ~* 'timescale'"));

        // TimescaleDB checks the rows of a chunk as a superuser, and that query has the cast.
        tenant.execute("app", """
                CREATE TYPE kind AS ENUM ('one');
                CREATE FUNCTION number(kind) RETURNS int RETURN 1;
                CREATE CAST (kind AS int) WITH FUNCTION number AS IMPLICIT;
                ALTER TABLE reading ADD kind kind DEFAULT 'one'""");
        assertTrue(tenant.refused("42501", "app", "ALTER TABLE reading ADD FOREIGN KEY (kind) REFERENCES item")
                .contains("would run the function number with the platform's rights"));
        for (String table : List.of("chunk", "hypertable")) {
            tenant.refused(
                    "23514", "app", "UPDATE _timescaledb_catalog.%s SET schema_name = 'pg_catalog'".formatted(table));
        }
    }

    @Test
    void theScheduledMaintenanceOfPartmanCreatesPartitionsInASleepingDatabase() throws Exception {
        String partitions = "SELECT count(*) FROM partman.show_partitions('public.event')";
        tenant.execute("app", """
                CREATE SCHEMA partman; CREATE EXTENSION pg_partman SCHEMA partman; CREATE EXTENSION pg_cron;
                CREATE TABLE event (at timestamptz NOT NULL) PARTITION BY RANGE (at);
                SELECT partman.create_parent('public.event', 'at', '1 year', p_premake => 2);
                UPDATE partman.part_config SET premake = 5, infinite_time_partitions = true""");
        assertEquals("5", tenant.query("app", partitions));
        // The job is due in 15 to 75 seconds, which leaves time for the stop.
        tenant.execute("app", """
                SELECT cron.schedule('partman', extract(minute FROM now() + interval '75 s') || ' * * * *',
                                     'CALL partman.run_maintenance_proc()')""");
        dev.api().stop(tenant.name(), "app");
        int asleep = tenant.get("app").body().path("generation").asInt();

        dev.api()
                .awaitDatabase(
                        tenant.name(),
                        "app",
                        WaitLimits.HANG.plusSeconds(75),
                        view -> view.path("generation").asInt() > asleep
                                && view.path("state").asText().equals("stopped"));

        assertEquals("succeeded", tenant.query("app", "SELECT status FROM cron.job_run_details"));
        assertEquals("8", tenant.query("app", partitions));
    }

    @Test
    void pgRepackShrinksATable_andItsTriggerIsNoSuperuser() throws Exception {
        tenant.execute("app", "CREATE EXTENSION pg_repack; CREATE EXTENSION pg_hint_plan", ITEMS);
        program("pg_repack", "--no-superuser-check", "--table=item");
        tenant.execute("app", "DELETE FROM item WHERE id < 2000");
        program("pg_repack", "--no-superuser-check");
        assertEquals("8192 2000", tenant.query("app", "SELECT pg_relation_size('item') || ' ' || n FROM item"));

        // These are the objects with which pg_repack records the writes during its run.
        String oid = tenant.query("app", "SELECT 'item'::regclass::oid");
        String setup =
                "SELECT concat_ws(';', create_pktype, create_log, create_trigger) FROM repack.tables WHERE relid = ";
        tenant.execute(
                "app",
                tenant.query("app", setup + oid),
                "ALTER TABLE repack.log_%s ADD who name DEFAULT current_user".formatted(oid));
        try (Connection other = connectAsOther()) {
            tenant.execute("app", "GRANT INSERT ON item TO other");
            execute(other, "INSERT INTO item VALUES (1, 1)");
            assertRefused("42501", other, "SELECT repack.repack_swap(0)");
        }
        assertEquals(tenant.user(), tenant.query("app", "SELECT who FROM repack.log_" + oid));
    }

    @Test
    void aSlotOfWal2jsonSurvivesASleep_andHidesThePlatformsMessages() throws Exception {
        tenant.put("app", "{\"logical_replication\": true}");
        tenant.execute("app", "CREATE TABLE item (id int PRIMARY KEY)");
        program("pg_recvlogical", "-d", "app", "--slot=streamed", "--create-slot", "--plugin=wal2json");
        tenant.execute(
                "app",
                "SELECT pg_create_logical_replication_slot('changes', 'wal2json')",
                "INSERT INTO item SELECT generate_series(1, 2000)",
                "TRUNCATE item");
        String end = tenant.query("app", "SELECT pg_current_wal_lsn()");
        JsonNode view = dev.api().database(tenant.name(), "app");
        assertEquals(
                0,
                WriterAgent.of(
                                dev.data(),
                                view.path("id").asText(),
                                view.path("generation").asLong())
                        .number("SELECT count(*) FROM spg99_slots.slot WHERE plugin = 'wal2json'"),
                "the slots whose plugin an older node would load");
        dev.api().stop(tenant.name(), "app");
        try (Connection owner = tenant.connect("app")) {
            // The transaction is then large enough for PostgreSQL to stream it, if the plugin seemed able to.
            execute(owner, "SET logical_decoding_work_mem = 64");
            assertEquals(List.of("I 2000", "T 1"), FirstColumn.strings(owner, """
                    SELECT (data::json ->> 'action') || ' ' || count(*)
                    FROM pg_logical_slot_get_changes('changes', NULL, NULL, 'format-version', '2', 'include-transaction', 'off')
                    GROUP BY data::json ->> 'action' ORDER BY 1"""));
        }
        assertEquals(
                "wal2json", tenant.query("app", "SELECT plugin FROM pg_replication_slots WHERE slot_name = 'changes'"));
        assertTrue(program("pg_recvlogical", "-d", "app", "--slot=streamed", "--start", "--endpos=" + end, "--file=-")
                .contains("\"columnvalues\":[2000]"));
    }
}
