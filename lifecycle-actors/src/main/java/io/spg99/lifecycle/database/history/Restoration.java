package io.spg99.lifecycle.database.history;

import io.spg99.compute.image.ImageKeys;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointRemoved;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.Trial;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.history.RestoreStage.Trigger;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.message.SealResult;
import io.spg99.lifecycle.database.status.CatalogProjection;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.database.status.OperationTracker;
import io.spg99.lifecycle.database.timeline.HistoryWindow;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.database.timeline.Seals;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.database.writer.Stopping;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Obstacle;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Gives a database another timeline: for a restore or a reset, for a {@linkplain Moves move}, and after the
 * platform was recovered from its bucket.
 *
 * <pre>
 * RestoreStarted -> seal, while the writer serves -> transactions finish, new ones wait -> writer killed
 *                -> promises on the old timeline, and its end archived -> TimelineReplaced
 *                -> logins replaced in the catalog -> TimelineCreated -> wake
 * </pre>
 *
 * The promises keep an old writer that still runs somewhere from acknowledging a commit. A recovery has no writer and
 * no Safekeepers to ask, so it goes from the seal to {@code TimelineReplaced}. Only the two ends are persisted, and not
 * the {@link RestoreStage}: an actor that recovers asks for the seal again, and gets the same result.
 *
 * <p>A move must keep every commit, so it ends the writer first and seals the complete archive. No writer starts from
 * {@code RestoreStarted} until the move has ended. Only a move out of a lost Safekeeper group seals without their promises.
 * A move to another build is first tried while the writer serves, and a second {@code RestoreStarted} ends that trial.
 */
public final class Restoration {

    /** The time that running transactions get. Their work is about to be undone, so it only spares them an error. */
    private static final Duration DRAIN = Duration.ofMillis(300);

    /** A move keeps the work of running transactions, so it waits longer for them. */
    private static final Duration MOVE_DRAIN = Duration.ofSeconds(3);

    /** A group that was declared lost gets this long to supply the last commits after all. */
    private static final Duration LOST_GROUP_WAIT = Duration.ofSeconds(3);

    /** After this time the restore fails, and clients continue on the old timeline. */
    private static final Duration SWITCH_LIMIT = Duration.ofSeconds(25);

    /** This is shorter than the API's limit for a request. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(20);

    private static final int MOST_ATTEMPTS = 8;

    private final DatabaseContext actor;
    private final PoolsChild pools;
    private final StorageProgress storage;
    private final DatabaseStatus status;
    private final Stopping stopping;
    private final Archiving archiving;
    private final TimelineSwitch timelineSwitch;
    private final CatalogProjection projection;
    private final RestoreChecks checks;

    private RestoreStage stage = RestoreStage.IDLE;

    /** The timeline of the last check or seal. An answer about another one is stale. */
    private Optional<TimelineId> awaited = Optional.empty();

    /** Present while the stage is switching. */
    private Optional<SealResult.Made> seal = Optional.empty();

    private int failures;

    /** A writer was ended, so the database wakes again also without a client, unless a restore has succeeded. */
    private boolean wakesAfterwards;

    /** The extensions that the request has named. It is empty unless this incarnation of the actor has accepted it. */
    private Optional<List<String>> extensions = Optional.empty();

    private Optional<ActorRef<DatabaseReply>> caller = Optional.empty();

    public Restoration(
            DatabaseContext actor,
            PoolsChild pools,
            StorageProgress storage,
            DatabaseStatus status,
            Stopping stopping,
            Archiving archiving,
            TimelineSwitch timelineSwitch,
            CatalogProjection projection) {
        this.actor = actor;
        this.pools = pools;
        this.storage = storage;
        this.status = status;
        this.stopping = stopping;
        this.archiving = archiving;
        this.timelineSwitch = timelineSwitch;
        this.projection = projection;
        this.checks = new RestoreChecks(actor, storage);
    }

    /** This is the only place that assigns {@link #stage}. */
    private void advance(Trigger trigger) {
        stage = stage.after(trigger);
        seal = seal.filter(made -> stage.isSwitching());
    }

    private boolean awaits(RestoreStage expected, TimelineId timeline) {
        return stage == expected && awaited.equals(Optional.of(timeline));
    }

    /** Returns true while no writer may start on the current timeline. */
    public boolean holdsWakes(Existing database) {
        return stage.isSwitching()
                || (running(database).filter(Moves::isMove).isPresent() && !isInTrial(database))
                || TimelineFacts.needsRecovery(database, actor.services());
    }

    private boolean isInTrial(Existing database) {
        return TimelineFacts.isInTrial(database, actor.services());
    }

    StorageProgress storage() {
        return storage;
    }

    OperationTracker operations() {
        return status.operations();
    }

    /** Returns the restore or move that is in progress. */
    private Optional<Copy> running(Existing database) {
        return database.timelines()
                .restoring()
                .filter(restore -> !TimelineFacts.needsRecovery(database, actor.services()))
                .map(RestoreStarted::wanted);
    }

    private HistoryAction action(Existing database) {
        return RestoreChecks.action(database, running(database));
    }

    private Optional<String> movesTo(Existing database) {
        return running(database).flatMap(Copy::build);
    }

    private Optional<GroupMove> groupMove(Existing database) {
        return running(database).flatMap(Copy::groupMove);
    }

    private boolean upgrades(Existing database) {
        return running(database).filter(from -> Moves.isUpgrade(database, from)).isPresent();
    }

    private boolean leavesLostGroup(Existing database) {
        return groupMove(database).filter(GroupMove::lost).isPresent();
    }

    public DatabaseStep.Go onRestore(Existing database, Database.Restore restore) {
        return answerIfRepeated(database, restore.timeline(), restore.replyTo())
                .orElseGet(() -> onNewRestore(database, restore));
    }

    private DatabaseStep.Go onNewRestore(Existing database, Database.Restore restore) {
        Copy asked = restore.from();
        Optional<Obstacle> obstacle = checks.ofRestore(database, asked);
        if (obstacle.isPresent()) {
            return actor.reply(restore.replyTo(), DatabaseReply.of(obstacle.get()));
        }
        // Nobody has accepted the loss of slots if there are none yet.
        Copy from = asked.build()
                .map(build -> SealPlans.move(database, build)
                        .withMaxPause(asked.maxPause())
                        .keepingSlots(!hasSlots(database)))
                .orElseGet(() -> PreparedResets.complete(database.spec(), asked));
        TimelineId timeline = restore.timeline().in(database.spec().timeline().group());
        return start(database, from, timeline, restore.extensions(), restore.replyTo());
    }

    public DatabaseStep.Go onChangeGroup(Existing database, Database.ChangeGroup change) {
        return answerIfRepeated(database, change.timeline(), change.replyTo())
                .orElseGet(() -> onNewMove(database, change));
    }

    private DatabaseStep.Go onNewMove(Existing database, Database.ChangeGroup change) {
        GroupMove move = change.move();
        if (Moves.isUnderWay(database, move)) {
            return actor.reply(
                    change.replyTo(),
                    running(database).isPresent() ? status.acceptedWithOperation(database) : status.accepted(database));
        }
        return checks.ofMove(database, move)
                .map(obstacle -> actor.reply(change.replyTo(), DatabaseReply.of(obstacle)))
                .orElseGet(() -> start(
                        database,
                        SealPlans.move(database, move),
                        change.timeline().in(move.to()),
                        List.of(),
                        change.replyTo()));
    }

    private Optional<DatabaseStep.Go> answerIfRepeated(
            Existing database, TimelineId timeline, ActorRef<DatabaseReply> replyTo) {
        return new RepeatedRestore(database, timeline).answer(status).map(reply -> actor.reply(replyTo, reply));
    }

    /** Clients can add slots and subscriptions for as long as the writer runs, so this is repeated at the end. */
    private void noteLosses(Existing database) {
        List<String> logins = seal.map(SealResult.Made::missingLogins).orElse(List.of());
        List<PreflightFact> missing = new ArrayList<>();
        logins.forEach(role -> missing.add(new PreflightFact.MissingLogin(role)));
        seal.ifPresent(made -> missing.addAll(PreflightFact.ofEffects(made.sealed())));
        seal.filter(SealResult.Made::hasJobs)
                .ifPresent(made -> missing.add(new PreflightFact.Jobs(
                        database.spec().tenant(), database.spec().name())));
        status.operations()
                .setLosses(checks.check(database, running(database), missing).losses());
    }

    private DatabaseStep.Go start(
            Existing database, Copy from, TimelineId timeline, List<String> used, ActorRef<DatabaseReply> replyTo) {
        String what = Moves.describe(database, from);
        Optional<Trial> trial = from.build().map(build -> SealPlans.newTrial(database, storage.known(database), build));
        List<DatabaseEvent> events = new ArrayList<>();
        // No abandoned timeline is deleted during a restore.
        trial.ifPresent(tried -> events.add(new RestorePointRemoved(tried.timelineId(), actor.now())));
        events.add(new RestoreStarted(timeline.value(), from.withBuild(Optional.empty()), actor.now(), trial));
        return new DatabaseStep.Go(what + " requested", events, state -> {
            failures = 0;
            extensions = Optional.of(used);
            actor.log().info("{} requested", what);
            noteLosses(state);
            projection.project(state);
            caller = Optional.of(replyTo);
            // The check of an upgrade has used part of the request's time, and its caller wants to show the progress.
            if (Moves.isUpgrade(database, from)) {
                answer(state);
            } else {
                actor.timers().start(DatabaseTimer.RESTORE_ANSWER, ANSWER_LIMIT);
            }
        });
    }

    private boolean hasSlots(Existing database) {
        return !storage.known(database).slots().orElse(List.of()).isEmpty();
    }

    /** Sends the current status to the caller, if one waits. */
    void answer(Existing database) {
        if (caller.isPresent()) {
            answer(status.acceptedWithOperation(database));
        }
    }

    void answer(DatabaseReply reply) {
        caller.ifPresent(replyTo -> actor.answer(replyTo, reply));
        caller = Optional.empty();
        actor.timers().cancel(DatabaseTimer.RESTORE_ANSWER);
    }

    DatabaseStep.Go proceed(Existing database) {
        if (!TimelineFacts.isBeingReplaced(database, actor.services())) {
            return DatabaseStep.act(() -> answer(database));
        }
        watchPause(database);
        boolean paused = actor.timers().isActive(DatabaseTimer.RESTORE_PAUSE);
        return switch (stage) {
            case IDLE ->
                paused
                        ? DatabaseStep.NOTHING
                        : DatabaseStep.act(() -> request(database).ifPresent(request -> begin(database, request)));
            case CHECKING, TRYING, SEALING -> DatabaseStep.NOTHING;
            case QUIESCING, QUIESCING_FROZEN ->
                paused && !database.isAsleep() ? DatabaseStep.NOTHING : quiesce(database);
            case SWITCHING, SWITCHING_FROZEN ->
                paused && !database.isAsleep() ? DatabaseStep.NOTHING : switchOver(database, seal.orElseThrow());
        };
    }

    /** The time counts from the event, so that a restart of the actor does not extend it. */
    private void watchPause(Existing database) {
        Optional<Duration> limit = running(database).flatMap(Copy::maxPause);
        if (limit.isPresent() && !isInTrial(database) && !actor.timers().isActive(DatabaseTimer.MAX_PAUSE)) {
            Duration passed = Duration.between(
                    database.timelines().restoring().orElseThrow().at(), actor.now());
            long millis = limit.get().toMillis();
            actor.timers()
                    .start(
                            DatabaseTimer.MAX_PAUSE,
                            Duration.ofMillis(Math.clamp(millis - passed.toMillis(), 0, millis)));
        }
    }

    private void begin(Existing database, SealRequest request) {
        if (leavesLostGroup(database)) {
            startQuiescing(database);
        } else if (running(database).filter(Moves::isMove).isEmpty()) {
            seal(database, request);
        } else {
            advance(Trigger.CHECK);
            awaited = Optional.of(request.timeline());
            actor.pipe(
                    () -> MoveProbe.facts(
                            actor, database, request.build(), failures == 0 ? extensions : Optional.empty()),
                    outcome -> new HistoryEvent.MoveProbed(request.timeline(), outcome));
        }
    }

    // ---- before the seal of a move ------------------------------------------------------------------------------

    DatabaseStep.Go onMoveProbed(Existing database, HistoryEvent.MoveProbed probed) {
        if (!awaits(RestoreStage.CHECKING, probed.timeline())) {
            return actor.ignoreStale(probed);
        }
        if (!(probed.outcome() instanceof Outcome.Ok<List<PreflightFact>> facts)) {
            return onSealFailed(database, Outcome.why(probed.outcome()), false);
        }
        return checks.check(database, running(database), facts.value())
                .obstacle()
                .map(obstacle -> fail(database, obstacle.message()))
                .orElseGet(() -> DatabaseStep.act(() -> {
                    if (isInTrial(database)) {
                        startTrial(request(database).orElseThrow());
                    } else {
                        startQuiescing(database);
                    }
                }));
    }

    private void startTrial(SealRequest request) {
        advance(Trigger.TRY);
        actor.pipe(
                () -> Seals.make(actor, request, Optional.empty()),
                outcome -> new HistoryEvent.SealEnded(request.timeline(), outcome));
    }

    private DatabaseStep.Go onTrialPassed(Existing database) {
        RestoreStarted move = database.timelines().restoring().orElseThrow();
        return DatabaseStep.go(
                "the trial has passed",
                state -> {
                    failures = 0;
                    status.setRestoreTrouble(Optional.empty());
                    startQuiescing(state);
                },
                new RestoreStarted(move.timelineId(), move.wanted(), actor.now(), Optional.empty()));
    }

    private void startQuiescing(Existing database) {
        advance(Trigger.QUIESCE);
        wakesAfterwards |= database.lifecycle() == Lifecycle.READY;
        actor.timers()
                .start(DatabaseTimer.RESTORE_DEADLINE, leavesLostGroup(database) ? LOST_GROUP_WAIT : SWITCH_LIMIT);
        actor.tellSelf(new InternalMessage.FromHistory(HistoryEvent.Proceed.INSTANCE));
    }

    private DatabaseStep.Go quiesce(Existing database) {
        if (database.lifecycle() != Lifecycle.CREATING && !archiving.isComplete(database)) {
            return endWriter(database, leavesLostGroup(database) ? DRAIN : MOVE_DRAIN);
        }
        return sealMove(database);
    }

    private DatabaseStep.Go sealMove(Existing database) {
        actor.timers().cancel(DatabaseTimer.RESTORE_DEADLINE);
        return DatabaseStep.act(() -> request(database).ifPresent(request -> seal(database, request)));
    }

    // ---- the seal -----------------------------------------------------------------------------------------------

    /** A recovery drops a restore that was in progress, because the lost platform may have written to its timeline. */
    private Optional<SealRequest> request(Existing database) {
        Measures known = storage.known(database);
        return TimelineFacts.needsRecovery(database, actor.services())
                ? Optional.of(
                        SealPlans.recovery(database, known, actor.services().recovery()))
                : database.timelines().restoring().map(restore -> SealPlans.restore(database, known, restore));
    }

    private void seal(Existing database, SealRequest request) {
        Optional<String> loginsOf = TimelineFacts.needsRecovery(database, actor.services())
                        || groupMove(database).isPresent()
                ? Optional.empty()
                : Optional.of(database.spec().databaseId());
        Optional<String> source = database.timelines()
                .restoring()
                .map(restore -> restore.from().source().databaseId());
        boolean keepsLogins = movesTo(database).isPresent();
        advance(Trigger.SEAL);
        awaited = Optional.of(request.timeline());
        actor.pipe(
                () -> Seals.keepingOwnPasswords(actor, request)
                        .thenCompose(withOwn -> Seals.withSharedLogins(actor, withOwn, source))
                        .thenCompose(complete -> Seals.make(actor, complete, loginsOf))
                        .thenCompose(result -> loginsOf.isPresent() && !keepsLogins
                                ? Seals.withMissingLogins(actor, request, result)
                                : CompletableFuture.completedStage(result))
                        .thenCompose(result -> Seals.withJobs(actor, result, source)),
                outcome -> new HistoryEvent.SealEnded(request.timeline(), outcome));
    }

    DatabaseStep.Go onSealEnded(Existing database, HistoryEvent.SealEnded ended) {
        if (!awaits(RestoreStage.SEALING, ended.timeline()) && !awaits(RestoreStage.TRYING, ended.timeline())) {
            return actor.ignoreStale(ended);
        }
        return switch (ended.outcome()) {
            case Outcome.Failed<SealResult> failed -> {
                if (failed.isCausedBy(MissingBuildException.class)
                        && TimelineFacts.needsRecovery(database, actor.services())) {
                    pools.refuseWithoutBuild(database);
                }
                yield onSealFailed(database, failed.reason(), false);
            }
            case Outcome.Ok<SealResult> ok ->
                switch (ok.value()) {
                    case SealResult.Refused refused -> onSealFailed(database, refused.reason(), true);
                    case SealResult.Made made
                    when running(database).flatMap(Copy::keepsSlots).isPresent() && hasSlots(database) ->
                        fail(database, "it has got a replication slot meanwhile, whose unread changes would be lost");
                    case SealResult.Made made ->
                        stage == RestoreStage.TRYING ? onTrialPassed(database) : onSealMade(database, made);
                };
        };
    }

    private DatabaseStep.Go onSealMade(Existing database, SealResult.Made made) {
        return DatabaseStep.act(() -> {
            advance(Trigger.SEALED);
            seal = Optional.of(made);
            noteLosses(database);
            actor.timers().start(DatabaseTimer.RESTORE_DEADLINE, SWITCH_LIMIT);
        });
    }

    /** A recovery never gives up, because the database has no other timeline to use. */
    private DatabaseStep.Go onSealFailed(Existing database, String reason, boolean refused) {
        failures++;
        actor.log().warn("the seal has failed: tries={} reason={}", failures, reason);
        boolean recovery = TimelineFacts.needsRecovery(database, actor.services());
        if (!recovery && (refused || failures >= MOST_ATTEMPTS)) {
            return fail(database, reason);
        }
        advance(Trigger.RETRY);
        String what = upgrades(database) ? "upgrade" : "restore";
        status.setRestoreTrouble(
                Optional.of((recovery ? "cannot recover the database: " : "the " + what + " is delayed: ") + reason));
        projection.project(database);
        if (refused) {
            pools.refuseUnrecoverable(database);
        }

        Duration pause =
                refused ? actor.timings().errorPause() : actor.timings().backOff(failures);
        return DatabaseStep.act(() -> actor.timers().start(DatabaseTimer.RESTORE_PAUSE, pause));
    }

    // ---- the switch ---------------------------------------------------------------------------------------------

    private DatabaseStep.Go switchOver(Existing database, SealResult.Made made) {
        Sealed sealed = made.sealed();
        if (TimelineFacts.needsRecovery(database, actor.services()) || leavesLostGroup(database)) {
            return replace(
                    database, sealed, SealPlans.replacement(database.spec(), Optional.empty(), made), sealed.cut());
        }
        if (archiving.isComplete(database)) {
            return replace(
                    database,
                    sealed,
                    replacement(database, made),
                    HistoryWindow.archivedEnd(database, storage.known(database)));
        }
        return endWriter(database, DRAIN);
    }

    private Replacement replacement(Existing database, SealResult.Made made) {
        Sealed sealed = made.sealed();
        if (upgrades(database)) {
            String point = UpgradePoints.freeName(database, ImageKeys.majorOf(sealed.image()), actor.deletionTime());
            return SealPlans.upgraded(database.spec(), sealed, point);
        }
        return groupMove(database).isPresent()
                ? SealPlans.moved(database.spec(), sealed)
                : SealPlans.replacement(database.spec(), running(database).map(Copy::source), made);
    }

    /** @param drain the time in which running transactions may finish */
    private DatabaseStep.Go endWriter(Existing database, Duration drain) {
        wakesAfterwards |= database.lifecycle() == Lifecycle.READY;
        if (!stage.isFrozen()
                && stopping.canDrain(database)
                && !database.scaleState().hasCandidate()) {
            advance(Trigger.FREEZE);
            pools.freeze(database, SWITCH_LIMIT);
            actor.timers().start(DatabaseTimer.RESTORE_PAUSE, drain);
            return DatabaseStep.NOTHING;
        }
        return stopping.stopForRestore(database);
    }

    /** Returns true if the pools' next report on a freeze is for the restore. */
    public boolean isDraining(Existing database) {
        return stage.isFrozen()
                && database.lifecycle() == Lifecycle.READY
                && !database.scaleState().frozen();
    }

    public void onDrained() {
        actor.timers().cancel(DatabaseTimer.RESTORE_PAUSE);
    }

    private DatabaseStep.Go replace(Existing database, Sealed sealed, Replacement replacement, Lsn formerEnd) {
        noteLosses(database);
        boolean moves = running(database).filter(Moves::isMove).isPresent();
        return timelineSwitch
                .replace(
                        database,
                        sealed,
                        replacement,
                        formerEnd,
                        action(database).stopsJobs())
                .andThen(state -> {
                    end(Trigger.REPLACED);
                    wakesAfterwards &= moves;
                    wakeAgain();
                });
    }

    private void wakeAgain() {
        if (wakesAfterwards) {
            wakesAfterwards = false;
            actor.tellSelf(InternalMessage.Wake.INSTANCE);
        }
    }

    private void end(Trigger how) {
        advance(how);
        status.setRestoreTrouble(Optional.empty());
        actor.timers().cancel(DatabaseTimer.RESTORE_PAUSE);
        actor.timers().cancel(DatabaseTimer.RESTORE_DEADLINE);
        actor.timers().cancel(DatabaseTimer.MAX_PAUSE);
    }

    // ---- a restore that fails or is cancelled -------------------------------------------------------------------

    DatabaseStep.Go onDeadline(Existing database) {
        if (!(stage.isSwitching() || stage.isQuiescing()) || TimelineFacts.needsRecovery(database, actor.services())) {
            return actor.ignoreStale(DatabaseTimer.RESTORE_DEADLINE);
        }
        if (stage.isQuiescing() && leavesLostGroup(database)) {
            return database.isAsleep() && !archiving.isCompleting()
                    ? sealMove(database)
                    : DatabaseStep.act(() -> actor.timers().start(DatabaseTimer.RESTORE_DEADLINE, LOST_GROUP_WAIT));
        }
        String cause = archiving.whyBehind().orElse("the writer did not end, or the Safekeepers did not answer");
        return fail(
                database, "the last commits could not be archived within " + SWITCH_LIMIT.toSeconds() + " s: " + cause);
    }

    DatabaseStep.Go onMaxPause(Existing database) {
        return running(database)
                .flatMap(Copy::maxPause)
                .map(limit -> "it needs a longer pause than its max_pause of " + limit.toSeconds() + " s")
                .map(cause -> stoppingSeal(() -> fail(database, cause)))
                .orElseGet(() -> actor.ignoreStale(DatabaseTimer.MAX_PAUSE));
    }

    private DatabaseStep.Go fail(Existing database, String cause) {
        String step = stage == RestoreStage.TRYING ? " in its trial" : "";
        String reason =
                "the " + describe(database) + " has failed" + step + ", and the database is unchanged: " + cause;
        return giveUp(database, new RestoreFailed(reason, actor.now(), false));
    }

    /** The restore or the move must be running. */
    DatabaseStep.Go cancel(Existing database) {
        String reason = "the " + describe(database) + " was cancelled, and the database is unchanged";
        return stoppingSeal(() -> giveUp(database, new RestoreFailed(reason, actor.now(), true)));
    }

    /** {@link Expiry} deletes the new timeline too, but may wait for other work. */
    private DatabaseStep.Go stoppingSeal(Supplier<DatabaseStep.Go> end) {
        Optional<TimelineId> sealing =
                awaited.filter(timeline -> stage == RestoreStage.SEALING || stage == RestoreStage.TRYING);
        return end.get().andThen(state -> sealing.ifPresent(timeline -> Seals.stop(actor, timeline)));
    }

    private String describe(Existing database) {
        return running(database).map(from -> Moves.describe(database, from)).orElse("restore");
    }

    /**
     * The new timeline is deleted only after this event. Another incarnation of the actor may have completed the restore
     * meanwhile, and the journal then refuses the event.
     */
    private DatabaseStep.Go giveUp(Existing database, RestoreFailed event) {
        boolean heldWakes = holdsWakes(database);
        boolean thaws = isDraining(database) && !stopping.isLeaving();
        end(Trigger.GIVE_UP);
        return DatabaseStep.go(
                event.reason(),
                state -> {
                    answer(new DatabaseReply.Conflict(event.reason()));
                    if (thaws) {
                        pools.tell(PoolsCommand.Resume.INSTANCE);
                    }
                    if (heldWakes && state.isAsleep()) {
                        stopping.onStopped();
                    }
                    wakeAgain();
                },
                event);
    }
}
