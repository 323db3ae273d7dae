package io.spg99.benchmarks.cluster;

import io.spg99.benchmarks.measure.DemoStatus;
import io.spg99.benchmarks.workload.Healing;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.harness.BucketRequest;
import io.spg99.harness.FarBucket;
import io.spg99.harness.PostgresProcesses;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;

/** The measurements of {@link RemoteBench}. Each one finds the database asleep and leaves it asleep. */
final class RemoteWork {

    enum Row {
        TRIPS("SELECT 1, round trips in sequence"),
        FIRST("wake to SELECT 1, ms"),
        WAKE("wake to a row of the table, ms"),
        KEYS("100 rows by key after a wake, ms"),
        SCAN("table scan after a wake, ms"),
        SELECT("select-only after a wake, tps"),
        CRASH("crash to next commit, ms");

        final String label;

        Row(String label) {
            this.label = label;
        }
    }

    /**
     * @param value     in the unit of its row
     * @param began     the {@link System#nanoTime} of the connect or of the crash
     * @param requests  those that began between then and the result, also in the background
     * @param perSecond transactions in each second of select-only; empty for the other rows
     */
    record Result(double value, long began, List<BucketRequest> requests, List<Long> perSecond) {}

    static final int CLIENTS = 8;

    private final FarBucket bucket;
    private final Duration delay;
    private final Duration load;

    /** Each measurement reads other rows, because a wake fetches in advance what the last one has read. */
    private final Random keys = new Random(1);

    /** @param load the length of each run of pgbench */
    RemoteWork(FarBucket bucket, Duration delay, Duration load) {
        this.bucket = bucket;
        this.delay = delay;
        this.load = load;
    }

    Result measure(Row row, RemoteState state, RemoteDatabase database)
            throws IOException, SQLException, InterruptedException {
        bucket.clearLog();
        if (row == Row.CRASH) {
            database.readEverything();
            database.pgbench().run(CLIENTS, load, List.of("--protocol=prepared"));
        }
        if (state == RemoteState.EMPTY) {
            database.dev().deletePageCache();
        }
        String balance = "SELECT abalance FROM pgbench_accounts WHERE aid = ";
        Result result = switch (row) {
            case TRIPS -> roundTrips(database);
            case FIRST -> wake(database, "SELECT 1");
            case WAKE -> wake(database, balance + (1 + keys.nextLong(database.rows())));
            case KEYS ->
                afterWake(
                        database,
                        "SELECT sum((%s (g * 29989 + %d) %% %d + 1)) FROM generate_series(1, 100) g"
                                .formatted(balance, keys.nextLong(database.rows()), database.rows()));
            case SCAN -> afterWake(database, "SELECT sum(abalance) FROM pgbench_accounts");
            case SELECT -> selectOnly(database);
            case CRASH -> crash(database);
        };
        if (state == RemoteState.EMPTY) {
            // The state WARM is measured on the same platform.
            database.readEverything();
        }
        database.sleep();
        return result;
    }

    private Result roundTrips(RemoteDatabase database) throws SQLException {
        bucket.delay(FarBucket.COUNTING_DELAY);
        try {
            Result wake = wake(database, "SELECT 1");
            int trips = BucketRequest.inSequence(wake.requests(), wake.began() + (long) (wake.value() * 1e6));
            return new Result(trips, wake.began(), wake.requests(), List.of());
        } finally {
            bucket.delay(delay);
        }
    }

    private static Result wake(RemoteDatabase database, String query) throws SQLException {
        long began = System.nanoTime();
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.execute(query);
            return timed(database, began, began);
        }
    }

    private static Result afterWake(RemoteDatabase database, String query) throws SQLException {
        long began = System.nanoTime();
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("SELECT 1");
            long awake = System.nanoTime();
            statement.execute(query);
            return timed(database, began, awake);
        }
    }

    private Result selectOnly(RemoteDatabase database) throws IOException {
        long began = System.nanoTime();
        long beganMicros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
        PgBench.Result run = database.pgbench().run(CLIENTS, load, List.of("--select-only"));
        List<Long> perSecond = LongStream.range(0, load.toSeconds())
                .mapToObj(second -> run.ends().stream()
                        .filter(end -> (end - beganMicros) / 1_000_000 == second)
                        .count())
                .toList();
        return new Result(run.tps(), began, database.requests(began, System.nanoTime()), perSecond);
    }

    private static Result crash(RemoteDatabase database) throws InterruptedException {
        DemoStatus before = DemoStatus.of(database.dev());
        long postmaster = PostgresProcesses.postmaster(database.dev().data(), before.id());
        long began = System.nanoTime();
        ProcessHandle.of(postmaster).orElseThrow().destroyForcibly();
        Healing.heal(
                database.dev(),
                "UPDATE pgbench_branches SET bbalance = (" + Healing.laterGeneration(before.generation())
                        + ") WHERE bid = 1");
        return timed(database, began, began);
    }

    /** The time since {@code timedFrom}, and the requests since {@code began}. */
    private static Result timed(RemoteDatabase database, long began, long timedFrom) {
        long now = System.nanoTime();
        return new Result((now - timedFrom) / 1e6, began, database.requests(began, now), List.of());
    }
}
