package io.spg99.postgres.wal.record;

import io.spg99.postgres.wal.Lsn;

/**
 * The last two checkpoint records in a stretch of WAL. A position is zero if the stretch has no such record.
 *
 * @param last where the last one begins
 * @param lastEnd where it ends
 * @param previous where the one before it begins
 */
public record WalCheckpoints(Lsn last, Lsn lastEnd, Lsn previous) {

    public static final WalCheckpoints NONE = new WalCheckpoints(Lsn.ZERO, Lsn.ZERO, Lsn.ZERO);

    WalCheckpoints with(Lsn begin, Lsn end) {
        return new WalCheckpoints(begin, end, last);
    }

    /** Returns the checkpoints of this stretch and another, which may overlap it but does not end earlier. */
    public WalCheckpoints followedBy(WalCheckpoints later) {
        return later.last.isAfter(last)
                ? new WalCheckpoints(later.last, later.lastEnd, Lsn.max(last, later.previous))
                : this;
    }
}
