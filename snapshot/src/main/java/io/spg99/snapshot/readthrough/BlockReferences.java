package io.spg99.snapshot.readthrough;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * Reads which blocks a WAL record names. Layout (xlogrecord.h of PostgreSQL 17 and 18; little endian, not aligned),
 * after the 24 bytes of the record's header:
 *
 * <pre>
 * block   id u8 (0 to 32), fork and flags u8, length of its data u16;
 *         with 0x10 an image: length u16, offset u16, info u8, and if info has 0x01 and one of 0x1c: u16;
 *         without 0x80: tablespace u32, database u32, relfilenumber u32, else those of the block before; block u32
 * then    other headers with ids above 32, the images and the data of the blocks, and the main data
 * </pre>
 */
public final class BlockReferences {

    public static final int RECORD_HEADER = 24;

    private static final int LAST_BLOCK_ID = 32;
    private static final int FORK = 0x0F;
    private static final int HAS_IMAGE = 0x10;
    private static final int WILL_INIT = 0x40;
    private static final int SAME_RELATION = 0x80;
    private static final int IMAGE_HAS_HOLE = 0x01;
    private static final int IMAGE_APPLIED = 0x02;
    private static final int IMAGE_COMPRESSED = 0x1C;

    /** Receives the blocks of a record in their order. */
    @FunctionalInterface
    public interface Visitor {
        /** @param given the record brings the block whole or makes it anew, so redo does not read it */
        void visit(int tablespace, int database, int relation, int fork, int block, boolean given);
    }

    private BlockReferences() {}

    /**
     * Visits the blocks of one record.
     *
     * @param body   begins after the record's header, and has at least the headers of its blocks
     * @param length of the whole record without its header
     * @throws BufferUnderflowException if the record is malformed
     */
    public static void read(ByteBuffer body, int length, Visitor visitor) {
        // In a record without main data, only the lengths show where the headers end.
        int end = body.position() + length;
        int tablespace = 0;
        int database = 0;
        int relation = 0;
        while (body.position() < end && Byte.toUnsignedInt(body.get()) <= LAST_BLOCK_ID) {
            int flags = body.get();
            end -= Short.toUnsignedInt(body.getShort());
            boolean given = (flags & WILL_INIT) != 0;
            if ((flags & HAS_IMAGE) != 0) {
                end -= Short.toUnsignedInt(body.getShort());
                body.getShort();
                int info = body.get();
                given |= (info & IMAGE_APPLIED) != 0;
                if ((info & IMAGE_HAS_HOLE) != 0 && (info & IMAGE_COMPRESSED) != 0) {
                    body.getShort();
                }
            }
            if ((flags & SAME_RELATION) == 0) {
                tablespace = body.getInt();
                database = body.getInt();
                relation = body.getInt();
            }
            visitor.visit(tablespace, database, relation, flags & FORK, body.getInt(), given);
        }
    }
}
