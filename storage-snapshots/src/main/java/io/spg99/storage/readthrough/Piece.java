package io.spg99.storage.readthrough;

import java.util.List;

/**
 * Consecutive blocks of one file.
 *
 * @param file the file's index in the {@link PresenceMap}
 */
record Piece(int file, int first, int count) {

    /** Returns the number of blocks in all of the pieces. */
    static int blocks(List<Piece> pieces) {
        return pieces.stream().mapToInt(Piece::count).sum();
    }

    int end() {
        return first + count;
    }

    boolean covers(int block) {
        return block >= first && block < end();
    }
}
