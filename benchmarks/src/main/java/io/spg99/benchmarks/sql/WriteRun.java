package io.spg99.benchmarks.sql;

import io.spg99.benchmarks.measure.DiskUsage;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.catalog.sql.Queries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;

/**
 * One load of {@link WritesBench} on one side. Only that side's servers may be running, because the CPU time is that of
 * all processes which this JVM has started.
 *
 * @param directory takes pgbench's script
 */
record WriteRun(WriteLoad load, int clients, Duration duration, Path directory) {

    private static final long MICROS_PER_SECOND = 1_000_000;

    /** Servers count as idle if they use less than this share of a core for {@link #IDLE_SECONDS}. */
    private static final double IDLE_CORES = 0.15;

    private static final int IDLE_SECONDS = 3;

    private static final ProcessorTime.Group SERVERS =
            () -> ProcessHandle.current().descendants().map(ProcessHandle::pid).toList();

    /** @param objects the directory that serves as the bucket, or empty for a stock server */
    record Side(PgBench pgbench, Callable<Connection> connect, Optional<Path> objects) {}

    /**
     * @param rate     rows a second
     * @param slowRate the rate that the slowest twentieth of the seconds does not exceed
     * @param stored   the growth of the bucket in bytes
     * @param freed    the bytes of that which the thinning of old snapshots deletes
     */
    record Figures(
            double rate,
            double slowRate,
            double cpuMicrosPerRow,
            long wal,
            long checkpoints,
            OptionalLong stored,
            long freed) {

        Figures withFreed(long bytes) {
            return new Figures(rate, slowRate, cpuMicrosPerRow, wal, checkpoints, stored, bytes);
        }
    }

    private record Counters(long cpuNanos, long wal, long checkpoints, long stored) {}

    Figures measure(Side side) throws Exception {
        try (Connection connection = side.connect().call();
                Statement statement = connection.createStatement()) {
            statement.execute(load.setup());
        }
        Path script = Files.writeString(directory.resolve("transaction.sql"), load.transaction());
        Counters before = whenIdle(side);
        // These two lines let a script start and stop a profiler.
        System.out.println("# begin " + side.pgbench().name());
        List<String> options = List.of("--protocol=prepared", "--jobs=" + clients, "--file=" + script);
        PgBench.Result result = side.pgbench().run(clients, duration, options);
        System.out.println("# end " + side.pgbench().name());
        Counters after = whenIdle(side);
        long transactions = result.ends().size();
        requireRows(side, load.rowsAfter(transactions));
        return new Figures(
                result.tps() * WriteLoad.BATCH,
                slowestTwentieth(result.ends()) * WriteLoad.BATCH,
                (after.cpuNanos() - before.cpuNanos()) / 1e3 / (transactions * WriteLoad.BATCH),
                after.wal() - before.wal(),
                after.checkpoints() - before.checkpoints(),
                side.objects().isPresent() ? OptionalLong.of(after.stored() - before.stored()) : OptionalLong.empty(),
                0);
    }

    /**
     * Returns the transactions of the second at the fifth percentile. A second without any counts too, but an
     * incomplete last one does not.
     *
     * @param ends of transactions, in microseconds, sorted
     */
    static int slowestTwentieth(List<Long> ends) {
        long first = ends.getFirst();
        int[] counts = new int[Math.toIntExact(Math.max(1, (ends.getLast() - first) / MICROS_PER_SECOND))];
        for (long end : ends) {
            long second = (end - first) / MICROS_PER_SECOND;
            if (second < counts.length) {
                counts[(int) second]++;
            }
        }
        Arrays.sort(counts);
        return counts[counts.length / 20];
    }

    /** The snapshots and the replay that follow a load belong to its cost. They get as long as the load had. */
    private Counters whenIdle(Side side) throws Exception {
        long deadline = System.nanoTime() + duration.toNanos();
        boolean busy = true;
        while (busy && System.nanoTime() < deadline) {
            List<Double> used = ProcessorTime.cores(IDLE_SECONDS, List.of(() -> ProcessorTime.of(SERVERS)));
            busy = used.getFirst() >= IDLE_CORES;
        }
        long cpu = ProcessorTime.of(SERVERS);
        long stored = stored(side);
        try (Connection connection = side.connect().call()) {
            return Queries.one(
                    connection,
                    "SELECT pg_current_wal_lsn() - '0/0', num_timed + num_requested FROM pg_stat_checkpointer",
                    row -> new Counters(cpu, row.getLong(1), row.getLong(2), stored));
        }
    }

    private static long stored(Side side) throws IOException {
        return side.objects().isPresent() ? DiskUsage.bytes(side.objects().get()) : 0;
    }

    private static void requireRows(Side side, long expected) throws Exception {
        try (Connection connection = side.connect().call()) {
            long rows = Queries.one(connection, "SELECT count(*) FROM written", Queries.NUMBER);
            if (rows != expected) {
                throw new SQLException("the table has %d rows instead of %d".formatted(rows, expected));
            }
        }
    }
}
