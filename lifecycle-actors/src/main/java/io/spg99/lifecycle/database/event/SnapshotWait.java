package io.spg99.lifecycle.database.event;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * The WAL after the newest snapshot for which no Pageserver was asked to make the next one. Idle databases have written
 * it, and a Pageserver has found that it frees no space.
 *
 * @param snapshot the end of the snapshot that this WAL follows
 * @param snapshotAt when the actor heard of that snapshot
 * @param firstOfHour that snapshot is known to be the first of its hour, so it stays when a newer one is made
 * @param generation the one that shut down at that snapshot; 0 while no WAL waits
 * @param end the end of a shutdown checkpoint, or {@code snapshot} while no WAL waits
 * @param changedAt no change in this WAL is much older; empty if it changes nothing
 * @param endedAt when the actor decided to ask for the snapshot after all
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record SnapshotWait(
        Lsn snapshot,
        Instant snapshotAt,
        boolean firstOfHour,
        int generation,
        Lsn end,
        Optional<Instant> changedAt,
        Optional<Instant> endedAt) {

    /** @param before has the previous snapshot, if there is one */
    public static SnapshotWait after(Lsn snapshot, Instant at, Measures before) {
        boolean firstOfHour = before.currentWait()
                .map(previous -> !previous.isInHourOfSnapshot(at))
                .orElse(before.snapshotEnd().isEmpty());
        return new SnapshotWait(snapshot, at, firstOfHour, 0, snapshot, Optional.empty(), Optional.empty());
    }

    public boolean isInHourOfSnapshot(Instant time) {
        return snapshotAt.truncatedTo(ChronoUnit.HOURS).equals(time.truncatedTo(ChronoUnit.HOURS));
    }

    /** Returns true if there is such WAL, and it still waits. */
    public boolean waits() {
        return end.isAfter(snapshot) && endedAt.isEmpty();
    }

    public SnapshotWait upTo(Lsn later, int snapshotGeneration, Optional<Instant> changed) {
        return new SnapshotWait(
                snapshot, snapshotAt, firstOfHour, snapshotGeneration, later, changedAt.or(() -> changed), endedAt);
    }

    public SnapshotWait ended(Instant at) {
        return new SnapshotWait(snapshot, snapshotAt, firstOfHour, generation, end, changedAt, Optional.of(at));
    }
}
