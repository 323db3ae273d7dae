package io.spg99.gateway.backend;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static io.spg99.testrules.WaitLimits.HANG_MILLIS;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.server.GatewayFixture;
import io.spg99.gateway.server.GatewayPostgres;
import io.spg99.gateway.server.SharedPostgres;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** So many clients of one database that several threads serve them: it is one database all the same. */
@Slow.Sql
@ExtendWith(SharedPostgres.class)
class ManyClientsTest {

    private static final int SERVER_CONNECTIONS = 6;

    private static GatewayFixture gateway;
    private static ExecutorService threads;
    /** The first and the last are served by different threads. */
    private static final List<Connection> CLIENTS = new ArrayList<>();

    @BeforeAll
    static void start(GatewayPostgres postgres) throws Exception {
        gateway = new GatewayFixture(postgres, "io-threads = 3, pool.linger = 5s, pool.freeze-timeout = 2s");
        threads = Executors.newCachedThreadPool();
        gateway.databases.serverConnections(SERVER_CONNECTIONS);
        gateway.databases.awake();
        for (int i = 0; i < DatabasePools.CLIENTS_PER_THREAD + 10; i++) {
            CLIENTS.add(gateway.connect());
        }
    }

    @AfterAll
    static void stop() throws Exception {
        for (Connection client : CLIENTS) {
            client.close();
        }
        threads.shutdownNow();
        gateway.stop();
    }

    @BeforeEach
    void awake() {
        gateway.databases.awake();
    }

    private static Connection console() throws SQLException {
        Properties properties = gateway.properties();
        properties.setProperty("password", GatewayFixture.API_KEY);
        return gateway.connect("spg99", properties);
    }

    private static List<String> column(Connection console, String show, String name) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = console.createStatement();
                ResultSet rows = statement.executeQuery(show)) {
            while (rows.next()) {
                values.add(rows.getString(name));
            }
        }
        return values;
    }

    @Test
    void whenAllAskAtOnce_thenAllAreServedByAsManyServerConnectionsAsTheDatabaseMayHave() throws Exception {
        List<Future<String>> answers = new ArrayList<>();
        for (Connection client : CLIENTS) {
            answers.add(threads.submit(() -> {
                for (int i = 0; i < 20; i++) {
                    query(client, "SELECT pg_sleep(0.001)");
                }
                return query(
                        client, "SELECT count(*) FROM pg_stat_activity WHERE application_name LIKE 'PostgreSQL JDBC%'");
            }));
        }
        for (Future<String> answer : answers) {
            int connections = Integer.parseInt(answer.get(HANG_SECONDS, TimeUnit.SECONDS));
            assertTrue(connections <= SERVER_CONNECTIONS + 1, connections + " server connections");
        }
    }

    @Test
    void thenTheConsoleShowsOneDatabase_andPausesAllOfIt() throws Exception {
        try (Connection console = console()) {
            assertEquals(1, column(console, "SHOW POOLS", "database").size());
            assertEquals(
                    CLIENTS.size(), column(console, "SHOW CLIENTS", "database").size());
            execute(console, "PAUSE");
            Future<String> first = threads.submit(() -> query(CLIENTS.getFirst(), "SELECT 1"));
            Future<String> last = threads.submit(() -> query(CLIENTS.getLast(), "SELECT 2"));
            Awaitility.await("both wait")
                    .until(() -> column(console, "SHOW POOLS", "cl_waiting").equals(List.of("2")));
            execute(console, "RESUME");
            assertEquals("1", first.get(HANG_SECONDS, TimeUnit.SECONDS));
            assertEquals("2", last.get(HANG_SECONDS, TimeUnit.SECONDS));
        }
    }

    @Test
    void givenAListener_whenTheDatabaseHasSleptAndAnotherThreadsClientNotifies_thenItHears() throws Exception {
        Connection listener = CLIENTS.getLast();
        execute(listener, "LISTEN news");
        Awaitility.await("the listener to be known as one")
                .until(() -> gateway.metrics.scrape().contains("spg99_session_pinned_total{reason=\"listen\"} 1"));
        for (int i = 0; i < 3; i++) {
            gateway.databases.revoke(LeaseEvent.Reason.STOPPED);
            try (Connection console = console()) {
                Awaitility.await("all server connections left")
                        .until(() -> column(console, "SHOW SERVERS", "state").isEmpty());
            }
            gateway.databases.awake();
            execute(CLIENTS.getFirst(), "NOTIFY news, 'number " + i + "'");
            PGNotification[] heard = listener.unwrap(PGConnection.class).getNotifications(HANG_MILLIS);
            assertEquals(1, heard == null ? 0 : heard.length);
            assertEquals("number " + i, heard[0].getParameter());
        }
        execute(listener, "UNLISTEN *");
    }

    @Test
    void whenADefaultOfTheRoleChanges_thenNewClientsOfAllThreadsBeginWithIt() throws Exception {
        execute(CLIENTS.getFirst(), "ALTER ROLE CURRENT_USER SET work_mem = '7MB'");
        try (Connection next = gateway.connect()) {
            assertEquals("7MB", query(next, "SHOW work_mem"));
        } finally {
            execute(CLIENTS.getFirst(), "ALTER ROLE CURRENT_USER RESET work_mem");
        }
    }
}
