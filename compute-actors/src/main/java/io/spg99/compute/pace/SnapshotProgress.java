package io.spg99.compute.pace;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.pageserver.ReplayCost;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * What a writer has heard from its Pageserver.
 *
 * @param snapshot   the end of the newest snapshot; zero before the first is known
 * @param cost       as the Pageserver has last reported it
 * @param progressAt when the last sign of progress arrived
 */
public record SnapshotProgress(Lsn snapshot, ReplayCost cost, Instant progressAt) {

    public static final SnapshotProgress NONE = new SnapshotProgress(Lsn.ZERO, ReplayCost.ASSUMED, Instant.EPOCH);

    /** A Pageserver that advances says so each second, as long as there is new WAL or a snapshot is wanted. */
    private static final Duration LONGEST_SILENCE = Duration.ofSeconds(5);

    /** Returns the state after a {@code GenerationCommand.SnapshotPublished}. */
    public SnapshotProgress after(Instant now, Lsn end, Optional<ReplayCost> reported) {
        boolean published = end.isAfter(snapshot) && !snapshot.equals(Lsn.ZERO);
        return new SnapshotProgress(
                Lsn.max(snapshot, end), reported.orElse(cost), reported.isPresent() || published ? now : progressAt);
    }

    public boolean isAdvancing(Instant now) {
        return now.isBefore(progressAt.plus(LONGEST_SILENCE));
    }

    /** Returns what a recovery would replay, given the writer's last checkpoint and the end of its WAL. */
    ReplayLag lag(Lsn checkpoint, Lsn walEnd) {
        Lsn usable = Lsn.max(snapshot, checkpoint);
        return new ReplayLag(
                cost, usable.minus(snapshot), Lsn.max(usable, walEnd).minus(usable));
    }
}
