package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.storage.file.FileTree;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.process.ApiClient;
import io.spg99.tests.process.DevProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.stream.StreamSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a database has done and used is known afterwards, also when the program was killed meanwhile. */
@Slow
class MeteringIT {

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final String METRICS = "/v2/tenants/demo/dbs/app/metrics?range=15m";
    private static final int LARGE = 1_000_000;

    private Path directory = Path.of("");
    private DevProcess dev;

    @BeforeEach
    void start() throws IOException {
        directory = DevProcess.temporaryDirectory();
        dev = DevProcess.start(directory.resolve("data"));
    }

    @AfterEach
    void stop() throws IOException {
        dev.close();
        FileTree.delete(directory);
    }

    private static double sum(JsonNode metrics, String figure) {
        return StreamSupport.stream(metrics.path("items").spliterator(), false)
                .mapToDouble(step -> step.path(figure).asDouble())
                .sum();
    }

    private void use(Statement statement) {
        try {
            statement.execute("SELECT repeat('x', " + LARGE + ")");
            statement.execute("BEGIN; INSERT INTO metered VALUES (1); ROLLBACK");
            statement.execute("INSERT INTO metered VALUES (2)");
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void givenADatabaseThatIsUsed_whenTheProgramIsKilled_thenNothingThatWasCountedIsLostAndLookingWakesNothing()
            throws SQLException {
        ApiClient api = dev.api();
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE metered (id int)");
            Awaitility.await("everything is measured").atMost(LIMIT).untilAsserted(() -> {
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
                assertTrue(metrics.path("wakes").path(0).at("/phases/total").asDouble() > 0);
            });
        }
        JsonNode before = api.get("/v2/account/usage").body();
        assertTrue(before.path("cu_hours").asDouble() > 0
                && before.path("egress_bytes").asLong() > LARGE);

        dev.kill();
        dev = DevProcess.start(directory.resolve("data"));
        ApiClient again = dev.api();
        JsonNode after = again.get("/v2/account/usage").body();
        assertTrue(after.path("cu_hours").asDouble() >= before.path("cu_hours").asDouble(), after::toString);
        assertTrue(
                after.path("egress_bytes").asLong()
                        >= before.path("egress_bytes").asLong(),
                after::toString);

        JsonNode asleep = again.awaitDatabase(
                "demo",
                "app",
                LIMIT,
                database -> database.path("state").asText().equals("stopped"));
        assertTrue(again.get(METRICS).body().path("items").size() > 0);
        JsonNode still = again.database("demo", "app");
        assertEquals(asleep.path("generation"), still.path("generation"));
        assertEquals("stopped", still.path("state").asText());
    }
}
