package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.time.ClusterClock;
import io.spg99.gateway.login.TemporaryLogin;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;

/** The base of tests with clients of several roles. Each test has its own Gateway and its own roles. */
@ExtendWith(SharedPostgres.class)
public abstract class RolesFixture {

    public static final String OWNER = GatewayPostgres.USER;

    /** The lease's limit, of which one connection is the reserve. */
    public static final int LIMIT = 6;

    private static final AtomicInteger NUMBERS = new AtomicInteger();

    public GatewayPostgres postgres;
    public GatewayFixture gateway;
    public String web;
    public String report;

    public final ExecutorService background = Executors.newCachedThreadPool();
    private final List<Connection> open = new CopyOnWriteArrayList<>();

    @BeforeEach
    void start(GatewayPostgres shared) throws Exception {
        postgres = shared;
        gateway = new GatewayFixture(postgres, "");
        gateway.databases.serverConnections(LIMIT);
        gateway.databases.awake();
        web = newRole();
        report = newRole();
    }

    @AfterEach
    void stop() throws Exception {
        for (Connection connection : open) {
            connection.abort(Runnable::run);
        }
        gateway.stop();
        background.shutdownNow();
    }

    public String newRole() throws SQLException {
        String role = "role_" + NUMBERS.incrementAndGet();
        postgres.admin("CREATE ROLE " + role + " LOGIN");
        gateway.roles.add(role);
        return role;
    }

    /** Returns the user of a new temporary login. */
    public String login(String role, Duration lifetime, boolean readOnly) {
        String id = UUID.randomUUID().toString().replace("-", "").substring(0, TemporaryLogin.ID_LENGTH);
        String user = TemporaryLogin.user(id, "tnt_0123456789");
        gateway.addLogin(
                user,
                role,
                new TemporaryLogin(
                        id, ClusterClock.now().plus(lifetime), readOnly, Optional.empty(), Optional.empty()));
        return user;
    }

    public Connection connect(String role, String... keysAndValues) throws SQLException {
        Properties properties = TwoServerConnections.with(gateway.properties(), keysAndValues);
        properties.setProperty("user", role);
        Connection connection = gateway.connect(properties);
        open.add(connection);
        return connection;
    }

    RawClient logIn(String role) throws Exception {
        RawClient client = new RawClient(gateway.server.port());
        client.logIn(role, GatewayPostgres.DATABASE, GatewayFixture.PASSWORD);
        return client.awaitReady();
    }

    /** Returns a client that holds a server connection until it commits. */
    public Connection inTransaction(String role) throws SQLException {
        Connection client = connect(role);
        execute(client, "BEGIN");
        return client;
    }

    /** Runs a statement past the Gateway, which learns of it as little as of one at another Gateway. */
    public void elsewhere(String sql) throws SQLException {
        try (Connection admin = postgres.adminOf(GatewayPostgres.DATABASE)) {
            execute(admin, sql);
        }
    }

    public int backendsOf(String role) throws SQLException {
        try (Connection admin = postgres.admin()) {
            return Integer.parseInt(
                    query(admin, "SELECT count(*) FROM pg_stat_activity WHERE usename = '" + role + "'"));
        }
    }

    public static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what).pollInterval(Duration.ofMillis(10)).until(condition);
    }

    public static void assertFails(String state, String text, Executable action) {
        SQLException error = assertThrows(SQLException.class, action);
        assertEquals(state, error.getSQLState(), error.toString());
        assertTrue(error.toString().contains(text), error.toString());
    }
}
