package io.spg99.storage.readthrough;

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
    private final Deque<Piece> current = new ArrayDeque<>();

    private final Deque<Piece> passed = new ArrayDeque<>();
    private long currentBlocks;

    /** @param window how many of the latest blocks stay */
    LargeScans(PresenceMap map, long window) {
        this.map = map;
        this.window = window;
    }

    /** Whether the relation of this file has more blocks than that, as far as the map knows. */
    boolean isLargerThan(int file, long blocks) {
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

    synchronized void add(Piece fetched) {
        current.addLast(fetched);
        currentBlocks += fetched.count();
        while (currentBlocks > window) {
            Piece oldest = current.removeFirst();
            currentBlocks -= oldest.count();
            pass(oldest);
        }
    }

    /** The scan's own read must not count as a use. A later read marks a block again, which gives it a second chance. */
    private void pass(Piece piece) {
        for (int block = piece.first(); block < piece.end(); block++) {
            map.change(piece.file(), block, PresenceMap.READABLE | PresenceMap.USED, PresenceMap.READABLE);
            map.change(piece.file(), block, PresenceMap.DIRTY_UNUSED | PresenceMap.USED, PresenceMap.DIRTY_UNUSED);
        }
        Piece last = passed.peekLast();
        if (last != null && last.file() == piece.file() && last.end() == piece.first()) {
            passed.removeLast();
            passed.addLast(new Piece(last.file(), last.first(), last.count() + piece.count()));
        } else {
            passed.addLast(piece);
        }
        if (passed.size() > MOST_PIECES) {
            passed.removeFirst();
        }
    }

    /** Removes and returns at most so many of the newest blocks that a scan has passed. */
    synchronized Optional<Piece> takePassed(long most) {
        Piece last = passed.pollLast();
        if (last == null || last.count() <= most) {
            return Optional.ofNullable(last);
        }
        int staying = last.count() - (int) most;
        passed.addLast(new Piece(last.file(), last.first(), staying));
        return Optional.of(new Piece(last.file(), last.first() + staying, (int) most));
    }
}
