package io.spg99.lifecycle.database.history;

import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.DeletionTime;
import io.spg99.base.time.FutureStamps;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent.FormerTimelineDeleted;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.provisioning.Deletions;
import io.spg99.lifecycle.database.status.CatalogProjection;
import io.spg99.lifecycle.database.timeline.HistoryPlan;
import io.spg99.lifecycle.database.timeline.PointPlan;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineDisposal;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.history.Retained;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Deletes what {@link HistoryPlan} says has expired: old history, former timelines, and the database itself. */
public final class Expiry {

    /** A timer cannot run for a year, and the clock may be changed meanwhile. */
    private static final Duration LONGEST_WAIT = Duration.ofHours(1);

    /** All actors share this, because an actor leaves memory long before a retention period has passed. */
    private static final FutureStamps STAMPS = new FutureStamps();

    private final DatabaseContext actor;
    private final StorageProgress storage;
    private final CatalogProjection projection;
    private final Deletions deletions;
    private final TimelineDisposal disposal;

    private boolean trimming;
    private boolean deletingFormer;

    /** Work that has failed is not repeated before these times. */
    private Instant trimPause = Instant.MIN;

    private Instant formerPause = Instant.MIN;

    public Expiry(
            DatabaseContext actor,
            StorageProgress storage,
            CatalogProjection projection,
            Deletions deletions,
            TimelineDisposal disposal) {
        this.actor = actor;
        this.storage = storage;
        this.projection = projection;
        this.deletions = deletions;
        this.disposal = disposal;
    }

    CatalogProjection projection() {
        return projection;
    }

    /** Returns the step that begins the deletion or the purge of the database, if that is due. */
    Optional<DatabaseStep.Go> deleteIfExpired(Existing database) {
        DeletionTime time = actor.deletionTime();
        return plan(database)
                .deletionDueAt(time)
                .filter(due -> !due.isAfter(time.now()))
                .map(due -> deletions.onDue(database));
    }

    private HistoryPlan plan(Existing database) {
        return new HistoryPlan(database, storage.known(database));
    }

    /**
     * Starts what is due, and sets the timer for the rest. A seal in progress keeps the moment that it needs.
     *
     * @param check the timeline of a running check. It needs none of those that were abandoned before it
     * @param held a scheduled restore point may need the history
     */
    void proceed(Existing database, Optional<TimelineId> check, boolean held) {
        HistoryPlan plan = plan(database);
        DeletionTime time = actor.deletionTime();
        Instant now = time.now();
        boolean may = database.lifecycle() != Lifecycle.CREATING
                && database.timelines().unsealedPoint().isEmpty()
                && !TimelineFacts.isBeingReplaced(database, actor.services());
        Optional<Instant> former = plan.formerDueAt(time, stamp -> STAMPS.settle(stamp, now))
                .filter(due ->
                        may && !deletingFormer && (!held || plan.abandoned().isPresent()))
                .filter(due -> check.isEmpty() || !plan.abandoned().equals(check))
                .map(due -> afterPause(due, formerPause));
        Optional<Instant> trim = plan.trimDueAt(time)
                .filter(due -> may && !held && !trimming && check.isEmpty())
                .map(due -> afterPause(due, trimPause));
        if (former.filter(due -> !due.isAfter(now)).isPresent()) {
            deleteFormer(plan, database.spec().timeline().group());
        } else if (!deletingFormer && trim.filter(due -> !due.isAfter(now)).isPresent()) {
            trim(plan, time);
        }
        Stream<Instant> expiries = Stream.of(plan.deletionDueAt(time), plan.firstPointExpiry(time), former, trim)
                .flatMap(Optional::stream);
        Stream.concat(expiries, new PointPlan(database).times(time))
                .filter(due -> due.isAfter(now))
                .min(Comparator.naturalOrder())
                .ifPresent(due -> actor.timers()
                        .start(
                                DatabaseTimer.EXPIRY,
                                Collections.min(List.of(Duration.between(now, due), LONGEST_WAIT))));
    }

    /** A pause ends when the clock is set back. */
    private Instant afterPause(Instant due, Instant pause) {
        return ClusterClock.isAhead(pause, actor.now().plus(actor.timings().errorPause())) ? due : later(due, pause);
    }

    private static Instant later(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }

    private void trim(HistoryPlan plan, DeletionTime time) {
        trimming = true;
        TimelineBase base = plan.oldest().timeline();
        Instant start = time.ago(plan.retention());
        Instant keepFrom = plan.known().earliestCommitTime(start, time.now());
        // The collector does not know that the window gets shorter when it no longer has a gap that is in doubt.
        Instant latest = start.equals(time.now().minus(plan.retention()))
                ? Instant.MAX
                : time.now().plus(DeletionTime.SHORTEST_DOUBT);
        actor.pipe(
                () -> actor.histories().collect(base, keepFrom).thenApply(retained -> retained.againBy(latest)),
                outcome -> new HistoryEvent.Collected(
                        base.timeline(), keepFrom, plan.retention(), plan.snapshotEnd(), outcome));
    }

    DatabaseStep.Go onCollected(Existing database, HistoryEvent.Collected collected) {
        trimming = false;
        Instant now = actor.now();
        if (!(collected.outcome() instanceof Outcome.Ok<Retained> ok)) {
            actor.log().warn("cannot delete old history, will retry: reason={}", Outcome.why(collected.outcome()));
            trimPause = now.plus(actor.timings().errorPause());
            return DatabaseStep.NOTHING;
        }
        Retained retained = ok.value();
        Instant keptFrom = later(
                collected.keptFrom(),
                storage.known(database)
                        .trim()
                        .filter(last -> !ClusterClock.isAhead(later(last.at(), last.keptFrom()), now))
                        .map(Measures.Trim::keptFrom)
                        .orElse(Instant.MIN));
        storage.onTrimmed(
                database,
                new Measures.Trim(
                        collected.timeline().value(),
                        now,
                        collected.retention(),
                        keptFrom,
                        retained.earliest(),
                        collected.snapshotEnd(),
                        retained.storedBytes(),
                        retained.again()),
                retained.liveBytes());
        return projection.onMeasured(database);
    }

    /** No Safekeeper has had the timeline of a failed restore, or of a restore point. */
    private void deleteFormer(HistoryPlan plan, SafekeeperGroup current) {
        deletingFormer = true;
        Optional<TimelineId> abandoned = plan.abandoned();
        TimelineId timeline = abandoned.orElseGet(() -> plan.oldest().timeline().timeline());
        actor.pipe(
                () -> abandoned.isPresent()
                        ? actor.services().timelines().delete(timeline)
                        : disposal.delete(plan.oldest(), current),
                outcome -> new HistoryEvent.FormerDeleted(timeline, outcome));
    }

    DatabaseStep.Go onFormerDeleted(Existing database, HistoryEvent.FormerDeleted deleted) {
        deletingFormer = false;
        if (deleted.outcome() instanceof Outcome.Failed<?> failed) {
            actor.log()
                    .warn(
                            "cannot delete a former timeline, will retry: timeline={} reason={}",
                            deleted.timeline(),
                            failed.reason());
            formerPause = actor.now().plus(actor.timings().errorPause());
            return DatabaseStep.NOTHING;
        }
        // The deletion is repeated, and then persisted, once the timeline of a restore has been created.
        return database.lifecycle() == Lifecycle.CREATING
                ? DatabaseStep.NOTHING
                : DatabaseStep.go(
                        "a former timeline was deleted",
                        state -> {},
                        new FormerTimelineDeleted(deleted.timeline().value(), actor.now()));
    }
}
