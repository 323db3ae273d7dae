package io.spg99.compute.pace;

import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/**
 * The file through which the library {@code spg99_limits} learns the rates of a {@link WritePace}, and reports back. It
 * has the five 64-bit integers of that library's {@code struct pace}, in the machine's byte order. All methods block
 * briefly.
 */
public final class PaceFile {

    public static final String NAME = "spg99_pace";

    /** A rate ends by itself, because the samples that renew it can hang on object storage. */
    private static final Duration LIFETIME = Duration.ofSeconds(5);

    private static final int RATES_LENGTH = 3 * Long.BYTES;
    private static final int REPORT_LENGTH = 2 * Long.BYTES;

    /**
     * The figures that the server reports.
     *
     * @param waited the time that its sessions have waited since its start
     * @param walEnd zero until it has written WAL
     */
    record Report(Duration waited, Lsn walEnd) {}

    private PaceFile() {}

    /** Call it before the server starts. */
    public static void create(Path pgdata, OsUser user) throws IOException {
        user.writePrivate(pgdata.resolve(NAME), new byte[RATES_LENGTH + REPORT_LENGTH]);
    }

    static Report read(Path pgdata) throws IOException {
        try (FileChannel file =
                FileChannel.open(pgdata.resolve(NAME), StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)) {
            ByteBuffer report = allocate(REPORT_LENGTH);
            file.read(report, RATES_LENGTH);
            return new Report(Duration.ofNanos(report.getLong(0)), new Lsn(report.getLong(Long.BYTES)));
        }
    }

    static void setRates(Path pgdata, long forLarge, long forSmall) throws IOException {
        try (FileChannel file =
                FileChannel.open(pgdata.resolve(NAME), StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
            // On Linux, System.nanoTime is CLOCK_MONOTONIC, which the library reads.
            long until = System.nanoTime() + LIFETIME.toNanos();
            file.write(
                    allocate(RATES_LENGTH)
                            .putLong(forLarge)
                            .putLong(forSmall)
                            .putLong(until)
                            .flip(),
                    0);
        }
    }

    private static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
    }
}
