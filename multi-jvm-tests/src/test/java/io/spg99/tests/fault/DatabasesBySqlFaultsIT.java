package io.spg99.tests.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testing.rules.Rounds;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.FirstColumn;
import io.spg99.tests.Limits;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/** The platform is killed while sessions create and drop databases. */
@Slow
@ExtendWith(SharedPlatform.class)
@ResourceLock(SharedPlatform.LOCK)
class DatabasesBySqlFaultsIT {

    private final Platform platform;

    DatabasesBySqlFaultsIT(Platform platform) {
        this.platform = platform;
    }

    @Test
    void givenACopyAndADropUnderWay_whenThePlatformIsKilled_thenEachDatabaseIsWholeOrGone() throws Exception {
        TestDatabase app = platform.createDatabase();
        app.execute("CREATE TABLE item AS SELECT generate_series(1, 1000) AS id");
        for (int round = 0; round < Rounds.of(1, 10); round++) {
            app.execute("CREATE DATABASE old TEMPLATE app");
            // The writes give the copy some WAL to replay.
            app.execute("CREATE TABLE filler AS SELECT generate_series(1, 200000); DROP TABLE filler");
            Thread create = send(app, "CREATE DATABASE copy TEMPLATE app");
            awaitState(app, "copy", Set.of("creating", "stopped", "booting", "ready"));
            Thread drop = send(app, "DROP DATABASE old");
            awaitState(app, "old", Set.of("deleting", ""));

            platform.killDev();
            assertTrue(create.join(Limits.HANG) && drop.join(Limits.HANG));
            platform.startDev();

            awaitState(app, "copy", Set.of("stopped", "ready"));
            awaitState(app, "old", Set.of(""));
            try (Connection copy = connect(app, "copy")) {
                assertEquals(1000, FirstColumn.number(copy, "SELECT count(*) FROM item"));
                assertEquals(
                        List.of("app", "copy"),
                        FirstColumn.strings(copy, "SELECT datname FROM pg_database ORDER BY 1"));
            }
            assertEquals(
                    "3D000",
                    assertThrows(SQLException.class, () -> connect(app, "old")).getSQLState());
            app.execute("DROP DATABASE copy");
        }
    }

    private Connection connect(TestDatabase app, String database) throws SQLException {
        return DriverManager.getConnection(platform.dev().jdbcUrl(database), app.user(), app.password());
    }

    private static Thread send(TestDatabase app, String sql) {
        return Thread.ofPlatform().daemon().start(() -> {
            try {
                app.execute(sql);
            } catch (SQLException killed) {
                // The client cannot know the outcome, so the test asks the platform.
            }
        });
    }

    /** A database that does not exist has the empty state. */
    private void awaitState(TestDatabase app, String database, Set<String> states) {
        Awaitility.await(database + " is in one of " + states)
                .atMost(Limits.HANG)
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
