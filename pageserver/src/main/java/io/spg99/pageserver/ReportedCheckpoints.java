package io.spg99.pageserver;

import io.spg99.postgres.wal.Lsn;
import java.util.Optional;

/**
 * The checkpoints that a writer has reported. The Safekeepers may lack its last one for as long as a load runs, so an
 * earlier one is remembered until they have it.
 *
 * @param usable the newest one that two Safekeepers are known to have, or zero
 * @param ahead  the oldest one that they lack
 */
record ReportedCheckpoints(Lsn usable, Optional<Lsn> ahead) {

    static final ReportedCheckpoints NONE = new ReportedCheckpoints(Lsn.ZERO, Optional.empty());

    /** Returns the state after a report of the writer's last checkpoint, and of the end of the quorum's WAL. */
    ReportedCheckpoints after(Lsn last, Lsn end) {
        if (last.isBefore(end)) {
            return new ReportedCheckpoints(last, Optional.empty());
        }
        Lsn oldest = ahead.orElse(last);
        return oldest.isBefore(end)
                ? new ReportedCheckpoints(oldest, Optional.of(last))
                : new ReportedCheckpoints(usable, Optional.of(oldest));
    }
}
