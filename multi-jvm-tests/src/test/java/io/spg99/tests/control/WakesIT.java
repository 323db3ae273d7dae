package io.spg99.tests.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.Programs;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A database that wakes, answers and sleeps, over and over. */
@Slow.Control
@ExtendWith(SharedDev.class)
class WakesIT {

    /** Each once took a segment of 4 MB on each Safekeeper. */
    private static final int WAKES = Rounds.of(15, 1000);

    private static final long SEGMENT_KILOBYTES = 4096;

    private final DevProcess dev;
    private final ApiClient api;

    WakesIT(DevProcess dev) {
        this.dev = dev;
        this.api = dev.api();
    }

    @Test
    void givenADatabase_whenItHasSleptAndWokenOften_thenEachSafekeeperHasLessThanASegmentOfIt() throws Exception {
        assertEquals(
                201, api.post("/v2/tenants/demo/dbs", "{\"name\":\"sleeper\"}").status());
        Path timelines = dev.data().resolve("safekeepers");
        String timeline = api.database("demo", "sleeper").path("timeline_id").asText();

        Instant begin = Instant.now();
        for (int i = 0; i < WAKES; i++) {
            wakeAndStop();
        }
        Duration took = Duration.between(begin, Instant.now());

        Map<String, Long> after = settled(timelines, timeline);
        System.out.printf(
                Locale.ROOT,
                "[figures] %d wakes, %d ms each with their stops; kB on the Safekeepers' disks %s%n",
                WAKES,
                took.toMillis() / WAKES,
                after);
        assertTrue(
                api.database("demo", "sleeper").path("generation").asInt() > WAKES, "each was a generation of its own");
        assertEquals(
                202,
                api.delete("/v2/tenants/demo/dbs/sleeper?force=true&purge=true").status());
    }

    private void wakeAndStop() throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl("sleeper"), dev.user(), dev.password())) {
            assertTrue(connection.isValid(WaitLimits.HANG_SECONDS));
        }
        api.stop("demo", "sleeper");
    }

    /** What each Safekeeper has of the timeline, once that is less than a single file that was not cut. */
    private static Map<String, Long> settled(Path safekeepers, String timeline) {
        Map<String, Long> sizes = new TreeMap<>();
        Awaitility.await("less than a segment")
                .atMost(WaitLimits.HANG)
                .pollInterval(Duration.ofMillis(500))
                // Files that go while they are counted.
                .ignoreException(IOException.class)
                .untilAsserted(() -> {
                    for (String id : List.of("sk1", "sk2", "sk3")) {
                        long size = kilobytes(safekeepers.resolve(id).resolve("timelines/" + timeline));
                        sizes.put(id, size);
                        assertTrue(size < SEGMENT_KILOBYTES, id + " has " + size + " kB");
                    }
                });
        return sizes;
    }

    private static long kilobytes(Path directory) throws IOException {
        String said = Programs.run(
                List.of("du", "-sk", directory.toString()), Map.of("PATH", "/usr/bin:/bin"), "", WaitLimits.HANG);
        return Long.parseLong(said.substring(0, said.indexOf('\t')));
    }
}
