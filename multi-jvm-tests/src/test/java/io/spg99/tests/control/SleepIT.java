package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.SharedDev;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.postgresql.PGConnection;

/** What a database keeps, and what is done for it, when it is only ever awake for a moment. */
@Slow.Control
@Ci
@ExtendWith(SharedDev.class)
class SleepIT {

    private static final String NAME = "napper";

    /** More than the agent lists at a time. */
    private static final int SEQUENCES = Rounds.of(2100, 50_000);

    private final DevProcess dev;
    private final ApiClient api;

    SleepIT(DevProcess dev) {
        this.dev = dev;
        this.api = dev.api();
    }

    @BeforeEach
    void create() {
        assertEquals(
                201,
                api.post("/v2/tenants/demo/dbs", "{\"name\":\"" + NAME + "\"}").status());
    }

    @AfterEach
    void delete() {
        String path = "/v2/tenants/demo/dbs/" + NAME;
        assertEquals(202, api.delete(path + "?force=true&purge=true").status());
        Awaitility.await().atMost(WaitLimits.HANG).until(() -> api.get(path).status() == 404);
    }

    @Test
    void givenShortWakes_whenTheDatabaseFallsAsleepOrIsStopped_thenItsTablesAreVacuumedAndAnalyzed()
            throws SQLException {
        String counts = "SELECT concat_ws(' ', vacuum_count, analyze_count, n_dead_tup) FROM pg_stat_user_tables";
        run("CREATE TABLE stock AS SELECT generate_series(1, 2000) AS n", "UPDATE stock SET n = n + 1");
        api.stop("demo", NAME);
        assertEquals("1 1 0", ask(counts));

        run("UPDATE stock SET n = n + 1");
        api.call("PATCH", "/v2/tenants/demo/dbs/" + NAME, "{\"idle_timeout\":\"1s\"}");
        api.awaitDatabase(
                "demo",
                NAME,
                WaitLimits.HANG,
                view -> view.path("state").asText().equals("stopped"));
        assertEquals("2 2 0", ask(counts));
    }

    @Test
    void givenOpenSessions_whenTheDatabaseFallsAsleepBesideThem_thenTheyGoOnAndTheListenerStillListens()
            throws SQLException {
        try (Connection idle = connect();
                Connection listener = connect();
                Statement listening = listener.createStatement();
                Statement notifying = idle.createStatement()) {
            listening.execute("LISTEN news");
            notifying.execute("SELECT 1");
            api.call("PATCH", "/v2/tenants/demo/dbs/" + NAME, "{\"idle_timeout\":\"1s\"}");
            for (int sleep = 0; sleep < 2; sleep++) {
                api.awaitDatabase(
                        "demo",
                        NAME,
                        WaitLimits.HANG,
                        view -> view.path("state").asText().equals("stopped"));
                notifying.execute("NOTIFY news");
                int limit = Math.toIntExact(WaitLimits.HANG.toMillis());
                assertEquals(1, listener.unwrap(PGConnection.class).getNotifications(limit).length);
            }
        }
    }

    @Test
    void givenThousandsOfSequences_whenTheDatabaseStops_thenNoneOfThemSkipsAValue() throws SQLException {
        run(forEachSequence("EXECUTE format('CREATE SEQUENCE s%s', i); PERFORM nextval('s' || i)"));
        api.stop("demo", NAME);

        // Only a few are used in this wake. The others must stay as they are.
        run(forEachSequence("IF i % 100 = 0 THEN PERFORM nextval('s' || i); END IF"));
        api.stop("demo", NAME);

        run(forEachSequence("ASSERT nextval('s' || i) = CASE i % 100 WHEN 0 THEN 3 ELSE 2 END, 's' || i"));
    }

    @Test
    void givenCyclesOfOneStatement_thenThePlatformAddsOneSessionToAReadAndTwoToAWrite() throws SQLException {
        run("CREATE TABLE counter AS SELECT 0 AS n");
        api.call("PATCH", "/v2/tenants/demo/dbs/" + NAME, "{\"idle_timeout\":\"1s\"}");
        String sessions = "(SELECT sum(sessions) FROM pg_stat_database)";

        awaitCycleWith(2, "SELECT " + sessions + " FROM counter");
        awaitCycleWith(3, "UPDATE counter SET n = n + 1 RETURNING " + sessions);
    }

    /** The first cycles complete what the creation has left, and on a busy machine a session can close too early. */
    private void awaitCycleWith(long expected, String statement) throws SQLException {
        List<Long> sessions = new ArrayList<>();
        long before = sessionsAtNextWake(statement);
        while (!sessions.contains(expected)) {
            assertTrue(sessions.size() < 10, "sessions of each cycle: " + sessions);
            long after = sessionsAtNextWake(statement);
            sessions.add(after - before);
            before = after;
        }
    }

    private long sessionsAtNextWake(String statement) throws SQLException {
        api.awaitDatabase(
                "demo",
                NAME,
                WaitLimits.HANG,
                view -> view.path("state").asText().equals("stopped"));
        return Long.parseLong(ask(statement));
    }

    /** The commits keep each transaction within the lock table. */
    private static String forEachSequence(String body) {
        return "DO $$ BEGIN FOR i IN 1..%d LOOP %s; IF i %% 500 = 0 THEN COMMIT; END IF; END LOOP; END $$"
                .formatted(SEQUENCES, body);
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(NAME), dev.user(), dev.password());
    }

    private void run(String... statements) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    private String ask(String sql) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            row.next();
            return row.getString(1);
        }
    }
}
