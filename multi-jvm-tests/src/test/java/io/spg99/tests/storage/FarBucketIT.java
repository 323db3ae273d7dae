package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.BucketRequest;
import io.spg99.harness.DevProcess;
import io.spg99.harness.FarBucket;
import io.spg99.harness.LiveTree;
import io.spg99.harness.client.Metrics;
import io.spg99.harness.client.WakeKind;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.IdleSleep;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** What a wake asks of an S3 bucket. The tests count requests; {@code ./spg99 bench remote} measures times. */
@Slow.Storage
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FarBucketIT {

    private static final int ROWS = 20_000;
    private static final int MOST_ROUND_TRIPS = 3;

    /** Counts the rows that are right, once by a scan and once through the index. */
    private static final String RIGHT_ROWS = """
            SELECT least(
                (SELECT count(*) FROM item WHERE text = repeat(md5(id::text), 3)),
                (SELECT count(*) FROM generate_series(1, %d) g
                    WHERE (SELECT text FROM item WHERE id = g) = repeat(md5(g::text), 3)))""".formatted(ROWS);

    /**
     * A busy machine can only add requests to a wake: a compute asks the bucket when its Pageserver is late, and
     * background requests have more time before the first row. So the best of some wakes counts.
     */
    private static final int WAKES = 5;

    private static final Duration QUIET = Duration.ofMillis(200);

    private Path directory;
    private FarBucket bucket;
    private DevProcess dev;
    private String timeline;

    /** The times are those of {@link System#nanoTime}. The requests began between them. */
    private record Wake(long began, long answered, List<BucketRequest> requests) {

        int roundTrips() {
            return BucketRequest.inSequence(requests, answered);
        }

        @Override
        public String toString() {
            StringBuilder text = new StringBuilder("first row after %.1f ms%n".formatted((answered - began) / 1e6));
            requests.forEach(request -> text.append(request.describe(began)).append('\n'));
            return text.toString();
        }
    }

    private interface Step {
        void run() throws IOException, SQLException;
    }

    private interface Damage {
        void apply(FileChannel file) throws IOException;
    }

    @BeforeAll
    void start() throws Exception {
        assumeTrue(FarBucket.isInstalled(), "minio is not installed");
        directory = DevProcess.temporaryDirectory();
        bucket = FarBucket.start(directory.resolve("s3"));
        startPlatform(true);
        timeline = dev.api().database("demo", "app").path("timeline_id").asText();
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE item (id int PRIMARY KEY, text text)");
            statement.execute(
                    "INSERT INTO item SELECT g, repeat(md5(g::text), 3) FROM generate_series(1, " + ROWS + ") g");
            statement.execute("VACUUM (FREEZE, ANALYZE) item");
        }
    }

    private void startPlatform(boolean pageService) {
        Map<String, String> environment = new HashMap<>(bucket.environment("platform"));
        environment.put("SPG99_COMPUTE_PAGE_SERVICE", String.valueOf(pageService));
        dev = DevProcess.start(directory.resolve("data"), environment, "--idle-timeout", "1h");
    }

    @AfterAll
    void stop() throws IOException {
        try {
            if (dev != null) {
                dev.close();
            }
        } finally {
            if (bucket != null) {
                bucket.close();
            }
            if (directory != null) {
                FileTree.delete(directory);
            }
        }
    }

    @Test
    @Order(1)
    void givenAWarmCache_whenAWakeReadsRows_thenNothingIsReadFromTheBucket() throws Exception {
        assertBestWake(
                () -> {}, RIGHT_ROWS, ROWS, wake -> wake.requests().stream().noneMatch(BucketRequest::isRead));

        JsonNode node = dev.api().get("/v2/nodes/storage").body().at("/items/0");
        for (String field : List.of(
                "cache_hits",
                "cache_bytes",
                "cache_limit_bytes",
                "pageserver_reads",
                "pageserver_read_seconds",
                "bucket_requests")) {
            assertTrue(node.path(field).asDouble() > 0, field + " of " + node);
        }
    }

    @Test
    @Order(1)
    void givenGenerationsWithoutASnapshot_whenAWakeReadsRows_thenNothingIsReadFromTheBucket() throws Exception {
        IdleSleep.awaitRoomInHour();
        Step shortWakes = () -> {
            for (int wake = 1; wake <= 3; wake++) {
                assertEquals(
                        1,
                        number(
                                "WITH u AS (UPDATE item SET text = text WHERE id = %d RETURNING 1) SELECT count(*) FROM u"
                                        .formatted(wake * 5000)));
                assertTrue(IdleSleep.waitsForSnapshot(IdleSleep.await(dev.api(), "demo", "app")));
            }
            bucket.awaitQuiet(timeline, QUIET);
        };
        // The node keeps no directory while a transaction is prepared, so each wake replays those generations.
        execute("BEGIN; SELECT pg_current_xact_id(); PREPARE TRANSACTION 'cold'");
        try {
            long warm = WakeKind.WARM.count(dev.api());
            assertBestWake(
                    shortWakes,
                    RIGHT_ROWS,
                    ROWS,
                    wake -> wake.requests().stream().noneMatch(BucketRequest::isRead));
            assertEquals(warm, WakeKind.WARM.count(dev.api()));
        } finally {
            execute("ROLLBACK PREPARED 'cold'");
        }
    }

    @Test
    @Order(2)
    void givenADamagedCache_whenRowsAreRead_thenAllAreRight() throws Exception {
        assertRightRowsAfter(() -> damageFiles(FarBucketIT::flipBytes));
        assertTrue(new Metrics(dev.api().text("/metrics")).sum("spg99_page_cache_damaged_total") > 0);
        assertRightRowsAfter(() -> damageFiles(file -> file.truncate(file.size() / 2)));
        assertRightRowsAfter(dev::deletePageCache);
    }

    @Test
    @Order(3)
    void givenAnEmptyCache_whenADatabaseWakes_thenItWaitsForFewRoundTrips() throws Exception {
        assertFewRoundTrips(dev::deletePageCache);
    }

    @Test
    @Order(4)
    @Ci
    void givenNoPageService_whenADatabaseWakes_thenItWaitsForFewRoundTrips() throws Exception {
        sleep();
        dev.stop();
        startPlatform(false);
        assertFewRoundTrips(() -> {});
        assertEquals(ROWS, number(RIGHT_ROWS));
        Metrics metrics = new Metrics(dev.api().text("/metrics"));
        assertEquals(0, metrics.sum("spg99_page_reads_seconds_count", "source=pageserver"));
    }

    private void assertFewRoundTrips(Step whileAsleep) throws Exception {
        Wake best = assertBestWake(
                () -> {
                    whileAsleep.run();
                    bucket.delay(FarBucket.COUNTING_DELAY);
                },
                "SELECT 1",
                1,
                wake -> wake.roundTrips() <= MOST_ROUND_TRIPS);
        assertTrue(best.roundTrips() > 0, "the wake did not need the bucket: " + best);
    }

    private Wake assertBestWake(Step whileAsleep, String query, int result, Predicate<Wake> good) throws Exception {
        StringBuilder failed = new StringBuilder();
        for (int attempt = 0; attempt < WAKES; attempt++) {
            sleep();
            whileAsleep.run();
            bucket.clearLog();
            long began = System.nanoTime();
            assertEquals(result, number(query));
            long answered = System.nanoTime();
            Wake wake = new Wake(began, answered, bucket.requests(timeline, began, answered));
            bucket.delay(Duration.ZERO);
            if (good.test(wake)) {
                return wake;
            }
            failed.append(wake);
        }
        return fail(failed.toString());
    }

    /** The stop removes all blocks from the compute's disk. */
    private void assertRightRowsAfter(Step damage) throws Exception {
        dev.api().stop("demo", "app");
        damage.run();
        assertEquals(ROWS, number(RIGHT_ROWS));
    }

    /** Stops the database, and waits until the Pageserver has stored the object that the next start reads. */
    private void sleep() {
        if (dev.api().database("demo", "app").path("state").asText().equals("stopped")) {
            return;
        }
        long asked = System.nanoTime();
        dev.api().stop("demo", "app");
        Awaitility.await("the start object")
                .atMost(WaitLimits.HANG)
                .until(() -> bucket.requests(timeline + "/start/", asked, System.nanoTime()).stream()
                        .anyMatch(request -> request.operation().equals("PUT")));
        dev.api().awaitSnapshot("demo", "app", WaitLimits.HANG);
        bucket.awaitQuiet(timeline, QUIET);
    }

    private void damageFiles(Damage damage) throws IOException {
        List<Path> files = LiveTree.paths(dev.pageCache()).stream()
                .filter(Files::isRegularFile)
                .toList();
        assertFalse(files.isEmpty(), "the cache is empty");
        for (Path path : files) {
            try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                damage.apply(file);
            } catch (NoSuchFileException e) {
                // The Pageserver has removed it meanwhile.
            }
        }
    }

    /** One in each kilobyte, so that no group of blocks stays whole. */
    private static void flipBytes(FileChannel file) throws IOException {
        ByteBuffer one = ByteBuffer.allocate(1);
        for (long at = 100; file.read(one.clear(), at) == 1; at += 1024) {
            file.write(one.put(0, (byte) ~one.get(0)).flip(), at);
        }
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(), dev.user(), dev.password());
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private int number(String query) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getInt(1);
        }
    }
}
