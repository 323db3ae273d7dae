package io.spg99.compute.generation;

import io.spg99.storage.postgres.OsUser;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/**
 * The file through which the library {@code spg99_limits} learns the rate of a {@link WritePace}. It has three 64-bit
 * integers in the machine's byte order: the rate, when the rate ends, and the nanoseconds that sessions have waited.
 * All methods block briefly.
 */
final class PaceFile {

    static final String NAME = "spg99_pace";

    /** A rate ends by itself, because the samples that renew it can hang on object storage. */
    private static final Duration LIFETIME = Duration.ofSeconds(5);

    private static final int WAITED = 2 * Long.BYTES;

    private PaceFile() {}

    /** Call it before the server starts. */
    static void create(Path pgdata, OsUser user) throws IOException {
        user.writePrivate(pgdata.resolve(NAME), new byte[WAITED + Long.BYTES]);
    }

    /** Sets the rate, and returns how long the server's sessions have waited since its start. */
    static Duration update(Path pgdata, long rate) throws IOException {
        try (FileChannel file = FileChannel.open(
                pgdata.resolve(NAME), StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
            // On Linux, System.nanoTime is CLOCK_MONOTONIC, which the library reads.
            long until = System.nanoTime() + LIFETIME.toNanos();
            file.write(allocate(WAITED).putLong(rate).putLong(until).flip(), 0);
            ByteBuffer waited = allocate(Long.BYTES);
            file.read(waited, WAITED);
            return Duration.ofNanos(waited.getLong(0));
        }
    }

    private static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
    }
}
