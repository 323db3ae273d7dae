package io.spg99.tests.faults;

import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.SharedPlatform;
import io.spg99.tests.support.SourceServer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/** A subscription that the owner creates with SQL, to a stock server. */
@Slow.Faults
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class SubscriptionIT {

    private static final String SOURCE = "subscribed";
    private static final String TABLE = "CREATE TABLE item (n int)";
    private static final String LAUNCHERS =
            "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'logical replication launcher'";

    /** More than PostgreSQL's default of 10, with which redo would fail. */
    private static final int IDLE_ORIGINS = 12;

    private final FaultPlatform platform;
    private final SourceServer source;
    private final FaultDatabase database;
    private int rows;

    SubscriptionIT(FaultPlatform platform) throws Exception {
        this.platform = platform;
        this.source = SourceServer.shared(17);
        this.database = platform.createDatabase();
    }

    @Test
    void givenASubscription_thenItAppliesEachChangeOnce_confirmsOnlyWhatTheQuorumHas_andNoCopyInheritsIt()
            throws Exception {
        source.createDatabase(SOURCE, "");
        source.execute(SOURCE, TABLE + "; CREATE PUBLICATION items FOR TABLE item");
        database.execute(TABLE);
        refusesOtherAddresses();
        assertEquals(0, database.agent().number(LAUNCHERS), "a database without subscriptions has no launcher");

        insert();
        database.execute(
                "SET log_min_duration_statement = 0",
                subscribe("items", source.dsn(SOURCE), "synchronous_commit = off"));
        for (int i = 0; i < IDLE_ORIGINS; i++) {
            database.execute(subscribe("idle" + i, source.dsn(SOURCE), "connect = false"));
        }
        database.agent()
                .number("SELECT count(pg_replication_origin_advance('pg_' || oid, '0/1'))"
                        + " FROM pg_subscription WHERE NOT subenabled");
        awaitRows();
        hidesThePassword();
        confirmsOnlyWhatTheQuorumHas();
        goesOnAfterASleep();
        leavesNothingToABranch();
        staysAwakeWithoutClients();

        database.restore("now");
        assertDetached(database);
        database.execute("DROP SUBSCRIPTION items");
        source.execute(SOURCE, "SELECT pg_drop_replication_slot('items')");
    }

    private void refusesOtherAddresses() throws Exception {
        int api = URI.create(platform.dev().get("api_url")).getPort();
        long own = database.agent().number("SELECT current_setting('port')::int");
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String ours = "host=127.0.0.1 port=" + listener.getLocalPort();
            assertRefused("the platform itself", "host=localhost port=" + api);
            assertRefused("the platform itself", "host=example hostaddr=127.0.0.1 port=" + api);
            assertRefused(
                    "the platform itself", "host=127.0.0.1,127.0.0.1 port=" + listener.getLocalPort() + "," + own);
            assertRefused("Unix sockets", "host=" + platform.data().resolve("none"));
            for (String option : List.of("passfile", "sslkey", "sslcert", "sslrootcert", "sslcrl", "service")) {
                assertRefused("option " + option, ours + " " + option + "=none");
            }
            assertRefused("malformed", ours + " " + SourceServer.PASSWORD);

            // A stored address that was allowed at first must be checked again by each worker.
            database.execute(subscribe("changed", ours + " password=x", "connect = false"));
            try (Connection agent = database.agent().connect(database.name());
                    Statement statement = agent.createStatement()) {
                statement.execute("UPDATE pg_subscription SET"
                        + " subconninfo = 'host=127.0.0.1,127.0.0.1 password=x port=%d,%s'"
                                .formatted(listener.getLocalPort(), api));
            }
            database.execute("ALTER SUBSCRIPTION changed ENABLE");
            await(
                    "the worker is refused",
                    () -> shown("/logs").contains("publisher: the port belongs to the platform"));
            database.execute(
                    "ALTER SUBSCRIPTION changed DISABLE",
                    "ALTER SUBSCRIPTION changed SET (slot_name = NONE)",
                    "DROP SUBSCRIPTION changed");
            listener.setSoTimeout(1);
            assertThrows(SocketTimeoutException.class, listener::accept, "a refusal comes before any connection");
        }
        database.stop();
        database.number("SELECT 1");
        database.await(json -> json.path("state").asText().equals("ready"));
    }

    private void assertRefused(String reason, String conninfo) {
        String statement = subscribe("refused", conninfo + " password=" + SourceServer.PASSWORD, "enabled");
        SQLException refused = assertThrows(SQLException.class, () -> database.execute(statement));
        assertTrue(String.valueOf(refused.getMessage()).contains(reason), refused::getMessage);
    }

    private void hidesThePassword() throws Exception {
        String malformed = "CREATE SUBSCRIPTION last CONNECTION CONNECTION 'password=" + SourceServer.PASSWORD + "'";
        assertThrows(SQLException.class, () -> database.execute(malformed));
        await("the log has the statement", () -> shown("/logs").contains("SUBSCRIPTION last"));
        for (String text : List.of(shown("/logs"), shown("/queries"), shown("/history"), platform.log())) {
            assertFalse(text.contains(SourceServer.PASSWORD), text);
        }
        database.execute("CREATE EXTENSION pg_stat_statements");
        assertEquals(0, database.number("SELECT count(*) FROM pg_stat_statements WHERE query ~ 'PUBLICATION'"));
    }

    private void confirmsOnlyWhatTheQuorumHas() throws Exception {
        String waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
                + " AND backend_type = 'logical replication apply worker'";
        await(
                "the copy is over",
                () -> atSource("SELECT count(*) FROM pg_replication_slots WHERE slot_name ~ '_sync_'") == 0);
        var agent = database.agent();
        long postmaster = database.postmaster();
        long generation = database.generation();
        platform.safekeeper("sk1").freeze();
        platform.safekeeper("sk2").freeze();
        long position = insert();
        await("the worker waits", () -> agent.number(waiting) == 1);
        Awaitility.await().during(Duration.ofSeconds(1)).atMost(WaitLimits.HANG).until(() -> !isConfirmed(position));

        // The postmaster's death ends the wait, and must not count as a commit.
        ProcessHandle.of(postmaster).orElseThrow().destroyForcibly();
        await(
                "the worker has ended",
                () -> atSource("SELECT active::int FROM pg_replication_slots WHERE slot_name = 'items'") == 0);
        assertFalse(isConfirmed(position));
        platform.safekeeper("sk1").thaw();
        platform.safekeeper("sk2").thaw();
        database.awaitReadyAfter(generation);
        await("the change is confirmed", () -> isConfirmed(position));
        awaitRows();
    }

    /** The snapshot must have the origin's progress, because the next generation replays nothing. */
    private void goesOnAfterASleep() throws Exception {
        String progress = "SELECT max(remote_lsn) - '0/0' FROM pg_replication_origin_status";
        long before = database.agent().number(progress);
        database.stop();
        platform.dev().api().awaitSnapshot(database.tenant(), database.name(), WaitLimits.HANG);
        awaitRows();
        database.await(json -> json.path("state").asText().equals("ready"));
        assertTrue(before > 1);
        assertEquals(before, database.agent().number(progress));
        insert();
        awaitRows();
    }

    private void leavesNothingToABranch() throws Exception {
        FaultDatabase branch = database.branch("copy", "now");
        assertDetached(branch);
        assertThrows(SQLException.class, () -> branch.execute("ALTER SUBSCRIPTION items ENABLE"));
        insert();
        awaitRows();
        assertEquals(rows - 1, branch.number("SELECT count(*) FROM item"));
    }

    private static void assertDetached(FaultDatabase copy) throws Exception {
        assertEquals(1 + IDLE_ORIGINS, copy.number("SELECT count(oid) FROM pg_subscription"));
        copy.await(json -> json.path("state").asText().equals("ready"));
        assertEquals(
                0,
                copy.agent()
                        .number("SELECT count(*) FROM pg_subscription"
                                + " WHERE subenabled OR subslotname IS NOT NULL OR subconninfo <> ''"));
    }

    private void staysAwakeWithoutClients() throws Exception {
        assertEquals(
                200,
                platform.dev()
                        .api()
                        .call("PATCH", database.path(), "{\"idle_timeout\":\"1s\"}")
                        .status());
        platform.dev().stop();
        long position = insert();
        platform.startDev();
        await("the database follows again", () -> isConfirmed(position));
        long generation = database.generation();
        Awaitility.await()
                .during(Duration.ofSeconds(3))
                .atMost(WaitLimits.HANG)
                .until(() -> database.describe().path("state").asText().equals("ready"));
        assertEquals(generation, database.generation());
        awaitRows();

        database.execute(
                "ALTER SUBSCRIPTION items SET (disable_on_error)",
                "ALTER TABLE item ADD CONSTRAINT full_up CHECK (false) NOT VALID");
        insert();
        database.await(json -> json.path("state").asText().equals("stopped"));
        platform.dev().api().call("PATCH", database.path(), "{\"idle_timeout\":\"never\"}");
        database.execute("ALTER TABLE item DROP CONSTRAINT full_up", "ALTER SUBSCRIPTION items ENABLE");
        awaitRows();
    }

    private static String subscribe(String name, String conninfo, String options) {
        return "CREATE SUBSCRIPTION %s CONNECTION '%s' PUBLICATION items WITH (%s)".formatted(name, conninfo, options);
    }

    /** Returns a position before the row's commit record and after the row. */
    private long insert() throws SQLException {
        rows++;
        return atSource("INSERT INTO item VALUES (" + rows + ") RETURNING pg_current_wal_insert_lsn() - '0/0'");
    }

    private boolean isConfirmed(long position) throws SQLException {
        return atSource("SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots WHERE slot_name = 'items'")
                > position;
    }

    private void awaitRows() throws SQLException {
        await("row " + rows, () -> database.number("SELECT max(n) FROM item") == rows);
        assertEquals(rows, database.number("SELECT count(*) FROM item"));
    }

    private long atSource(String query) throws SQLException {
        try (Connection connection = source.connect(SOURCE);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getLong(1);
        }
    }

    private String shown(String route) {
        var answer = platform.dev().api().get(database.path() + route);
        assertEquals(200, answer.status());
        return answer.body().toString();
    }
}
