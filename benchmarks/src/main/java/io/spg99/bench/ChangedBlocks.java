package io.spg99.bench;

import io.spg99.nodes.safekeeper.log.WalRecordWalker;
import io.spg99.storage.wal.Lsn;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashSet;
import java.util.Set;

/**
 * Counts the blocks that WAL changes. A block counts once in each {@link #RECORDS} records, so the count depends neither
 * on full-page images nor on how often a server makes checkpoints or snapshots. PostgreSQL's {@code xlogrecord.h} has
 * the layout.
 */
final class ChangedBlocks implements WalRecordWalker.Listener {

    private static final int RECORDS = 10_000;
    private static final int RECORD_HEADER = 24;

    /** The headers of all blocks of a record fit into this. */
    private static final int HEADERS = 1024;

    private static final int LAST_BLOCK_ID = 32;
    private static final int FORK = 0x0F;
    private static final int HAS_IMAGE = 0x10;
    private static final int SAME_RELATION = 0x80;
    private static final int IMAGE_HAS_HOLE = 0x01;
    private static final int IMAGE_COMPRESSED = 0x1C;

    private record Block(long databaseAndRelation, int fork, int number) {}

    private final ByteBuffer headers = ByteBuffer.allocate(HEADERS).order(ByteOrder.LITTLE_ENDIAN);
    private final Set<Block> seen = new HashSet<>();
    private long records;
    private long count;

    long count() {
        return count;
    }

    @Override
    public void data(ByteBuffer header, int offset, ByteBuffer part) {
        int length = Math.min(part.remaining(), headers.remaining());
        headers.put(headers.position(), part, part.position(), length).position(headers.position() + length);
    }

    @Override
    public void complete(ByteBuffer header, Lsn begin, Lsn end) {
        headers.flip();
        // The data of the blocks follows the last header, and nothing marks that place in a record without main data.
        int headersEnd = header.getInt(0) - RECORD_HEADER;
        long relation = 0;
        while (headers.position() < headersEnd && Byte.toUnsignedInt(headers.get()) <= LAST_BLOCK_ID) {
            int flags = headers.get();
            headersEnd -= Short.toUnsignedInt(headers.getShort());
            if ((flags & HAS_IMAGE) != 0) {
                headersEnd -= takeImageHeader();
            }
            if ((flags & SAME_RELATION) == 0) {
                skip(Integer.BYTES); // the tablespace
                relation = headers.getLong();
            }
            if (seen.add(new Block(relation, flags & FORK, headers.getInt()))) {
                count++;
            }
        }
        headers.clear();
        if (++records % RECORDS == 0) {
            seen.clear();
        }
    }

    /** Returns the length of the image. */
    private int takeImageHeader() {
        int length = Short.toUnsignedInt(headers.getShort());
        skip(Short.BYTES);
        int info = headers.get();
        if ((info & IMAGE_HAS_HOLE) != 0 && (info & IMAGE_COMPRESSED) != 0) {
            skip(Short.BYTES);
        }
        return length;
    }

    private void skip(int bytes) {
        headers.position(headers.position() + bytes);
    }
}
