package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointRemoved;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.message.SealResult;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.database.timeline.Seals;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Obstacle;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.history.SealRequest;
import java.util.List;
import java.util.Optional;

/**
 * Runs the trial of a check: the seal of a move to another build, without rebuilding indexes. A database has one at a
 * time, and only this incarnation of its actor knows it. Its timeline counts as abandoned before the seal begins, so
 * {@link Expiry} deletes that when the trial has ended, or when the actor was lost.
 */
public final class TrialChecks {

    private static final HistoryReply RUNNING = new HistoryReply.Tried(false, List.of());

    private static final HistoryReply UNKNOWN =
            new HistoryReply.Conflict("another check has replaced it, or its node has restarted: begin a new check");

    private record Check(String id, TimelineId timeline, HistoryReply state) {}

    private final DatabaseContext actor;
    private final StorageProgress storage;

    private Optional<Check> last = Optional.empty();

    public TrialChecks(DatabaseContext actor, StorageProgress storage) {
        this.actor = actor;
        this.storage = storage;
    }

    Optional<TimelineId> runningTimeline() {
        return running().map(Check::timeline);
    }

    private Optional<Check> running() {
        return last.filter(check -> check.state().equals(RUNNING));
    }

    public DatabaseStep.Go onRequest(Existing database, Database.Try request) {
        // The actor of a sleeping database would otherwise leave memory, and forget a check that is still awaited.
        if (actor.timers().isActive(DatabaseTimer.PASSIVATE)) {
            actor.timers().start(DatabaseTimer.PASSIVATE, actor.timings().passivateAfter());
        }
        Optional<Check> known = last.filter(check -> check.id().equals(request.id()));
        if (known.isPresent() || request.build().isEmpty()) {
            return answer(request, known.map(Check::state).orElse(UNKNOWN));
        }
        Optional<Obstacle> obstacle = Preflight.check(
                        HistoryAction.BUILD_CHANGE, StateFacts.forReplacing(database, actor.services()))
                .obstacle();
        if (obstacle.isPresent()) {
            return answer(request, new HistoryReply.Conflict(obstacle.get().message()));
        }
        SealRequest seal = SealPlans.trial(
                database,
                SealPlans.newTrial(
                        database, storage.known(database), request.build().get()),
                SealRequest.Trial.CHECK);
        // This event marks the timeline as abandoned, so it is deleted later.
        return DatabaseStep.go(
                "a check has begun",
                state -> begin(request, seal),
                new RestorePointRemoved(seal.timeline().value(), actor.now()));
    }

    private DatabaseStep.Go answer(Database.Try request, HistoryReply reply) {
        return DatabaseStep.act(() -> actor.answer(request.replyTo(), reply));
    }

    private void begin(Database.Try request, SealRequest seal) {
        running().ifPresent(earlier -> Seals.stop(actor, earlier.timeline()));
        last = Optional.of(new Check(request.id(), seal.timeline(), RUNNING));
        actor.pipe(
                () -> Seals.make(actor, seal, Optional.empty()),
                outcome -> new HistoryEvent.CheckSealEnded(seal.timeline(), outcome));
        actor.answer(request.replyTo(), RUNNING);
    }

    void onSealEnded(HistoryEvent.CheckSealEnded ended) {
        last = last.map(check -> check.timeline().equals(ended.timeline())
                ? new Check(check.id(), check.timeline(), result(ended.outcome()))
                : check);
    }

    private static HistoryReply result(Outcome<SealResult> outcome) {
        if (!(outcome instanceof Outcome.Ok<SealResult> ok)) {
            return new HistoryReply.Conflict(Outcome.why(outcome));
        }
        return switch (ok.value()) {
            case SealResult.Refused refused -> new HistoryReply.Conflict(refused.reason());
            case SealResult.Made made ->
                new HistoryReply.Tried(true, made.sealed().effects());
        };
    }
}
