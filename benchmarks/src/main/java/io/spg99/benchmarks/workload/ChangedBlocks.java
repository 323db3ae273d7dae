package io.spg99.benchmarks.workload;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.snapshot.readthrough.BlockReferences;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashSet;
import java.util.Set;

/**
 * Counts the blocks that WAL changes. A block counts once in each {@link #RECORDS} records, so the count depends
 * neither on full-page images nor on how often a server makes checkpoints or snapshots.
 */
final class ChangedBlocks implements WalRecordWalker.Listener {

    private static final int RECORDS = 10_000;

    /** The headers of all blocks of a record fit into this. */
    private static final int HEADERS = 1024;

    private record Block(int database, int relation, int fork, int number) {}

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
        BlockReferences.read(
                headers,
                header.getInt(0) - BlockReferences.RECORD_HEADER,
                (tablespace, database, relation, fork, block, given) ->
                        count += seen.add(new Block(database, relation, fork, block)) ? 1 : 0);
        headers.clear();
        if (++records % RECORDS == 0) {
            seen.clear();
        }
    }
}
