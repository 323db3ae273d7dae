package io.spg99.safekeeper.serve;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.ServerMessages;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes the server's messages that are specific to replication. {@link ServerMessages} encodes the others. */
final class WalServerMessages {

    /** 'd', length, 'w', start, end and clock. */
    static final int WAL_HEADER = 1 + 4 + 1 + 8 + 8 + 8;

    private static final long POSTGRES_EPOCH_SECONDS =
            Instant.parse("2000-01-01T00:00:00Z").getEpochSecond();

    /** A column in the result of a replication command, which has only text and int8 columns. */
    record Column(String name, boolean isInt8) {

        static Column text(String name) {
            return new Column(name, false);
        }

        static Column int8(String name) {
            return new Column(name, true);
        }
    }

    private WalServerMessages() {}

    /** The result of a replication command: one row, in text form. */
    static void row(ByteBuf out, List<Column> columns, List<@Nullable String> values) {
        BitSet numeric = new BitSet();
        for (int i = 0; i < columns.size(); i++) {
            numeric.set(i, columns.get(i).isInt8());
        }
        ServerMessages.rowDescription(out, columns.stream().map(Column::name).toList(), numeric, new BitSet());
        ServerMessages.textRow(out, values);
    }

    static ByteBuf copyBoth(ByteBufAllocator allocator) {
        return allocator.buffer(8).writeByte('W').writeInt(7).writeByte(0).writeShort(0);
    }

    static ByteBuf copyDone(ByteBufAllocator allocator) {
        ByteBuf out = allocator.buffer(Protocol.HEADER_BYTES);
        ServerMessages.bare(out, Protocol.COPY_DONE);
        return out;
    }

    /** The head of a message with {@code length} bytes of WAL, which follow it in the same buffer. */
    static void walHeader(ByteBuf out, Lsn start, Lsn end, int length) {
        out.setByte(0, Protocol.COPY_DATA);
        out.setInt(1, WAL_HEADER - 1 + length);
        out.setByte(5, 'w');
        out.setLong(6, start.value());
        out.setLong(14, end.value());
        out.setLong(22, clock());
    }

    static ByteBuf keepalive(ByteBufAllocator allocator, Lsn end) {
        return allocator
                .buffer(23)
                .writeByte(Protocol.COPY_DATA)
                .writeInt(22)
                .writeByte('k')
                .writeLong(end.value())
                .writeLong(clock())
                .writeByte(0);
    }

    /** Microseconds since PostgreSQL's epoch; informative only. */
    private static long clock() {
        Instant now = Instant.now();
        return (now.getEpochSecond() - POSTGRES_EPOCH_SECONDS) * 1_000_000 + now.getNano() / 1000;
    }
}
