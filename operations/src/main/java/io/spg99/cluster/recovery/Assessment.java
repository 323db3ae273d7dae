package io.spg99.cluster.recovery;

import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.wal.Lsn;
import java.time.Instant;
import java.util.List;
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
        /** It can be recovered completely, but a copy or an object that only saves time is damaged. */
        DAMAGED,
        /** It can be recovered, but the bucket lacks some of its commits or of its history. */
        INCOMPLETE,
        LOST
    }

    /** @param end where the timeline's WAL in the bucket ends */
    record Reach(TimelineBase timeline, Lsn end, Optional<Instant> lastCommitAt) {}

    static Assessment of(TimelineOwner owner, Verdict verdict, String note) {
        return new Assessment(owner, verdict, Optional.empty(), note);
    }

    /** @param damage the worst first */
    Assessment with(List<Damage> damage) {
        if (damage.isEmpty() || verdict != Verdict.RECOVERABLE) {
            return this;
        }
        Damage worst = damage.getFirst();
        String others = damage.size() > 1 ? " (and %d more objects)".formatted(damage.size() - 1) : "";
        return new Assessment(
                owner,
                worst.effect() == Damage.Effect.NONE ? Verdict.DAMAGED : Verdict.INCOMPLETE,
                reach,
                "%s: %s%s".formatted(worst.object(), worst.problem(), others));
    }

    String name() {
        return owner.tenant() + "/" + owner.name();
    }

    boolean isProblem() {
        return verdict == Verdict.INCOMPLETE || verdict == Verdict.LOST;
    }
}
