package io.spg99.lifecycle.database.writer;

import io.spg99.base.time.ClusterClock;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database.Leave;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.DatabaseTimings;
import io.spg99.lifecycle.database.InternalMessage.FrozenForSleep;
import io.spg99.lifecycle.database.InternalMessage.Idle;
import io.spg99.lifecycle.database.InternalMessage.Wake;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.context.RetryingRequests;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationEnded;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.StoppingStarted;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.StopCause;
import io.spg99.lifecycle.database.handoff.Handoff;
import io.spg99.lifecycle.database.handoff.MoveRequest;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.usage.DatabaseMeter;
import io.spg99.lifecycle.database.usage.SleepMaintenance;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** Stops a database's writer: on request, when the database is idle, and when sharding moves it to another node. */
public final class Stopping {

    /**
     * A lease command that was passed on this recently may have reached the pools after they reported Idle. Such a
     * report is ignored, and the pools repeat it later.
     */
    private static final Duration MAX_CROSSING = Duration.ofSeconds(1);

    /** The pools answer a request for an early sleep within this time, or not at all. */
    private static final Duration EARLY_REPORT = Duration.ofSeconds(10);

    /** The freeze before a sleep must outlast one write to the journal. A client that prevents the sleep waits so long. */
    private static final Duration SLEEP_FREEZE = Duration.ofSeconds(3);

    private final DatabaseContext actor;
    private final RetryingRequests requests;
    private final Computes computes;
    private final PoolsChild pools;
    private final ClientDemand demand;
    private final StorageProgress storage;
    private final Handoff handoff;
    private final Boot boot;
    private final DatabaseStatus status;
    private final Passivation passivation;
    private final SleepMaintenance maintenance;
    private final DatabaseMeter meter;

    /** The cause of a stop that waits for the writer to become ready: see {@link #defer}. */
    private Optional<StopCause> deferred = Optional.empty();

    /** Sharding has told the actor to stop. */
    private boolean leaving;

    /** The pools have not yet answered the freeze that precedes a sleep. */
    private boolean freezingForSleep;

    /** The generation that was asked to sleep early; 0 if none was, or if a client has kept it awake. */
    private int askedToSleep;

    private Instant askedAt = Instant.EPOCH;

    public Stopping(
            DatabaseContext actor,
            RetryingRequests requests,
            Computes computes,
            PoolsChild pools,
            ClientDemand demand,
            StorageProgress storage,
            Handoff handoff,
            Boot boot,
            DatabaseStatus status,
            Passivation passivation,
            SleepMaintenance maintenance,
            DatabaseMeter meter) {
        this.actor = actor;
        this.requests = requests;
        this.computes = computes;
        this.pools = pools;
        this.demand = demand;
        this.storage = storage;
        this.handoff = handoff;
        this.boot = boot;
        this.status = status;
        this.passivation = passivation;
        this.maintenance = maintenance;
        this.meter = meter;
    }

    // ---- reasons to stop ----------------------------------------------------------------------------------------

    public DatabaseStep.Go onStop(Existing database, ActorRef<DatabaseReply> replyTo) {
        StopCause cause = StopCause.REQUESTED;
        demand.suspendSubscriptions();
        actor.discardDirectories(database.generation());
        storage.onStopRequested(database);
        return switch (database.lifecycle()) {
            case READY ->
                status.acceptAfter(
                        database.scaleState().pastTheWriter() ? defer(cause) : stopWriter(database, cause), replyTo);
            case BOOTING -> status.acceptAfter(stopBooting(database, cause), replyTo);
            case STOPPED -> status.acceptAfter(DatabaseStep.act(() -> cancelDeferredWake(database)), replyTo);
            case STOPPING, ERROR -> actor.reply(replyTo, status.accepted(database));
            case CREATING -> actor.reply(replyTo, new DatabaseReply.Conflict("the database is still being created"));
            case DELETING -> actor.reply(replyTo, new DatabaseReply.Conflict("the database is being deleted"));
            case ABSENT, DELETED -> actor.reply(replyTo, new DatabaseReply.NotFound());
        };
    }

    /** Gives the reason of a deletion, because Gateways end all sessions of a database for no other reason. */
    public DatabaseStep.Go onDisconnect(Existing database, ActorRef<DatabaseReply> replyTo) {
        if (database.lifecycle() == Lifecycle.BOOTING || database.scaleState().pastTheWriter()) {
            return actor.reply(replyTo, new DatabaseReply.Unavailable("the database is starting a server: try again"));
        }
        PoolsCommand gone = new PoolsCommand.WriterGone(LeaseEvent.Reason.DELETED);
        return database.lifecycle() == Lifecycle.READY
                ? status.acceptAfter(stopWriter(database, StopCause.REQUESTED, gone), replyTo)
                : actor.reply(replyTo, status.accepted(database));
    }

    private void cancelDeferredWake(Existing database) {
        if (demand.isWakeDeferred()) {
            actor.timers().cancel(DatabaseTimer.RETRY);
            demand.clearDeferredWake();
            pools.refuseWaiting(database);
        }
    }

    /** The pools then report as at the idle timeout, so all that keeps a database awake still does. */
    public DatabaseStep.Go onSleepIfUnused(Existing database, ActorRef<DatabaseReply> replyTo) {
        DatabaseStep.Go ask = DatabaseStep.act(() -> {
            askedToSleep = database.generation();
            askedAt = actor.now();
            pools.tell(PoolsCommand.ReportIfUnused.INSTANCE);
        });
        return status.acceptAfter(ask, replyTo);
    }

    public DatabaseStep.Go onIdle(Existing database, Idle idle) {
        if (actor.now().isAfter(askedAt.plus(EARLY_REPORT))) {
            askedToSleep = 0;
        }
        if (demand.hasJobs()) {
            demand.markOnlyJobs();
        }
        return maySleep(database, idle) && !maintenance.isRunning(database)
                ? DatabaseStep.act(() -> maintenance.start(database))
                : actor.ignoreStale(idle);
    }

    /** Stops an idle database without the long maintenance, because its node needs the memory. */
    public DatabaseStep.Go stopEarly(Existing database, Idle idle) {
        return maySleep(database, idle) && !leaving
                ? freezeForSleep(database, "it is idle, and its node needs the memory")
                : actor.ignoreStale(idle);
    }

    private boolean maySleep(Existing database, Idle idle) {
        Duration half = database.spec().tunables().idleTimeout().dividedBy(2);
        Duration crossing = half.compareTo(MAX_CROSSING) < 0 ? half : MAX_CROSSING;
        boolean usedMeanwhile = demand.lastUsed()
                .filter(used -> used.plus(crossing).isAfter(actor.now()) && !ClusterClock.isAhead(used, actor.now()))
                .isPresent();
        return !usedMeanwhile && !freezingForSleep && isUnneeded(database, idle.generation());
    }

    private boolean isUnneeded(Existing database, int generation) {
        return database.lifecycle() == Lifecycle.READY
                && generation == database.generation()
                && !database.scaleState().pastTheWriter()
                && !demand.isSubscribed()
                && !demand.hasJobs()
                && !demand.hasReplicas();
    }

    /** The writer of an idle database has finished its maintenance, or no longer reports on it. */
    public DatabaseStep.Go onMaintained(Existing database) {
        boolean sleeps = maintenance.finish(database)
                && database.lifecycle() == Lifecycle.READY
                && !database.scaleState().pastTheWriter()
                && !leaving;
        if (sleeps && demand.hasJobs()) {
            return DatabaseStep.act(demand::markOnlyJobs);
        }
        return sleeps && !freezingForSleep ? freezeForSleep(database, whySleep(database)) : DatabaseStep.NOTHING;
    }

    private String whySleep(Existing database) {
        if (demand.isOnlyForJobs()) {
            return "its scheduled jobs have ended";
        }
        return askedToSleep == database.generation()
                ? "no client uses it, and an early sleep was requested"
                : StopCause.IDLE.reason();
    }

    /** A Gateway with a lease begins a transaction without asking, and the stop would cut that transaction off. */
    private DatabaseStep.Go freezeForSleep(Existing database, String reason) {
        int generation = database.generation();
        Instant since = actor.now();
        return DatabaseStep.act(() -> {
            freezingForSleep = true;
            pools.freezeForSleep(SLEEP_FREEZE, drained -> new FrozenForSleep(generation, since, reason, drained));
        });
    }

    /**
     * Clients that the freeze holds back wake the database again. An exporter's session may keep the pools from
     * draining, but it does not keep the database awake.
     */
    public DatabaseStep.Go onFrozenForSleep(Existing database, FrozenForSleep frozen) {
        freezingForSleep = false;
        boolean used = demand.lastUsed().filter(frozen.since()::isBefore).isPresent();
        if (leaving || !isUnneeded(database, frozen.generation()) || (used && !frozen.drained())) {
            return actor.ignoreStale(frozen);
        }
        storage.onFallingAsleep(database);
        DatabaseStep.Go stop = stopWriter(database, StopCause.IDLE);
        return new DatabaseStep.Go(frozen.reason(), stop.events(), stop.then());
    }

    /** The writer is making progress with its maintenance or its stop. A node that leaves cannot wait longer. */
    public void onWriterBusy(Existing database) {
        if (database.lifecycle() == Lifecycle.STOPPING && !leaving) {
            startStopDeadline(StopCause.REQUESTED);
        } else if (maintenance.isRunning(database)) {
            maintenance.keepWaiting();
        }
    }

    /**
     * Ends the writer or its start, if there is one. A handoff that is past its old writer finishes first. In a move, so
     * does a start whose clients are in, because it cannot stop cleanly yet.
     */
    public DatabaseStep.Go stopForRestore(Existing database) {
        return switch (database.lifecycle()) {
            case READY ->
                database.scaleState().pastTheWriter() ? DatabaseStep.NOTHING : stopWriter(database, StopCause.RESTORE);
            case BOOTING ->
                movesCleanly(database) && boot.clientsAreIn()
                        ? DatabaseStep.NOTHING
                        : cancelBoot(database, StopCause.RESTORE);
            case ABSENT, CREATING, STOPPED, STOPPING, ERROR, DELETING, DELETED -> DatabaseStep.NOTHING;
        };
    }

    /** Only a clean stop logs the exact values of sequences. A lost group could not store them. */
    private static boolean movesCleanly(Existing database) {
        return database.timelines()
                .restoring()
                .map(RestoreStarted::from)
                .filter(from -> from.build().isPresent()
                        || from.groupMove().filter(move -> !move.lost()).isPresent())
                .isPresent();
    }

    /** Ends the writer or its start, if there is one. Returns empty in the moments in which a stop must wait. */
    Optional<DatabaseStep.Go> stopAtOnce(Existing database) {
        return switch (database.lifecycle()) {
            case READY ->
                leaving || database.scaleState().pastTheWriter()
                        ? Optional.empty()
                        : Optional.of(stopWriter(database, StopCause.REQUESTED));
            case BOOTING ->
                leaving || boot.clientsAreIn()
                        ? Optional.empty()
                        : Optional.of(cancelBoot(database, StopCause.REQUESTED));
            case ABSENT, CREATING, STOPPED, STOPPING, ERROR, DELETING, DELETED -> Optional.of(DatabaseStep.NOTHING);
        };
    }

    /** Kills the writer or its start, also during a handoff. The caller tells the pools. */
    public DatabaseStep.Go killForDeletion(Existing database) {
        if (database.lifecycle() != Lifecycle.BOOTING && database.lifecycle() != Lifecycle.READY) {
            return DatabaseStep.act(computes::killWriter);
        }
        StoppingStarted started = new StoppingStarted(database.generation(), StopCause.REQUESTED, actor.now());
        boolean hasWriter = computes.hasWriter();
        return new DatabaseStep.Go(
                StopCause.REQUESTED.reason(),
                hasWriter ? List.of(started) : List.of(started, generationEnded(database, true, "deleted")),
                state -> {
                    boot.forget();
                    requests.abandon();
                    handoff.cancel();
                    maintenance.forget();
                    demand.clearInterrupted();
                    cancelDeferred();
                    List.of(DatabaseTimer.RETRY, DatabaseTimer.BOOT_DEADLINE, DatabaseTimer.STOP_DEADLINE)
                            .forEach(actor.timers()::cancel);
                    if (hasWriter) {
                        computes.killWriter();
                    } else {
                        onStopped();
                    }
                });
    }

    // ---- leaving the node ---------------------------------------------------------------------------------------

    /** Returns the step that begins to stop the writer, or nothing if there is none and the actor can stop at once. */
    public Optional<DatabaseStep.Go> onLeave(Existing database) {
        leaving = true;
        maintenance.interrupt();
        demand.clearDeferredWake();
        return switch (database.lifecycle()) {
            case ABSENT, CREATING, STOPPED, ERROR, DELETING, DELETED -> Optional.empty();
            case BOOTING -> {
                startLeaveDeadline();
                yield Optional.of(stopBooting(database, StopCause.MOVING));
            }
            case READY -> {
                startLeaveDeadline();
                // During a takeover, no writer exists that could report its end.
                yield Optional.of(
                        database.scaleState() == ScaleState.TAKING_OVER
                                ? defer(StopCause.MOVING)
                                : drainOrStop(database));
            }
            case STOPPING -> Optional.of(DatabaseStep.act(this::startLeaveDeadline));
        };
    }

    public boolean isLeaving() {
        return leaving;
    }

    /** At this deadline the actor stops, and its children with it, whatever they are still doing. */
    private void startLeaveDeadline() {
        actor.timers()
                .start(
                        DatabaseTimer.LEAVE_DEADLINE,
                        actor.timings().leaveDeadline().multipliedBy(2));
    }

    /**
     * Lets running transactions finish while new ones wait for the next writer. The freeze is long enough to outlast
     * this writer. With session pooling a freeze would only hold sessions up, so the writer stops at once.
     */
    private DatabaseStep.Go drainOrStop(Existing database) {
        if (!canDrain(database)) {
            return stopWriter(database, StopCause.MOVING);
        }
        return DatabaseStep.act(() -> {
            pools.freeze(database, MoveRequest.LEAVE_DRAIN.plus(actor.timings().leaveDeadline()));
            actor.timers().start(DatabaseTimer.LEAVE_DRAINED, MoveRequest.LEAVE_DRAIN);
        });
    }

    public boolean canDrain(Existing database) {
        return database.lifecycle() == Lifecycle.READY
                && pools.exists()
                && database.spec().tunables().poolMode() != PoolMode.SESSION;
    }

    /** Returns true if the writer still runs only so that its transactions can finish. */
    public boolean isDraining(Existing database) {
        return leaving && database.lifecycle() == Lifecycle.READY;
    }

    /** The transactions have finished, or their time is up. */
    public DatabaseStep.Go onDrained(Existing database) {
        return isDraining(database)
                ? stopWriter(database, StopCause.MOVING)
                : actor.ignoreStale(DatabaseTimer.LEAVE_DRAINED);
    }

    // ---- deferred stops -----------------------------------------------------------------------------------------

    /**
     * Stops the writer once it is ready, which takes a moment, or at the stop deadline. A writer cannot stop cleanly
     * while a handoff replaces it, or while clients use it before its Safekeepers have attached. Killing it would leave
     * WAL that is in no snapshot before the next wake.
     */
    private DatabaseStep.Go defer(StopCause cause) {
        return DatabaseStep.act(() -> {
            deferred = Optional.of(cause);
            startStopDeadline(cause);
        });
    }

    void cancelDeferred() {
        deferred = Optional.empty();
    }

    /** Returns the step of a deferred stop, if there is one and the writer can now stop cleanly. */
    public Optional<DatabaseStep.Go> stopIfDue(Existing database) {
        return deferred.filter(cause -> database.lifecycle() == Lifecycle.READY
                        && !database.scaleState().pastTheWriter())
                .map(cause -> cause == StopCause.MOVING ? drainDeferred(database) : stopWriter(database, cause));
    }

    private DatabaseStep.Go drainDeferred(Existing database) {
        cancelDeferred();
        return drainOrStop(database);
    }

    /** Cancels the start if a stop was waiting for it, and returns the step that records this. */
    Optional<DatabaseStep.Go> cancelBootIfDeferred(Existing database) {
        return deferred.map(cause -> cancelBoot(database, cause));
    }

    public DatabaseStep.Go onDeadline(Existing database) {
        return switch (database.lifecycle()) {
            case STOPPING -> DatabaseStep.act(computes::killWriter);
            case BOOTING ->
                cancelBootIfDeferred(database).orElseGet(() -> actor.ignoreStale(DatabaseTimer.STOP_DEADLINE));
            case ABSENT, CREATING, STOPPED, READY, ERROR, DELETING, DELETED ->
                actor.ignoreStale(DatabaseTimer.STOP_DEADLINE);
        };
    }

    private void startStopDeadline(StopCause cause) {
        DatabaseTimings timings = actor.timings();
        Duration limit = clientsWait(cause) ? timings.leaveDeadline() : timings.stopDeadline();
        actor.timers().start(DatabaseTimer.STOP_DEADLINE, limit);
    }

    // ---- the stop itself ----------------------------------------------------------------------------------------

    private DatabaseStep.Go stopWriter(Existing database, StopCause cause) {
        return stopWriter(database, cause, writerGone(cause));
    }

    private DatabaseStep.Go stopWriter(Existing database, StopCause cause, PoolsCommand gone) {
        return DatabaseStep.go(
                cause.reason(),
                state -> {
                    meter.ends(
                            database.generation(),
                            actor.services().profiles().apply(database.runningProfile()),
                            storage.storedBytes(database),
                            actor.now());
                    handoff.cancel();
                    demand.clearInterrupted();
                    cancelDeferred();
                    pools.tell(gone);
                    maintenance.forget();
                    if (cause != StopCause.IDLE) {
                        actor.discardDirectories(database.generation());
                    }
                    if (cause == StopCause.RESTORE && !movesCleanly(database)) {
                        // A clean shutdown would only make clients wait for a state that is being replaced.
                        computes.killWriter();
                        return;
                    }
                    if (!clientsWait(cause)) {
                        maintenance.includeInStop();
                    }
                    computes.tellWriter(GenerationCommand.Stop.INSTANCE);
                    startStopDeadline(cause);
                },
                new StoppingStarted(database.generation(), cause, actor.now()));
    }

    private DatabaseStep.Go stopBooting(Existing database, StopCause cause) {
        return boot.clientsAreIn() ? defer(cause) : cancelBoot(database, cause);
    }

    private DatabaseStep.Go cancelBoot(Existing database, StopCause cause) {
        pools.tell(writerGone(cause));
        if (cause == StopCause.REQUESTED) {
            pools.refuseWaiting(database);
        }
        boot.forget();
        demand.clearDeferredWake();
        requests.abandon();
        actor.timers().cancel(DatabaseTimer.BOOT_DEADLINE);
        actor.timers().cancel(DatabaseTimer.RETRY);
        String reason = "the start was cancelled, because " + cause.reason();
        StoppingStarted started = new StoppingStarted(database.generation(), cause, actor.now());
        return computes.hasWriter()
                ? DatabaseStep.go(reason, state -> computes.killWriter(), started)
                : DatabaseStep.go(
                        reason, state -> onStopped(), started, generationEnded(database, true, "start cancelled"));
    }

    private static PoolsCommand writerGone(StopCause cause) {
        return new PoolsCommand.WriterGone(
                clientsWait(cause) ? LeaseEvent.Reason.WRITER_LOST : LeaseEvent.Reason.STOPPED);
    }

    /** Returns true if clients wait for another writer after a stop with this cause. */
    private static boolean clientsWait(StopCause cause) {
        return cause == StopCause.MOVING || cause == StopCause.RESTORE;
    }

    public DatabaseStep.Go onWriterStopped(Existing database, GenerationEvent.Ended ended) {
        if (ended.orderly()) {
            storage.onStoppedCleanly(database);
        }
        return DatabaseStep.go(
                "the writer has stopped", state -> onStopped(), generationEnded(database, true, ended.reason()));
    }

    /** Makes the event for the end of the current generation. It also persists the last use and the measures. */
    public GenerationEnded generationEnded(Existing database, boolean orderly, String reason) {
        Optional<Measures> measures =
                Optional.of(storage.reported()).filter(reported -> !reported.equals(Measures.NONE));
        return new GenerationEnded(
                database.generation(),
                orderly,
                reason,
                demand.lastUsed(),
                measures,
                actor.now(),
                storage.changes().atEnd(database).filter(_ -> orderly));
    }

    /** Runs whenever the database is left without a writer. It then leaves the node, wakes again, or waits. */
    public void onStopped() {
        computes.clearReady();
        maintenance.forget();
        cancelDeferred();
        requests.clearFailures();
        if (leaving) {
            actor.tellSelf(Leave.INSTANCE);
        } else if (demand.isWakeDeferred()) {
            actor.tellSelf(Wake.INSTANCE);
        } else {
            passivation.schedule();
        }
    }
}
