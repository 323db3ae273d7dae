package io.spg99.tests.client;

import static io.spg99.testrules.Texts.assertContains;
import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.Checksums;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A database moves to another name, tenant or platform. */
@Slow.Client
@ExtendWith(SharedDev.class)
class MoveIT {

    private static final String NAME = "moved";
    private static final String TENANT = "leaving";
    private static final String SOURCE = TENANT + "/shop";

    private static final String LEFT_AT_SOURCE = "SELECT slot_name FROM pg_replication_slots"
            + " WHERE database = current_database() UNION ALL SELECT pubname FROM pg_publication";

    private final DevProcess dev;
    private final Cli cli;

    MoveIT(DevProcess dev) throws IOException {
        this.dev = dev;
        this.cli = new Cli(dev);
    }

    @AfterEach
    void cleanUp() {
        cli.delete(NAME);
        dev.api().delete("/v2/tenants/" + TENANT + "?cascade=true&purge=true");
        await("both are gone", () -> status(dev, "/v2/tenants/" + TENANT) == 404 && status(dev, targetPath()) == 404);
    }

    @Test
    void givenAnotherTenant_whenALedgerMoves_thenNothingIsLost() throws Exception {
        move(dev);
    }

    @Test
    void givenAnotherPlatformOnThisMachine_whenALedgerMoves_thenNothingIsLost() throws Exception {
        Path directory = DevProcess.temporaryDirectory();
        try (DevProcess other = DevProcess.start(directory.resolve("data"))) {
            move(other);
        } finally {
            FileTree.delete(directory);
        }
    }

    private void move(DevProcess from) throws Exception {
        Cli there = new Cli(from);
        String dsn = createSource(there);
        String[] login = URI.create(dsn).getUserInfo().split(":", 2);
        try (Ledger ledger = new Ledger(from.jdbcUrl("shop"), login[0], login[1]).thinking(Duration.ofMillis(100))) {
            ledger.createTable();
            execute(dsn, "ALTER TABLE ledger REPLICA IDENTITY FULL");
            execute(dsn, """
                    CREATE USER app PASSWORD 'of-the-application';
                    CREATE EXTENSION pg_cron; SELECT cron.schedule('leap', '0 0 29 2 *', 'SELECT')""");
            Cli.Outcome checked = follow(dsn, "--check");
            assertEquals(1, checked.exitCode(), checked::toString);
            assertContains(checked.out(), "blocker", "--logical-replication on");
            there.run("db", "set", SOURCE, "--logical-replication", "on", "--wait")
                    .good();
            assertContains(follow(dsn, "--check").good().out(), "without a password", "do not move");

            ledger.start(2);
            followDespiteAStopDuringTheCopy(dsn, there);
            there.run("db", "scale", SOURCE, "L2", "--wait").good();
            ledger.awaitProgress(10);
            there.run("db", "stop", SOURCE).good();
            ledger.awaitProgress(10);
            ledger.stop();

            assertAnIdlePooledClientDelaysTheCutover(dsn, there);
            cli.run("db", "cutover", cli.name(NAME)).good();

            ledger.at(dev.jdbcUrl(NAME) + "&user=" + dev.user() + "&password=" + dev.password())
                    .verify();
        }
        try (Connection old = connect(dsn);
                Connection copy = cli.connect(NAME)) {
            assertEquals(Checksums.of(old), Checksums.of(copy));
            assertEquals(List.of("leap"), FirstColumn.strings(copy, "SELECT jobname FROM cron.job WHERE active"));
            assertEquals(List.of(), FirstColumn.strings(old, LEFT_AT_SOURCE));
        }
        assertRefused("read-only", dsn, "DELETE FROM ledger");
    }

    /** The load waits for a lock in the new database, after the source has been read. */
    private void followDespiteAStopDuringTheCopy(String dsn, Cli there) throws Exception {
        execute(
                dsn,
                "CREATE TABLE gate (n int PRIMARY KEY CHECK (pg_advisory_xact_lock_shared(1) IS NOT NULL));"
                        + " INSERT INTO gate VALUES (1)");
        Cli.Running running;
        try (Connection open = connect(dsn);
                Statement statement = open.createStatement()) {
            // The slot waits for this transaction, so the copy cannot begin before the lock is taken.
            statement.execute("BEGIN; SELECT pg_current_xact_id()");
            running = cli.start(Map.of(), "db", "import", cli.name(NAME), "--from", dsn, "--follow");
            await(
                    "the import waits",
                    () -> Files.readString(running.err()).contains("open transactions")
                            || !running.process().isAlive());
            if (!running.process().isAlive()) {
                running.await().good();
            }
            try (Connection copy = cli.connectAsImport(NAME)) {
                FirstColumn.text(copy, "SELECT pg_advisory_lock(1)");
                statement.execute("ROLLBACK");
                String waiting = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted";
                await(
                        "the load waits",
                        () -> FirstColumn.number(copy, waiting) > 0
                                || !running.process().isAlive());
                there.run("db", "stop", SOURCE).good();
            }
        }
        running.await().good();
    }

    /** After a sleep, the server knows nothing of such a client, which would keep its writable default. */
    private void assertAnIdlePooledClientDelaysTheCutover(String dsn, Cli there) throws Exception {
        try (Connection idle = connect(dsn)) {
            FirstColumn.number(idle, "SELECT 1");
            there.run("db", "stop", SOURCE).good();
            Cli.Outcome refused = Awaitility.await()
                    .atMost(WaitLimits.HANG)
                    .until(
                            () -> cli.run("db", "cutover", cli.name(NAME), "--timeout", "2s"),
                            outcome -> !outcome.err().contains("has not caught up"));
            assertEquals(5, refused.exitCode(), refused::toString);
            assertContains(refused.err(), "still connected");
        }
    }

    @Test
    void givenTheGateway_thenASubscriptionNeedsThePasswordAndAnAllowedAddress_andCannotFollowItself() throws Exception {
        String dsn = createSource(cli, "--logical-replication", "on");
        String plain = dsn.replaceFirst("&sslrootcert=.*", "");
        execute(dsn, "CREATE TABLE item (n int PRIMARY KEY); CREATE PUBLICATION items FOR TABLE item");
        assertRefused("cannot follow itself", dsn, subscription(plain));
        assertEquals(1, follow(dsn, "--check", "--outgoing-connections", "off").exitCode());

        execute(dsn, """
                CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''not here''; END';
                CREATE EVENT TRIGGER refuse ON ddl_command_start WHEN TAG IN ('CREATE PUBLICATION')
                    EXECUTE FUNCTION refuse()""");
        assertContains(follow(dsn).err(), "not here");
        assertEquals(404, status(dev, targetPath()), "a failed start leaves no database");

        cli.run("db", "create", cli.name(NAME), "--wait").good();
        String own = cli.run("dsn", cli.name(NAME)).good().out().strip();
        assertRefused("password authentication failed", own, subscription(plain.replaceFirst(":[^:]*@", ":wrong@")));
        cli.run("db", "set", SOURCE, "--allowed-addresses", "192.0.2.0/24").good();
        assertRefused("address", own, subscription(plain));
    }

    @Test
    void givenAnAwakeOrSleepingDatabase_whenItIsRenamed_thenItsRowsAndLoginsStay() throws Exception {
        String dsn = createSource(cli);
        execute(dsn, "CREATE TABLE sale AS SELECT 7 AS n");
        String temporary =
                cli.run("dsn", SOURCE, "--expires", "1h").good().out().strip();
        try (Connection client = connect(dsn)) {
            assertEquals(7, FirstColumn.number(client, "TABLE sale"));
            assertContains(cli.run("db", "rename", SOURCE, "store").err(), "has clients", "--force");

            cli.run("db", "rename", SOURCE, "store", "--force").good();
            assertThrows(SQLException.class, () -> FirstColumn.number(client, "TABLE sale"));
        }
        assertRefused("does not exist", dsn, "SELECT");
        assertContains(cli.run("db", "rename", SOURCE, "store").err(), "renamed already");

        cli.run("db", "stop", TENANT + "/store", "--wait").good();
        cli.run("db", "rename", TENANT + "/store", TENANT + "/market").good();

        JsonNode renamed = dev.api().database(TENANT, "market");
        assertEquals("stopped", renamed.path("state").asText());
        for (String login : List.of(dsn, temporary)) {
            try (Connection client = connect(login.replace("/shop?", "/market?"))) {
                assertEquals("market7", FirstColumn.text(client, "SELECT current_database() || n FROM sale"));
            }
        }
    }

    private static String createSource(Cli there, String... settings) throws Exception {
        there.run("tenant", "create", TENANT).good();
        there.run(Stream.concat(Stream.of("db", "create", SOURCE, "--wait"), Stream.of(settings))
                        .toArray(String[]::new))
                .good();
        return there.run("dsn", SOURCE).good().out().strip();
    }

    private Cli.Outcome follow(String dsn, String... options) throws Exception {
        return cli.run(
                Stream.concat(Stream.of("db", "import", cli.name(NAME), "--from", dsn, "--follow"), Stream.of(options))
                        .toArray(String[]::new));
    }

    private String targetPath() {
        return "/v2/tenants/%s/dbs/%s".formatted(dev.get("tenant"), NAME);
    }

    private static int status(DevProcess platform, String path) {
        return platform.api().get(path).status();
    }

    private static String subscription(String dsn) {
        return "CREATE SUBSCRIPTION items CONNECTION '%s' PUBLICATION items WITH (create_slot = false)".formatted(dsn);
    }

    private static Connection connect(String dsn) throws SQLException {
        URI uri = URI.create(dsn);
        String[] login = uri.getUserInfo().split(":", 2);
        return DriverManager.getConnection(
                "jdbc:postgresql://%s:%d%s?sslmode=require".formatted(uri.getHost(), uri.getPort(), uri.getPath()),
                login[0],
                login[1]);
    }

    private static void execute(String dsn, String sql) throws SQLException {
        try (Connection connection = connect(dsn);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static void assertRefused(String words, String dsn, String sql) {
        assertContains(
                String.valueOf(assertThrows(SQLException.class, () -> execute(dsn, sql))
                        .getMessage()),
                words);
    }
}
