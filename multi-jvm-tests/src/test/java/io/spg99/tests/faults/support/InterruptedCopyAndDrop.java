package io.spg99.tests.faults.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.FirstColumn;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;

/** The platform is killed while sessions create and drop databases. */
public final class InterruptedCopyAndDrop {

    private final FaultPlatform platform;
    private final FaultDatabase app;
    private final List<Thread> sessions = new ArrayList<>();

    public InterruptedCopyAndDrop(FaultPlatform platform) throws Exception {
        this.platform = platform;
        app = platform.createDatabase();
        app.execute("CREATE TABLE item AS SELECT generate_series(1, 1000) AS id");
    }

    public void prepare() throws SQLException {
        app.execute("CREATE DATABASE old TEMPLATE app");
    }

    /** Returns as soon as both statements are under way. The kill must follow at once. */
    public void begin() throws SQLException {
        // The writes give the copy some WAL to replay.
        app.execute("CREATE TABLE filler AS SELECT generate_series(1, 200000); DROP TABLE filler");
        send("CREATE DATABASE copy TEMPLATE app");
        awaitState("copy", Set.of("creating", "stopped", "booting", "ready"));
        send("DROP DATABASE old");
        awaitState("old", Set.of("deleting", ""));
    }

    public void awaitEndOfSessions() throws InterruptedException {
        for (Thread session : sessions) {
            assertTrue(session.join(WaitLimits.HANG));
        }
        sessions.clear();
    }

    /** Also drops the copy, so that another round can follow. */
    public void assertEachDatabaseIsWholeOrGone() throws SQLException {
        awaitState("copy", Set.of("stopped", "ready"));
        awaitState("old", Set.of(""));
        try (Connection copy = connect("copy")) {
            assertEquals(1000, FirstColumn.number(copy, "SELECT count(*) FROM item"));
            assertEquals(
                    List.of("app", "copy", "postgres", "template0", "template1"),
                    FirstColumn.strings(copy, "SELECT datname FROM pg_database ORDER BY 1"));
        }
        assertEquals(
                "3D000", assertThrows(SQLException.class, () -> connect("old")).getSQLState());
        app.execute("DROP DATABASE copy");
    }

    private Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(platform.dev().jdbcUrl(database), app.user(), app.password());
    }

    private void send(String sql) {
        sessions.add(Thread.ofPlatform().daemon().start(() -> {
            try {
                app.execute(sql);
            } catch (SQLException killed) {
                // The client cannot know the outcome, so the test asks the platform.
            }
        }));
    }

    /** A database that does not exist has the empty state. */
    private void awaitState(String database, Set<String> states) {
        Awaitility.await(database + " is in one of " + states)
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> states.contains(platform.dev()
                        .api()
                        .get("/v2/tenants/" + app.tenant() + "/dbs/" + database)
                        .body()
                        .path("state")
                        .asText()));
    }
}
