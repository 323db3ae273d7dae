package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.time.ClusterClock;
import io.spg99.gateway.login.TemporaryLogin;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How a Gateway treats temporary logins. This server cannot enforce read-only sessions: SqlLoginsIT has readers. */
class TemporaryLoginsTest extends RolesFixture {

    private static final Duration LONG = Duration.ofHours(1);

    private Properties as(String user) {
        return TwoServerConnections.with(gateway.properties(), "user", user);
    }

    @Test
    void givenALogin_thenItUsesItsRoleInItsOwnDatabaseAlone() throws Exception {
        String user = login(OWNER, LONG, false);

        assertEquals(OWNER, query(connect(user), "SELECT session_user"));
        assertEquals(web, query(connect(login(web, LONG, false)), "SELECT session_user"));
        try (Connection unnamed = gateway.connect("", as(user))) {
            assertEquals(GatewayPostgres.DATABASE, query(unnamed, "SELECT current_database()"));
        }
        assertFails("42501", "only for database \"app\"", () -> gateway.connect(GatewayFixture.PARENT, as(user)));
        assertFails("28P01", "may have expired", () -> connect(user, "password", GatewayFixture.BRANCH_PASSWORD));
    }

    /** The Gateway answers a login from its cache while the role's connections are busy. */
    @Test
    void givenABusyPool_whenTheRoleExpires_thenOnlyTheOpenSessionsOfItsLoginGoOn() throws Exception {
        String user = login(web, LONG, false);
        try (RawClient open = logIn(user)) {
            open.query("BEGIN").awaitReady();

            elsewhere("ALTER ROLE " + web + " VALID UNTIL '2001-01-01'");

            try (RawClient later = logIn(user)) {
                String refusal = firstAnswer(later);
                assertTrue(refusal.contains("C28000") && refusal.contains("has passed"), refusal);
            }
            open.query("COMMIT").awaitReady();
            assertEquals('T', firstAnswer(open).charAt(0));
        }
    }

    /** Returns the description of a query's rows, or its error. */
    private static String firstAnswer(RawClient client) throws IOException {
        String message = client.query("SELECT 1").message();
        while (!message.startsWith("T") && !message.startsWith("E")) {
            message = client.message();
        }
        return message;
    }

    @Test
    void givenALoginForARoleOfThePlatform_thenItIsRefused() {
        assertFails("28P01", "", () -> connect(login("spg99_agent", LONG, false)));
    }

    @Test
    void givenTheCatalogIsAway_whenALoginExpires_thenItsSessionEndsAndRollsBack() throws Exception {
        execute(connect(OWNER), "CREATE TABLE of_expired (id int)");
        String user = login(OWNER, Duration.ofSeconds(4), false);
        Connection session = inTransaction(user);
        execute(session, "INSERT INTO of_expired VALUES (1)");
        gateway.directoryDown = true;

        assertFails("57P01", "has expired", () -> execute(session, "SELECT pg_sleep(600)"));

        gateway.directoryDown = false;
        assertFails("28P01", "may have expired", () -> connect(user));
        assertEquals("0", query(connect(OWNER), "SELECT count(*) FROM of_expired"));
    }

    @Test
    void whenALoginIsRevoked_thenOnlyItsSessionsEnd() throws Exception {
        String revoked = login(OWNER, LONG, false);
        Connection idle = connect(revoked);
        Connection dedicated = connect(revoked, "options", "-c spg99.pool_mode=session");
        Connection other = connect(login(OWNER, LONG, false));
        gateway.logins.remove(revoked);

        // Outside a transaction, the statement could have committed.
        assertFails("08007", "was revoked", () -> execute(dedicated, "SELECT pg_sleep(600)"));

        await("the end of the idle session", () -> !idle.isValid(HANG_SECONDS));
        assertEquals("1", query(other, "SELECT 1"));
        other.close();
        await("that nothing is watched", () -> gateway.server.watchedSessions() == 0);
    }

    @Test
    void givenACatalogThatAnswersOnlyAfterTheNextQuestion_whenALoginIsRevoked_thenItsSessionEnds() throws Exception {
        AtomicReference<CompletableFuture<Boolean>> latest = new AtomicReference<>(new CompletableFuture<>());
        gateway.delayOfValidLogins = () -> {
            latest.getAndSet(new CompletableFuture<>()).complete(true);
            return latest.get();
        };
        String user = login(OWNER, LONG, false);
        Connection session = connect(user);

        gateway.logins.remove(user);

        await("the end of the session", () -> !session.isValid(HANG_SECONDS));
    }

    @ParameterizedTest
    @ValueSource(strings = {"LOGIN", "NOLOGIN", "CONNECTION LIMIT 1"})
    void givenAStatementThatCatchesCancellations_whenItsLoginIsRevoked_thenItsBackendEnds(String change)
            throws Exception {
        // On the platform, the owner gets each role that it creates.
        postgres.admin("GRANT " + web + " TO " + OWNER);
        String user = login(web, LONG, false);
        Connection session = connect(user);
        Future<?> running = background.submit(() -> assertFails("57P01", "was revoked", () -> execute(session, """
                BEGIN; DO $$ BEGIN LOOP
                    BEGIN PERFORM pg_sleep(600); EXCEPTION WHEN query_canceled THEN NULL; END;
                END LOOP; END $$""")));
        await("the statement", () -> sleepers() == 1);
        postgres.admin("ALTER ROLE " + web + " " + change);

        gateway.logins.remove(user);

        running.get(HANG_SECONDS, TimeUnit.SECONDS);
        await("the end of the backend", () -> backendsOf(web) == 0);
    }

    private int sleepers() throws SQLException {
        try (Connection admin = postgres.admin()) {
            return Integer.parseInt(query(
                    admin,
                    "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND usename = '" + web + "'"));
        }
    }

    @Test
    void givenAServerThatDoesNotConfirmTheMode_thenAReaderIsRefused() throws Exception {
        assertEquals("1", query(connect(OWNER), "SELECT 1"));
        String reader = login(OWNER, LONG, true);

        assertFails("0A000", "cannot enforce", () -> connect(reader));
        assertFails("0A000", "cannot enforce", () -> connect(reader, "options", "-c spg99.pool_mode=session"));
    }

    @Test
    void givenAReader_thenReplicationIsRefused() {
        assertFails(
                "42501",
                "replication",
                () -> connect(login(OWNER, LONG, true), "replication", "database", "assumeMinServerVersion", "17"));
    }

    @Test
    void givenAProgramThatRetriesAnEndedLogin_thenNoLoginOfItsAddressIsDelayed() throws Exception {
        String ended = login(OWNER, LONG, false);
        gateway.logins.remove(ended);
        int free = GatewayFixture.settings(postgres, "").backoff().freeFailures();
        for (int i = 0; i <= free; i++) {
            assertFails("28P01", "", () -> connect(ended));
        }

        assertTrue(connect(OWNER).isValid(HANG_SECONDS));
        assertEquals(0, gateway.metric("spg99_gateway_login_delays_total"));
    }

    @Test
    void givenAPersonsName_thenItStaysOneValueInTheLog() {
        TemporaryLogin login = new TemporaryLogin(
                "1", ClusterClock.now(), false, Optional.of("a\"\nb" + "c".repeat(5000)), Optional.empty());

        assertTrue(login.forLog().startsWith(", login=1, person=\"a??bc"), login.forLog());
        assertFalse(login.forLog().length() > 300);
    }
}
