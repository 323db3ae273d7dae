package io.spg99.lifecycle.database.history;

import io.spg99.base.thread.Delay;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointRemoved;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointSet;
import io.spg99.lifecycle.database.event.DatabaseEvent.ScheduleAdvanced;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.message.SealResult;
import io.spg99.lifecycle.database.status.CatalogProjection;
import io.spg99.lifecycle.database.status.OperationTracker;
import io.spg99.lifecycle.database.timeline.PointPlan;
import io.spg99.lifecycle.database.timeline.PointPlan.Wanted;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.database.timeline.Seals;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.model.DuePoint;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.storage.history.Sealed;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Makes and deletes the restore points that {@link PointPlan} names. None of it wakes the database. It has its own seal,
 * so a user's point never waits for a scheduled one.
 */
final class ScheduledPoints {

    private static final Duration SHORTEST_PAUSE = Duration.ofSeconds(30);
    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(10);

    /** Attempts must fail for this long before the history that they need is given up. */
    private static final Duration SHORTEST_FAILING = Duration.ofDays(1);

    /** A comparison holds only while the same point is due, and the same point is the newest. */
    private record Comparison(Wanted wanted, Optional<DuePoint> due, Optional<String> newest) {

        static Comparison of(Wanted wanted, Existing database) {
            return new Comparison(wanted, database.duePoint(), newestOf(database));
        }

        boolean holdsFor(Existing database) {
            return due.equals(database.duePoint()) && newest.equals(newestOf(database));
        }

        private static Optional<String> newestOf(Existing database) {
            return database.timelines().newestScheduled().map(RestorePoint::timelineId);
        }
    }

    private final DatabaseContext actor;
    private final StorageProgress storage;
    private final CatalogProjection projection;
    private final OperationTracker operations;

    /** A comparison or a seal is running. */
    private boolean waiting;

    private Optional<Comparison> comparison = Optional.empty();
    private boolean unchanged;

    /** A seal that was made or refused, until that is persisted. */
    private Optional<HistoryEvent.ScheduledSealEnded> ended = Optional.empty();

    private int failures;
    private Instant firstFailureAt = Instant.EPOCH;

    /** The last moment whose seal was refused. */
    private Instant refused = Instant.MIN;

    private boolean awaitsCatalog;
    private boolean catalogAnswered;

    ScheduledPoints(
            DatabaseContext actor, StorageProgress storage, CatalogProjection projection, OperationTracker operations) {
        this.actor = actor;
        this.storage = storage;
        this.projection = projection;
        this.operations = operations;
    }

    boolean holdsHistory(Existing database) {
        return new PointPlan(database).holdsHistory(actor.now(), keepsFailing(database));
    }

    /** The first attempts after a long stop may fail too. A point that is not sealed tells the time across restarts. */
    private boolean keepsFailing(Existing database) {
        Instant since = database.timelines()
                .unsealedScheduled()
                .map(RestorePoint::createdAt)
                .filter(firstFailureAt::isAfter)
                .orElse(firstFailureAt);
        return failures > 0 && since.plus(SHORTEST_FAILING).isBefore(actor.now());
    }

    /**
     * Starts what is due, and returns the step that has events to persist. A running database must not wait for an
     * unavailable journal, so it persists only after a write to the catalog, which is in the same database.
     */
    Optional<DatabaseStep.Go> proceed(Existing database) {
        boolean mayPersist = database.isAsleep() || catalogAnswered;
        catalogAnswered = false;
        if (database.lifecycle() == Lifecycle.CREATING || database.scaleState().frozen()) {
            return Optional.empty();
        }
        Optional<DatabaseStep.Go> step = delete(database).or(() -> make(database));
        if (step.isPresent() && !mayPersist && !awaitsCatalog) {
            awaitsCatalog = true;
            projection.project(database);
        }
        return step.filter(any -> mayPersist);
    }

    /** Returns true if a step has waited for this write. */
    boolean onCatalogWritten() {
        catalogAnswered |= awaitsCatalog;
        awaitsCatalog = false;
        return catalogAnswered;
    }

    private Optional<DatabaseStep.Go> delete(Existing database) {
        PointPlan plan = new PointPlan(database);
        DeletionTime time = actor.deletionTime();
        return plan.nextToDelete()
                .filter(point -> !plan.deletionAt(point, time).orElseThrow().isAfter(time.now()))
                .map(point -> remove(point, "is no longer kept by the schedule"));
    }

    private DatabaseStep.Go remove(RestorePoint point, String what) {
        return DatabaseStep.go(
                "the restore point \"" + point.name() + "\" " + what,
                state -> {},
                new RestorePointRemoved(point.timelineId(), actor.now()));
    }

    private Optional<DatabaseStep.Go> make(Existing database) {
        if (ended.isPresent()) {
            Optional<DatabaseStep.Go> last = finish(database, ended.get());
            if (last.isPresent()) {
                return last;
            }
            // A user has deleted or cancelled the point, and would not expect the next attempt at once.
            ended = Optional.empty();
            pause();
        }
        if (waiting || actor.timers().isActive(DatabaseTimer.SCHEDULE_PAUSE)) {
            return Optional.empty();
        }
        Optional<RestorePoint> unsealed = database.timelines().unsealedScheduled();
        if (unsealed.isPresent()) {
            seal(database, unsealed.get());
            return Optional.empty();
        }
        if (database.duePoint().isEmpty() || TimelineFacts.isBeingReplaced(database, actor.services())) {
            return Optional.empty();
        }
        if (ClusterClock.isAhead(database.duePoint().get().changedAt(), actor.now())) {
            return Optional.of(beginAgain(database));
        }
        comparison = comparison.filter(last -> last.holdsFor(database));
        if (comparison.isPresent()) {
            Wanted wanted = comparison.get().wanted();
            return Optional.of(unchanged ? skip(database, wanted) : create(database, wanted));
        }
        // The writer dates its commits by this machine's clock, so a wrong one leaves only the present as a moment.
        Instant unusable = ClusterClock.OF_PROCESS.confirmedError().isZero() ? refused : Instant.MAX;
        new PointPlan(database)
                .wanted(storage.known(database), actor.now(), unusable)
                .ifPresent(wanted -> compare(database, wanted));
        return Optional.empty();
    }

    /** The clock was set back. Without this step, no point would be made until it shows the wrong date again. */
    private DatabaseStep.Go beginAgain(Existing database) {
        List<DatabaseEvent> events = closeNewest(database);
        events.add(
                new ScheduleAdvanced(Optional.of(DuePoint.after(actor.now(), database.pointSchedule())), actor.now()));
        return new DatabaseStep.Go("the clock was set back", events, state -> {});
    }

    private List<DatabaseEvent> closeNewest(Existing database) {
        List<DatabaseEvent> events = new ArrayList<>();
        database.timelines()
                .newestScheduled()
                .ifPresent(point ->
                        events.add(new RestorePointSet(point.closed(database.duePoint(), actor.now()), actor.now())));
        return events;
    }

    private void compare(Existing database, Wanted wanted) {
        waiting = true;
        comparison = Optional.of(Comparison.of(wanted, database));
        Optional<RestorePoint> newest = database.timelines().newestScheduled();
        Instant now = actor.now();
        actor.pipe(() -> SameCommits.check(actor.histories(), newest, wanted, now), HistoryEvent.ScheduleCompared::new);
    }

    void onCompared(Existing database, HistoryEvent.ScheduleCompared compared) {
        waiting = false;
        if (!(compared.outcome() instanceof Outcome.Ok<Boolean> ok)) {
            fail(Outcome.why(compared.outcome()));
            return;
        }
        unchanged = ok.value();
        // Without a bound, wrong clocks could leave more points than a message between nodes can list.
        if (!unchanged && database.timelines().scheduledPoints() >= RestorePoint.MOST_SCHEDULED) {
            fail("the database has " + RestorePoint.MOST_SCHEDULED + " scheduled points: delete some");
        }
    }

    private DatabaseStep.Go skip(Existing database, Wanted wanted) {
        Optional<DuePoint> next = new PointPlan(database).dueAfter(wanted.source(), storage.known(database));
        return DatabaseStep.go(
                "the newest scheduled restore point has all commits",
                state -> onSucceeded(),
                new ScheduleAdvanced(next, actor.now()));
    }

    private DatabaseStep.Go create(Existing database, Wanted wanted) {
        RestorePoint point = RestorePoint.ofSchedule(
                new PointPlan(database).freeName(wanted, actor.deletionTime()),
                SealPlans.id(UUID.randomUUID()),
                wanted.source(),
                wanted.first(),
                actor.now());
        return DatabaseStep.go(
                "a scheduled restore point is due",
                state -> comparison = Optional.empty(),
                new RestorePointSet(point, actor.now()));
    }

    private void seal(Existing database, RestorePoint point) {
        waiting = true;
        actor.pipe(
                () -> Seals.make(actor, SealPlans.point(database, point).asScheduled(), Optional.empty()),
                outcome -> new HistoryEvent.ScheduledSealEnded(point.timeline(), outcome));
    }

    /** Nobody would ask for the point again, so its seal is retried throughout an outage. */
    void onSealEnded(HistoryEvent.ScheduledSealEnded seal) {
        waiting = false;
        if (seal.outcome() instanceof Outcome.Ok<SealResult>) {
            ended = Optional.of(seal);
        } else {
            fail(Outcome.why(seal.outcome()));
        }
    }

    /** Returns empty if the point is gone. */
    private Optional<DatabaseStep.Go> finish(Existing database, HistoryEvent.ScheduledSealEnded seal) {
        SealResult result = ((Outcome.Ok<SealResult>) seal.outcome()).value();
        return database.timelines()
                .unsealedScheduled()
                .filter(point -> point.timeline().equals(seal.timeline()))
                .map(point -> switch (result) {
                    case SealResult.Made made -> keep(database, point, made.sealed());
                    case SealResult.Refused refusal -> giveUp(point, refusal.reason());
                })
                .map(step -> step.andThen(state -> ended = Optional.empty()));
    }

    private DatabaseStep.Go keep(Existing database, RestorePoint point, Sealed sealed) {
        Instant now = actor.now();
        Instant moment = point.from().at().orElseThrow();
        if (database.duePoint().filter(due -> !due.periodEnd().isAfter(moment)).isEmpty()) {
            return DatabaseStep.go(
                    "the restore point of an earlier schedule is ready",
                    state -> onSucceeded(),
                    new RestorePointSet(point.sealed(sealed), now));
        }
        Optional<DuePoint> next = new PointPlan(database).dueAfter(point.from(), storage.known(database));
        if (point.followsSchedule()
                && storage.known(database).backdating().isEmpty()
                && SameCommits.afterSeal(database.timelines().newestScheduled(), point, sealed)) {
            return DatabaseStep.go(
                    "the restore point \"" + point.name() + "\" is not needed, because the database is unchanged",
                    state -> onSucceeded(),
                    new RestorePointRemoved(point.timelineId(), now),
                    new ScheduleAdvanced(next, now));
        }
        // At any other cut, a commit that follows can be dated before the last one of the point.
        boolean ordered = point.from().time().isPresent() || next.isEmpty();
        List<DatabaseEvent> events = closeNewest(database);
        events.add(new RestorePointSet(
                point.sealed(sealed).asNewest(sealed.lastCommitAt().filter(time -> ordered)), now));
        events.add(new ScheduleAdvanced(next, now));
        return new DatabaseStep.Go("a scheduled restore point is ready", events, state -> onSucceeded());
    }

    private DatabaseStep.Go giveUp(RestorePoint point, String reason) {
        operations.markFailed(point.timelineId());
        return remove(point, RestorePoint.CANNOT_BE_CREATED + reason).andThen(state -> {
            refused = point.from().at().orElseThrow();
            fail(reason);
        });
    }

    private void onSucceeded() {
        comparison = Optional.empty();
        failures = 0;
        refused = Instant.MIN;
    }

    private void fail(String reason) {
        comparison = Optional.empty();
        if (failures++ == 0) {
            firstFailureAt = actor.now();
        }
        actor.log().warn("cannot create a scheduled restore point, will retry: tries={} reason={}", failures, reason);
        pause();
    }

    private void pause() {
        actor.timers()
                .start(
                        DatabaseTimer.SCHEDULE_PAUSE,
                        Delay.doubled(SHORTEST_PAUSE, LONGEST_PAUSE, Math.max(1, failures)));
    }
}
