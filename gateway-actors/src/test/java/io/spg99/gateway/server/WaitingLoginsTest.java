package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.testrules.Slow;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Logins that the server has accepted, and that then wait for a lock in the tenant's database. */
@Slow.Sql
@ExtendWith(SharedPostgres.class)
class WaitingLoginsTest {

    private static final String CONNECTS = "spg99_pool_backend_connect_total";

    private final GatewayPostgres postgres;
    private final ExecutorService clients = Executors.newCachedThreadPool();
    private final Deque<GatewayFixture> started = new ArrayDeque<>();
    private final Deque<Connection> opened = new ConcurrentLinkedDeque<>();

    WaitingLoginsTest(GatewayPostgres postgres) {
        this.postgres = postgres;
    }

    private GatewayFixture start(String overrides) throws Exception {
        started.push(new GatewayFixture(postgres, overrides));
        gateway().databases.awake();
        return gateway();
    }

    private GatewayFixture gateway() {
        return started.element();
    }

    @AfterEach
    void stop() throws Exception {
        for (Connection connection : opened) {
            connection.close();
        }
        gateway().stop();
        clients.shutdownNow();
    }

    private Connection connect(String poolMode) throws SQLException {
        Properties properties = gateway().properties();
        properties.setProperty("options", "-c spg99.pool_mode=" + poolMode);
        return closedAtTheEnd(gateway().connect(properties));
    }

    private Future<Connection> connectLater(String poolMode) {
        return clients.submit(() -> connect(poolMode));
    }

    private Connection closedAtTheEnd(Connection connection) {
        opened.push(connection);
        return connection;
    }

    /** Takes the lock that VACUUM FULL would take, until the result is closed. */
    private Connection lockCatalog() throws SQLException {
        Connection holder = closedAtTheEnd(postgres.adminOf(GatewayPostgres.DATABASE));
        execute(holder, "BEGIN; LOCK pg_class");
        return holder;
    }

    private void awaitWaitingLogins(int least) throws SQLException {
        try (Connection admin = postgres.admin()) {
            Awaitility.await(least + " logins to wait for the lock")
                    .until(() ->
                            Integer.parseInt(query(admin, "SELECT count(*) FROM pg_locks WHERE NOT granted")) >= least);
        }
    }

    private void assertNothingWasReported() {
        assertEquals(List.of(), gateway().databases.told(LeaseCommand.Unanswered.class));
    }

    @Test
    void givenALockThatOutlastsTheLoginsLimit_thenNothingIsReportedAndClientsAreServedWhenItEnds() throws Exception {
        start("backend-login-timeout = 3s");
        Connection busy = connect("transaction");
        execute(busy, "BEGIN; SELECT 1");
        Connection lock = lockCatalog();
        double connects = gateway().metric(CONNECTS);

        Future<Connection> dedicated = connectLater("session");
        gateway().awaitMetric(CONNECTS, connects + 1);
        Future<Connection> pooled = connectLater("transaction");
        // The pool makes this attempt only when the first login has passed its limit.
        Awaitility.await("a further attempt").until(() -> gateway().metric(CONNECTS) >= connects + 2);
        awaitWaitingLogins(2);

        execute(busy, "COMMIT");
        assertEquals("1", query(pooled.get(HANG_SECONDS, TimeUnit.SECONDS), "SELECT 1"));
        assertFalse(dedicated.isDone());
        lock.close();
        assertEquals("1", query(dedicated.get(HANG_SECONDS, TimeUnit.SECONDS), "SELECT 1"));
        assertNothingWasReported();
    }

    @Test
    void givenALockThatOutlastsTheClientsWait_thenItsErrorNamesLocks() throws Exception {
        start("pool.checkout-timeout = 4s");
        lockCatalog();

        Future<Connection> pooled = connectLater("transaction");
        gateway().awaitMetric(CONNECTS, 1);
        for (Future<Connection> client : List.of(pooled, connectLater("session"))) {
            Throwable failure = assertThrows(ExecutionException.class, () -> client.get(HANG_SECONDS, TimeUnit.SECONDS))
                    .getCause();

            SQLException refusal = assertInstanceOf(SQLException.class, failure);
            assertEquals("57P03", refusal.getSQLState());
            assertTrue(refusal.toString().contains("probably for a lock"), refusal::toString);
        }
        assertNothingWasReported();
    }

    @Test
    void givenAClientThatNeedsANewConnection_thenOneBehindItUsesTheFreeOne() throws Exception {
        start("");
        Connection earlier = connect("transaction");
        // Its server connection now has a temporary schema, and so suits no new client.
        execute(earlier, "CREATE TEMP TABLE passing (a int) ON COMMIT DROP");
        assertEquals("1", query(earlier, "SELECT 1"));
        lockCatalog();
        try (RawClient later = new RawClient(gateway().server.port())) {
            later.sendPassword(GatewayPostgres.USER, GatewayPostgres.DATABASE, GatewayFixture.PASSWORD);
            later.query("SELECT 1");
            gateway().awaitMetric(CONNECTS, 2);

            Future<String> answer = clients.submit(() -> query(earlier, "SELECT 1"));

            assertEquals("1", answer.get(HANG_SECONDS, TimeUnit.SECONDS));
        }
    }

    /** A replica has such a limit. */
    @Test
    void givenThatLockTimeoutEndsTheLogins_thenAClientWaitsForABusyConnection() throws Exception {
        start("");
        Connection busy = connect("transaction");
        execute(busy, "BEGIN; SELECT 1");
        Connection lock = lockCatalog();
        try {
            postgres.admin("ALTER SYSTEM SET lock_timeout = '100ms'");
            postgres.admin("SELECT pg_reload_conf()");
            Awaitility.await("the new limit").until(() -> lockTimeout().equals("100ms"));
            try (RawClient later = new RawClient(gateway().server.port())) {
                later.sendPassword(GatewayPostgres.USER, GatewayPostgres.DATABASE, GatewayFixture.PASSWORD);
                Awaitility.await("a login to be refused").until(() -> gateway().metric(CONNECTS) > 2);

                execute(busy, "COMMIT");

                later.awaitReady();
            }
        } finally {
            lock.close();
            postgres.admin("ALTER SYSTEM RESET lock_timeout");
            postgres.admin("SELECT pg_reload_conf()");
            Awaitility.await("the usual limit").until(() -> lockTimeout().equals("0"));
        }
    }

    private String lockTimeout() throws SQLException {
        try (Connection admin = postgres.admin()) {
            return query(admin, "SHOW lock_timeout");
        }
    }

    @Test
    void givenAServerThatAnswersNothing_thenThatIsStillReported() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                RawClient client = new RawClient(
                        start("backend-login-timeout = 100ms").server.port())) {
            gateway().databases.awakeAt(silent.getLocalPort());

            client.sendPassword(GatewayPostgres.USER, GatewayPostgres.DATABASE, GatewayFixture.PASSWORD);

            Awaitility.await("three reports")
                    .until(() -> gateway()
                                    .databases
                                    .told(LeaseCommand.Unanswered.class)
                                    .size()
                            >= 3);
        }
    }
}
