package io.spg99.lifecycle.database.handoff;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.HandoffTimings;
import io.spg99.lifecycle.database.InternalMessage.Proceed;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.CandidateStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.CooldownEnded;
import io.spg99.lifecycle.database.event.DatabaseEvent.DrainStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.FreezeStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffAbandoned;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffCompleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffPostponed;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.WriterStopping;
import io.spg99.lifecycle.database.handoff.HandoffPhase.AwaitingLeave;
import io.spg99.lifecycle.database.handoff.HandoffPhase.AwaitingWriter;
import io.spg99.lifecycle.database.handoff.HandoffPhase.Candidate;
import io.spg99.lifecycle.database.handoff.HandoffPhase.CatchingUp;
import io.spg99.lifecycle.database.handoff.HandoffPhase.Cause;
import io.spg99.lifecycle.database.handoff.HandoffPhase.Draining;
import io.spg99.lifecycle.database.handoff.HandoffPhase.Idle;
import io.spg99.lifecycle.database.handoff.HandoffPhase.LeftToNextActor;
import io.spg99.lifecycle.database.handoff.HandoffPhase.Preparing;
import io.spg99.lifecycle.database.handoff.HandoffPhase.StoppingWriter;
import io.spg99.lifecycle.database.message.HandoffTimer;
import io.spg99.lifecycle.metrics.HandoffMetrics;
import io.spg99.storage.quorum.QuorumEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Replaces a running writer with one of another profile or on another node: a switchover. The Database actor passes it
 * every event of a handoff, and persists the events of each {@link DatabaseStep} before it acts on them.
 *
 * <pre>
 * state         event                               action
 * STEADY        another profile is chosen           HandoffStarted; writer: ShareHot; candidate spawned
 * PREPARING     its node has no memory for it       HandoffPostponed; HandoffAbandoned if another node has some
 * PREPARING     the WAL's end is reported           candidate: Recover, and follow from there
 * PREPARING     the candidate has caught up         pools: WriterComing, where it can be read from
 * PREPARING     Gateways had time to connect        writer: PrepareHandOver
 * PREPARING     it does not answer                  HandoffPostponed; again after a while
 * PREPARING     a scheduled job is running          HandoffPostponed; again after a while
 * PREPARING     it is ready, no long transaction    FreezeStarted; pools: Freeze
 * FREEZING      at once                             DrainStarted
 * DRAINING      Drained                             WriterStopping; writer: HandOver, pools: WriterGone
 * DRAINING      the limit passes                    HandoffPostponed; pools: Resume; again after a while
 * STOPPING_OLD  HandedOver, or the limit passes     CandidateStarting; the {@link CandidatePromotion} begins
 * STARTING_NEW  the promotion is complete           WriterSwitched; HandoffCompleted
 * COOLDOWN      its time is over                    CooldownEnded
 * before STOPPING_OLD  the candidate is lost        HandoffAbandoned; again after a while; HandoffFailed after too many
 * from STOPPING_OLD on anything goes wrong          as if the writer were lost: the next generation boots
 * </pre>
 *
 * <p>A move for CPU time has the limits of a change of profile. It is abandoned for good at its first failure or its third
 * postponement, and if the database would lose anything by it.
 *
 * <p>If the actor itself is to move, the freeze waits for sharding's stop message. The actor then stops once the old
 * writer has, and its next incarnation continues from STOPPING_OLD with a quorum of its own.
 */
public final class Handoff {

    private static final String MOVE_CANCELLED = "the move to another node was cancelled";

    /** Each attempt can make clients wait for {@code drain-limit}. */
    private static final int ATTEMPTS_FOR_CPU = 3;

    private final DatabaseContext actor;
    private final Computes computes;
    private final PoolsChild pools;
    private final MoveRequest move;
    private final CandidatePromotion promotion;
    private final HandoffTimings timings;
    private final HandoffMetrics metrics;
    private final CatchUp catchUp;
    private final HandoffRetries retries;
    private final CandidateRoom room = new CandidateRoom();
    private final JobGap jobGap = new JobGap();
    private final Planned planned = new Planned();

    private HandoffPhase phase = new Idle();

    /** Each attempt gets a new one. */
    private HandoffStopwatch stopwatch;

    public Handoff(
            DatabaseContext actor,
            Computes computes,
            PoolsChild pools,
            MoveRequest move,
            CandidatePromotion promotion) {
        this.actor = actor;
        this.computes = computes;
        this.pools = pools;
        this.move = move;
        this.promotion = promotion;
        this.timings = actor.services().handoffTimings();
        this.metrics = actor.services().handoffs();
        this.catchUp = new CatchUp(actor, computes, pools);
        this.retries = new HandoffRetries(actor);
        this.stopwatch = new HandoffStopwatch(actor);
    }

    /** Forgets the progress of a handoff, and cancels its timers. */
    void reset() {
        if (isLeaveDue()) {
            actor.tellSelf(Database.Leave.INSTANCE);
        }
        phase = new Idle();
        promotion.forget();
        jobGap.release();
        room.forget();
        catchUp.forgetCandidate();
        for (HandoffTimer timer : HandoffTimer.values()) {
            actor.timers().cancel(timer);
        }
        retries.onPauseEnded();
    }

    /** Returns true if the handoff has taken sharding's stop message, and has not yet sent it again. */
    private boolean isLeaveDue() {
        return switch (phase) {
            case Draining draining -> draining.actorLeaves();
            case StoppingWriter stopping -> stopping.actorLeaves();
            case Idle _, Preparing _, LeftToNextActor _ -> false;
        };
    }

    /** Cancels any handoff or takeover, because the writer is gone or has been replaced. */
    public void cancel() {
        computes.abandonCandidate();
        reset();
        catchUp.forgetWriter();
        retries.forgetFreezes();
    }

    /** A promotion has made the candidate the writer. */
    void onWriterReplaced() {
        catchUp.forgetWriter();
        retries.forgetFailures();
    }

    /** A new profile was chosen, so the failures of earlier handoffs no longer count. */
    public void clearFailures() {
        retries.clear();
    }

    /** Takes the next step that is due, if there is one. The writer must be ready. */
    public DatabaseStep proceed(Existing database) {
        return switch (database.scaleState()) {
            case STEADY ->
                database.lifecycle() == Lifecycle.READY && !retries.isPausing()
                        ? causeOfNext(database)
                                .map(cause -> begin(database, cause))
                                .orElse(DatabaseStep.NOTHING)
                        : DatabaseStep.NOTHING;
            case PREPARING ->
                phase instanceof Preparing preparing
                        ? reconsider(database, preparing.candidate())
                        : DatabaseStep.NOTHING;
            case FREEZING ->
                DatabaseStep.go(
                        "the Gateways were asked to pause new transactions",
                        state -> {},
                        new DrainStarted(actor.now()));
            case SWITCHING -> complete();
            case COOLDOWN ->
                move.isFor(database.generation()) || database.needsOtherServer() ? endCooldown() : DatabaseStep.NOTHING;
            case DRAINING, STOPPING_OLD, STARTING_NEW, FAILED, TAKING_OVER -> DatabaseStep.NOTHING;
        };
    }

    private Optional<Cause> causeOfNext(Existing database) {
        if (move.isFor(database.generation())) {
            return Optional.of(Cause.MOVE);
        }
        return database.chosenProfile() != database.runningProfile() || database.needsOtherServer()
                ? Optional.of(Cause.SERVER)
                : move.targetForCpu(database.generation()).map(any -> Cause.CPU);
    }

    private String describe(Existing database, Cause cause) {
        if (database.chosenProfile() != database.runningProfile()) {
            return database.runningProfile() + " to " + database.chosenProfile() + ": "
                    + database.scaling().choice().orElse("");
        }
        return switch (cause) {
            case SERVER -> "a setting of the server has changed";
            case MOVE -> "the database moves to another node";
            case CPU ->
                "the database moves to %s, because %s is short of CPU time"
                        .formatted(
                                move.targetForCpu(database.generation()).orElse("another node"),
                                actor.nodeOf(database.generation()));
        };
    }

    private boolean isForCpu() {
        return switch (phase) {
            case Preparing preparing -> preparing.candidate().cause() == Cause.CPU;
            case Draining draining -> draining.candidate().cause() == Cause.CPU;
            case Idle _, StoppingWriter _, LeftToNextActor _ -> false;
        };
    }

    private boolean isCancelled(Existing database, Candidate candidate) {
        return switch (candidate.cause()) {
            case SERVER -> false;
            case MOVE -> !move.isFor(database.generation());
            case CPU -> move.targetForCpu(database.generation()).isEmpty();
        };
    }

    private DatabaseStep begin(Existing database, Cause cause) {
        reset();
        stopwatch = new HandoffStopwatch(actor);
        int generation = database.nextGeneration();
        phase = new CatchingUp(Candidate.of(database.spec(), cause));
        return DatabaseStep.go(
                describe(database, cause),
                state -> {
                    computes.tellWriter(GenerationCommand.ShareHot.INSTANCE);
                    computes.spawnCandidate(state, generation, retries.failures());
                    actor.timers().start(HandoffTimer.PREPARE, timings.prepareLimit());
                    catchUp.recoverCandidate();
                },
                new HandoffStarted(generation, database.chosenProfile(), actor.now()));
    }

    private DatabaseStep reconsider(Existing database, Candidate candidate) {
        Optional<String> changed = candidate.changedSetting(database.spec());
        if (changed.isPresent()) {
            return abandon(changed.get() + " has changed", Duration.ZERO);
        }
        return database.scaling()
                        .preparing()
                        .filter(database.chosenProfile()::equals)
                        .isPresent()
                ? DatabaseStep.NOTHING
                : abandon("another profile was requested: " + database.chosenProfile(), Duration.ZERO);
    }

    // ---- the candidate catches up --------------------------------------------------------------------------------

    public void onAdvanced(Existing database, QuorumEvent.Advanced advanced) {
        catchUp.onAdvanced(database, advanced);
    }

    /** The candidate keeps its place on its node, and the writer serves meanwhile. This is no failure. */
    public DatabaseStep onAwaitsRoom(Existing database, GenerationEvent.AwaitsRoom event) {
        if (!(phase instanceof Preparing preparing)) {
            return DatabaseStep.NOTHING;
        }
        boolean forMove = preparing.candidate().forMove();
        if (forMove != move.isFor(database.generation())) {
            return abandon(forMove ? MOVE_CANCELLED : "the database must leave its node first", Duration.ZERO);
        }
        actor.timers().start(HandoffTimer.PREPARE, timings.prepareLimit());
        if (!room.onAwaitsRoom(actor.now())) {
            return DatabaseStep.NOTHING;
        }
        if (isForCpu()) {
            return abandon("the other node has no memory for it", Duration.ZERO);
        }
        if (computes.claimRoomElsewhere(database, event.generation(), 0)) {
            return abandon("another node has memory for the new server", Duration.ZERO);
        }
        String reason = "waiting for memory: " + event.reason();
        return database.scaling().failure().equals(Optional.of(reason))
                ? DatabaseStep.NOTHING
                : DatabaseStep.go(reason, state -> {}, new HandoffPostponed(reason, actor.now()));
    }

    /** Returns true if no node has had memory for the candidate for a while. */
    public boolean lacksRoom() {
        return room.isLacking(actor.now());
    }

    public DatabaseStep onFollowed(Existing database, GenerationEvent.Followed followed) {
        if (!(phase instanceof Preparing preparing)) {
            return promotion
                    .purpose()
                    .map(purpose -> purpose.onReplayed(followed.replayed()))
                    .orElse(DatabaseStep.NOTHING);
        }
        if (isCancelled(database, preparing.candidate())) {
            return abandon(MOVE_CANCELLED, Duration.ZERO);
        }
        if (!(phase instanceof CatchingUp(Candidate candidate))
                || retries.isPausing()
                || !catchUp.onFollowed(followed)) {
            return DatabaseStep.NOTHING;
        }
        phase = new AwaitingWriter(candidate);
        return DatabaseStep.act(() -> {
            actor.timers().cancel(HandoffTimer.PREPARE);
            actor.timers().start(HandoffTimer.ANSWER, timings.answerLimit());
            computes.tellWriter(GenerationCommand.PrepareHandOver.INSTANCE);
        });
    }

    public DatabaseStep onHandOverPrepared(Existing database, GenerationEvent.HandOverPrepared ready) {
        if (!(phase instanceof AwaitingWriter(Candidate candidate))) {
            return DatabaseStep.NOTHING;
        }
        actor.timers().cancel(HandoffTimer.ANSWER);
        if (isForCpu() && ready.mayLose()) {
            return abandon("a move might empty an unlogged table, or end a replication connection", Duration.ZERO);
        }
        Optional<String> job = jobGap.runningJob();
        if (job.isPresent() && !move.isUrgent(database.generation())) {
            jobGap.onAwaited(actor.now());
            return postpone(candidate, "waiting for " + job.get() + ", which is running");
        }
        Optional<Duration> oldest =
                ready.oldestTransaction().filter(age -> age.compareTo(timings.longestTransaction()) > 0);
        if (oldest.isPresent() && !move.isUrgent(database.generation())) {
            return postpone(
                    candidate,
                    "waiting for a transaction that has been running for "
                            + oldest.get().toMillis() + " ms");
        }
        stopwatch.endedOnce("prepare");
        if (candidate.forMove() && move.includesActor(database.generation())) {
            phase = new AwaitingLeave(candidate);
            return DatabaseStep.NOTHING;
        }
        return freeze(new Draining(candidate, false));
    }

    /** @param running the job of the oldest run */
    public void onJobs(Optional<String> running) {
        if (jobGap.onJobs(running, actor.now())) {
            retries.shortenPause();
        }
    }

    /** Returns true from the moment in which the writer prepares its last commit. No job may begin then. */
    public boolean isImminent(Existing database) {
        return phase instanceof AwaitingWriter
                || jobGap.holdsJobsBack(actor.now())
                || awaitsLeave()
                || database.scaleState().frozen();
    }

    // ---- the actor moves -----------------------------------------------------------------------------------------

    /** Returns true if the handoff continues when sharding tells the actor to leave. */
    public boolean awaitsLeave() {
        return phase instanceof AwaitingLeave;
    }

    public DatabaseStep onLeave() {
        return phase instanceof AwaitingLeave(Candidate candidate)
                ? freeze(new Draining(candidate, true))
                : DatabaseStep.NOTHING;
    }

    /** Returns true if the actor may stop, because the rest of the handoff is up to its next incarnation. */
    public boolean isLeftToNextActor() {
        return phase instanceof LeftToNextActor;
    }

    /** Continues the handoff of the previous incarnation. Its writer has stopped, or the promises will fence it. */
    public DatabaseStep onAdopted(Existing database) {
        return onWriterEnded(database);
    }

    // ---- the old writer ends -------------------------------------------------------------------------------------

    private DatabaseStep freeze(Draining draining) {
        phase = draining;
        Duration drainLimit = draining.candidate().forMove() ? MoveRequest.LEAVE_DRAIN : timings.drainLimit();
        return DatabaseStep.go(
                "the candidate has caught up",
                state -> {
                    stopwatch.onFrozen();
                    actor.timers().start(HandoffTimer.DRAIN, drainLimit);
                    actor.tellSelf(Proceed.INSTANCE);
                    pools.freeze(state, timings.freezeLimit());
                },
                new FreezeStarted(actor.now()));
    }

    public DatabaseStep onFreeze(Existing database, FreezeEvent event) {
        if (!(phase instanceof Draining draining)) {
            return DatabaseStep.NOTHING;
        }
        return switch (event) {
            case FreezeEvent.Drained _ -> stopWriter(database, draining, true);
            case FreezeEvent.Thawed thawed ->
                draining.actorLeaves()
                        ? stopWriter(database, draining, false)
                        : postpone(
                                draining.candidate(),
                                "waiting for busy clients: transactions=" + thawed.running() + " pinned_sessions="
                                        + thawed.pinned());
        };
    }

    /** The pools answer with Thawed, which says what blocked the drain, unless their Drained is on its way already. */
    private DatabaseStep onDrainLimit(Existing database, Draining draining) {
        return draining.actorLeaves() || (draining.candidate().forMove() && move.isUrgent(database.generation()))
                ? stopWriter(database, draining, false)
                : DatabaseStep.act(() -> pools.tell(PoolsCommand.ResumeUnlessDrained.INSTANCE));
    }

    /** @param drained false if sessions still use the writer; a clean shutdown ends them before it saves sequences */
    private DatabaseStep stopWriter(Existing database, Draining draining, boolean drained) {
        phase = new StoppingWriter(draining.actorLeaves());
        actor.timers().cancel(HandoffTimer.DRAIN);
        stopwatch.ended("drain");
        List<DatabaseEvent> events = new ArrayList<>();
        if (database.scaleState() == ScaleState.FREEZING) {
            events.add(new DrainStarted(actor.now()));
        }
        events.add(new WriterStopping(actor.now()));
        retries.forgetFreezes();
        // Clients are waiting, so this does not wait for the journal. If the actor is lost first, so is the writer.
        computes.tellWriter(drained ? GenerationCommand.HandOver.INSTANCE : GenerationCommand.Stop.INSTANCE);
        pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.WRITER_LOST));
        return new DatabaseStep.Go(
                drained ? "no transaction is running" : "the move cannot wait for the open transactions",
                events,
                after -> actor.timers().start(HandoffTimer.STOP, timings.stopLimit()));
    }

    /** Later writes of the old writer do not count: the candidate begins with the WAL that two Safekeepers have. */
    public DatabaseStep onWriterEnded(Existing database) {
        if (database.scaleState() != ScaleState.STOPPING_OLD) {
            return DatabaseStep.NOTHING;
        }
        actor.timers().cancel(HandoffTimer.STOP);
        if (isLeaveDue() || isLeftToNextActor()) {
            phase = new LeftToNextActor();
            return DatabaseStep.act(() -> actor.tellSelf(Database.Leave.INSTANCE));
        }
        phase = new Idle();
        stopwatch.ended("stop");
        CandidateStarting starting = new CandidateStarting(actor.now());
        return DatabaseStep.go(
                "the old writer has flushed its WAL to the quorum or has stopped",
                promotion.begin(database, database.scaling().candidate(), planned, stopwatch),
                starting);
    }

    /** The promotion of a handoff needs no special care, because its candidate has caught up. */
    private final class Planned implements CandidatePromotion.Purpose {

        @Override
        public String name() {
            return "handoff";
        }

        @Override
        public String reasonOfSwitch() {
            return "the candidate is configured and the Safekeepers stream its WAL";
        }

        @Override
        public void onSwitched(Map<String, Duration> phases) {
            metrics.completed(phases);
            onWriterReplaced();
        }

        @Override
        public DatabaseStep fail(String reason) {
            metrics.ended("lost");
            return new DatabaseStep.Lost(reason);
        }

        @Override
        public String onLost(String reason) {
            return "handoff: " + reason;
        }
    }

    private DatabaseStep complete() {
        return DatabaseStep.go(
                "the Gateways were given the new writer",
                state -> actor.timers()
                        .start(HandoffTimer.COOLDOWN, state.needsOtherServer() ? Duration.ZERO : timings.cooldown()),
                new HandoffCompleted(actor.now()));
    }

    // ---- setbacks ------------------------------------------------------------------------------------------------

    private DatabaseStep postpone(Candidate candidate, String reason) {
        if (isForCpu() && retries.freezes() + 1 >= ATTEMPTS_FOR_CPU) {
            return abandon(reason, Duration.ZERO);
        }
        actor.timers().cancel(HandoffTimer.DRAIN);
        phase = new CatchingUp(candidate);
        metrics.ended("postponed");
        Runnable startPause = retries.pause(retries.onPostponed(candidate.forMove()));
        return DatabaseStep.go(
                reason,
                state -> {
                    startPause.run();
                    pools.tell(PoolsCommand.Resume.INSTANCE);
                },
                new HandoffPostponed(reason, actor.now()));
    }

    private DatabaseStep abandon(String why, Duration wait) {
        String reason = isForCpu() ? "the database does not move for CPU time: " + why : why;
        if (isForCpu()) {
            move.giveUpForCpu();
            retries.forgetFreezes();
            computes.tellWriter(GenerationCommand.Stay.INSTANCE);
        }
        reset();
        metrics.ended("abandoned");
        Runnable startPause = retries.pause(wait);
        return DatabaseStep.go(
                reason,
                state -> {
                    computes.abandonCandidate();
                    pools.tell(PoolsCommand.Resume.INSTANCE);
                    startPause.run();
                },
                new HandoffAbandoned(reason, actor.now()));
    }

    /** Handles a candidate that has ended, or that cannot become the intended writer. */
    public DatabaseStep onCandidateEnded(Existing database, String reason) {
        return switch (database.scaleState()) {
            case PREPARING, FREEZING, DRAINING -> failed("the candidate failed: " + reason);
            case STOPPING_OLD, STARTING_NEW -> planned.fail("the candidate failed: " + reason);
            case TAKING_OVER -> new DatabaseStep.Lost("the standby has ended: " + reason);
            case STEADY, SWITCHING, COOLDOWN, FAILED -> DatabaseStep.NOTHING;
        };
    }

    private DatabaseStep failed(String reason) {
        Optional<Duration> wait = isForCpu() ? Optional.of(Duration.ZERO) : retries.onFailed();
        if (wait.isPresent()) {
            return abandon(reason, wait.get());
        }
        reset();
        metrics.ended("failed");
        return DatabaseStep.go(
                reason,
                state -> {
                    computes.abandonCandidate();
                    pools.tell(PoolsCommand.Resume.INSTANCE);
                },
                new HandoffFailed(reason, actor.now()));
    }

    /** Returns why the database has no writer after this {@link DatabaseStep.Lost}. It must precede {@link #cancel}. */
    public String onLost(DatabaseStep.Lost lost) {
        return promotion.purpose().orElse(planned).onLost(lost.reason());
    }

    // ---- time ----------------------------------------------------------------------------------------------------

    public DatabaseStep onTimer(Existing database, HandoffTimer timer) {
        ScaleState state = database.scaleState();
        return switch (timer) {
            case PREPARE ->
                state == ScaleState.PREPARING
                        ? failed("the candidate has not caught up within " + timings.prepareLimit())
                        : DatabaseStep.NOTHING;
            case ANSWER ->
                phase instanceof AwaitingWriter(Candidate candidate)
                        ? postpone(
                                candidate,
                                "the writer has not answered within "
                                        + timings.answerLimit().toMillis() + " ms")
                        : DatabaseStep.NOTHING;
            case RETRY -> {
                retries.onPauseEnded();
                if (state == ScaleState.PREPARING) {
                    // The candidate may have fallen behind meanwhile.
                    actor.timers().start(HandoffTimer.PREPARE, timings.prepareLimit());
                }
                yield proceed(database);
            }
            case DRAIN -> phase instanceof Draining draining ? onDrainLimit(database, draining) : DatabaseStep.NOTHING;
            case STOP -> {
                if (state != ScaleState.STOPPING_OLD) {
                    yield DatabaseStep.NOTHING;
                }
                computes.tellWriter(GenerationCommand.Kill.INSTANCE);
                // The promises for the candidate fence the old writer, in case it is still writing.
                yield onWriterEnded(database);
            }
            case SWITCH -> promotion.onLimit();
            case COOLDOWN -> state == ScaleState.COOLDOWN ? endCooldown() : DatabaseStep.NOTHING;
        };
    }

    private DatabaseStep endCooldown() {
        actor.timers().cancel(HandoffTimer.COOLDOWN);
        return DatabaseStep.go(
                "the cooldown has ended", after -> actor.tellSelf(Proceed.INSTANCE), new CooldownEnded(actor.now()));
    }
}
