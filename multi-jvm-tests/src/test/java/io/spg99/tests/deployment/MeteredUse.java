package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.stream.StreamSupport;
import org.awaitility.Awaitility;

/**
 * What the demo database has done and used is known afterwards, also when the program was killed meanwhile.
 *
 * @param usage of the account, before the kill
 */
record MeteredUse(JsonNode usage) {

    private static final String METRICS = "/v2/tenants/demo/dbs/app/metrics?range=15m";
    private static final String USAGE = "/v2/account/usage";
    private static final int LARGE = 1_000_000;

    private static double sum(JsonNode metrics, String figure) {
        return StreamSupport.stream(metrics.path("items").spliterator(), false)
                .mapToDouble(step -> step.path(figure).asDouble())
                .sum();
    }

    private static void use(Statement statement) throws SQLException {
        statement.execute("SELECT repeat('x', " + LARGE + ")");
        statement.execute("BEGIN; INSERT INTO metered VALUES (1); ROLLBACK");
        statement.execute("INSERT INTO metered VALUES (2)");
    }

    static void useUntilAllIsMeasured(DevProcess dev) throws SQLException {
        ApiClient api = dev.api();
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE metered (id int)");
            // The figures come in steps of ten seconds, so more frequent rounds would only cost CPU time.
            Awaitility.await("everything is measured")
                    .atMost(WaitLimits.HANG)
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofSeconds(1))
                    .untilAsserted(() -> {
                        use(statement);
                        JsonNode metrics = api.get(METRICS).body();
                        for (String figure : new String[] {
                            "awake_seconds",
                            "cpu_seconds",
                            "memory_bytes",
                            "connections",
                            "server_connections",
                            "transactions",
                            "rollbacks",
                            "buffer_hits",
                            "wal_bytes",
                            "commit_wait_seconds"
                        }) {
                            assertTrue(sum(metrics, figure) > 0, figure);
                        }
                        assertTrue(sum(metrics, "sent_bytes") > LARGE);
                        assertTrue(metrics.path("wakes")
                                        .path(0)
                                        .at("/phases/total")
                                        .asDouble()
                                > 0);
                        JsonNode counted = read(dev).usage();
                        assertTrue(counted.path("cu_hours").asDouble() > 0, counted::toString);
                        assertTrue(counted.path("egress_bytes").asLong() > LARGE, counted::toString);
                    });
        }
    }

    static MeteredUse read(DevProcess dev) {
        return new MeteredUse(dev.api().get(USAGE).body());
    }

    /** No client may have used the database since the program was started again. */
    void assertKeptAndReadWithoutAWake(DevProcess restarted) {
        ApiClient again = restarted.api();
        JsonNode after = again.get(USAGE).body();
        assertTrue(after.path("cu_hours").asDouble() >= usage.path("cu_hours").asDouble(), after::toString);
        assertTrue(
                after.path("egress_bytes").asLong()
                        >= usage.path("egress_bytes").asLong(),
                after::toString);

        JsonNode asleep = again.awaitDatabase(
                "demo",
                "app",
                WaitLimits.HANG,
                database -> database.path("state").asText().equals("stopped"));
        assertTrue(again.get(METRICS).body().path("items").size() > 0);
        JsonNode still = again.database("demo", "app");
        assertEquals(asleep.path("generation"), still.path("generation"));
        assertEquals("stopped", still.path("state").asText());
    }
}
