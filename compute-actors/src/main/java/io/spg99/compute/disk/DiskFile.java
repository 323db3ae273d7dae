package io.spg99.compute.disk;

import io.spg99.postgres.OsUser;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/**
 * The file through which the library {@code spg99_limits} learns how much of the disk its server may take, and reports
 * back. It has the ten 64-bit integers of that library's {@code struct disk}, in the machine's byte order. All methods
 * block briefly.
 */
final class DiskFile {

    static final String NAME = "spg99_disk";

    private static final int RULE_LENGTH = 6 * Long.BYTES;
    private static final int REPORT_LENGTH = 4 * Long.BYTES;

    /**
     * The rule that the agent gives to the server.
     *
     * @param floor the free bytes that statements must leave, until the server has written {@code creditEnd} bytes
     * @param highestFloor applies after that
     * @param patience how long statements wait for room before they fail
     * @param snapshotEnd the WAL after it raises the floor, by at most {@code mostForWal} bytes
     */
    record Rule(long floor, long creditEnd, long highestFloor, Duration patience, long snapshotEnd, long mostForWal) {
        static final Rule NONE = new Rule(0, 0, 0, Duration.ZERO, 0, 0);
    }

    /**
     * The figures that the server reports.
     *
     * @param written the bytes since its start that may have made its files grow
     * @param shortAtNanos when a statement last lacked room, as {@link System#nanoTime} counts on Linux; or zero
     * @param walStart the end of its WAL when it first wrote some; or zero
     */
    record Report(long written, long shortAtNanos, long walStart, long walEnd) {
        static final Report NONE = new Report(0, 0, 0, 0);
    }

    private DiskFile() {}

    static void create(Path pgdata, Rule rule, OsUser user) throws IOException {
        user.writePrivate(pgdata.resolve(NAME), encode(rule).array());
    }

    static void write(Path pgdata, Rule rule) throws IOException {
        try (FileChannel file =
                FileChannel.open(pgdata.resolve(NAME), StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
            file.write(encode(rule).flip(), 0);
        }
    }

    static Report read(Path pgdata) throws IOException {
        try (FileChannel file =
                FileChannel.open(pgdata.resolve(NAME), StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS)) {
            ByteBuffer report = ByteBuffer.allocate(REPORT_LENGTH).order(ByteOrder.nativeOrder());
            if (file.read(report, RULE_LENGTH) < REPORT_LENGTH) {
                throw new EOFException("the file is still being created: directory=" + pgdata);
            }
            report.flip();
            return new Report(report.getLong(), report.getLong(), report.getLong(), report.getLong());
        }
    }

    private static ByteBuffer encode(Rule rule) {
        return ByteBuffer.allocate(RULE_LENGTH + REPORT_LENGTH)
                .order(ByteOrder.nativeOrder())
                .putLong(rule.floor())
                .putLong(rule.creditEnd())
                .putLong(rule.highestFloor())
                .putLong(rule.patience().toNanos())
                .putLong(rule.snapshotEnd())
                .putLong(rule.mostForWal());
    }
}
