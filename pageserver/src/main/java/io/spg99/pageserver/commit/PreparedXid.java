package io.spg99.pageserver.commit;

import io.spg99.postgres.PostgresMajor;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * Finds the xid in one record that ends a prepared transaction, while its parts pass by. Lists of any length precede
 * the xid. With {@code wal_level = logical} the transaction's name follows it, so it cannot be found from the end.
 */
final class PreparedXid {

    /** A field that is present if xinfo has {@code flag}: a number of 32 bits, and so many elements. */
    private record Field(int flag, ToIntFunction<PostgresMajor> elementBytes) {
        Field(int flag, int elementBytes) {
            this(flag, any -> elementBytes);
        }
    }

    /** The fields after xinfo (xact.h). */
    private static final List<Field> FIELDS = List.of(
            new Field(1, 0), // the database
            new Field(1, 0), // its tablespace
            new Field(1 << 1, 4), // subtransactions
            new Field(1 << 2, 12), // dropped relations
            new Field(1 << 8, PostgresMajor::droppedStatisticsBytes), // dropped statistics
            new Field(1 << 3, 16), // cache invalidations
            new Field(1 << 4, 0)); // the xid

    private static final int XINFO = -1;

    private final PostgresMajor major;

    /** The index of the field that is being read. */
    private int field = XINFO;

    /** Where that field begins, counted from xinfo. */
    private long begin;

    private int bytesRead;
    private int number;
    private int xinfo;
    private int xid = TransactionRecords.NO_XID;

    PreparedXid(PostgresMajor major) {
        this.major = major;
    }

    /** @param offset where the part begins, counted from xinfo */
    void accept(int offset, ByteBuffer part) {
        while (field < FIELDS.size() && begin + bytesRead - offset < part.remaining()) {
            byte next = part.get(part.position() + (int) (begin + bytesRead - offset));
            number = number >>> 8 | next << 24;
            if (++bytesRead == Integer.BYTES) {
                endField();
            }
        }
    }

    private void endField() {
        if (field == XINFO) {
            xinfo = number;
        } else if (field == FIELDS.size() - 1) {
            xid = number;
        } else {
            begin += Integer.toUnsignedLong(number)
                    * FIELDS.get(field).elementBytes().applyAsInt(major);
        }
        begin += Integer.BYTES;
        bytesRead = 0;
        do {
            field++;
        } while (field < FIELDS.size() && (xinfo & FIELDS.get(field).flag()) == 0);
    }

    /** Returns {@link TransactionRecords#NO_XID} if the record has no xid. */
    int xid() {
        return xid;
    }
}
