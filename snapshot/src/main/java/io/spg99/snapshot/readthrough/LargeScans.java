package io.spg99.snapshot.readthrough;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * The blocks that were fetched for scans of relations that do not fit into the cache. Eviction takes them first, the newest
 * first, so that such a scan displaces little else, and its repetition finds the relation's beginning. Any thread may call it.
 */
final class LargeScans {

    /** Older pieces are forgotten, and are then evicted like any others. */
    private static final int MOST_PIECES = 4096;

    private final PresenceMap map;
    private final long window;

    /** The scan has yet to read these, or parallel workers and synchronized scans read behind it. */
    private final Deque<FilePiece> current = new ArrayDeque<>();

    private final Deque<FilePiece> passed = new ArrayDeque<>();
    private long currentBlocks;

    /** @param before how many blocks of large relations had been fetched before this piece */
    private record Fetch(FilePiece piece, long before) {}

    private final Deque<Fetch> history = new ArrayDeque<>();
    private long fetchedBlocks;

    /** @param window how many of the latest blocks stay */
    LargeScans(PresenceMap map, long window) {
        this.map = map;
        this.window = window;
    }

    /**
     * Notes blocks that are being fetched for a scan. A repeated scan of a range that fits is left to the usual eviction,
     * because it would otherwise displace only itself, for ever. Such a scan fetches the same block again much sooner than
     * a scan of the whole relation does, which first fetches all else that does not fit.
     *
     * @param room how many blocks the cache can keep
     */
    synchronized void note(FilePiece fetched, long room) {
        if (!isLargerThan(fetched.file(), room)) {
            return;
        }
        long since = fetchedSince(fetched);
        remember(fetched);
        boolean isRangeThatFits = since < room && isLargerThan(fetched.file(), room + 2 * since);
        if (!isRangeThatFits) {
            add(fetched);
        }
    }

    /** Returns how many blocks have been fetched since the last fetch of this piece's first block. */
    private long fetchedSince(FilePiece piece) {
        for (Fetch earlier : history.reversed()) {
            if (earlier.piece.file() == piece.file() && earlier.piece.covers(piece.first())) {
                return fetchedBlocks - earlier.before - (piece.first() - earlier.piece.first());
            }
        }
        return Long.MAX_VALUE;
    }

    private void remember(FilePiece fetched) {
        Fetch last = history.peekLast();
        if (last != null && follows(fetched, last.piece)) {
            history.removeLast();
            history.addLast(new Fetch(joined(last.piece, fetched), last.before));
        } else {
            history.addLast(new Fetch(fetched, fetchedBlocks));
        }
        if (history.size() > MOST_PIECES) {
            history.removeFirst();
        }
        fetchedBlocks += fetched.count();
    }

    private static boolean follows(FilePiece piece, FilePiece earlier) {
        return earlier.file() == piece.file() && earlier.end() == piece.first();
    }

    private static FilePiece joined(FilePiece earlier, FilePiece piece) {
        return new FilePiece(earlier.file(), earlier.first(), earlier.count() + piece.count());
    }

    /** Whether the relation of this file has more blocks than that, as far as the map knows. */
    private boolean isLargerThan(int file, long blocks) {
        RelationFile name = map.file(file);
        long segment = blocks / PresenceMap.SEGMENT_BLOCKS;
        if (name.segment() != segment) {
            // A table that has grown since the start has segments that are not listed, and counts from those on.
            int last = segment > Integer.MAX_VALUE
                    ? -1
                    : map.indexOf(new RelationFile(name.database(), name.relation(), name.fork(), (int) segment));
            return name.segment() > segment || (last >= 0 && map.extent(last) > blocks % PresenceMap.SEGMENT_BLOCKS);
        }
        return map.extent(file) > blocks % PresenceMap.SEGMENT_BLOCKS;
    }

    private void add(FilePiece fetched) {
        current.addLast(fetched);
        currentBlocks += fetched.count();
        while (currentBlocks > window) {
            FilePiece oldest = current.removeFirst();
            currentBlocks -= oldest.count();
            pass(oldest);
        }
    }

    /** The scan's own read must not count as a use. A later read marks a block again, which gives it a second chance. */
    private void pass(FilePiece piece) {
        for (int block = piece.first(); block < piece.end(); block++) {
            map.change(piece.file(), block, PresenceMap.READABLE | PresenceMap.USED, PresenceMap.READABLE);
            map.change(piece.file(), block, PresenceMap.DIRTY_UNUSED | PresenceMap.USED, PresenceMap.DIRTY_UNUSED);
        }
        FilePiece last = passed.peekLast();
        if (last != null && follows(piece, last)) {
            passed.removeLast();
            passed.addLast(joined(last, piece));
        } else {
            passed.addLast(piece);
        }
        if (passed.size() > MOST_PIECES) {
            passed.removeFirst();
        }
    }

    /** Removes and returns at most so many of the newest blocks that a scan has passed. */
    synchronized Optional<FilePiece> takePassed(long most) {
        FilePiece last = passed.pollLast();
        if (last == null || last.count() <= most) {
            return Optional.ofNullable(last);
        }
        int staying = last.count() - (int) most;
        passed.addLast(new FilePiece(last.file(), last.first(), staying));
        return Optional.of(new FilePiece(last.file(), last.first() + staying, (int) most));
    }
}
