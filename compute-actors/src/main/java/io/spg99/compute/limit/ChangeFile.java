package io.spg99.compute.limit;

import io.spg99.postgres.OsUser;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * What the library {@code spg99_limits} reports about the tenant's changes since the server's start. Its file has the five
 * 64-bit integers of that library's {@code struct changes}, in the machine's byte order.
 *
 * @param database the OID of the tenant's database; zero before the tenant's first session
 * @param lastNanos when the last change has ended, as {@link System#nanoTime} counts on Linux; or zero
 * @param unfinished the transactions whose change may be durable, but is not in {@code lastNanos} yet
 * @param refusals the writes that the storage limit has refused
 */
public record ChangeFile(int database, long lastNanos, long unfinished, long refusals) {

    private static final String NAME = "spg99_changes";
    private static final int LENGTH = 5 * Long.BYTES;

    /** Call it before the server starts. Blocks briefly. */
    public static void create(Path pgdata, OsUser user) throws IOException {
        user.writePrivate(pgdata.resolve(NAME), new byte[LENGTH]);
    }

    /**
     * Blocks briefly.
     *
     * @throws IOException also if the server does not use the file, whose zeros would then hide its changes
     */
    public static ChangeFile read(Path pgdata) throws IOException {
        try (FileChannel file =
                FileChannel.open(pgdata.resolve(NAME), StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)) {
            ByteBuffer report = ByteBuffer.allocate(LENGTH).order(ByteOrder.nativeOrder());
            if (file.read(report, 0) < LENGTH || report.flip().getLong() == 0) {
                throw new IOException("the server does not report its changes: directory=" + pgdata);
            }
            return new ChangeFile((int) report.getLong(), report.getLong(), report.getLong(), report.getLong());
        }
    }
}
