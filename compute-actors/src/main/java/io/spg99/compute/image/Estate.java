package io.spg99.compute.image;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WalSink;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;

/**
 * The shutdown state of a writer: the files and WAL that a clean stop saves for a warm start of the next generation.
 *
 * @param files the files that are not in the WAL, by path: cumulative statistics, relation cache files, free space maps
 * @param from where {@code wal} begins
 * @param wal its last WAL, from the page in which its shutdown checkpoint begins. A start from a snapshot of that end
 *     replays nothing else
 */
@SuppressWarnings("ArrayRecordComponent") // A few kB, never compared or changed
public record Estate(Map<String, byte[]> files, Lsn from, byte[] wal) {

    public static final Estate NONE = new Estate(Map.of(), Lsn.ZERO, new byte[0]);

    /**
     * Writes the WAL between two positions to the sink.
     *
     * @return false, without writing anything, if a part of that WAL is not here
     */
    public boolean give(Lsn begin, Lsn end, WalSink sink) throws IOException {
        if (begin.isBefore(from) || !end.equals(from.plus(wal.length)) || !begin.isBefore(end)) {
            return false;
        }
        int skipped = Math.toIntExact(begin.minus(from));
        sink.accept(begin, ByteBuffer.wrap(wal, skipped, wal.length - skipped).slice());
        return true;
    }
}
