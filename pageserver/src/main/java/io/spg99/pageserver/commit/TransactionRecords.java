package io.spg99.pageserver.commit;

import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.record.WalRecordWalker;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes the records that end transactions, and the logical messages of {@code spg99_notable}. It keeps only the first
 * bytes of a record, because a commit record can have any length. A record that it cannot decode counts as
 * one of another kind.
 *
 * <p>Layout in PostgreSQL 17 and 18 (xlogrecord.h, xact.h, message.h; little endian):
 *
 * <pre>
 * data     [253, origin u16] [252, top-level xid u32] (255, length u8 | 254, length u32), main data
 * commit,  time i64 (microseconds since 2000) [xinfo u32, if info has 0x80] lists of any length
 * abort    [xid of the prepared transaction u32] [its name, with wal_level = logical] [origin, 16 bytes]
 * message  database u32, transactional u8, pad 3, prefix size u64, message size u64, prefix with NUL, message
 * </pre>
 */
final class TransactionRecords implements WalRecordWalker.Listener {

    /** What the records say, in their order. */
    interface Events {

        /** @param xid {@link #NO_XID} if the record does not tell which transaction it commits */
        void committed(int xid, Instant time, Lsn begin);

        default void aborted(int xid) {}

        default void prepared(int xid) {}

        /** A transaction has written a {@link NotableMessage}, or something with its prefix. */
        default void noted(int xid, String message) {}

        /** The server has stopped or recovered, which ends every transaction that is not prepared. */
        default void restarted() {}

        /** A checkpoint record, at which a snapshot can end. */
        default void checkpointed() {}

        /** A record of another kind than those which a server writes without any work. */
        default void changed() {}

        /** A record that removes or shortens files. */
        default void freedSpace() {}

        /** Follows each record of any kind. */
        void passed(Lsn begin, Lsn end);
    }

    static final int NO_XID = 0;

    private static final Logger LOG = LoggerFactory.getLogger(TransactionRecords.class);

    private static final int RECORD_HEADER = 24;

    private static final int RM_XLOG = 0;
    private static final int XLOG_CHECKPOINT_SHUTDOWN = 0x00;
    private static final int XLOG_CHECKPOINT_ONLINE = 0x10;
    private static final int XLOG_END_OF_RECOVERY = 0x90;

    private static final int RM_XACT = 1;
    private static final int XACT_OPERATION = 0x70;
    private static final int XACT_COMMIT = 0x00;
    private static final int XACT_PREPARE = 0x10;
    private static final int XACT_ABORT = 0x20;
    private static final int XACT_COMMIT_PREPARED = 0x30;
    private static final int XACT_ABORT_PREPARED = 0x40;
    private static final int XACT_HAS_INFO = 0x80;

    /** The length of the main data, the time, xinfo and the xid. */
    private static final int SHORTEST_PREPARED = 18;

    private static final int XINFO_HAS_FILES = 1 << 2;

    private static final int RM_STORAGE = 2;
    private static final int STORAGE_TRUNCATE = 0x20;

    private static final int RM_DATABASE = 4;
    private static final int DATABASE_DROP = 0x20;

    private static final int RM_STANDBY = 8;
    private static final int RM_LOGICAL_MESSAGE = 21;

    private static final int ID_DATA_SHORT = 255;
    private static final int ID_DATA_LONG = 254;
    private static final int ID_ORIGIN = 253;
    private static final int ID_TOP_LEVEL_XID = 252;

    /** More than everything that precedes a commit's lists, or a message's text. */
    private static final int FIXED_BYTES = 64;

    private static final Instant POSTGRES_EPOCH = Instant.parse("2000-01-01T00:00:00Z");

    private static final ByteBuffer PREFIX = ByteBuffer.wrap(
                    (NotableMessage.PREFIX + '\0').getBytes(StandardCharsets.US_ASCII))
            .asReadOnlyBuffer();

    private final PostgresMajor major;
    private final Events events;
    private final byte[] head = new byte[FIXED_BYTES + NotableMessage.MOST_BYTES];

    /** The header has the xid of the session that ends a prepared transaction, which normally has none. */
    private PreparedXid prepared;

    /** @param major matters only for the xids of prepared transactions */
    TransactionRecords(PostgresMajor major, Events events) {
        this.major = major;
        this.prepared = new PreparedXid(major);
        this.events = events;
    }

    @Override
    public void data(ByteBuffer header, int offset, ByteBuffer part) {
        int manager = manager(header);
        if (manager == RM_XACT || manager == RM_LOGICAL_MESSAGE) {
            if (offset < head.length) {
                part.get(part.position(), head, offset, Math.min(part.remaining(), head.length - offset));
            }
        }
        if (manager == RM_XACT && endsPrepared(header.get(16)) && dataLength(header) >= SHORTEST_PREPARED) {
            prepared.accept(offset - mainData(header).position() - Long.BYTES, part);
        }
    }

    private static boolean endsPrepared(int info) {
        int operation = info & XACT_OPERATION;
        return (info & XACT_HAS_INFO) != 0 && (operation == XACT_COMMIT_PREPARED || operation == XACT_ABORT_PREPARED);
    }

    @Override
    public void complete(ByteBuffer header, Lsn begin, Lsn end) {
        int info = header.get(16) & 0xF0;
        try {
            switch (manager(header)) {
                case RM_XLOG -> server(info);
                case RM_XACT -> transaction(header, info, begin);
                case RM_LOGICAL_MESSAGE -> message(header);
                default -> {}
            }
            if (freesSpace(header, info)) {
                events.freedSpace();
            }
        } catch (RuntimeException e) {
            // Redo decides whether the record is valid. Snapshots must go on without what it says about commits.
            LOG.warn("skipping a WAL record that cannot be decoded: lsn={} reason={}", begin, e.toString());
        }
        if (manager(header) == RM_XACT) {
            prepared = new PreparedXid(major);
        }
        if (manager(header) != RM_XLOG && manager(header) != RM_STANDBY) {
            events.changed();
        }
        events.passed(begin, end);
    }

    /** An ordinary abort removes only files that its own transaction has created. */
    private boolean freesSpace(ByteBuffer header, int info) {
        return switch (manager(header)) {
            case RM_STORAGE -> info == STORAGE_TRUNCATE;
            case RM_DATABASE -> info == DATABASE_DROP;
            case RM_XACT -> (info == (XACT_COMMIT | XACT_HAS_INFO) || endsPrepared(info)) && listsFiles(header);
            default -> false;
        };
    }

    private boolean listsFiles(ByteBuffer header) {
        ByteBuffer data = mainData(header);
        return (data.getInt(data.position() + Long.BYTES) & XINFO_HAS_FILES) != 0;
    }

    private void server(int info) {
        if (info == XLOG_CHECKPOINT_SHUTDOWN || info == XLOG_END_OF_RECOVERY) {
            events.restarted();
        }
        if (info == XLOG_CHECKPOINT_SHUTDOWN || info == XLOG_CHECKPOINT_ONLINE) {
            events.checkpointed();
        }
    }

    private void transaction(ByteBuffer header, int info, Lsn begin) {
        switch (info & XACT_OPERATION) {
            case XACT_COMMIT -> events.committed(xid(header), time(mainData(header)), begin);
            case XACT_COMMIT_PREPARED -> events.committed(prepared.xid(), time(mainData(header)), begin);
            case XACT_ABORT -> events.aborted(xid(header));
            case XACT_ABORT_PREPARED -> events.aborted(prepared.xid());
            case XACT_PREPARE -> events.prepared(xid(header));
            default -> {}
        }
    }

    private static Instant time(ByteBuffer data) {
        return POSTGRES_EPOCH.plus(data.getLong(), ChronoUnit.MICROS);
    }

    private void message(ByteBuffer header) {
        ByteBuffer data = mainData(header);
        data.getInt();
        boolean transactional = (data.getInt() & 0xFF) != 0;
        long prefixSize = data.getLong();
        long size = data.getLong();
        if (transactional
                && xid(header) != NO_XID
                && prefixSize == PREFIX.remaining()
                && size >= 0
                && size <= NotableMessage.MOST_BYTES
                && prefixSize + size == data.remaining()
                && data.slice(data.position(), PREFIX.remaining()).equals(PREFIX)) {
            int text = data.position() + PREFIX.remaining();
            events.noted(xid(header), new String(head, text, (int) size, StandardCharsets.UTF_8));
        }
    }

    /** Returns as much of the main data as {@link #head} has, or an empty buffer if the record refers to blocks. */
    private ByteBuffer mainData(ByteBuffer header) {
        ByteBuffer data = ByteBuffer.wrap(head, 0, Math.min(head.length, dataLength(header)))
                .order(ByteOrder.LITTLE_ENDIAN);
        int id = Byte.toUnsignedInt(data.get());
        if (id == ID_ORIGIN) {
            data.getShort();
            id = Byte.toUnsignedInt(data.get());
        }
        if (id == ID_TOP_LEVEL_XID) {
            data.getInt();
            id = Byte.toUnsignedInt(data.get());
        }
        switch (id) {
            case ID_DATA_SHORT -> data.get();
            case ID_DATA_LONG -> data.getInt();
            default -> data.limit(data.position());
        }
        return data;
    }

    private static int dataLength(ByteBuffer header) {
        return header.getInt(0) - RECORD_HEADER;
    }

    private static int xid(ByteBuffer header) {
        return header.getInt(4);
    }

    private static int manager(ByteBuffer header) {
        return Byte.toUnsignedInt(header.get(17));
    }
}
