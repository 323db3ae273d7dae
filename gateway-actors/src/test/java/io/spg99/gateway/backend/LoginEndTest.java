package io.spg99.gateway.backend;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.server.GatewayFixture;
import io.spg99.gateway.server.GatewayPostgres;
import io.spg99.gateway.server.GatewayServer;
import io.spg99.gateway.server.HoldingSocket;
import io.spg99.gateway.server.RawClient;
import io.spg99.gateway.server.RolesFixture;
import io.spg99.gateway.server.TwoServerConnections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** A backend ends with its temporary login, without any help of the Gateway. */
class LoginEndTest extends RolesFixture {

    private static final Duration LONG = Duration.ofHours(1);

    private static final String STUBBORN = """
            DO $$ BEGIN LOOP
                BEGIN PERFORM pg_sleep(600); EXCEPTION WHEN query_canceled THEN NULL; END;
                COMMIT;
            END LOOP; END $$""";

    private static int count(Connection admin, String condition) throws SQLException {
        return Integer.parseInt(query(admin, "SELECT count(*) FROM pg_stat_activity WHERE " + condition));
    }

    private String sleeps() {
        return "wait_event = 'PgSleep' AND usename = '" + web + "'";
    }

    private Future<?> runStubbornly(Connection session) throws SQLException {
        Future<?> running = background.submit(() -> {
            execute(session, STUBBORN);
            return session;
        });
        try (Connection admin = postgres.admin()) {
            await("the statement", () -> count(admin, sleeps()) == 1);
        }
        return running;
    }

    /** Does what the server's node does. The Gateway's catalog still has the login. */
    private void revokeAtTheServer(String user) throws IOException {
        Path file = postgres.pgdata()
                .resolve("spg99_logins")
                .resolve(TemporaryLogin.idIn(user).orElseThrow());
        await("the login's file", () -> Files.exists(file));
        Files.move(file, Path.of(file + ".ended"));
    }

    /** Logs in as a Gateway that freezes afterwards: it keeps the connection open, and reads nothing. */
    private RawClient frozenGateway(Duration left) throws IOException {
        return new RawClient(postgres.port())
                .startup(
                        3 << 16,
                        Map.of(
                                "user",
                                OWNER,
                                "database",
                                GatewayPostgres.DATABASE,
                                "spg99.session_report",
                                "on",
                                LoginEnd.PARAMETER,
                                "0123456789abcdef0123 " + left.toMillis()))
                .awaitReady();
    }

    @Test
    void givenAFrozenGateway_whenTheLoginExpires_thenTheBackendEnds() throws Exception {
        try (RawClient frozen = frozenGateway(Duration.ofSeconds(1))) {
            frozen.query(STUBBORN);

            assertTrue(frozen.closed());
            await("the log's line", () -> postgres.log().contains("because its login has ended"));
        }
    }

    @Test
    void givenErrorsThatKeepStoppingTheTimers_whenTheLoginExpires_thenTheBackendEnds() throws Exception {
        try (RawClient frozen = frozenGateway(Duration.ofSeconds(1))) {
            await("the end of the backend", () -> {
                try {
                    frozen.query("SELECT 1 / 0").awaitReady();
                    return false;
                } catch (IOException closed) {
                    return true;
                }
            });
        }
    }

    @Test
    void givenAllConnectionsAreTaken_whenTheLoginEnds_thenItsStatementStops() throws Exception {
        String user = login(web, LONG, false);
        var _ = runStubbornly(connect(user));
        List<Connection> others = new ArrayList<>();
        try (Connection admin = postgres.admin()) {
            assertFails("53300", "", () -> {
                while (true) {
                    others.add(DriverManager.getConnection(admin.getMetaData().getURL(), "postgres", ""));
                }
            });

            gateway.logins.remove(user);

            await("the end of the backend", () -> count(admin, "usename = '" + web + "'") == 0);
        } finally {
            for (Connection other : others) {
                other.close();
            }
        }
    }

    @Test
    void whenTheGatewayStops_thenTheStatementsOfItsLoginsStop() throws Exception {
        GatewayServer second = gateway.start("");
        String url = "jdbc:postgresql://localhost:" + second.port() + "/" + GatewayPostgres.DATABASE;
        try (Connection session = DriverManager.getConnection(
                url, TwoServerConnections.with(gateway.properties(), "user", login(web, LONG, false)))) {
            var _ = runStubbornly(session);

            second.stop(Duration.ofMillis(100)).toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);

            await("the end of the backend", () -> backendsOf(web) == 0);
        }
    }

    @Test
    void whenTheClientDisconnects_thenItsStatementStops() throws Exception {
        Connection session = connect(login(web, LONG, false));
        var _ = runStubbornly(session);

        session.abort(Runnable::run);

        await("the end of the backend", () -> backendsOf(web) == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"transaction", "session"})
    void givenSqlThatTriesToOutliveItsLogin_whenOnlyTheServerLearnsOfTheEnd_thenItStops(String mode) throws Exception {
        String user = login(web, LONG, false);
        Connection session = connect(
                user,
                "preferQueryMode",
                "simple",
                "options",
                "-c spg99.pool_mode=" + mode + (mode.equals("session") ? " -c spg99.login_end=" : ""));
        assertFails("55P02", "", () -> execute(session, "SET spg99.login_end = ''"));
        for (String sql : List.of("DISCARD ALL", "/*spg99.login_end  */", "/*spg99.login_end 0 */")) {
            execute(session, sql);
        }
        assertFalse(session.unwrap(PGConnection.class).getParameterStatuses().containsKey(LoginEnd.PARAMETER));
        Future<?> running = runStubbornly(session);

        revokeAtTheServer(user);

        assertFails("08007", "was revoked", () -> outcome(running));
        await("the end of the backend", () -> backendsOf(web) == 0);
        // The driver would otherwise send a SET at once, which gets 08007 if it is in flight when the backend ends.
        assertFails(
                "57P01",
                "was revoked",
                () -> execute(connect(user, "assumeMinServerVersion", "17"), "BEGIN; SELECT pg_sleep(600)"));
    }

    /** PostgreSQL takes the last spelling of a name, and the Gateway's packet has no fixed order. */
    @Test
    void givenAClientThatTurnsTheServersReportsOff_whenItsLoginEnds_thenItsStatementStops() throws Exception {
        String user = login(web, LONG, false);
        Map<String, String> startup =
                new HashMap<>(Map.of("user", user, "database", GatewayPostgres.DATABASE, "spg99.pool_mode", "session"));
        for (String prefix : List.of("Spg99", "sPg99", "spG99", "SPg99", "SpG99", "sPG99", "SPG99")) {
            startup.put(prefix + ".session_report", "off");
        }
        try (RawClient client = new RawClient(gateway.server.port());
                Connection admin = postgres.admin()) {
            client.sendPassword(startup, GatewayFixture.PASSWORD);
            client.awaitReady().query(STUBBORN);
            await("the statement", () -> count(admin, sleeps()) == 1);

            gateway.logins.remove(user);

            await("the end of the backend", () -> backendsOf(web) == 0);
        }
    }

    @Test
    void givenAStalledGateway_whenItWritesToABackendThatHasEnded_thenTheClientLearnsTheCause() throws Exception {
        String user = login(OWNER, LONG, false);
        GatewayServer stalling = gateway.start("io-threads = 1");
        CompletableFuture<Boolean> stalled = new CompletableFuture<>();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        try (HoldingSocket socket = new HoldingSocket(postgres);
                RawClient client = new RawClient(stalling.port())) {
            gateway.databases.awakeAt(socket.path());
            client.logIn(user, GatewayPostgres.DATABASE, GatewayFixture.PASSWORD);
            client.awaitReady().query("SELECT 1").awaitReady();
            // The Gateway asks for the valid logins on its only thread.
            gateway.delayOfValidLogins = () -> {
                stalled.complete(true);
                return CompletableFuture.completedFuture(resumed.join());
            };
            stalled.get(HANG_SECONDS, TimeUnit.SECONDS);
            client.query("SELECT 1");
            int closedBefore = socket.closed();
            revokeAtTheServer(user);
            await("the end of the backend", () -> socket.closed() > closedBefore);

            resumed.complete(true);

            String error = client.message();
            assertTrue(error.contains("its login was revoked"), error);
        } finally {
            resumed.complete(true);
            stalling.stop(Duration.ZERO).toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    private static void outcome(Future<?> running) throws Throwable {
        try {
            running.get(HANG_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw e.getCause();
        }
    }

    @Test
    void givenAConnectionThatALoginHasUsedBefore_whenThatEnds_thenTheNextClientGoesOn() throws Exception {
        String user = login(web, LONG, false);
        String backend = "SELECT pid FROM pg_stat_activity WHERE state = 'active' AND usename = current_user";
        Connection ending = connect(user);
        String shared = query(ending, backend);
        Connection lasting = inTransaction(web);
        assertEquals(shared, query(lasting, backend));
        Connection witness = connect(user, "options", "-c spg99.pool_mode=session");

        revokeAtTheServer(user);

        await("the end of the login", () -> !witness.isValid(HANG_SECONDS));
        execute(lasting, "SELECT pg_sleep(1.5)");
        execute(lasting, "COMMIT");
        assertEquals(shared, query(lasting, backend));
    }

    @Test
    void givenAFreeConnectionOfALogin_whenThatEnds_thenOtherClientsGetANewOne() throws Exception {
        String backend = "SELECT pid FROM pg_stat_activity WHERE state = 'active' AND usename = current_user";
        Connection lasting = connect(web);
        String user = login(web, LONG, false);
        String before = query(connect(user), backend);

        revokeAtTheServer(user);

        await("the end of the backend", () -> backendsOf(web) == 0);
        assertNotEquals(before, query(lasting, backend));
    }
}
