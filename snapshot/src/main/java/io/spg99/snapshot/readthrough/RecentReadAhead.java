package io.spg99.snapshot.readthrough;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;

/**
 * The blocks that scans asked for most recently. They are not marked as used until PostgreSQL reads them, so eviction
 * would take them first, just before they are needed. Any thread may call it.
 */
final class RecentReadAhead {

    /** Enough for the windows of four scans over a far source: 128 MB. */
    private static final int MOST_BLOCKS = 16384;

    private final long limit;
    private final Deque<FilePiece> pieces = new ArrayDeque<>();
    private long blocks;

    /** @param cacheBlocks the cache limit, of which half always stays evictable */
    RecentReadAhead(long cacheBlocks) {
        this.limit = Math.min(MOST_BLOCKS, cacheBlocks / 2);
    }

    /** Returns how many blocks are spared at most. */
    long limit() {
        return limit;
    }

    synchronized void add(FilePiece piece) {
        pieces.addLast(piece);
        blocks += piece.count();
        while (blocks > limit) {
            blocks -= pieces.removeFirst().count();
        }
    }

    synchronized BitSet of(int file) {
        BitSet recent = new BitSet();
        for (FilePiece piece : pieces) {
            if (piece.file() == file) {
                recent.set(piece.first(), piece.end());
            }
        }
        return recent;
    }
}
