package io.spg99.lifecycle.database.timeline;

import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.event.Backdating;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.SnapshotWait;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.setting.Protection;
import io.spg99.lifecycle.setting.TemporaryCopy;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Says when parts of a database's history expire and what the history costs. It is computed from the persistent state,
 * so the catalog can tell when a sleeping database's actor must run. The catalog gets the times
 * {@link DeletionTime#BY_DATE}, because the doubt of a gap can end while the actor is not in memory.
 */
public record HistoryPlan(Existing database, Measures known) {

    /** A restore can be undone for this long, however short the retention is. */
    private static final Duration UNDO_TIME = Duration.ofMinutes(10);

    /** Old history is deleted this many times in one retention period, within the two limits. */
    private static final int TRIMS = 24;

    private static final Duration SHORTEST_TRIM_INTERVAL = Duration.ofSeconds(2);
    private static final Duration LONGEST_TRIM_INTERVAL = Duration.ofHours(1);

    private static final Duration LONGEST_SNAPSHOT_WAIT = Duration.ofHours(6);

    public Duration retention() {
        return database.spec().tunables().retention().history();
    }

    public Optional<Instant> expiresAt() {
        return database.spec().tunables().retention().expiresAt();
    }

    /** Returns when a hidden database is to be purged, or when any other one is to be deleted. */
    public Optional<Instant> deletionDueAt(DeletionTime time) {
        return Protection.isOn(database.spec().tunables().more())
                ? Optional.empty()
                : database.hiddenBy()
                        // Only an earlier release has kept a temporary copy.
                        .map(last -> TemporaryCopy.is(database.spec())
                                ? last.at()
                                : time.postponed(last.at(), last.purgeAt()))
                        .or(() -> expiresAt().map(due -> time.postponed(database.createdAt(), due)));
    }

    /** No history expires while the database is hidden, nor in the first retention period after that. */
    private Optional<Instant> unlessHeld(Optional<Instant> due, DeletionTime time) {
        Instant held = database.deletion()
                .flatMap(last ->
                        last.undoneAt().map(undone -> time.postponed(undone, last.holdsHistoryUntil(retention()))))
                .orElse(Instant.MIN);
        return due.filter(at -> !database.isHidden()).map(at -> Collections.max(List.of(at, held)));
    }

    Optional<Timelines.Former> oldestFormer() {
        return database.timelines().former().stream().findFirst();
    }

    public Optional<TimelineId> abandoned() {
        return database.timelines().abandoned().stream().findFirst().map(TimelineId::new);
    }

    /**
     * Returns when the timeline of a failed restore, or else the oldest former timeline, is to be deleted.
     *
     * @param settled corrects a stored time that is in the future
     */
    public Optional<Instant> formerDueAt(DeletionTime time, UnaryOperator<Instant> settled) {
        if (abandoned().isPresent()) {
            return Optional.of(settled.apply(database.createdAt()));
        }
        Duration kept = Collections.max(List.of(retention(), UNDO_TIME));
        return unlessHeld(
                oldestFormer()
                        .map(former -> settled.apply(former.until()))
                        .map(until -> time.postponed(until, until.plus(kept))),
                time);
    }

    /** The window begins in this timeline, so no other has history to delete. */
    public Base oldest() {
        return oldestFormer().map(former -> former.base().toBase()).orElseGet(database::made);
    }

    public Lsn snapshotEnd() {
        return known.snapshotEnd().orElse(Lsn.ZERO);
    }

    /** Returns when changes that wait for a snapshot get it: well before the rows that they replace leave the window. */
    Optional<Instant> snapshotDueAt() {
        return known.currentWait()
                .filter(wait -> wait.waits() && !database.isHidden())
                .flatMap(SnapshotWait::changedAt)
                .map(changed ->
                        changed.plus(Collections.min(List.of(retention().dividedBy(2), LONGEST_SNAPSHOT_WAIT))));
    }

    /** Returns when history before the window is to be deleted; empty if there will be none without a new snapshot. */
    public Optional<Instant> trimDueAt() {
        return unlessHeld(trimByRetention(), DeletionTime.BY_DATE);
    }

    /** Like {@link #trimDueAt()}, but it does not count from a time that a clock has put in the future. */
    public Optional<Instant> trimDueAt(DeletionTime time) {
        if (!database.hasStarted() || database.base().isEmpty()) {
            return unlessHeld(trimByRetention(), time);
        }
        Stream<Instant> stamps =
                lastTrim().map(trim -> Stream.of(trim.at(), trim.keptFrom())).orElseGet(() -> Stream.of(oldestSince()));
        boolean wasSetBack = stamps.anyMatch(stamp -> ClusterClock.isAhead(stamp, time.now()));
        return unlessHeld(wasSetBack ? Optional.of(time.now()) : trimByRetention(), time);
    }

    private Instant oldestSince() {
        return oldestFormer().map(Timelines.Former::since).orElse(database.timelineSince());
    }

    private Optional<Measures.Trim> lastTrim() {
        return trimOf(oldest().timeline().timeline().value())
                .filter(trim -> trim.retention().equals(retention()));
    }

    private Optional<Instant> trimByRetention() {
        if (!database.hasStarted() && oldestFormer().isEmpty()) {
            return Optional.empty();
        }
        Instant windowMoves = oldestSince().plus(retention());
        Optional<Measures.Trim> last = lastTrim();
        if (last.isEmpty()) {
            return Optional.of(windowMoves);
        }
        Instant soonest = last.get().at().plus(trimInterval());
        Optional<Instant> due =
                last.get().snapshotEnd().equals(snapshotEnd()) ? last.get().again() : Optional.of(soonest);
        // The collector does not know that the window gets shorter when the last backdated commit has left it.
        Optional<Instant> shortened = known.backdating()
                .map(Backdating::until)
                .filter(last.get().keptFrom()::isBefore)
                .map(until -> until.plus(retention()));
        return Stream.concat(due.stream(), shortened.stream())
                .min(Comparator.naturalOrder())
                .map(time -> Collections.max(List.of(time, soonest)));
    }

    Duration trimInterval() {
        return Collections.min(List.of(
                Collections.max(List.of(retention().dividedBy(TRIMS), SHORTEST_TRIM_INTERVAL)), LONGEST_TRIM_INTERVAL));
    }

    private Optional<Measures.Trim> trimOf(String timelineId) {
        return known.trim().filter(trim -> trim.timelineId().equals(timelineId));
    }

    public Optional<Instant> firstPointExpiry(DeletionTime time) {
        return database.timelines().points().stream()
                .flatMap(point -> point.expiryBy(time).stream())
                .min(Comparator.naturalOrder());
    }

    /** Returns the first time at which something expires, or a snapshot or a restore point is to be made. */
    public Optional<Instant> nextExpiry() {
        Optional<Instant> seal = database.timelines().unsealedPoint().map(RestorePoint::createdAt);
        DeletionTime time = DeletionTime.BY_DATE;
        Optional<Instant> scheduled = new PointPlan(database).times(time).min(Comparator.naturalOrder());
        return Stream.of(
                        deletionDueAt(time),
                        formerDueAt(DeletionTime.BY_DATE, UnaryOperator.identity()),
                        trimDueAt(),
                        snapshotDueAt(),
                        firstPointExpiry(time),
                        seal,
                        scheduled)
                .flatMap(Optional::stream)
                .min(Comparator.naturalOrder());
    }

    /** Returns what object storage holds for the database. A branch is not charged for the layers of its parent. */
    public Optional<Long> storedBytes() {
        long former = database.timelines().former().stream()
                .mapToLong(one -> trimOf(one.base().timelineId())
                        .map(Measures.Trim::storedBytes)
                        .orElse(one.storedBytes()))
                .sum();
        long points = database.timelines().points().stream()
                .flatMap(point -> point.kept().stream())
                .mapToLong(RestorePoint.Kept::ownBytes)
                .sum();
        return known.storedBytes().map(own -> own + known.waitingBytes() + Math.max(former + points, inheritedBytes()));
    }

    /** Returns the part of {@link #storedBytes} that the current state does not need. */
    public Optional<Long> historyBytes() {
        return known.live().flatMap(live -> storedBytes().map(all -> Math.max(0, all - live.own() - inheritedBytes())));
    }

    /** Returns what the present state takes. A snapshot can be much older than the data, so the WAL since counts. */
    public Optional<Long> liveBytes() {
        return database.base().map(base -> {
            Lsn snapshot = Lsn.max(snapshotEnd(), database.made().timeline().end());
            Lsn end = Lsn.max(known.walEnd().orElse(snapshot), snapshot);
            return known.live().map(live -> live.own() + live.shared()).orElse(0L) + end.minus(snapshot);
        });
    }

    /** Returns the size of the layers that a restored database still shares with its former timelines. */
    private long inheritedBytes() {
        return database.spec().from().isPresent()
                ? 0
                : known.live().map(Measures.Live::shared).orElse(0L);
    }
}
