package io.spg99.operations.recovery;

import io.spg99.postgres.wal.Lsn;
import io.spg99.settings.Plural;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What a recovery brings back of one database.
 *
 * @param reach empty if the bucket has nothing that the database will use
 * @param note for the report; empty if there is nothing to add
 */
record DatabaseAssessment(TimelineOwner owner, Verdict verdict, Optional<Reach> reach, String note) {

    enum Verdict {
        /** All its objects were read, and are intact. */
        RECOVERABLE,
        /** All its objects exist, but its layers and its older WAL were not read. */
        UNREAD,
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

    static DatabaseAssessment of(TimelineOwner owner, Verdict verdict, String note) {
        return new DatabaseAssessment(owner, verdict, Optional.empty(), note);
    }

    static DatabaseAssessment purged(TimelineOwner owner) {
        return of(owner, Verdict.UNFINISHED, "purged after the catalog's last commit, so it does not come back");
    }

    /** @param damage the worst first */
    DatabaseAssessment with(List<Damage> damage) {
        if (damage.isEmpty() || !isSound()) {
            return this;
        }
        Damage worst = damage.getFirst();
        return new DatabaseAssessment(
                owner,
                worst.effect() == Damage.Effect.NONE ? Verdict.DAMAGED : Verdict.INCOMPLETE,
                reach,
                "%s: %s%s".formatted(worst.object(), worst.problem(), others(damage)));
    }

    /** Returns the same result, for a check that has not read the large objects. */
    DatabaseAssessment unread() {
        return verdict == Verdict.RECOVERABLE ? new DatabaseAssessment(owner, Verdict.UNREAD, reach, note) : this;
    }

    /** @param faults the objects that a pass of the copy could neither copy nor mend, which cause any other problem */
    DatabaseAssessment withFaults(List<String> faults) {
        if (faults.isEmpty() || verdict == Verdict.UNFINISHED) {
            return this;
        }
        return new DatabaseAssessment(
                owner,
                verdict == Verdict.LOST ? Verdict.LOST : Verdict.INCOMPLETE,
                reach,
                faults.getFirst() + others(faults));
    }

    private static String others(List<?> objects) {
        return objects.size() > 1 ? " (and %s)".formatted(Plural.of(objects.size() - 1, "more object")) : "";
    }

    /** Returns true if the check has found nothing wrong. */
    boolean isSound() {
        return verdict == Verdict.RECOVERABLE || verdict == Verdict.UNREAD;
    }

    String name() {
        return owner.tenant() + "/" + owner.name();
    }

    boolean isProblem() {
        return verdict == Verdict.INCOMPLETE || verdict == Verdict.LOST;
    }
}
