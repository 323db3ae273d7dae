package io.spg99.gateway.cancel;

import static io.spg99.gateway.server.RolesFixture.assertFails;
import static io.spg99.gateway.server.RolesFixture.await;
import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static io.spg99.testrules.WaitLimits.HANG_MILLIS;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.server.GatewayFixture;
import io.spg99.gateway.server.GatewayPostgres;
import io.spg99.gateway.server.GatewayServer;
import io.spg99.gateway.server.ProcessIdTest;
import io.spg99.gateway.server.RawClient;
import io.spg99.gateway.server.SharedPostgres;
import io.spg99.gateway.server.TwoServerConnections;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** SQL can use the process ID that a client has got at its login. */
@ExtendWith(SharedPostgres.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Slow.Sql
class LoginProcessIdTest {

    private static final String SLEEP = "SELECT pg_sleep(600)";

    private final ExecutorService background = Executors.newCachedThreadPool();
    private final List<Connection> open = new ArrayList<>();

    private GatewayPostgres postgres;
    private GatewayFixture gateway;
    private GatewayServer other;

    @BeforeAll
    void start(GatewayPostgres shared) throws Exception {
        postgres = shared;
        postgres.admin("CREATE ROLE worker LOGIN; CREATE ROLE stranger LOGIN; CREATE ROLE chief LOGIN IN ROLE worker;"
                + " CREATE ROLE signaller LOGIN IN ROLE pg_signal_backend;"
                + " CREATE ROLE deputy LOGIN NOINHERIT CONNECTION LIMIT 1 IN ROLE worker");
        gateway = new GatewayFixture(postgres, "wake-notice-after = 10m");
        gateway.roles.addAll(List.of("worker", "stranger", "chief", "signaller", "deputy"));
        other = gateway.start("wake-notice-after = 10m");
        gateway.databases.serverConnections(10);
        gateway.databases.awake();
    }

    @AfterAll
    void stop() throws Exception {
        other.stop(Duration.ofSeconds(3)).toCompletableFuture().join();
        gateway.stop();
        background.shutdownNow();
    }

    @AfterEach
    void close() throws SQLException {
        for (Connection connection : open) {
            connection.abort(Runnable::run);
        }
        open.clear();
    }

    @ParameterizedTest
    @CsvSource({
        "transaction, transaction, false",
        "transaction, session, true",
        "session, transaction, true",
        "session, session, false"
    })
    void givenARunningStatement_whenItsIdIsCancelledAndThenTerminated_thenItEndsAsInPostgresql(
            String mode, String callersMode, boolean elsewhere) throws Exception {
        Connection target = connect(gateway.server, "worker", mode);
        Connection caller = connect(elsewhere ? other : gateway.server, "worker", callersMode);

        Future<String> cancelled = begin(target, SLEEP);
        assertEquals("t", query(caller, call("pg_cancel_backend", target)));
        assertEquals("57014", result(cancelled));

        Future<String> terminated = begin(
                target,
                "DO $$ BEGIN LOOP BEGIN PERFORM pg_sleep(600); EXCEPTION WHEN query_canceled THEN END; END LOOP; END $$");
        assertEquals("t", query(caller, "SELECT pg_terminate_backend(%d, %d)".formatted(id(target), HANG_MILLIS)));
        assertEquals("0", query(caller, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"));
        assertEquals("57P01", result(terminated));
    }

    @ParameterizedTest
    @ValueSource(strings = {"SELECT 1", "BEGIN", "LISTEN news", "SELECT pg_advisory_lock(1)"})
    void givenAnIdleClient_thenACancelLeavesItAndATerminationEndsOnlyIt(String last) throws Exception {
        Connection target = connect("worker");
        Connection caller = connect("worker");
        execute(target, last);

        assertEquals("t", query(caller, call("pg_cancel_backend", target)));
        assertEquals("1", query(target, "SELECT 1"));
        assertEquals("t", query(caller, "SELECT pg_terminate_backend(%d, %d)".formatted(id(target), HANG_MILLIS)));

        assertThrows(SQLException.class, () -> execute(target, "SELECT 1"));
        assertUnknown(caller, id(target));
    }

    @Test
    void givenANewWriter_thenTheIdStillMeansItsClient() throws Exception {
        Connection target = connect("worker");
        Connection caller = connect(other, "worker", "transaction");
        gateway.databases.revoke(LeaseEvent.Reason.WRITER_LOST);
        await("the old connections to close", () -> backends("usename = 'worker'") == 0);
        gateway.databases.awake();

        Future<String> cancelled = begin(target, SLEEP);
        assertEquals("t", query(caller, call("pg_cancel_backend", target)));

        assertEquals("57014", result(cancelled));
    }

    @Test
    void givenItsOwnId_thenAClientCancelsAndEndsItself() throws Exception {
        Connection client = connect("worker");

        assertFails("57014", "user request", () -> execute(client, call("pg_cancel_backend", client)));
        assertFails("57P01", "administrator", () -> execute(client, call("pg_terminate_backend", client)));
    }

    @ParameterizedTest
    @CsvSource({"worker, t", "chief, t", "signaller, t", "deputy, 42501", "stranger, 42501", "tnt_test, 42501"})
    void givenAnotherRole_thenBothModesFollowTheRulesOfPostgresql(String role, String expected) throws Exception {
        Connection caller = connect(role);
        for (String mode : List.of("session", "transaction")) {
            Connection target = connect(other, "worker", mode);

            assertEquals(expected, outcome(caller, call("pg_cancel_backend", target)), mode);
            assertEquals(expected, outcome(caller, call("pg_terminate_backend", target)), mode);
            if (!expected.equals("t")) {
                assertEquals("1", query(target, "SELECT 1"));
            }
        }
    }

    @Test
    void givenSetRole_thenTheCallersCurrentRoleAndTheTargetsLoginDecide() throws Exception {
        Connection chief = connect("chief");
        Connection worker = connect("worker");
        execute(chief, "SET ROLE worker");

        assertEquals("42501", outcome(worker, call("pg_cancel_backend", chief)));
        assertEquals("42501", outcome(chief, call("pg_cancel_backend", chief)));
        assertEquals("42501", outcome(worker, call("pg_cancel_backend", connect(GatewayPostgres.USER))));
    }

    @Test
    void givenAnIdThatNoClientOfTheDatabaseHas_thenItIsNotFound() throws Exception {
        Connection caller = connect("worker");
        int id = id(connect("worker"));
        SignalRelay.Signal foreign = new SignalRelay.Signal(SignalRelay.Action.TERMINATE, id, "db-0", "");

        assertUnknown(caller, id ^ 1);
        assertUnknown(caller, id ^ (1 << 19));
        assertEquals(
                SignalRelay.Outcome.NOT_FOUND,
                SignalRelay.forward(gateway.actors.system(), CancelKeys.tag(id), foreign)
                        .toCompletableFuture()
                        .get(HANG_SECONDS, TimeUnit.SECONDS));
        assertFails("22003", "negative", () -> execute(caller, "SELECT pg_terminate_backend(" + id + ", -1)"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"transaction", "session"})
    void givenAListener_thenOnlyItsOwnNotificationsHaveItsId(String mode) throws Exception {
        Connection listener = connect(gateway.server, "worker", mode);
        Connection sender = connect("worker");

        execute(listener, "LISTEN news; NOTIFY news");
        assertEquals(id(listener), nextSender(listener));
        execute(listener, "NOTIFY news");
        assertEquals(id(listener), nextSender(listener));
        String backend = query(sender, ProcessIdTest.PEEK + " AND pg_notify('news', '') IS NOT NULL");
        assertEquals(Integer.parseInt(backend), nextSender(listener));

        String asked = query(listener, "SELECT pg_backend_pid()");
        execute(listener, "NOTIFY news");
        assertEquals(Integer.parseInt(asked), nextSender(listener));
    }

    @Test
    void givenSessionMode_thenTheViewsKnowTheIdAndEveryGatewayTakesItsCancelRequest() throws Exception {
        Connection holder = connect(gateway.server, "worker", "session");
        execute(holder, "SELECT pg_advisory_lock(7)");
        gateway.poolMode = PoolMode.SESSION;
        try (RawClient waiter = new RawClient(gateway.server.port());
                RawClient canceller = new RawClient(other.port())) {
            int[] key = waiter.logIn("worker", GatewayPostgres.DATABASE, GatewayFixture.PASSWORD);
            waiter.awaitReady().query("DO $$ BEGIN PERFORM pg_advisory_lock(7); END $$");
            String blockers = "SELECT pg_blocking_pids(pid) FROM pg_stat_activity WHERE pid = " + key[0];
            await("the wait to be shown", () -> query(holder, blockers).equals("{" + id(holder) + "}"));

            canceller.sslRequest().answer();
            canceller.startTls().packet(80877102, key[0], key[1]);

            assertTrue(waiter.message().contains("C57014"));
        } finally {
            gateway.poolMode = PoolMode.TRANSACTION;
        }
    }

    private Connection connect(String role) throws SQLException {
        return connect(gateway.server, role, "transaction");
    }

    private Connection connect(GatewayServer at, String role, String mode) throws SQLException {
        Connection connection = DriverManager.getConnection(
                "jdbc:postgresql://localhost:" + at.port() + "/" + GatewayPostgres.DATABASE,
                TwoServerConnections.with(gateway.properties(), "user", role, "options", "-c spg99.pool_mode=" + mode));
        open.add(connection);
        return connection;
    }

    private static int id(Connection client) throws SQLException {
        return ((PGConnection) client).getBackendPID();
    }

    private static String call(String function, Connection target) throws SQLException {
        return "SELECT " + function + "(" + id(target) + ")";
    }

    private static int nextSender(Connection listener) throws SQLException {
        return listener.unwrap(PGConnection.class)
                .getNotifications(HANG_MILLIS)[0]
                .getPID();
    }

    /** Returns the statement's value, or the SQLSTATE of its error. */
    private static String outcome(Connection client, String sql) {
        try {
            return query(client, sql);
        } catch (SQLException e) {
            return e.getSQLState();
        }
    }

    /** Returns when the statement sleeps. */
    private Future<String> begin(Connection client, String sql) {
        Future<String> result = background.submit(() -> outcome(client, sql));
        await("the statement to sleep", () -> backends("wait_event = 'PgSleep' AND usename = 'worker'") == 1);
        return result;
    }

    private static String result(Future<String> statement) throws Exception {
        return statement.get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    private int backends(String condition) throws SQLException {
        try (Connection admin = postgres.admin()) {
            return Integer.parseInt(query(admin, "SELECT count(*) FROM pg_stat_activity WHERE " + condition));
        }
    }

    private static void assertUnknown(Connection caller, int id) throws SQLException {
        try (Statement statement = caller.createStatement();
                ResultSet row = statement.executeQuery("SELECT pg_cancel_backend(" + id + ")")) {
            assertTrue(row.next());
            assertEquals("f", row.getString(1));
            assertEquals(
                    "PID " + id + " is not a PostgreSQL backend process",
                    statement.getWarnings().getMessage());
        }
    }
}
