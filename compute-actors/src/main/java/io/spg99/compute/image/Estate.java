package io.spg99.compute.image;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WalSink;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;

/**
 * The shutdown state of a writer: the files and WAL that a clean stop saves for a warm start of the next generation.
 *
 * @param files what it does not write to the WAL, by path: cumulative statistics, relation cache files, free space maps
 * @param from  where {@code wal} begins
 * @param wal   its last WAL, from the page that its shutdown checkpoint begins in to the end: all that is replayed on a snapshot
 *              of that end
 */
@SuppressWarnings("ArrayRecordComponent") // some kilobytes, never compared and never changed
public record Estate(Map<String, byte[]> files, Lsn from, byte[] wal) {

    public static final Estate NONE = new Estate(Map.of(), Lsn.ZERO, new byte[0]);

    /**
     * Gives the WAL between two positions.
     *
     * @return false, and nothing is given, if not all of it is here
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
