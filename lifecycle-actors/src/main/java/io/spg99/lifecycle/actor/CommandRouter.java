package io.spg99.lifecycle.actor;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.lease.ReplicaRoutes;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.Database.Change;
import io.spg99.lifecycle.database.Database.ChangeGroup;
import io.spg99.lifecycle.database.Database.Command;
import io.spg99.lifecycle.database.Database.Create;
import io.spg99.lifecycle.database.Database.Delete;
import io.spg99.lifecycle.database.Database.Describe;
import io.spg99.lifecycle.database.Database.Disconnect;
import io.spg99.lifecycle.database.Database.FromGateway;
import io.spg99.lifecycle.database.Database.FromReaders;
import io.spg99.lifecycle.database.Database.HistoryRequest;
import io.spg99.lifecycle.database.Database.Leave;
import io.spg99.lifecycle.database.Database.LifecycleRequest;
import io.spg99.lifecycle.database.Database.Locate;
import io.spg99.lifecycle.database.Database.Look;
import io.spg99.lifecycle.database.Database.Movable;
import io.spg99.lifecycle.database.Database.Move;
import io.spg99.lifecycle.database.Database.Points;
import io.spg99.lifecycle.database.Database.Rename;
import io.spg99.lifecycle.database.Database.Request;
import io.spg99.lifecycle.database.Database.Restore;
import io.spg99.lifecycle.database.Database.Scale;
import io.spg99.lifecycle.database.Database.ShowHistory;
import io.spg99.lifecycle.database.Database.Start;
import io.spg99.lifecycle.database.Database.Stop;
import io.spg99.lifecycle.database.Database.Undelete;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Absent;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.DatabaseState.Gone;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.InternalMessage.Answered;
import io.spg99.lifecycle.database.InternalMessage.DeleteInspected;
import io.spg99.lifecycle.database.InternalMessage.DemandInspected;
import io.spg99.lifecycle.database.InternalMessage.Elapsed;
import io.spg99.lifecycle.database.InternalMessage.FromFreeze;
import io.spg99.lifecycle.database.InternalMessage.FromGeneration;
import io.spg99.lifecycle.database.InternalMessage.FromHistory;
import io.spg99.lifecycle.database.InternalMessage.FromPageserver;
import io.spg99.lifecycle.database.InternalMessage.FromQuorum;
import io.spg99.lifecycle.database.InternalMessage.FrozenForSleep;
import io.spg99.lifecycle.database.InternalMessage.GenerationTerminated;
import io.spg99.lifecycle.database.InternalMessage.HandoffElapsed;
import io.spg99.lifecycle.database.InternalMessage.Idle;
import io.spg99.lifecycle.database.InternalMessage.Inspected;
import io.spg99.lifecycle.database.InternalMessage.PassivationInspected;
import io.spg99.lifecycle.database.InternalMessage.PoolsTerminated;
import io.spg99.lifecycle.database.InternalMessage.Proceed;
import io.spg99.lifecycle.database.InternalMessage.Projected;
import io.spg99.lifecycle.database.InternalMessage.Queue;
import io.spg99.lifecycle.database.InternalMessage.QuorumTerminated;
import io.spg99.lifecycle.database.InternalMessage.Recovered;
import io.spg99.lifecycle.database.InternalMessage.ReplicaStatus;
import io.spg99.lifecycle.database.InternalMessage.ReplicasTerminated;
import io.spg99.lifecycle.database.InternalMessage.Wake;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.StatementsSeen;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.context.OpenRequests;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseDeleted;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.provisioning.Deletions;
import io.spg99.lifecycle.database.timeline.LagReporter;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.storage.quorum.QuorumEvent;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EffectBuilder;
import org.apache.pekko.persistence.typed.javadsl.EffectFactories;

/** Passes each message of a {@link DatabaseActor} to the part that handles it, and performs that part's {@link DatabaseStep}. */
record CommandRouter(
        DatabaseContext actor,
        DatabaseParts parts,
        LagReporter lag,
        EffectFactories<DatabaseEvent, DatabaseState> effects) {

    private static final String ACTOR_LOST = "the actor that owned the writer was lost";

    Effect<DatabaseEvent, DatabaseState> handle(DatabaseState state, Command command) {
        if (command instanceof Request request && !actor.openRequests().begin(request)) {
            return ignoreStale(request);
        }
        return switch (state) {
            case Absent absent -> onWithoutDatabase(absent, command);
            case Gone gone -> onWithoutDatabase(gone, command);
            case Existing database -> database.isHidden() ? onHidden(database, command) : onExisting(database, command);
        };
    }

    /** Answers a request that the actor cannot finish. A request that only reads gets what is known already. */
    void answerAtOnce(DatabaseState state, Request request) {
        if (request instanceof Describe describe && state instanceof Existing) {
            describe.replyTo().tell(parts.status.describe(state));
        } else if (request instanceof ShowHistory show && state instanceof Existing database) {
            var _ = parts.questions.listArchived(database, show).thenAccept(show.replyTo()::tell);
        } else {
            OpenRequests.refuse(request);
        }
    }

    /** Handles a command when the database does not exist yet, or has been deleted. */
    private Effect<DatabaseEvent, DatabaseState> onWithoutDatabase(DatabaseState nothing, Command command) {
        return switch (command) {
            case Create create ->
                nothing instanceof Absent
                        ? onFirstCreate(create)
                        : answer(create.replyTo(), new DatabaseReply.Conflict("the database was deleted"));
            case Delete delete ->
                nothing instanceof Absent
                        ? onDeleteBeforeCreate(delete)
                        : answer(delete.replyTo(), new DatabaseReply.NotFound());
            case LifecycleRequest other -> answer(other.replyTo(), new DatabaseReply.NotFound());
            case HistoryRequest other -> answer(other.replyTo(), new HistoryReply.NotFound());
            case Look look -> answer(look.replyTo(), StatementsSeen.ASLEEP);
            case Inspected inspected -> runNow(() -> parts.status.onInspected(nothing, inspected));
            case DeleteInspected inspected -> answer(inspected.request().replyTo(), new DatabaseReply.NotFound());
            case FromGateway lease -> runNow(() -> ClientDemand.onLeaseWithoutDatabase(lease.command()));
            case FromReaders readers -> runNow(() -> readers.demand().replyTo().tell(ReplicaRoutes.NONE));
            case Database.ClientWaits waits -> effects.none();
            case Move move -> runNow(() -> move.replyTo().tell(new Movable(actor.id(), move.generation())));
            case Leave leave -> effects.stop();
            case Recovered signal -> onRecoveredWithoutDatabase();
            case Elapsed elapsed -> onElapsedWithoutDatabase(elapsed);
            case PassivationInspected inspected -> effects.none();
            case InternalMessage fromFormerWork -> ignoreStale(command);
        };
    }

    /** A hidden database refuses its users. Its WAL is still archived, and it can still leave its Safekeeper group. */
    private Effect<DatabaseEvent, DatabaseState> onHidden(Existing database, Command command) {
        return switch (command) {
            case Describe describe -> onExisting(database, command);
            case Delete delete -> onExisting(database, command);
            case Undelete undelete -> onExisting(database, command);
            case ChangeGroup change -> onExisting(database, command);
            case LifecycleRequest other -> answer(other.replyTo(), new DatabaseReply.Conflict(Deletions.BEING_DELETED));
            case Points points -> answer(points.replyTo(), new HistoryReply.Conflict(Deletions.BEING_DELETED));
            case FromGateway lease -> runNow(() -> parts.deletions.onLease(database, lease.command()));
            case FromReaders readers -> runNow(() -> readers.demand().replyTo().tell(ReplicaRoutes.NONE));
            default -> onExisting(database, command);
        };
    }

    private Effect<DatabaseEvent, DatabaseState> onExisting(Existing database, Command command) {
        return switch (command) {
            case Create create -> perform(database, parts.creation.onCreateAgain(database, create.replyTo()));
            case Describe describe -> runNow(() -> parts.status.onDescribe(describe.replyTo()));
            case Look look -> runNow(() -> parts.statements.onLook(database, look));
            case Start start -> perform(database, parts.waking.onStart(database, start.subscribed(), start.replyTo()));
            case Database.JobsDue due ->
                perform(
                        database,
                        parts.status.acceptAfter(DatabaseStep.act(() -> parts.jobs.onDue(due.since())), due.replyTo()));
            case Stop stop -> onStop(database, stop);
            case Database.Restart restart -> perform(database, parts.restarting.onRestart(restart));
            case Database.SleepIfUnused sleep ->
                perform(database, parts.stopping.onSleepIfUnused(database, sleep.replyTo()));
            case Disconnect disconnect ->
                perform(database, parts.stopping.onDisconnect(database, disconnect.replyTo()));
            case Change change -> perform(database, parts.reconfiguration.onChange(database, change));
            case Rename rename -> perform(database, parts.renaming.onRename(database, rename));
            case Scale scale -> perform(database, parts.reconfiguration.onScale(database, scale));
            case Delete delete -> perform(database, parts.deletions.onDelete(database, delete));
            case Undelete undelete -> perform(database, parts.deletions.onUndelete(database, undelete));
            case Locate locate -> runNow(() -> onLocate(database, locate));
            case Points points -> perform(database, parts.historyEvents.onPoints(database, points));
            case ShowHistory show -> runNow(() -> parts.questions.onShow(database, show));
            case Restore restore -> perform(database, parts.restoration.onRestore(database, restore));
            case Database.Try trial -> perform(database, parts.trials.onRequest(database, trial));
            case Database.Cancel cancel -> perform(database, parts.cancellation.onCancel(database, cancel));
            case ChangeGroup change ->
                perform(
                        database,
                        database.lifecycle() == Lifecycle.DELETING
                                ? parts.removal.onChangeGroup(database, change)
                                : parts.restoration.onChangeGroup(database, change));
            case FromGateway lease ->
                runNow(() -> {
                    parts.demand.onLease(database, lease.command());
                    parts.watch.onLease(database, lease.command());
                    parts.fullNode.reportUse(database);
                });
            case FromReaders readers ->
                runNow(() -> {
                    parts.replicas.onDemand(database, readers.demand());
                    parts.fullNode.reportUse(database);
                });
            case Database.ClientWaits waits -> runNow(() -> parts.demand.onClientWaits(database, waits.client()));
            case Move move ->
                runNow(() -> {
                    parts.standby.onMove(database, move);
                    parts.moving.onMove(database, move);
                });
            case Leave leave -> onLeave(database);
            case Recovered signal -> onRecovered(database);
            case Wake wake -> perform(database, parts.waking.onWake(database));
            case Idle idle -> perform(database, parts.fullNode.onIdle(database, idle));
            case Queue queue -> runNow(() -> parts.autoscaling.onQueue(queue.clients()));
            case FromGeneration event -> onGenerationEvent(database, event.event());
            case FromQuorum event -> onQuorumEvent(database, event.event());
            case FromPageserver reply -> perform(database, parts.storageEvents.onPageserver(database, reply.reply()));
            case FromHistory event -> perform(database, parts.historyEvents.onEvent(database, event.event()));
            case FromFreeze event -> onFreeze(database, event.event());
            case FrozenForSleep frozen -> perform(database, parts.stopping.onFrozenForSleep(database, frozen));
            case Proceed proceed -> onProceed(database);
            case HandoffElapsed elapsed -> performHandoff(database, parts.handoff.onTimer(database, elapsed.timer()));
            case GenerationTerminated dead -> onGenerationTerminated(database, dead.generation());
            case PoolsTerminated dead -> runNow(() -> parts.pools.onTerminated(dead.dead()));
            case ReplicasTerminated dead ->
                runNow(() -> {
                    parts.replicas.onTerminated(dead.dead());
                    parts.fullNode.onReplicasEnded(database);
                });
            case ReplicaStatus reported ->
                runNow(() -> parts.replicas.onStatus(reported, () -> parts.projection.project(database)));
            case QuorumTerminated dead ->
                perform(database, parts.storageEvents.onQuorumTerminated(database, dead.dead()));
            case Answered<?> answered -> onAnswered(database, answered);
            case Projected projected -> onProjected(database, projected.outcome());
            case Inspected inspected -> runNow(() -> parts.status.onInspected(database, inspected));
            case DeleteInspected inspected -> perform(database, parts.deletions.onInspected(database, inspected));
            case DemandInspected inspected -> perform(database, parts.waking.onDemandInspected(database, inspected));
            case PassivationInspected inspected ->
                perform(database, parts.passivation.onInspected(database, inspected));
            case Elapsed elapsed -> onElapsed(database, elapsed.timer());
        };
    }

    // ---- creation and deletion ---------------------------------------------------------------------------------

    private Effect<DatabaseEvent, DatabaseState> onFirstCreate(Create create) {
        return persist(new Absent(), "created", new DatabaseCreated(create.spec(), actor.now()))
                .thenRun((DatabaseState state) -> parts.creation.begin((Existing) state, create.replyTo()));
    }

    /** Persists the deletion of a database that has no events, so that a late Create cannot create it. */
    private Effect<DatabaseEvent, DatabaseState> onDeleteBeforeCreate(Delete delete) {
        return persist(new Absent(), "deleted before it was created", new DatabaseDeleted(actor.now()))
                .thenRun((DatabaseState state) -> {
                    // If this fails, the Reconciler finds the row.
                    parts.requests.ask(() -> actor.services().catalog().remove(actor.id(), List.of()));
                    actor.answer(delete.replyTo(), new DatabaseReply.NotFound());
                    parts.passivation.passivate();
                });
    }

    private Effect<DatabaseEvent, DatabaseState> onRemoved(Existing database) {
        return persist(database, "all its data was removed", new DatabaseDeleted(actor.now()))
                .thenRun(() -> actor.log().forgetName(database.spec()))
                .thenRun(parts.passivation::passivate);
    }

    // ---- recovery ----------------------------------------------------------------------------------------------

    private Effect<DatabaseEvent, DatabaseState> onRecoveredWithoutDatabase() {
        parts.passivation.schedule();
        return effects.unstashAll();
    }

    private Effect<DatabaseEvent, DatabaseState> onRecovered(Existing database) {
        actor.log().name(database);
        parts.projection.onRecovered(database);
        parts.historyEvents.proceedLater();
        if (database.scaleState() == ScaleState.STOPPING_OLD
                && parts.computes.adoptCandidate(database.scaling().candidate())) {
            return perform(database, parts.failover.resolve(database, parts.handoff.onAdopted(database)))
                    .thenUnstashAll();
        }
        if (database.lifecycle() == Lifecycle.READY) {
            parts.demand.markLostWithActor(database.generation());
        }
        if (parts.standby.adopt(database)) {
            return perform(database, parts.failover.resolve(database, parts.takeover.begin(database, ACTOR_LOST)))
                    .thenUnstashAll();
        }
        return switch (database.lifecycle()) {
            case CREATING -> {
                parts.creation.resume(database);
                yield effects.unstashAll();
            }
            case DELETING -> {
                parts.removal.resume(database);
                yield effects.unstashAll();
            }
            case BOOTING, READY, STOPPING ->
                persist(
                                database,
                                "the node that ran the database was lost",
                                parts.stopping.generationEnded(database, false, ACTOR_LOST))
                        .thenRun((DatabaseState state) -> parts.stopping.onStopped())
                        .thenUnstashAll();
            case ABSENT, STOPPED, ERROR, DELETED -> {
                if (database.hasStarted()) {
                    parts.boot.mayHaveSkipped(database);
                }
                parts.stopping.onStopped();
                yield effects.unstashAll();
            }
        };
    }

    // ---- messages that concern more than one part --------------------------------------------------------------

    private Effect<DatabaseEvent, DatabaseState> onStop(Existing database, Stop stop) {
        parts.restarting.onStopRequested();
        return perform(database, parts.stopping.onStop(database, stop.replyTo()));
    }

    /** A handoff that begins here sends Leave again when the old writer has stopped, or when it has failed. */
    private Effect<DatabaseEvent, DatabaseState> onLeave(Existing database) {
        if (parts.handoff.awaitsLeave()) {
            return performHandoff(database, parts.handoff.onLeave());
        }
        parts.historyEvents.onLeave(database);
        if (parts.handoff.isLeftToNextActor()) {
            return leave(database);
        }
        Optional<DatabaseStep.Go> stop = parts.stopping.onLeave(database);
        if (stop.isPresent()) {
            return perform(database, stop.get());
        }
        return parts.historyEvents.staysToArchive(database) ? effects.none() : leave(database);
    }

    private Effect<DatabaseEvent, DatabaseState> leave(Existing database) {
        parts.projection.flush(database);
        return effects.stop();
    }

    /**
     * Passes on an answer to a freeze. The pools are frozen for leaving the node, a restore, a restart or a handoff.
     */
    private Effect<DatabaseEvent, DatabaseState> onFreeze(Existing database, FreezeEvent event) {
        parts.restarting.onDrained(database);
        if (parts.restoration.isDraining(database)) {
            parts.restoration.onDrained();
            parts.historyEvents.proceedLater();
        }
        return parts.stopping.isDraining(database)
                ? perform(database, parts.stopping.onDrained(database))
                : performHandoff(database, parts.handoff.onFreeze(database, event));
    }

    /** A deferred stop comes before the next step of a handoff. */
    private Effect<DatabaseEvent, DatabaseState> onProceed(Existing database) {
        Optional<DatabaseStep.Go> stop = parts.stopping.stopIfDue(database);
        if (stop.isPresent()) {
            return perform(database, stop.get());
        }
        return parts.stopping.isLeaving()
                ? ignoreStale(Proceed.INSTANCE)
                : performHandoff(database, parts.handoff.proceed(database));
    }

    private void onLocate(Existing database, Locate locate) {
        // Otherwise each copy of a template would replay that WAL, and store its blocks.
        parts.storage.hurrySnapshot(database);
        parts.checkpoints.before(database, locate.moment(), state -> parts.questions.onLocate(state, locate));
    }

    private Effect<DatabaseEvent, DatabaseState> onProjected(Existing database, Outcome<Done> outcome) {
        parts.standby.onProjected(outcome);
        parts.historyEvents.onProjected(outcome);
        return perform(database, parts.projection.onProjected(database, outcome));
    }

    private Effect<DatabaseEvent, DatabaseState> onGenerationTerminated(Existing database, int generation) {
        return perform(
                database,
                parts.standby.keeps(generation)
                        ? parts.standby.onEnded("its actor stopped unexpectedly")
                        : parts.computeEvents.onTerminated(database, generation));
    }

    private Effect<DatabaseEvent, DatabaseState> onQuorumEvent(Existing database, QuorumEvent event) {
        parts.watch.note(database, event);
        return perform(
                database,
                event instanceof QuorumEvent.Surveyed survey
                        ? parts.watch.onSurveyed(database, survey)
                        : parts.storageEvents.onQuorum(database, event));
    }

    private Effect<DatabaseEvent, DatabaseState> onGenerationEvent(Existing database, GenerationEvent event) {
        if (parts.storage.onContents(database, event)) {
            parts.projection.onStorageStateChanged(database);
        }
        parts.watch.note(database, event);
        if (parts.standby.keeps(event.generation())) {
            return perform(database, parts.standby.onEvent(database, event));
        }
        if (event instanceof GenerationEvent.Ended ended && parts.restarting.awaits(database, ended)) {
            return perform(
                    database,
                    parts.restarting.onEnded(database, ended, end -> parts.computeEvents.onEvent(database, end)));
        }
        if (event instanceof GenerationEvent.Jobs report) {
            return runNow(() -> parts.computes
                    .ref(report.generation())
                    .ifPresent(writer -> parts.jobs.onReport(database, report, writer)));
        }
        return event instanceof GenerationEvent.Checkpointed
                ? runNow(() -> parts.checkpoints.release(database))
                : perform(database, parts.computeEvents.onEvent(database, event));
    }

    private Effect<DatabaseEvent, DatabaseState> onAnswered(Existing database, Answered<?> answered) {
        if (parts.requests.isStale(answered)) {
            return ignoreStale(answered);
        }
        return switch (database.lifecycle()) {
            case CREATING ->
                perform(database, parts.creation.onAnswered(database, answered.outcome(), parts.removal::begin));
            case BOOTING -> perform(database, parts.boot.onQuorum(database, answered.outcome()));
            case DELETING ->
                parts.removal.onAnswered(database, answered.outcome()) ? onRemoved(database) : effects.none();
            case READY ->
                parts.promotion.awaitsQuorum()
                        ? performHandoff(database, parts.promotion.onQuorum(database, answered.outcome()))
                        : perform(database, parts.storageEvents.onFollowedAgain(answered.outcome()));
            case STOPPED, ERROR ->
                runNow(() -> {
                    parts.boot.onAheadAnswered(database, answered.outcome());
                    parts.historyEvents.proceedLater();
                });
            case ABSENT, STOPPING, DELETED -> ignoreStale(answered);
        };
    }

    private Effect<DatabaseEvent, DatabaseState> onElapsedWithoutDatabase(Elapsed elapsed) {
        return elapsed.timer() == DatabaseTimer.PASSIVATE ? runNow(parts.passivation::passivate) : ignoreStale(elapsed);
    }

    private Effect<DatabaseEvent, DatabaseState> onElapsed(Existing database, DatabaseTimer timer) {
        return switch (timer) {
            case RETRY -> onRetry(database);
            case BOOT_DEADLINE ->
                database.lifecycle() == Lifecycle.BOOTING
                        ? perform(database, parts.boot.onDeadline())
                        : ignoreStale(timer);
            case FOLLOW -> runNow(() -> parts.boot.onFollowNow(database));
            case MAINTENANCE_SILENCE -> perform(database, parts.stopping.onMaintained(database));
            case STOP_DEADLINE -> perform(database, parts.stopping.onDeadline(database));
            case KILL_DEADLINE -> runNow(parts.computes::onKillDeadline);
            case LEAVE_DRAINED -> perform(database, parts.stopping.onDrained(database));
            case LEAVE_DEADLINE, LAST_UPLOAD -> parts.stopping.isLeaving() ? leave(database) : ignoreStale(timer);
            case ERROR_PAUSE -> runNow(() -> parts.pools.tell(PoolsCommand.Admit.INSTANCE));
            case PASSIVATE -> runNow(parts.passivation::onDue);
            case CHECK_PAGESERVER -> runNow(() -> parts.storage.onCheckDue(database));
            case RESPAWN_POOLS -> perform(database, parts.pools.onRespawnDue(database));
            case RESPAWN_QUORUM -> runNow(() -> parts.storageEvents.askQuorumAgain(database));
            case ARCHIVE, FIND_END, CATCH_UP_DEADLINE, RESTORE_PAUSE, RESTORE_DEADLINE, RESTORE_ANSWER, EXPIRY ->
                perform(database, parts.historyEvents.onElapsed(database, timer));
            case MAX_PAUSE, POINT_PAUSE, POINT_ANSWER, SCHEDULE_PAUSE, RECORD_ARCHIVE, SNAPSHOT_DUE ->
                perform(database, parts.historyEvents.onElapsed(database, timer));
            case FRESH_CHECKPOINT -> runNow(() -> parts.checkpoints.release(database));
            case PUBLISH -> runNow(() -> parts.projection.publish(database));
            case JOBS -> perform(database, DatabaseStep.act(parts.jobs::onTimer));
            case JOBS_ON -> perform(database, DatabaseStep.act(() -> parts.jobs.onDue(actor.now())));
            case JOB_WAKE -> perform(database, DatabaseStep.NOTHING);
            case JOB_WAKE_HELD -> perform(database, DatabaseStep.act(parts.jobs::releaseWake));
            case STANDBY_PAUSE -> perform(database, parts.standby.onPauseEnded(database));
            case STANDBY_CHECK -> perform(database, parts.standby.onCheckDue(database));
            case STANDBY_START -> perform(database, parts.standby.onStartDue(database));
            case WATCH_WRITER -> perform(database, DatabaseStep.act(parts.watch::onTimer));
            case RESTART_DRAINED -> runNow(() -> parts.restarting.onDrained(database));
            case RESTART_DEADLINE -> perform(database, parts.restarting.onDeadline(database));
            case RESTART_START -> perform(database, parts.restarting.onStartDue(database));
            case PROJECT -> runNow(() -> parts.projection.project(database));
        };
    }

    private Effect<DatabaseEvent, DatabaseState> onRetry(Existing database) {
        return switch (database.lifecycle()) {
            case CREATING -> runNow(() -> parts.creation.resume(database));
            case DELETING -> runNow(() -> parts.removal.resume(database));
            case STOPPED -> perform(database, parts.waking.onRetryWhileStopped(database));
            case BOOTING -> perform(database, parts.waking.onRetryWhileBooting(database));
            case ABSENT, READY, STOPPING, ERROR, DELETED -> ignoreStale(DatabaseTimer.RETRY);
        };
    }

    // ---- effects -----------------------------------------------------------------------------------------------

    private Effect<DatabaseEvent, DatabaseState> performHandoff(Existing database, DatabaseStep step) {
        return perform(database, parts.failover.resolve(database, step));
    }

    private EffectBuilder<DatabaseEvent, DatabaseState> perform(Existing database, DatabaseStep.Go step) {
        if (step.events().isEmpty()) {
            step.then().accept(database);
            lag.update(database, parts.storage);
            parts.replicas.update(database);
            parts.jobs.proceed(database);
            parts.standby.proceed(database);
            parts.watch.proceed(database);
            parts.restarting.proceed(database);
            parts.projection.removeEndedTrouble(database);
            return effects.none();
        }
        return persist(database, step.reason(), step.events().toArray(DatabaseEvent[]::new))
                .thenRun((DatabaseState state) -> {
                    step.then().accept((Existing) state);
                    parts.jobs.proceed((Existing) state);
                    parts.standby.proceed((Existing) state);
                    parts.watch.proceed((Existing) state);
                    parts.restarting.proceed((Existing) state);
                    parts.projection.removeEndedTrouble((Existing) state);
                });
    }

    private EffectBuilder<DatabaseEvent, DatabaseState> persist(
            DatabaseState before, String reason, DatabaseEvent... events) {
        List<DatabaseEvent> all = List.of(events);
        return effects.persist(all).thenRun((DatabaseState after) -> {
            actor.log().name(after);
            if (!(after instanceof Existing existing) || existing.isAsleep()) {
                actor.problems().clear();
                actor.loads().clear();
            }
            parts.replicas.onPersisted(after, all);
            if (before instanceof Existing from && after instanceof Existing to) {
                parts.jobs.onPersisted(from, to, all);
                all.stream()
                        .filter(DatabaseEvent.WriterSwitched.class::isInstance)
                        .forEach(switched -> parts.storage.changes().onSwitched(from, switched.at()));
            }
            parts.projection.onPersisted(before, after, all, reason);
            lag.update(after, parts.storage);
            parts.historyEvents.proceedLater();
        });
    }

    private <R> Effect<DatabaseEvent, DatabaseState> answer(ActorRef<R> replyTo, R reply) {
        return runNow(() -> actor.answer(replyTo, reply));
    }

    private Effect<DatabaseEvent, DatabaseState> runNow(Runnable action) {
        action.run();
        return effects.none();
    }

    private Effect<DatabaseEvent, DatabaseState> ignoreStale(Object message) {
        return runNow(() -> actor.ignoreStale(message));
    }
}
