package io.spg99.compute.limit;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.postgres.OsUser;
import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Counts what the limits have done in all servers of a node. The servers add to a file of three 64-bit integers in the
 * machine's byte order: refused writes, and the nanoseconds of waiting for the WAL rate and for snapshots. Two more integers tell
 * the servers which of them have committed lately. Each start of
 * the node creates a new file.
 */
public final class LimitCounters {

    /** Servers find it relative to their data directory. */
    public static final String FILE = ".limit-counters";

    private static final int BYTES = 5 * Long.BYTES;
    private static final double NANOS_PER_SECOND = 1e9;

    private LimitCounters() {}

    /**
     * Creates the file and offers it as metrics. Call it before the node's first server starts. Blocks.
     *
     * @param run the node's run directory, which must exist
     */
    public static void measure(Path run, OsUser user, MeterRegistry meters) throws IOException {
        Path file = run.resolve(FILE);
        Files.deleteIfExists(file);
        user.writePrivate(file, new byte[BYTES]);
        try (FileChannel channel = FileChannel.open(file)) {
            LongBuffer shared = channel.map(FileChannel.MapMode.READ_ONLY, 0, BYTES)
                    .order(ByteOrder.nativeOrder())
                    .asLongBuffer();
            // A counter refers only weakly to its object, so the functions hold the buffer themselves.
            FunctionCounter.builder("spg99.storage.limit.refusals", shared, _ -> shared.get(0))
                    .description("writes that failed because their database had reached max_storage_bytes")
                    .register(meters);
            FunctionCounter.builder("spg99.wal.rate.wait.seconds", shared, _ -> shared.get(1) / NANOS_PER_SECOND)
                    .description("time that sessions have waited because of max_wal_rate")
                    .register(meters);
            FunctionCounter.builder("spg99.snapshot.lag.wait.seconds", shared, _ -> shared.get(2) / NANOS_PER_SECOND)
                    .description("time that transactions have waited because snapshots lagged behind")
                    .register(meters);
        }
    }
}
