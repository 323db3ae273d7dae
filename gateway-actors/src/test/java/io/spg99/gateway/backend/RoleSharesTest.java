package io.spg99.gateway.backend;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.server.GatewayFixture;
import io.spg99.gateway.server.RolesFixture;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which roles are pooled, and how they share the server connections of one database. */
@Slow.Sql
class RoleSharesTest extends RolesFixture {

    /** Returns one column of each row of a command of the admin console. */
    private List<String> show(String subject, String column) throws SQLException {
        Properties properties = gateway.administrator(GatewayFixture.API_KEY);
        properties.setProperty("preferQueryMode", "simple");
        List<String> values = new ArrayList<>();
        try (Connection console = gateway.connect("spg99", properties);
                Statement statement = console.createStatement();
                ResultSet rows = statement.executeQuery("SHOW " + subject)) {
            while (rows.next()) {
                values.add(rows.getString(column));
            }
        }
        return values;
    }

    private void awaitWaiting(int clients) {
        await(clients + " waiting clients", () -> show("POOLS", "cl_waiting").equals(List.of("" + clients)));
    }

    @ParameterizedTest
    @CsvSource({
        "TRANSACTION, TRANSACTION, , transaction",
        "TRANSACTION, TRANSACTION, session, session",
        "TRANSACTION, SESSION, , session",
        "TRANSACTION, SESSION, transaction, transaction",
        "SESSION, TRANSACTION, , session",
        "SESSION, TRANSACTION, transaction, session"
    })
    void givenTheModes_thenARoleGetsTheOwnersOnlyIfRolesArePooled(
            PoolMode ofRoles, PoolMode ofDatabase, String asked, String expected) throws Exception {
        gateway.rolePoolMode = ofRoles;
        gateway.poolMode = ofDatabase;

        Connection client = asked == null ? connect(web) : connect(web, "options", "-c spg99.pool_mode=" + asked);

        assertEquals(web, query(client, "SELECT session_user"));
        assertEquals(List.of(expected), show("CLIENTS", "pool_mode"));
        assertEquals(List.of(web), show("CLIENTS", "user"));
        assertEquals(List.of(web), show("SERVERS", "user"));
    }

    @Test
    void givenRolesInSessionMode_thenOneMayTakeAllConnections_andTheOthersWaitInOrder() throws Exception {
        gateway.rolePoolMode = PoolMode.SESSION;
        List<Connection> first = new ArrayList<>();
        for (int i = 0; i < LIMIT; i++) {
            first.add(connect(web));
        }
        Future<Connection> second = background.submit(() -> connect(web));
        awaitWaiting(1);
        Future<Connection> third = background.submit(() -> connect(report));
        awaitWaiting(2);

        first.getFirst().close();

        assertEquals(web, query(second.get(HANG_SECONDS, TimeUnit.SECONDS), "SELECT session_user"));
        assertFalse(third.isDone());
    }

    @Test
    void givenMoreRolesThanConnections_thenEachClientAlwaysHasItsOwnRole() throws Exception {
        gateway.databases.serverConnections(2);
        gateway.databases.awake();
        List<Future<?>> clients = new ArrayList<>();
        for (String role : List.of(OWNER, web, report, newRole(), newRole())) {
            for (int i = 0; i < 3; i++) {
                clients.add(background.submit(() -> {
                    Connection client = connect(role);
                    for (int round = 0; round < 20; round++) {
                        execute(client, "RESET ROLE");
                        assertEquals(role + role, query(client, "SELECT session_user || current_user"));
                    }
                    return null;
                }));
            }
        }

        for (Future<?> client : clients) {
            client.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
        assertTrue(gateway.metric("spg99_pool_total_conns") <= 2);
    }

    @Test
    void givenRoomInTheLease_thenRolesThatTakeTurnsKeepTheirConnections() throws Exception {
        List<Connection> clients = List.of(connect(OWNER), connect(web), connect(report));
        double opened = gateway.metric("spg99_pool_backend_connect_total");

        for (int round = 0; round < 10; round++) {
            for (Connection client : clients) {
                execute(client, "SELECT");
            }
        }

        assertEquals(opened, gateway.metric("spg99_pool_backend_connect_total"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void givenARoleThatLeavesTransactionsOpen_thenAnotherRoleStillGetsAConnection(boolean byOwner) throws Exception {
        String greedy = byOwner ? OWNER : web;
        for (int i = 0; i < LIMIT - 1; i++) {
            inTransaction(greedy);
        }
        Future<Connection> oneMore = background.submit(() -> inTransaction(greedy));
        awaitWaiting(1);

        assertEquals(report, query(connect(report), "SELECT session_user"));
        assertFalse(oneMore.isDone());
    }

    @Test
    void givenARoleThatKeepsAllItsConnectionsBusy_thenAnotherGetsAnEqualShare() throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        List<Future<?>> busy = new ArrayList<>();
        for (int i = 0; i < 2 * LIMIT; i++) {
            busy.add(background.submit(() -> {
                Connection client = connect(web);
                while (!done.get()) {
                    execute(client, "SELECT pg_sleep(0.02)");
                }
                return null;
            }));
        }
        await("all connections but the reserve", () -> backendsOf(web) == LIMIT - 1);

        for (int i = 0; i < LIMIT / 2; i++) {
            assertEquals(report, query(inTransaction(report), "SELECT session_user"));
        }

        done.set(true);
        for (Future<?> client : busy) {
            client.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    @Test
    void givenFreeConnectionsOfManyRoles_thenOneRoleCanReplaceThem() throws Exception {
        for (int i = 0; i < LIMIT; i++) {
            connect(newRole());
        }

        for (int i = 0; i < LIMIT - 1; i++) {
            assertEquals(web, query(inTransaction(web), "SELECT session_user"));
        }
    }

    @Test
    void givenARoleAtItsLimit_thenOnlyItsClientWaits_andGetsPostgresError() throws Exception {
        elsewhere("ALTER ROLE " + web + " CONNECTION LIMIT 1");
        Connection first = inTransaction(web);
        Future<?> second = background.submit(
                () -> assertFails("53300", "too many connections for role", () -> inTransaction(web)));
        awaitWaiting(1);

        assertEquals(report, query(connect(report), "SELECT session_user"));

        second.get(HANG_SECONDS, TimeUnit.SECONDS);
        assertEquals(0, gateway.metric("spg99_pool_checkout_timeouts_total"));
        execute(first, "COMMIT");
        assertEquals(web, query(connect(web), "SELECT session_user"));
    }

    @Test
    void givenARoleWithALimit_thenItsFreeConnectionDoesNotKeepOthersOfItsClientsOut() throws Exception {
        elsewhere("ALTER ROLE " + web + " CONNECTION LIMIT 1");
        Connection pooled = connect(web);
        await("room for another Gateway", () -> backendsOf(web) == 0);
        execute(pooled, "SELECT");

        Connection dedicated = connect(web, "options", "-c spg99.pool_mode=session");

        assertEquals(web, query(dedicated, "SELECT session_user"));
    }

    @Test
    void givenARoleWhoseOnlyConnectionIsBusyOnAnotherThread_thenItsClientsTakeTurns() throws Exception {
        gateway.stop();
        gateway = new GatewayFixture(postgres, "io-threads = 2");
        gateway.databases.awake();
        gateway.roles.add(web);
        elsewhere("ALTER ROLE " + web + " CONNECTION LIMIT 1");
        Connection first = connect(web);
        for (int i = 1; i < DatabasePools.CLIENTS_PER_THREAD; i++) {
            connect(OWNER);
        }
        AtomicBoolean done = new AtomicBoolean();
        Future<?> busy = background.submit(() -> {
            while (!done.get()) {
                execute(first, "SELECT pg_sleep(0.02)");
            }
            return null;
        });
        await("the role's connection", () -> backendsOf(web) == 1);

        assertEquals(web, query(connect(web), "SELECT session_user"));

        done.set(true);
        busy.get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void givenARefusedRoleFirstInTheQueue_thenTheOtherRolesLogIn() throws Exception {
        elsewhere("ALTER ROLE " + web + " NOLOGIN");
        gateway.databases.asleep();
        Future<?> refused =
                background.submit(() -> assertFails("28000", "not permitted to log in", () -> connect(web)));
        awaitWaiting(1);
        Future<Connection> other = background.submit(() -> connect(report));
        awaitWaiting(2);

        gateway.databases.awake();

        refused.get(HANG_SECONDS, TimeUnit.SECONDS);
        assertEquals(report, query(other.get(HANG_SECONDS, TimeUnit.SECONDS), "SELECT session_user"));
    }

    @Test
    void givenAWriterThatComes_thenEachRoleGetsAsManyConnectionsThereAsItHas() throws Exception {
        inTransaction(web);
        inTransaction(web);
        connect(report);

        gateway.databases.attemptFailed();
        gateway.databases.coming();

        await("the copies", () -> backendsOf(web) == 4 && backendsOf(report) == 2);
        assertEquals(6, gateway.metric("spg99_pool_backend_connect_total"));
    }

    @Test
    void givenConnectionsToAComingWriterBeyondTheLimit_thenANewRoleReplacesOnlyOneConnection() throws Exception {
        List<Connection> clients = new ArrayList<>();
        for (int i = 0; i < LIMIT - 1; i++) {
            clients.add(inTransaction(web));
        }
        for (Connection client : clients) {
            execute(client, "COMMIT");
        }
        gateway.databases.attemptFailed();
        gateway.databases.coming();
        gateway.awaitMetric("spg99_pool_total_conns", 2 * clients.size());

        assertEquals(report, query(connect(report), "SELECT session_user"));

        assertEquals(2 * clients.size(), gateway.metric("spg99_pool_total_conns"));
    }

    @Test
    void givenIdleClientsOfRoles_thenTheyLetTheDatabaseSleep() throws Exception {
        connect(web);
        connect(report);

        await(
                "a renewal with two idle clients",
                () -> gateway.databases.told(LeaseCommand.Renew.class).stream()
                        .anyMatch(renew -> renew.connections() == 2 && renew.idle() == 2));
    }

    @Test
    void givenTheSameTextFromTwoRoles_thenTheyShareNoStatement() throws Exception {
        assertEquals(nameOfOwnStatement(web), nameOfOwnStatement(web));
        assertNotEquals(nameOfOwnStatement(web), nameOfOwnStatement(report));
    }

    private String nameOfOwnStatement(String role) throws SQLException {
        String text = "SELECT name FROM pg_prepared_statements WHERE statement LIKE '%own statement%'";
        try (PreparedStatement statement =
                        connect(role, "prepareThreshold", "1").prepareStatement(text);
                ResultSet row = statement.executeQuery()) {
            assertTrue(row.next());
            return row.getString(1);
        }
    }
}
