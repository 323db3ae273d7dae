package io.spg99.benchmarks.cluster;

import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.DemoStatus;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.harness.BucketRequest;
import io.spg99.harness.DevProcess;
import io.spg99.harness.FarBucket;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The demo database of one platform of {@link RemoteBench}, with pgbench's tables. */
final class RemoteDatabase implements AutoCloseable {

    private static final Duration SNAPSHOT_LIMIT = Duration.ofMinutes(20);

    /** This time is longer than any pause between two requests of a snapshot or of a background pull. */
    private static final Duration QUIET = Duration.ofMillis(400);

    private final DevProcess dev;
    private final FarBucket bucket;
    private final String timeline;
    private final int scale;

    private RemoteDatabase(DevProcess dev, FarBucket bucket, int scale) {
        this.dev = dev;
        this.bucket = bucket;
        this.timeline = DemoStatus.of(dev).json().path("timeline_id").asText();
        this.scale = scale;
    }

    /**
     * @param name of the platform's directory and of its prefix in the bucket
     * @param settings each as {@code -Dname=value}
     */
    static RemoteDatabase start(
            Path directory, String name, RemoteState state, FarBucket bucket, int scale, List<String> settings) {
        Map<String, String> environment = new HashMap<>(
                state == RemoteState.DIRECTORY ? Map.of("SPG99_OBJECT_STORAGE", "local") : bucket.environment(name));
        environment.put("SPG99_COMPUTE_PAGE_SERVICE", String.valueOf(state != RemoteState.DOWN));
        String[] options = Stream.concat(Stream.of("--idle-timeout", "never"), settings.stream())
                .toArray(String[]::new);
        return new RemoteDatabase(DevProcess.start(directory.resolve(name), environment, options), bucket, scale);
    }

    DevProcess dev() {
        return dev;
    }

    int rows() {
        return scale * PgBenchTables.ROWS_PER_SCALE;
    }

    PgBench pgbench() {
        return new PgBench(dev.data().getFileName().toString(), BenchLogins.gateway(dev));
    }

    Connection connect() throws SQLException {
        return dev.connect();
    }

    void execute(String... statements) throws SQLException {
        CommonSteps.executeAndClose(connect(), statements);
    }

    void fill() throws IOException, SQLException {
        try (Connection connection = connect()) {
            PgBenchTables.fill(pgbench(), connection, rows());
        }
    }

    /** Afterwards the compute's disk and the Pageserver's cache have the table and its index. */
    void readEverything() throws SQLException {
        execute(
                "SELECT sum(abalance) FROM pgbench_accounts",
                "BEGIN; SET LOCAL enable_seqscan = off; SELECT count(aid) FROM pgbench_accounts; COMMIT");
        bucket.awaitQuiet(timeline, QUIET);
    }

    void stop() {
        dev.api().stop(dev.get("tenant"), dev.get("database"));
    }

    /** Stops the database, and waits until the Pageserver has stored everything that the next wake reads. */
    void sleep() {
        CommonSteps.sleep(dev, dev.get("database"), SNAPSHOT_LIMIT);
        bucket.awaitQuiet(timeline, QUIET);
    }

    /** The requests for this database's objects that began between two values of {@link System#nanoTime}. */
    List<BucketRequest> requests(long from, long to) {
        return bucket.requests(timeline, from, to);
    }

    @Override
    public void close() {
        dev.close();
    }
}
