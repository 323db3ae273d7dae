package io.spg99.pageserver.commit;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.record.FakeWal;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;

/** Adds the records of transactions to fake WAL. Times are seconds since PostgreSQL's epoch. */
final class FakeCommits {

    final FakeWal wal;

    FakeCommits(FakeWal wal) {
        this.wal = wal;
    }

    static Instant time(long second) {
        return Instant.parse("2000-01-01T00:00:00Z").plusSeconds(second);
    }

    static String message(String kind, String name, String rows) {
        return String.join("\0", "1", "app", "0", kind, "table", name, rows, "");
    }

    /** Returns where the commit record begins. */
    Lsn commit(int xid, long second) {
        return add(1, 0x00, xid, buffer(8).putLong(second * 1_000_000));
    }

    /** The record ends with the transaction's name, as with {@code wal_level = logical}. */
    Lsn commitPrepared(int xid, long second, int listBytes) {
        int subtransactions = listBytes / Integer.BYTES;
        int xidAt = 16 + subtransactions * Integer.BYTES;
        ByteBuffer data = buffer(xidAt + 6)
                .putLong(second * 1_000_000)
                .putInt(1 << 1 | 1 << 4 | 1 << 7)
                .putInt(subtransactions);
        return add(1, 0xB0, 0, data.position(xidAt).putInt(xid).put((byte) 'x'));
    }

    void prepare(int xid) {
        add(1, 0x10, xid, buffer(72));
    }

    void note(int xid, String message) {
        note(xid, message.getBytes(StandardCharsets.UTF_8));
    }

    void note(int xid, byte[] message) {
        byte[] prefix = "spg99_notable\0".getBytes(StandardCharsets.US_ASCII);
        ByteBuffer data = buffer(24 + prefix.length + message.length).putInt(5).putInt(1);
        add(
                21,
                0,
                xid,
                data.putLong(prefix.length).putLong(message.length).put(prefix).put(message));
    }

    /** Commits a transaction that drops a table. */
    Lsn drop(String name, long second) {
        note(9, message("drop", name, ""));
        return commit(9, second);
    }

    private Lsn add(int manager, int info, int xid, ByteBuffer main) {
        int length = main.capacity();
        byte[] data = new byte[(length < 256 ? 2 : 5) + length];
        ByteBuffer out = ByteBuffer.wrap(data).order(ByteOrder.LITTLE_ENDIAN);
        if (length < 256) {
            out.put((byte) 255).put((byte) length);
        } else {
            out.put((byte) 254).putInt(length);
        }
        out.put(main.clear());
        wal.record(manager, info, xid, data);
        return wal.previous();
    }

    private static ByteBuffer buffer(int length) {
        return ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    }
}
