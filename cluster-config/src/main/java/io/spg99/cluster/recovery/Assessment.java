package io.spg99.cluster.recovery;

import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.wal.Lsn;
import java.time.Instant;
import java.util.Optional;

/**
 * What a recovery brings back of one database.
 *
 * @param reach empty if the bucket has nothing that the database will use
 * @param note for the report; empty if there is nothing to add
 */
record Assessment(TimelineOwner owner, Verdict verdict, Optional<Reach> reach, String note) {

    enum Verdict {
        RECOVERABLE,
        /** It was being created or deleted, which continues after the recovery. */
        UNFINISHED,
        /** It can be recovered, but the bucket lacks some of its commits or of its history. */
        INCOMPLETE,
        LOST
    }

    /** @param end where the timeline's WAL in the bucket ends */
    record Reach(TimelineBase timeline, Lsn end, Optional<Instant> lastCommitAt) {}

    static Assessment of(TimelineOwner owner, Verdict verdict, String note) {
        return new Assessment(owner, verdict, Optional.empty(), note);
    }

    String name() {
        return owner.tenant() + "/" + owner.name();
    }

    boolean isProblem() {
        return verdict == Verdict.INCOMPLETE || verdict == Verdict.LOST;
    }
}
