package io.spg99.storage.safekeeper;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;

/**
 * An object that holds the WAL {@code [from, to)}, which lies within one segment.
 *
 * @param generation wrote its last byte
 */
record ArchivedWal(String key, Kind kind, int generation, Lsn from, Lsn to) {

    enum Kind {
        COMPRESSED_SEGMENT,
        RAW_SEGMENT,
        TAIL
    }

    int length() {
        return (int) to.minus(from);
    }

    /** Whether this object makes {@code tail} unnecessary. Two objects never cover each other. */
    boolean covers(ArchivedWal tail) {
        return !equals(tail) && generation >= tail.generation && !from.isAfter(tail.from) && !to.isBefore(tail.to);
    }

    /**
     * Where the part of this object ends that belongs to {@code history}. That is {@link #to}, unless a generation
     * began before the end of the archive, which takes the loss of several Safekeepers. All generations before a
     * cut count as part of it.
     */
    Lsn endAlong(WalHistory history) {
        int index = history.indexOf(generation);
        if (index == history.terms().size()) {
            return to;
        }
        if (history.terms().get(index).generation() == generation) {
            return history.endOf(index, to);
        }
        return index == 0 && history.isCut() ? Lsn.min(to, history.begin()) : from;
    }
}
