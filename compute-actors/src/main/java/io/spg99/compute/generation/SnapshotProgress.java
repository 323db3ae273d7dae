package io.spg99.compute.generation;

import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.wal.Lsn;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * What a writer has heard from its Pageserver.
 *
 * @param snapshot   the end of the newest snapshot; zero before the first is known
 * @param reported   empty until the Pageserver has reported progress, which one of an earlier release never does
 * @param progressAt when the last sign of progress arrived
 */
record SnapshotProgress(Lsn snapshot, Optional<ReplayCost> reported, Instant progressAt) {

    static final SnapshotProgress NONE = new SnapshotProgress(Lsn.ZERO, Optional.empty(), Instant.EPOCH);

    /** A Pageserver that advances says so each second, as long as there is new WAL or a snapshot is wanted. */
    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(5);

    /** Returns the state after a {@link GenerationCommand.SnapshotPublished}. */
    SnapshotProgress after(Instant now, Lsn end, Optional<ReplayCost> cost) {
        boolean published = end.isAfter(snapshot) && !snapshot.equals(Lsn.ZERO);
        // An earlier release reports progress by repeating its newest snapshot.
        boolean repeated = end.equals(snapshot) && reported.isEmpty();
        return new SnapshotProgress(
                Lsn.max(snapshot, end),
                cost.or(() -> reported),
                cost.isPresent() || published || repeated ? now : progressAt);
    }

    boolean isAdvancing(Instant now) {
        return now.isBefore(progressAt.plus(LONGEST_SILENCE));
    }

    /** Returns what a recovery would replay, given the writer's last checkpoint and the end of its WAL. */
    ReplayLag lag(Lsn checkpoint, Lsn walEnd) {
        Lsn usable = Lsn.max(snapshot, checkpoint);
        return new ReplayLag(
                reported.orElse(ReplayCost.ASSUMED),
                usable.minus(snapshot),
                Lsn.max(usable, walEnd).minus(usable));
    }
}
