package io.spg99.compute.server;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.spg99.postgres.OsUser;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The histogram of the duration of commits, which the library {@code spg99_latency} fills in all servers of a node.
 *
 * <p>They share it through a file of 64-bit integers in the machine's byte order: the sum of all durations, and then
 * the upper bound and the count of each bucket. Times are in nanoseconds. Each start of the node creates a new file.
 */
public final class CommitLatency {

    static final String LIBRARY = "spg99_latency";

    private static final double NANOS_PER_SECOND = 1e9;

    /** The upper bounds of the buckets, in seconds. */
    private static final double[] BOUNDS = {
        0.0005, 0.001, 0.002, 0.003, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, Double.POSITIVE_INFINITY
    };

    private CommitLatency() {}

    /**
     * Creates the file and offers it as a metric. Call it before the node's first server starts. Blocks.
     *
     * @param run the node's run directory
     */
    public static void measure(Path run, OsUser user, PrometheusMeterRegistry meters) throws IOException {
        ByteBuffer empty =
                ByteBuffer.allocate(Long.BYTES * (1 + 2 * BOUNDS.length)).order(ByteOrder.nativeOrder());
        empty.putLong(0);
        for (double bound : BOUNDS) {
            empty.putLong(Math.round(bound * NANOS_PER_SECOND)).putLong(0);
        }
        Path file = new RunDirectory(run, user).commitLatency();
        Files.deleteIfExists(file);
        user.writePrivate(file, empty.array());
        try (FileChannel channel = FileChannel.open(file)) {
            LongBuffer shared = channel.map(FileChannel.MapMode.READ_ONLY, 0, empty.capacity())
                    .order(ByteOrder.nativeOrder())
                    .asLongBuffer();
            // A Micrometer timer cannot take counts that other processes have made.
            Collector collector = () -> read(shared);
            meters.getPrometheusRegistry().register(collector);
        }
    }

    private static HistogramSnapshot read(LongBuffer shared) {
        long[] counts = new long[BOUNDS.length];
        for (int bucket = 0; bucket < counts.length; bucket++) {
            counts[bucket] = shared.get(2 + 2 * bucket);
        }
        return HistogramSnapshot.builder()
                .name("spg99_commit_latency_seconds")
                .help("time from the commit record until two Safekeepers have it and the transaction is visible")
                .dataPoint(HistogramDataPointSnapshot.builder()
                        .classicHistogramBuckets(ClassicHistogramBuckets.of(BOUNDS, counts))
                        .sum(shared.get(0) / NANOS_PER_SECOND)
                        .build())
                .build();
    }
}
