package io.spg99.compute.cpu;

import io.spg99.postgres.OsUser;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/**
 * The file through which the library {@code spg99_cpu} learns a server's limit, and reports back. It has the five 64-bit
 * integers of that library's {@code struct cpu_file}, in the machine's byte order. All methods block briefly.
 */
public final class CpuFile implements Closeable {

    /** The name of both the library and the file. */
    public static final String NAME = "spg99_cpu";

    /** A limit ends by itself, because the thread that renews it can hang on a disk. */
    private static final Duration LIFETIME = Duration.ofSeconds(3);

    private static final int LIMIT_LENGTH = 2 * Long.BYTES;
    private static final int REPORT_LENGTH = 3 * Long.BYTES;

    /**
     * What the tenant's sessions have done since the server's start, in nanoseconds.
     *
     * @param used     their CPU time, and an estimate of what their WAL has cost the platform
     * @param activeAt changes when they end transactions
     */
    record Report(long used, long waited, long activeAt) {
        static final Report NONE = new Report(0, 0, 0);
    }

    private final FileChannel channel;

    CpuFile(Path pgdata) throws IOException {
        this.channel = FileChannel.open(
                pgdata.resolve(NAME), StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
    }

    /** Call it before the server starts. */
    public static void create(Path pgdata, OsUser user) throws IOException {
        user.writePrivate(pgdata.resolve(NAME), new byte[LIMIT_LENGTH + REPORT_LENGTH]);
    }

    Report read() throws IOException {
        ByteBuffer report = allocate(REPORT_LENGTH);
        channel.read(report, LIMIT_LENGTH);
        return new Report(report.getLong(0), report.getLong(Long.BYTES), report.getLong(2 * Long.BYTES));
    }

    /** @param cpus zero lifts the limit */
    void setLimit(double cpus) throws IOException {
        // On Linux, System.nanoTime is CLOCK_MONOTONIC, which the library reads.
        long until = System.nanoTime() + LIFETIME.toNanos();
        channel.write(
                allocate(LIMIT_LENGTH)
                        .putLong(Math.round(cpus * 1e6))
                        .putLong(until)
                        .flip(),
                0);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    private static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
    }
}
