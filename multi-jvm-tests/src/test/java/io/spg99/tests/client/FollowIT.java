package io.spg99.tests.client;

import static io.spg99.testrules.Texts.assertContains;
import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.PostgresProcesses;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.Checksums;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.Shadows;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code spg99 db import --follow} and {@code spg99 db cutover}. */
@Slow.Client
@ExtendWith(SharedDev.class)
class FollowIT {

    private static final String NAME = "followed";

    /** A serial column, policies that apply to the owner, and a trigger that would fire again for a worker. */
    private static final String ORDERS = """
            CREATE TABLE "Orders" (id bigserial PRIMARY KEY, twice bigint GENERATED ALWAYS AS (id * 2) STORED);
            CREATE TABLE audit (id bigint PRIMARY KEY) PARTITION BY RANGE (id);
            CREATE TABLE audit_all PARTITION OF audit DEFAULT;
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN INSERT INTO public.audit VALUES (NEW.id); RETURN NEW; END';
            CREATE TRIGGER note AFTER INSERT ON "Orders" FOR EACH ROW EXECUTE FUNCTION note();
            ALTER TABLE "Orders" ENABLE ALWAYS TRIGGER note, ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
            CREATE POLICY everyone ON "Orders" USING (true);
            CREATE UNLOGGED TABLE scratch (n int);
            CREATE MATERIALIZED VIEW answer AS SELECT 42 AS n;
            CREATE SEQUENCE unused START 7""";

    /** The servers of the tests lack pg_cron, so this gives a database its tables and its row in the catalog. */
    private static final String STAND_IN_FOR_PG_CRON = """
            CREATE SCHEMA cron; CREATE SEQUENCE cron.jobid_seq;
            CREATE TABLE cron.job (jobid bigint DEFAULT nextval('cron.jobid_seq'), schedule text DEFAULT '0 0 29 2 *',
                command text DEFAULT 'SELECT', database text DEFAULT current_database(),
                username text DEFAULT current_user, active boolean DEFAULT true, jobname text);
            CREATE TABLE cron.job_run_details (runid bigint, status text);
            INSERT INTO pg_extension VALUES (16383000, 'pg_cron', 10, 'pg_catalog'::regnamespace, false, '1.6',
                '{cron.job, cron.jobid_seq, cron.job_run_details}'::regclass[], '{"", "", ""}');
            ALTER EXTENSION pg_cron ADD TABLE cron.job; ALTER EXTENSION pg_cron ADD TABLE cron.job_run_details;
            ALTER EXTENSION pg_cron ADD SEQUENCE cron.jobid_seq; ALTER EXTENSION pg_cron ADD SCHEMA cron;
            """;

    private static final String LEFT_AT_SOURCE = "SELECT slot_name FROM pg_replication_slots"
            + " WHERE database = current_database() UNION ALL SELECT pubname FROM pg_publication";

    private final DevProcess dev;
    private final Cli cli;
    private final List<Process> programs = new ArrayList<>();
    private String user = "postgres";
    private String password = SourceServer.PASSWORD;
    private String builds = "";

    FollowIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
    }

    @AfterEach
    void cleanUp() {
        programs.forEach(Process::destroyForcibly);
        cli.delete(NAME);
    }

    @Test
    void givenWritesAndFaults_whenTheCutoverEnds_thenNothingIsMissingOrDoubled_andTheSourceIsClean() throws Exception {
        try (SourceServer source = SourceServer.start(15, "wal_level=logical");
                Ledger ledger = new Ledger(
                                "jdbc:postgresql://127.0.0.1:%d/%s".formatted(source.port(), NAME),
                                "postgres",
                                SourceServer.PASSWORD)
                        .thinking(Duration.ofMillis(100))) {
            source.createDatabase(NAME, "");
            source.execute(NAME, ORDERS);
            ledger.createTable();
            assertEquals(0, pgbench(source, "--initialize").waitFor());
            source.execute(NAME, "DELETE FROM pgbench_accounts WHERE aid > 5000");

            assertFailure(follow(source, NAME), "no replica identity", "public.ledger, public.pgbench_history");
            assertEquals(List.of(), leftAt(source, NAME));
            source.execute(
                    NAME,
                    "ALTER TABLE ledger REPLICA IDENTITY FULL; ALTER TABLE pgbench_history REPLICA IDENTITY FULL");

            ledger.start(2);
            Process load = load(source);
            assertContains(follow(source, NAME).good().out(), "is following", "Lag: ");
            assertThrows(SQLException.class, () -> cli.connect(NAME), "applications stay out until the cutover");
            assertEquals("false", cli.show(NAME).path("jobs").asText());

            String id = cli.show(NAME).get("id").asText();
            ProcessHandle.of(PostgresProcesses.postmaster(dev.data(), id))
                    .orElseThrow()
                    .destroyForcibly();
            awaitFollowing(source);
            dev.api().post("/v2/tenants/%s/dbs/%s/scale".formatted(dev.get("tenant"), NAME), "{\"profile\":\"L2\"}");
            await(
                    "another profile",
                    () -> cli.show(NAME).get("current_profile").asText().equals("L2"));
            awaitFollowing(source);
            assertTrue(load.isAlive());
            source.restart();
            load = load(source);
            awaitFollowing(source);

            assertAWrongValueIsFoundUnderLoad();
            Cli.Outcome moved = cutOver(source, load, ledger);

            assertEquals(cli.run("dsn", cli.name(NAME)).good().out(), moved.out());
            assertTrue(cli.show(NAME).path("jobs").asBoolean());
            assertEquals(List.of(), leftAt(source, NAME));
            assertMoved(source);
            ledger.at(dev.jdbcUrl(NAME) + "&user=" + dev.user() + "&password=" + dev.password())
                    .verify();
            assertFalse(NodeLogs.read(dev.data()).contains(SourceServer.PASSWORD));
        }
    }

    /** pgbench is updating this table. The comparison of the cutover that follows must find no difference. */
    private void assertAWrongValueIsFoundUnderLoad() throws Exception {
        executeHere("UPDATE pgbench_accounts SET bid = -bid WHERE aid <= 3");
        assertFailure(cutover("--check").await(), "the contents of public.pgbench_accounts differ");
        executeHere("UPDATE pgbench_accounts SET bid = abs(bid) WHERE aid <= 3");
    }

    private void executeHere(String sql) throws SQLException {
        try (Connection copy = cli.connectAsImport(NAME);
                Statement statement = copy.createStatement()) {
            statement.execute(sql);
        }
    }

    /** An open transaction keeps the source from counting as quiet until all other writers have ended. */
    private Cli.Outcome cutOver(SourceServer source, Process load, Ledger ledger) throws Exception {
        Cli.Running cutover;
        try (Connection last = source.connect(NAME);
                Statement statement = last.createStatement()) {
            last.setAutoCommit(false);
            statement.execute("INSERT INTO \"Orders\" DEFAULT VALUES");
            assertEquals(5, cutover("--timeout", "1s").await().exitCode(), "the source is not quiet");
            disableSubscription();
            cutover = cutover();
            await("the cutover waits", () -> Files.readString(cutover.err()).contains("until the source is quiet"));
            assertTrue(load.isAlive());
            load.destroy();
            load.waitFor();
            ledger.stop();
            Awaitility.await()
                    .during(Duration.ofMillis(1500))
                    .atMost(WaitLimits.HANG)
                    .until(cutover.process()::isAlive);
            last.commit();
        }
        return cutover.await().good();
    }

    /** A cutover that is interrupted just before it takes effect leaves it so. */
    private void disableSubscription() throws SQLException {
        try (Connection copy = cli.connectAsImport(NAME);
                Statement statement = copy.createStatement()) {
            String name = FirstColumn.text(copy, "SELECT subname FROM pg_subscription");
            statement.execute("ALTER SUBSCRIPTION " + name + " DISABLE");
        }
    }

    private void assertMoved(SourceServer source) throws SQLException {
        try (Connection old = source.connect(NAME);
                Connection copy = cli.connect(NAME)) {
            assertEquals(Checksums.of(old), Checksums.of(copy));
            assertEquals(Checksums.schema(old), Checksums.schema(copy));
            assertEquals(0, FirstColumn.number(copy, "SELECT count(oid) FROM pg_subscription"));
            assertEquals(7, FirstColumn.number(copy, "SELECT nextval('unused')"));
            assertEquals(
                    FirstColumn.number(old, "SELECT max(id) + 1 FROM \"Orders\""),
                    FirstColumn.number(copy, "INSERT INTO \"Orders\" DEFAULT VALUES RETURNING id"));
            assertEquals(
                    List.of("A true"),
                    FirstColumn.strings(
                            copy,
                            "SELECT tgenabled::text || ' ' || relforcerowsecurity FROM pg_trigger"
                                    + " JOIN pg_class c ON c.oid = tgrelid WHERE tgname = 'note'"));
        }
    }

    @Test
    @Ci
    void givenRowsThatReplicationDoesNotCarryAndAnIdleClient_thenTheCutoverLosesNoWrite() throws Exception {
        SourceServer source = SourceServer.shared(17);
        String database = "renewed";
        source.createDatabase(database, "");
        source.execute(database, STAND_IN_FOR_PG_CRON + """
                ALTER DATABASE renewed SET timezone = 'Asia/Tokyo';
                CREATE TABLE sale (at timestamptz PRIMARY KEY);
                CREATE UNLOGGED TABLE cart (id serial PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) STORED);
                CREATE UNLOGGED TABLE line (cart int REFERENCES cart ON DELETE CASCADE);
                INSERT INTO cart VALUES (1), (99); INSERT INTO line VALUES (1);
                CREATE MATERIALIZED VIEW days AS SELECT at::date AS day FROM sale;
                CREATE VIEW through AS TABLE days;
                CREATE MATERIALIZED VIEW a_last AS SELECT max(day) FROM through;
                INSERT INTO cron.job (jobname) VALUES ('dropped');
                INSERT INTO cron.job_run_details VALUES (1, 'succeeded'), (2, 'running')""");
        follow(source, database).good();
        source.execute(database, """
                INSERT INTO sale VALUES ('2026-01-31 20:00 UTC');
                DELETE FROM cart WHERE id = 99; INSERT INTO cart SELECT generate_series(2, 50);
                DELETE FROM cron.job; INSERT INTO cron.job (jobname) VALUES ('added');
                UPDATE cron.job_run_details SET status = 'failed' WHERE runid = 2;
                SET timezone = 'Asia/Tokyo'; REFRESH MATERIALIZED VIEW days; REFRESH MATERIALIZED VIEW a_last""");

        assertAClientThatConnectsDuringTheRenewalIsNoticed(source, database);
        assertFollowingGoesOnAfterAFailureInTheLastStep(source, database);

        try (Connection idle = source.connect(database)) {
            // On a slow machine, the second can end while the database catches up.
            Cli.Outcome refused = Awaitility.await()
                    .atMost(WaitLimits.HANG)
                    .until(
                            () -> cutover("--timeout", "1s").await(),
                            outcome -> !outcome.err().contains("has not caught up"));
            assertEquals(5, refused.exitCode(), refused::toString);
            assertContains(
                    refused.err(), "still connected", "process " + FirstColumn.text(idle, "SELECT pg_backend_pid()"));
            assertEquals("off", readOnlyAt(source, database));

            cutover("--ignore-roles", "postgres").await().good();
        }

        assertEquals("on", readOnlyAt(source, database));
        assertEquals(List.of(), leftAt(source, database));
        try (Connection copy = cli.connect(NAME)) {
            assertEquals(
                    "50 2550 1 2026-02-01 2:added:followed:t:t succeeded,failed 3 off", FirstColumn.text(copy, """
                    SELECT concat_ws(' ', count(*), sum(twice), (TABLE line), (TABLE a_last),
                        (SELECT string_agg(concat_ws(':', jobid, jobname, database, active, username = current_user), ',')
                            FROM cron.job),
                        (SELECT string_agg(status, ',' ORDER BY runid) FROM cron.job_run_details),
                        nextval('cron.jobid_seq'), current_setting('default_transaction_read_only'))
                    FROM cart"""));
        }
    }

    /** Some drivers begin each transaction with READ WRITE, which overrides the source's setting. */
    private void assertAClientThatConnectsDuringTheRenewalIsNoticed(SourceServer source, String database)
            throws Exception {
        try (Connection copy = cli.connectAsImport(NAME);
                Statement statement = copy.createStatement()) {
            statement.execute("BEGIN; LOCK TABLE cart");
            Cli.Running cutover = cutover();
            String waiting = "SELECT count(*) FROM pg_locks WHERE relation = 'cart'::regclass AND NOT granted";
            await("the renewal waits", () -> FirstColumn.number(copy, waiting) > 0);
            try (Connection late = source.connect(database)) {
                statement.execute("ROLLBACK");
                assertFailure(
                        cutover.await(),
                        "have connected",
                        "process " + FirstColumn.text(late, "SELECT pg_backend_pid()"));
            }
        }
        assertEquals("off", readOnlyAt(source, database));
    }

    /** The application goes on at the source, so a slot that nobody reads would fill the disk there. */
    private void assertFollowingGoesOnAfterAFailureInTheLastStep(SourceServer source, String database)
            throws Exception {
        source.execute(database, "INSERT INTO cron.job (jobid, command) VALUES (0, NULL)");
        assertFailure(cutover().await(), "cron.job");
        assertEquals("off", readOnlyAt(source, database));
        try (Connection copy = cli.connectAsImport(NAME)) {
            assertEquals("t", FirstColumn.text(copy, "SELECT subenabled FROM pg_subscription"));
        }
        source.execute(database, "DELETE FROM cron.job WHERE jobid = 0");
    }

    @Test
    void givenForcedPolicies_whenTheCutoverRefreshesViews_thenNoneGetsRowsThatAreHiddenFromItsOwner() throws Exception {
        SourceServer source = SourceServer.shared(17);
        String database = "hidden_rows";
        source.execute("postgres", "CREATE ROLE hiding");
        source.createDatabase(database, "OWNER hiding");
        source.execute(database, """
                SET ROLE hiding;
                CREATE TABLE note (id int PRIMARY KEY, hidden boolean);
                ALTER TABLE note ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
                CREATE POLICY shown ON note USING (NOT hidden OR current_setting('app.all', true) = 'on');
                CREATE MATERIALIZED VIEW open_notes AS SELECT id FROM note;
                CREATE MATERIALIZED VIEW all_notes AS SELECT id FROM note""");
        follow(source, database).good();
        source.execute(database, """
                INSERT INTO note VALUES (1, false), (2, true); REFRESH MATERIALIZED VIEW open_notes;
                SET app."all" = on; REFRESH MATERIALIZED VIEW all_notes""");

        cutover().await().good();

        try (Connection copy = cli.connect(NAME)) {
            assertEquals(List.of("1"), FirstColumn.strings(copy, "TABLE open_notes"));
            assertEquals(List.of("1", "2"), FirstColumn.strings(copy, "TABLE all_notes ORDER BY 1"));
            assertEquals(List.of("1"), FirstColumn.strings(copy, "SELECT id FROM note"));
        }
    }

    private static String readOnlyAt(SourceServer source, String database) throws SQLException {
        try (Connection connection = source.connect(database)) {
            return FirstColumn.text(connection, "SHOW default_transaction_read_only");
        }
    }

    @Test
    void givenAChangeOfSchema_thenTheCutoverRefuses_andEachWayOfGivingUpCleansTheSource() throws Exception {
        SourceServer source = SourceServer.shared(18);
        String database = "given_up";
        source.execute("postgres", "CREATE USER mover PASSWORD '" + SourceServer.PASSWORD + "'");
        source.createDatabase(database, "OWNER mover");
        source.execute(
                database, "SET ROLE mover; CREATE TABLE item (n int PRIMARY KEY); CREATE UNLOGGED TABLE cache (n int)");
        user = "mover";
        assertFailure(follow(source, database), "The role needs REPLICATION");
        assertContains(
                dev.api().get("/v2/subscription-source?host=192.0.2.1").body().toString(),
                "spg99.compute.subscription-sources");
        source.execute(database, "ALTER ROLE mover REPLICATION");
        assertContains(follow(source, database).good().err(), "the cutover renews them: public.cache.");

        source.execute(
                database,
                "ALTER ROLE mover PASSWORD 'rotated'; SELECT pg_terminate_backend(active_pid)"
                        + " FROM pg_replication_slots WHERE database = current_database(); INSERT INTO item VALUES (0)");
        password = "rotated";
        follow(source, database).good();

        source.execute(database, "ALTER TABLE item ADD note text; INSERT INTO item VALUES (1, 'new')");
        assertFailure(follow(source, database), "schema at the source has changed", "table public.item was altered");
        assertFailure(cutover().await(), "table public.item was altered", "--abort");
        cutover("--abort").await().good();
        assertEquals(List.of(), leftAt(source, database));
        assertEquals("failed", cli.show(NAME).get("import").get("status").asText());

        // This row breaks its constraint only in the new database, so the copy fails.
        source.execute(database, "ALTER TABLE item ADD CONSTRAINT there CHECK (current_database() = 'given_up')");
        assertFailure(follow(source, database), "there", "has left nothing at");
        assertEquals(List.of(), leftAt(source, database));

        source.execute(database, "ALTER TABLE item DROP CONSTRAINT there");
        follow(source, database).good();
        assertEquals(2, leftAt(source, database).size());
        cli.run("db", "delete", cli.name(NAME), "--yes", "--wait").good();
        assertEquals(List.of(), leftAt(source, database));
        // Other tests import this server's roles.
        source.execute("postgres", "DROP DATABASE " + database + " WITH (FORCE)");
        source.execute("postgres", "DROP ROLE mover");
    }

    @Test
    void givenAnOwnersShadows_whenASuperuserFollowsAndCutsOver_thenNoneIsUsed() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.createDatabase("shadowed", "");
        source.execute("shadowed", Shadows.sql());

        follow(source, "shadowed").good();
        source.execute("shadowed", "INSERT INTO pet VALUES ('Tom')");
        cutover().await().good();

        try (Connection copy = cli.connect(NAME)) {
            assertEquals(3, FirstColumn.number(copy, "SELECT count(*) FROM pet"));
        }
    }

    @Test
    void givenTheNamesOfReleaseSix_thenTheImportIsCutOver_andTheSourceIsClean() throws Exception {
        SourceServer source = SourceServer.shared(17);
        String database = "former_names";
        source.createDatabase(database, "");
        source.execute(database, "CREATE TABLE sale (id int PRIMARY KEY)");
        follow(source, database).good();
        String name = leftAt(source, database).getFirst();
        String former = name.replaceFirst("^import_", "");
        disableSubscription();
        source.execute(database, "ALTER PUBLICATION %s RENAME TO %s".formatted(name, former));
        source.execute(database, "SELECT pg_create_logical_replication_slot('%s', 'pgoutput')".formatted(former));
        await("the slot is free", () -> {
            source.execute(
                    database,
                    "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
                            + " WHERE NOT active AND slot_name = '%s'".formatted(name));
            return !leftAt(source, database).contains(name);
        });
        executeHere("""
                ALTER SUBSCRIPTION %1$s SET (slot_name = %2$s);
                ALTER SUBSCRIPTION %1$s SET PUBLICATION %2$s WITH (refresh = false);
                ALTER SUBSCRIPTION %1$s RENAME TO %2$s; ALTER SUBSCRIPTION %2$s ENABLE""".formatted(name, former));
        source.execute(database, "INSERT INTO sale VALUES (7)");

        cutover().await().good();

        assertEquals(List.of(), leftAt(source, database));
        try (Connection copy = cli.connect(NAME)) {
            assertEquals(7, FirstColumn.number(copy, "TABLE sale"));
            assertEquals(0, FirstColumn.number(copy, "SELECT count(oid) FROM pg_subscription"));
        }
    }

    @Test
    void givenAFullOutput_whenAFollowAndACutoverHaveDoneTheirWork_thenTheyFail() throws Exception {
        SourceServer source = SourceServer.shared(17);
        source.createDatabase("unseen", "");
        source.execute("unseen", "CREATE TABLE sale (id int PRIMARY KEY); INSERT INTO sale VALUES (7)");
        Map<String, String> variables = Map.of("SPG99_POSTGRES_BUILDS", source.builds());

        cli.runIntoFullOutput(variables, "db", "import", cli.name(NAME), "--from", source.dsn("unseen"), "--follow");
        cli.runIntoFullOutput(variables, "db", "cutover", cli.name(NAME));

        try (Connection copy = cli.connect(NAME)) {
            assertEquals(7, FirstColumn.number(copy, "TABLE sale"));
        }
    }

    @Test
    void givenChangesThatReplicationDoesNotCarry_thenTheCutoverRefuses_andABrokenFollowSaysSo() throws Exception {
        SourceServer source = SourceServer.shared(17);
        String database = "not_carried";
        source.createDatabase(database, "");
        // The table is too large to be compared only because it is small.
        source.execute(database, """
                CREATE TABLE price (id int PRIMARY KEY, amount int, filler text);
                INSERT INTO price SELECT id, 5, repeat('x', 1500) FROM generate_series(1, 6000) id;
                CREATE VIEW cheap AS SELECT id FROM price; SELECT lo_from_bytea(77, 'old')""");
        follow(source, database).good();

        source.execute(database, "ALTER VIEW cheap SET (security_invoker)");
        assertFailure(cutover().await(), "view public.cheap was altered");

        source.execute(database, """
                ALTER VIEW cheap RESET (security_invoker); SELECT lo_put(77, 0, 'new');
                ALTER TABLE price ALTER amount TYPE int USING amount * 100""");
        assertFailure(cutover().await(), "the contents of large objects, public.price differ");
        assertTrue(cli.show(NAME).at("/import/error").isNull());
        assertEquals("off", readOnlyAt(source, database), "a refused cutover leaves the source writable");

        source.execute(
                database, "ALTER TABLE price ADD note text; INSERT INTO price VALUES (0); ALTER TABLE price DROP note");
        String id = cli.show(NAME).get("id").asText();
        await(
                "health names the import",
                () -> dev.api().get("/v2/health").body().toString().contains(id));
        assertContains(cli.show(NAME).at("/import/error").asText(), "A change does not fit", "--abort");
        assertContains(cli.run("db", "list").good().out(), "stalled");

        cutover("--abort").await().good();
        assertEquals(List.of(), leftAt(source, database));
        await(
                "health forgets it",
                () -> !dev.api().get("/v2/health").body().toString().contains(id));
    }

    private Cli.Outcome follow(SourceServer source, String database) throws IOException, InterruptedException {
        builds = source.builds();
        return cli.run(
                Map.of("SPG99_POSTGRES_BUILDS", builds),
                "db",
                "import",
                cli.name(NAME),
                "--from",
                source.dsn(database).replace("postgres:" + SourceServer.PASSWORD, user + ":" + password),
                "--follow");
    }

    private Cli.Running cutover(String... options) throws IOException {
        Cli.Running running = cli.start(
                Map.of("SPG99_POSTGRES_BUILDS", builds),
                Stream.concat(Stream.of("db", "cutover", cli.name(NAME)), Stream.of(options))
                        .toArray(String[]::new));
        programs.add(running.process());
        return running;
    }

    private Process load(SourceServer source) throws IOException {
        return pgbench(source, "--no-vacuum", "--rate=20", "--time=3600");
    }

    private Process pgbench(SourceServer source, String... options) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(source.program("pgbench").toString())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD);
        builder.command().addAll(List.of(options));
        builder.command().add(source.dsn(NAME));
        programs.add(builder.start());
        return programs.getLast();
    }

    /** Waits until a row that is written now has been confirmed. It does not connect to the database that follows. */
    private static void awaitFollowing(SourceServer source) throws SQLException {
        try (Connection connection = source.connect(NAME)) {
            String position = FirstColumn.text(
                    connection, "INSERT INTO \"Orders\" DEFAULT VALUES RETURNING pg_current_wal_insert_lsn()");
            String confirmed =
                    "SELECT count(*) FROM pg_replication_slots WHERE confirmed_flush_lsn > '" + position + "'";
            await("the database follows", () -> FirstColumn.number(connection, confirmed) == 1);
        }
    }

    private static List<String> leftAt(SourceServer source, String database) throws SQLException {
        try (Connection connection = source.connect(database)) {
            return FirstColumn.strings(connection, LEFT_AT_SOURCE);
        }
    }

    private static void assertFailure(Cli.Outcome outcome, String... parts) {
        assertEquals(1, outcome.exitCode(), outcome::toString);
        assertContains(outcome.err(), parts);
    }
}
