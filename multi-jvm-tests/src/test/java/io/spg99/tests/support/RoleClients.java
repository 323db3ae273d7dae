package io.spg99.tests.support;

import static io.spg99.testrules.Jdbc.execute;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.spg99.testrules.WaitLimits;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * An application with five roles, each with a HikariCP pool of 100 connections. The roles have different defaults, and
 * row security gives each its own rows. Every client keeps its connection, so a session that ends fails the test.
 */
public final class RoleClients implements AutoCloseable {

    private static final List<String> ROLES = List.of("amber", "beryl", "coral", "denim", "ebony");
    private static final int CLIENTS_OF_A_ROLE = 100;
    private static final String PASSWORD = "password-of-a-role";

    /** Limits the load of the checks that run in the background. */
    private static final Duration BETWEEN_ROUNDS = Duration.ofMillis(300);

    private static final String TABLE = """
            CREATE TABLE role_note (author name, body text);
            ALTER TABLE role_note ENABLE ROW LEVEL SECURITY;
            CREATE POLICY own ON role_note USING (author = current_user)""";

    /** All roles prepare this same text. Its last value counts the statements that name another role. */
    private static final String STATE = """
            SELECT concat_ws(' / ', session_user, current_user, current_setting('app.colour'),
                current_setting('lock_timeout'), current_setting('app.client'),
                (SELECT string_agg(body, ',') FROM role_note),
                (SELECT count(*) FROM pg_prepared_statements WHERE from_sql),
                (SELECT count(*) FROM pg_prepared_statements
                 WHERE substring(statement FROM 'statement of (\\w+)') <> session_user))""";

    /** An action of the test, such as a handoff. */
    public interface Event {
        void happen() throws Exception;
    }

    private record Client(String role, int number, Connection connection) {}

    private final String url;
    private final String owner;
    private final String ownersPassword;
    private final int clientsOfARole;
    private final ExecutorService workers;
    private final List<HikariDataSource> pools = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();

    /** @param atOnce how many clients send statements at the same time */
    public RoleClients(String url, String owner, String ownersPassword, int atOnce) {
        this(url, owner, ownersPassword, atOnce, CLIENTS_OF_A_ROLE);
    }

    /** The same with pools of another size. */
    public RoleClients(String url, String owner, String ownersPassword, int atOnce, int clientsOfARole) {
        this.clientsOfARole = clientsOfARole;
        this.url = url;
        this.owner = owner;
        this.ownersPassword = ownersPassword;
        workers = Executors.newFixedThreadPool(atOnce, Thread.ofVirtual().factory());
    }

    /** Creates the roles, logs all clients in, and gives each a setting and a statement of its own. */
    public void connect() throws SQLException, InterruptedException, ExecutionException {
        asOwner(TABLE);
        for (String role : ROLES) {
            create(role);
            pools.add(poolOf(role));
        }
        for (int i = 0; i < ROLES.size() * clientsOfARole; i++) {
            int role = i % ROLES.size();
            Client client = new Client(ROLES.get(role), i, pools.get(role).getConnection());
            clients.add(client);
            execute(client.connection(), "SET app.client = %1$d; PREPARE mine AS SELECT %1$d".formatted(i));
        }
        check();
    }

    private void create(String role) throws SQLException {
        asOwner("""
                SET LOCAL scram_iterations = 1;
                CREATE USER %1$s PASSWORD '%2$s';
                ALTER ROLE %1$s SET app.colour = '%1$s';
                ALTER ROLE %1$s SET lock_timeout = '%3$dmin';
                GRANT SELECT ON role_note TO %1$s;
                INSERT INTO role_note VALUES ('%1$s', 'note of %1$s')""".formatted(role, PASSWORD, minutesOf(role)));
    }

    private static int minutesOf(String role) {
        return ROLES.indexOf(role) + 1;
    }

    private HikariDataSource poolOf(String role) {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(url);
        config.setUsername(role + "." + owner);
        config.setPassword(PASSWORD);
        config.setMaximumPoolSize(clientsOfARole);
        config.setConnectionTimeout(WaitLimits.HANG.toMillis());
        config.addDataSourceProperty("prepareThreshold", "1");
        return new HikariDataSource(config);
    }

    /** Each client checks that it sees its own identity, rows, settings and statements, and no others. */
    public void check() throws InterruptedException, ExecutionException {
        List<Callable<Boolean>> checks = clients.stream()
                .<Callable<Boolean>>map(client -> () -> check(client))
                .toList();
        for (Future<Boolean> checked : workers.invokeAll(checks, WaitLimits.HANG_SECONDS, TimeUnit.SECONDS)) {
            checked.get();
        }
    }

    private static boolean check(Client client) throws SQLException {
        String role = client.role();
        assertEquals("statement of " + role, prepared(client, "SELECT 'statement of " + role + "'"));
        assertEquals(
                "%1$s / %1$s / %1$s / %2$dmin / %3$d / note of %1$s / 1 / 0"
                        .formatted(role, minutesOf(role), client.number()),
                prepared(client, STATE));
        assertEquals(client.number(), FirstColumn.number(client.connection(), "EXECUTE mine"));
        return true;
    }

    private static String prepared(Client client, String sql) throws SQLException {
        try (PreparedStatement statement = client.connection().prepareStatement(sql);
                ResultSet row = statement.executeQuery()) {
            assertTrue(row.next());
            return row.getString(1);
        }
    }

    /** Repeats the checks while the event happens, and once more afterwards. */
    public void checkDuring(Event event) throws Exception {
        CountDownLatch over = new CountDownLatch(1);
        FutureTask<Boolean> checks = new FutureTask<>(() -> {
            do {
                check();
            } while (!over.await(BETWEEN_ROUNDS.toMillis(), TimeUnit.MILLISECONDS));
            return true;
        });
        Thread.startVirtualThread(checks);
        try {
            event.happen();
        } finally {
            over.countDown();
        }
        checks.get();
        check();
    }

    private void asOwner(String script) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url, owner, ownersPassword)) {
            execute(connection, script);
        }
    }

    /** Disconnects the clients, and drops the roles and their table. */
    @Override
    public void close() throws SQLException {
        workers.shutdownNow();
        for (Client client : clients) {
            client.connection().close();
        }
        pools.forEach(HikariDataSource::close);
        asOwner("DROP TABLE IF EXISTS role_note; DROP ROLE IF EXISTS " + String.join(", ", ROLES));
    }
}
