package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointRemoved;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointSet;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.message.SealResult;
import io.spg99.lifecycle.database.status.OperationTracker;
import io.spg99.lifecycle.database.timeline.PointPlan;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.database.timeline.Seals;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.postgres.wal.TimelineId;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Creates, shows and removes a database's restore points. None of it wakes the database.
 *
 * <p>A point is persisted before its seal begins, and again with the result. Points are sealed one at a time, and an
 * actor that recovers asks for the same seal again. {@link Expiry} deletes the timelines of removed points.
 */
final class RestorePoints {

    private static final int MOST_ATTEMPTS = 8;

    /** Together with the search for the moment, these two are shorter than the API's limit for a request. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(15);

    private static final Duration COST_LIMIT = Duration.ofSeconds(4);

    private static final String FULL =
            "the database has " + RestorePoint.MOST + " restore points, which is the limit: delete one";

    private final DatabaseContext actor;
    private final OperationTracker operations;
    private final Map<TimelineId, ActorRef<HistoryReply>> creators = new HashMap<>();

    private boolean sealing;
    private int failures;

    RestorePoints(DatabaseContext actor, OperationTracker operations) {
        this.actor = actor;
        this.operations = operations;
    }

    /** @param id that of the point which is to be created or deleted */
    DatabaseStep.Go onRequest(
            Existing database, PointRequest request, Optional<TimelineId> id, ActorRef<HistoryReply> replyTo) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return reply(replyTo, new HistoryReply.Conflict("the database is being deleted"));
        }
        if (database.lifecycle() == Lifecycle.CREATING && !(request instanceof PointRequest.Show)) {
            return reply(
                    replyTo,
                    new HistoryReply.Unavailable("the database is being created or restored: try again in a moment"));
        }
        return switch (request) {
            case PointRequest.Create create ->
                create(database, create, id.orElseGet(() -> SealPlans.id(UUID.randomUUID())), replyTo);
            case PointRequest.Show show -> show(database, show.name(), replyTo);
            case PointRequest.NotKeptBy other ->
                DatabaseStep.act(() -> answer(
                        database,
                        new PointPlan(database)
                                .notKeptBy(other.schedule(), actor.now())
                                .reversed(),
                        replyTo));
            case PointRequest.SetExpiry set ->
                withPoint(
                        database,
                        set.name(),
                        replyTo,
                        point -> point.followsSchedule() && database.timelines().hasMostPoints()
                                ? reply(replyTo, new HistoryReply.Conflict(FULL))
                                : change(expiring(database, point, set.expiresAt()), replyTo));
            case PointRequest.Delete delete ->
                withPoint(
                        database,
                        delete.name(),
                        replyTo,
                        point -> id.map(point.timeline()::equals).orElse(true)
                                ? delete(database, point, replyTo)
                                : reply(replyTo, new HistoryReply.NoSuchPoint()));
        };
    }

    private DatabaseStep.Go withPoint(
            Existing database,
            String name,
            ActorRef<HistoryReply> replyTo,
            Function<RestorePoint, DatabaseStep.Go> action) {
        return database.timelines()
                .point(name, actor.deletionTime())
                .map(action)
                .orElseGet(() -> reply(replyTo, new HistoryReply.NoSuchPoint()));
    }

    private DatabaseStep.Go show(Existing database, Optional<String> name, ActorRef<HistoryReply> replyTo) {
        if (name.isPresent()) {
            return withPoint(
                    database,
                    name.get(),
                    replyTo,
                    point -> DatabaseStep.act(() -> answer(database, List.of(point), replyTo)));
        }
        List<RestorePoint> all = database.timelines().points().reversed().stream()
                .filter(point -> !point.hasExpired(actor.deletionTime()))
                .toList();
        return DatabaseStep.act(() -> answer(database, all, replyTo));
    }

    private DatabaseStep.Go change(RestorePoint changed, ActorRef<HistoryReply> replyTo) {
        return DatabaseStep.go(
                "a restore point's expiry was changed",
                state -> answer(state, List.of(changed), replyTo),
                new RestorePointSet(changed, actor.now()));
    }

    /** A point that expires cannot stand for the periods that end later, so the schedule must make another one. */
    private RestorePoint expiring(Existing database, RestorePoint point, Optional<Instant> time) {
        boolean closes =
                time.isPresent() && database.timelines().newestScheduled().equals(Optional.of(point));
        return (closes ? point.closed(database.duePoint(), actor.now()) : point).expiring(time);
    }

    private DatabaseStep.Go delete(Existing database, RestorePoint point, ActorRef<HistoryReply> replyTo) {
        return remove(point, "was deleted")
                .andThen(state -> actor.answer(replyTo, views(database, List.of(point), Map.of())));
    }

    DatabaseStep.Go cancel(RestorePoint point) {
        return remove(point, "was cancelled");
    }

    private DatabaseStep.Go create(
            Existing database, PointRequest.Create create, TimelineId id, ActorRef<HistoryReply> replyTo) {
        Optional<RestorePoint> begun = find(database, id);
        if (begun.isPresent()) {
            return DatabaseStep.act(() -> answer(database, List.of(begun.get()), replyTo));
        }
        Optional<String> refusal = refusal(database, create, id);
        if (refusal.isPresent()) {
            return reply(replyTo, new HistoryReply.Conflict(refusal.get()));
        }

        RestorePoint point = new RestorePoint(
                create.name(),
                id.value(),
                create.from(),
                actor.now(),
                create.expiresAt(),
                Optional.empty(),
                Optional.empty());
        return DatabaseStep.go(
                "a restore point was requested",
                state -> {
                    if (creators.isEmpty()) {
                        actor.timers().start(DatabaseTimer.POINT_ANSWER, ANSWER_LIMIT);
                    }
                    creators.put(point.timeline(), replyTo);
                },
                new RestorePointSet(point, actor.now()));
    }

    private Optional<String> refusal(Existing database, PointRequest.Create create, TimelineId id) {
        if (database.timelines().abandoned().contains(id.value())) {
            return Optional.of("the restore point \"" + create.name()
                    + "\" has failed or was removed while this request was open");
        }
        if (database.timelines().point(create.name(), actor.deletionTime()).isPresent()) {
            return Optional.of("the database already has a restore point named \"" + create.name()
                    + "\": choose another name, or delete that point first");
        }
        if (database.timelines().hasMostPoints()) {
            return Optional.of(FULL);
        }
        return Optional.empty();
    }

    /** Begins the next seal. Returns the step that removes a point, if one has expired. */
    Optional<DatabaseStep.Go> proceed(Existing database) {
        if (database.lifecycle() == Lifecycle.CREATING) {
            return Optional.empty();
        }
        if (!sealing && !actor.timers().isActive(DatabaseTimer.POINT_PAUSE)) {
            database.timelines().unsealedPoint().ifPresent(point -> seal(database, point));
        }
        return database.timelines().points().stream()
                .filter(point -> point.hasExpired(actor.deletionTime()))
                .findFirst()
                .map(point -> remove(point, "has expired"));
    }

    private void seal(Existing database, RestorePoint point) {
        sealing = true;
        actor.pipe(
                () -> Seals.make(actor, SealPlans.point(database, point), Optional.empty()),
                outcome -> new HistoryEvent.PointSealEnded(point.timeline(), outcome));
    }

    DatabaseStep.Go onSealEnded(Existing database, HistoryEvent.PointSealEnded ended) {
        sealing = false;
        Optional<RestorePoint> point = find(database, ended.timeline());
        // While the timeline of a restore is created, nothing can be persisted. The seal is repeated afterwards.
        if (point.isEmpty() || database.lifecycle() == Lifecycle.CREATING) {
            return actor.ignoreStale(ended);
        }
        if (!(ended.outcome() instanceof Outcome.Ok<SealResult> ok)) {
            return retry(database, point.get(), Outcome.why(ended.outcome()));
        }
        failures = 0;
        return switch (ok.value()) {
            case SealResult.Refused refused -> giveUp(point.get(), refused.reason());
            case SealResult.Made made ->
                DatabaseStep.go(
                        "a restore point is ready",
                        state -> answerCreator(state, ended.timeline()),
                        new RestorePointSet(point.get().sealed(made.sealed()), actor.now()));
        };
    }

    /** Nobody could create the point of an upgrade again, so its seal is retried throughout an outage. */
    private DatabaseStep.Go retry(Existing database, RestorePoint point, String reason) {
        if (++failures >= MOST_ATTEMPTS && !UpgradePoints.includes(database, point)) {
            failures = 0;
            return giveUp(point, reason);
        }
        actor.log().warn("the seal of a restore point has failed, will retry: tries={} reason={}", failures, reason);
        return DatabaseStep.act(() ->
                actor.timers().start(DatabaseTimer.POINT_PAUSE, actor.timings().backOff(failures)));
    }

    private DatabaseStep.Go giveUp(RestorePoint point, String reason) {
        actor.log().warn("cannot create a restore point: name={} reason={}", point.name(), reason);
        operations.markFailed(point.timelineId());
        return remove(point, RestorePoint.CANNOT_BE_CREATED + reason);
    }

    /** @param what completes a sentence about the point */
    private DatabaseStep.Go remove(RestorePoint point, String what) {
        String reason = "the restore point \"" + point.name() + "\" " + what;
        return DatabaseStep.go(
                reason,
                state -> takeCreator(point.timeline())
                        .ifPresent(replyTo -> actor.answer(replyTo, new HistoryReply.Conflict(reason))),
                new RestorePointRemoved(point.timelineId(), actor.now()));
    }

    /** Sends the current status to all callers that wait for a seal. */
    void answerCreators(Existing database) {
        List.copyOf(creators.keySet()).forEach(timeline -> answerCreator(database, timeline));
    }

    private void answerCreator(Existing database, TimelineId timeline) {
        Optional<RestorePoint> point =
                find(database, timeline).filter(found -> database.lifecycle() != Lifecycle.DELETING);
        takeCreator(timeline).ifPresent(replyTo -> {
            if (point.isPresent()) {
                answer(database, List.of(point.get()), replyTo);
            } else {
                actor.answer(replyTo, new HistoryReply.Conflict("the database is being deleted"));
            }
        });
    }

    private Optional<ActorRef<HistoryReply>> takeCreator(TimelineId timeline) {
        return Optional.ofNullable(creators.remove(timeline));
    }

    private static Optional<RestorePoint> find(Existing database, TimelineId timeline) {
        return database.timelines().points().stream()
                .filter(point -> point.timeline().equals(timeline))
                .findFirst();
    }

    /** The points are shown without their costs if object storage is slow or fails. */
    private void answer(Existing database, List<RestorePoint> points, ActorRef<HistoryReply> replyTo) {
        List<TimelineId> ready = points.stream()
                .filter(point -> point.kept().isPresent())
                .map(RestorePoint::timeline)
                .toList();
        if (ready.isEmpty()) {
            actor.answer(replyTo, views(database, points, Map.of()));
            return;
        }
        var _ = Outcome.attempt(() ->
                        actor.services().timelines().pointBytes(database.spec().timeline(), ready))
                .exceptionally(failure -> Map.of())
                .toCompletableFuture()
                .completeOnTimeout(Map.of(), COST_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .thenAccept(bytes -> actor.answer(replyTo, views(database, points, bytes)));
    }

    /** Any thread may call this. */
    private HistoryReply views(Existing database, List<RestorePoint> points, Map<TimelineId, Long> bytes) {
        PointPlan plan = new PointPlan(database);
        return new HistoryReply.Points(points.stream()
                .map(point -> plan.view(point, Optional.ofNullable(bytes.get(point.timeline())), actor.now()))
                .toList());
    }

    private DatabaseStep.Go reply(ActorRef<HistoryReply> replyTo, HistoryReply reply) {
        return DatabaseStep.act(() -> actor.answer(replyTo, reply));
    }
}
