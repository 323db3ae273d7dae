package io.spg99.lifecycle.database.writer;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.Proceed;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.children.PoolsChild.StartingWriter;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.context.RetryingRequests;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationReady;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.WakeFailed;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.handoff.Handoff;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.usage.DatabaseMeter;
import io.spg99.lifecycle.metrics.ColdStarts;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;

/**
 * Starts a writer. The Database actor passes it every event of a wake, and persists the events of each {@link DatabaseStep}
 * before it acts on them.
 *
 * <pre>
 * attempt         event                              action
 * None            a writer is wanted                 compute spawned; quorum: Prepare; GenerationStarting
 * Preparing       its start position is chosen       compute: Recover, while that is established
 * Preparing       a higher number was promised       compute killed; GenerationStarting with a higher one
 * Preparing       the quorum cannot be reached       the same number again after a while, as long as a client waits
 * Preparing       Prepared                           the attempt is Starting
 * Starting        InLine                             its deadline starts again
 * Starting        Accepting                          pools: WriterComing, if configured before; soon quorum: Follow
 * Starting        Configured                         pools: WriterReady
 * Starting        both, and Safekeepers follow       GenerationReady
 * any but None    it takes too long, or goes wrong   compute killed
 * Killing         the compute has ended              GenerationFailed; again after a while; WakeFailed after too many
 * </pre>
 *
 * The next generation's promises are requested as soon as the last one has ended, so a wake need not wait for them.
 */
public final class Boot {

    /** See {@link #followLater}. */
    private static final Duration MAX_FOLLOW_LATER = Duration.ofMillis(50);

    /**
     * Promises for the next generation, requested when the last one ended. Only the actor that persisted that end may
     * use this number: see {@link #skipped}.
     *
     * @param prepared empty until the promises hold
     */
    private record Ahead(int generation, Optional<QuorumReply.Prepared> prepared) {}

    private final DatabaseContext actor;
    private final RetryingRequests requests;
    private final Computes computes;
    private final PoolsChild pools;
    private final QuorumChild quorum;
    private final ClientDemand demand;
    private final StorageProgress storage;
    private final Handoff handoff;
    private final DatabaseMeter meter;

    private BootAttempt attempt = new BootAttempt.None();

    /** Present only while there is no writer. */
    private Optional<Ahead> ahead = Optional.empty();

    /**
     * How many numbers after the last generation's may already have been promised: to this actor, to an earlier
     * incarnation of it, or to a Safekeeper.
     */
    private int skipped;

    /** The number of the last promises that were requested ahead, if the quorum could not be reached; otherwise 0. */
    private int unansweredAhead;

    /** Measures the wake from its request on, over all attempts. */
    private Optional<ColdStarts.Wake> wake = Optional.empty();

    public Boot(
            DatabaseContext actor,
            RetryingRequests requests,
            Computes computes,
            PoolsChild pools,
            QuorumChild quorum,
            ClientDemand demand,
            StorageProgress storage,
            Handoff handoff,
            DatabaseMeter meter) {
        this.actor = actor;
        this.requests = requests;
        this.computes = computes;
        this.pools = pools;
        this.quorum = quorum;
        this.demand = demand;
        this.storage = storage;
        this.handoff = handoff;
        this.meter = meter;
    }

    /** This is the only place that assigns {@link #attempt}. */
    private void become(BootAttempt next) {
        if (!mayBecome(attempt.getClass(), next.getClass())) {
            throw new IllegalStateException("an attempt cannot go from " + attempt + " to " + next);
        }
        attempt = next;
    }

    /** An attempt may be given up or started again at any stage. Only two stages have required predecessors. */
    static boolean mayBecome(Class<? extends BootAttempt> from, Class<? extends BootAttempt> to) {
        if (to == BootAttempt.Starting.class) {
            return from == BootAttempt.Preparing.class || from == BootAttempt.Starting.class;
        }
        if (to == BootAttempt.AwaitingQuorum.class) {
            return from == BootAttempt.Preparing.class;
        }
        return true;
    }

    /** Returns true if the compute is starting and its promises hold. */
    public boolean isStarting() {
        return attempt instanceof BootAttempt.Starting;
    }

    /** Returns the starting writer, once it accepts connections. */
    public Optional<StartingWriter> startingWriter() {
        return attempt instanceof BootAttempt.Starting starting
                ? starting.accepting().map(address -> new StartingWriter(address, starting.open()))
                : Optional.empty();
    }

    /** Returns true if the database is still booting, but clients may already use its writer. */
    boolean clientsAreIn() {
        return attempt instanceof BootAttempt.Starting starting && starting.open();
    }

    /** Forgets the current attempt and the wake to which it belongs. */
    public void forget() {
        demand.clearWantedSince();
        become(new BootAttempt.None());
        wake = Optional.empty();
    }

    /** Like {@link #forget}, and also forgets the promises for the next generation. */
    public void forgetAll() {
        forget();
        ahead = Optional.empty();
    }

    /** Like {@link #forgetAll}, for a new timeline on which no number was promised. */
    public void forgetTimeline() {
        forgetAll();
        skipped = 0;
    }

    // ---- a number and its promises ------------------------------------------------------------------------------

    /** An earlier incarnation of the actor may have requested promises for numbers after its last generation. */
    public void mayHaveSkipped(Existing database) {
        int promised =
                database.measures().archive().map(Measures.Archive::promised).orElse(0);
        skipped = Math.max(1, promised + 1 - database.nextGeneration());
    }

    /** Returns since when the current wake has been wanted. The time to notice a lost writer does not count. */
    public Instant wantedSince() {
        Instant begun = wake.map(ColdStarts.Wake::wished).orElseGet(actor::now);
        return demand.placeInQueue()
                .filter(since -> since.isAfter(GenerationSpec.FIRST) && since.isBefore(begun))
                .orElse(begun);
    }

    /** Starts the next generation after one that has ended without failing, as part of the same wake. */
    public DatabaseStep.Go startAgain(Existing database, String reason) {
        demand.keepPlace(wantedSince());
        return start(database, database.nextGeneration(), reason);
    }

    DatabaseStep.Go start(Existing database, String reason) {
        return start(
                database, ahead.map(Ahead::generation).orElseGet(() -> database.nextGeneration() + skipped), reason);
    }

    /** @param generation larger than any before */
    private DatabaseStep.Go start(Existing database, int generation, String reason) {
        ColdStarts.Wake current =
                wake.orElseGet(() -> new ColdStarts.Wake(actor.services().clock()));
        current.attempt();
        wake = Optional.of(current);
        demand.clearDeferredWake();
        actor.timers().cancel(DatabaseTimer.PASSIVATE);
        actor.timers().cancel(DatabaseTimer.ERROR_PAUSE);
        actor.timers().cancel(DatabaseTimer.RETRY);
        computes.spawnWriterIfAbsent(database, generation, demand.placeInQueue());
        Optional<Ahead> asked = ahead.filter(one -> one.generation() == generation);
        ahead = Optional.empty();
        asked.flatMap(Ahead::prepared).ifPresent(this::recover);
        // The number is persisted meanwhile. If another incarnation of this actor uses it too, the Safekeepers promise
        // it to only one of them.
        if (asked.isEmpty()) {
            quorum.prepare(database, generation);
        }
        return DatabaseStep.go(
                reason,
                state -> {
                    current.ended("persist");
                    skipped = 0;
                    onNumberPersisted(state, asked.orElseGet(() -> new Ahead(generation, Optional.empty())));
                },
                new GenerationStarting(generation, actor.now()));
    }

    /** Asks again for the same generation, because the quorum may be reachable now. */
    private void prepareAgain(Existing database) {
        become(new BootAttempt.Preparing(database.generation(), false, List.of()));
        computes.spawnWriterIfAbsent(database, database.generation(), demand.placeInQueue());
        quorum.prepare(database, database.generation());
        storage.tellPageserver(database);
    }

    /** Continues once the number is persisted. The promises hold already, or have been requested. */
    private void onNumberPersisted(Existing database, Ahead asked) {
        BootAttempt.Preparing preparing =
                new BootAttempt.Preparing(asked.generation(), asked.prepared().isPresent(), List.of());
        become(preparing);
        storage.tellPageserver(database);
        asked.prepared().ifPresent(prepared -> onPrepared(database, preparing, prepared));
    }

    /**
     * Requests the next generation's promises, so that the next wake need not wait for them. Only this incarnation can
     * use that number, because it persisted the end of the previous generation. Another incarnation has either read
     * that event and takes a larger number, or has not and can persist nothing more.
     */
    public void prepareAhead(Existing database, QuorumEvent.Advanced last) {
        if (last.over()
                && last.generation() == database.generation()
                && database.lifecycle() == Lifecycle.STOPPED
                && skipped == 0) {
            prepareAhead(database);
        }
    }

    /**
     * Requests promises for an unused number, which also tells where the WAL of a sleeping database ends. If another
     * incarnation uses that number too, the Safekeepers promise it to only one of them.
     */
    public void prepareAhead(Existing database) {
        int generation = database.nextGeneration() + skipped;
        // An outage must not use up a number for each try.
        if (unansweredAhead == generation - 1 && skipped > 0) {
            generation--;
        } else {
            skipped++;
        }
        ahead = Optional.of(new Ahead(generation, Optional.empty()));
        quorum.prepare(database, generation);
    }

    public Optional<QuorumReply.Prepared> promisesAhead() {
        return ahead.flatMap(Ahead::prepared);
    }

    public boolean awaitsPromisesAhead() {
        return ahead.isPresent() && promisesAhead().isEmpty();
    }

    /** Returns true if these were the promises requested ahead. A refilled Safekeeper has taken a later number. */
    public boolean loseAhead(int generation) {
        boolean lost = ahead.filter(asked -> asked.generation() == generation).isPresent();
        if (lost) {
            ahead = Optional.empty();
            skipped++;
        }
        return lost;
    }

    public void onAheadAnswered(Existing database, Outcome<?> outcome) {
        if (ahead.isEmpty()) {
            return;
        }
        int generation = ahead.get().generation();
        ahead = Optional.empty();
        unansweredAhead = 0;
        Object answer = outcome instanceof Outcome.Ok<?> ok ? ok.value() : outcome;
        switch (answer) {
            case QuorumReply.Prepared prepared -> ahead = Optional.of(new Ahead(generation, Optional.of(prepared)));
            case QuorumReply.Superseded superseded ->
                skipped = Math.max(skipped, superseded.promised() + 1 - database.nextGeneration());
            default -> unansweredAhead = generation;
        }
    }

    /** Lets the compute recover while its start position is established. No client is let in before that is done. */
    public DatabaseStep.Go onChosen(QuorumEvent.Chosen chosen) {
        if (!(attempt instanceof BootAttempt.Preparing preparing)
                || preparing.generation() != chosen.generation()
                || preparing.recovering()) {
            return DatabaseStep.NOTHING;
        }
        become(new BootAttempt.Preparing(chosen.generation(), true, List.of()));
        return DatabaseStep.act(() -> recover(new Recovery(chosen.history(), chosen.end(), chosen.sources())));
    }

    public DatabaseStep.Go onQuorum(Existing database, Outcome<?> outcome) {
        return switch (attempt) {
            case BootAttempt.Preparing preparing -> onPrepareAnswered(database, preparing, outcome);
            case BootAttempt.Starting starting -> onFollowAnswered(starting, outcome);
            case BootAttempt.None none -> DatabaseStep.NOTHING;
            case BootAttempt.AwaitingQuorum awaiting -> DatabaseStep.NOTHING;
            case BootAttempt.Killing killing -> DatabaseStep.NOTHING;
            case BootAttempt.BackingOff backingOff -> DatabaseStep.NOTHING;
        };
    }

    private DatabaseStep.Go onPrepareAnswered(Existing database, BootAttempt.Preparing preparing, Outcome<?> outcome) {
        return switch (outcome) {
            case Outcome.Ok<?> ok -> onPrepareAnswered(database, preparing, (QuorumReply) ok.value());
            case Outcome.Failed<?> failed -> onNotPrepared(database, preparing, failed.reason());
        };
    }

    private DatabaseStep.Go onPrepareAnswered(Existing database, BootAttempt.Preparing preparing, QuorumReply reply) {
        return switch (reply) {
            case QuorumReply.Prepared prepared -> DatabaseStep.act(() -> onPrepared(database, preparing, prepared));
            case QuorumReply.Superseded superseded ->
                startAnother(
                        database,
                        Math.max(superseded.promised() + 1, database.nextGeneration()),
                        "superseded: promised=" + superseded.promised());
            case QuorumReply.Unavailable unavailable ->
                unavailable.permanent()
                        ? DatabaseStep.act(() -> kill(unavailable.reason()))
                        : onNotPrepared(database, preparing, unavailable.reason());
            case QuorumReply.Created other -> DatabaseStep.NOTHING;
            case QuorumReply.Following other -> DatabaseStep.NOTHING;
            case QuorumReply.Positions other -> DatabaseStep.NOTHING;
            case QuorumReply.Deleted other -> DatabaseStep.NOTHING;
            case QuorumReply.Whole other -> DatabaseStep.NOTHING;
        };
    }

    private DatabaseStep.Go startAnother(Existing database, int generation, String reason) {
        computes.abandonWriter();
        return start(database, generation, reason);
    }

    /** A generation whose start position was chosen cannot be prepared again, so it needs a new number. */
    private DatabaseStep.Go onNotPrepared(Existing database, BootAttempt.Preparing preparing, String reason) {
        return preparing.recovering()
                ? startAnother(
                        database, database.nextGeneration(), "the Safekeepers did not reconcile their WAL: " + reason)
                : DatabaseStep.act(() -> {
                    become(new BootAttempt.AwaitingQuorum(database.generation()));
                    requests.retry("wake", reason);
                });
    }

    private void onPrepared(Existing database, BootAttempt.Preparing preparing, QuorumReply.Prepared prepared) {
        requests.clearFailures();
        if (storage.hasTooManyTerms(database, prepared.history())) {
            storage.onEndFound(
                    database,
                    new QuorumEvent.Advanced(
                            prepared.generation(),
                            prepared.history(),
                            prepared.end(),
                            prepared.sources(),
                            true,
                            false));
            kill(
                    "the database has started %d times since its last snapshot, and starts again after the next one: check the Pageserver and object storage"
                            .formatted(WalHistory.MAX_TERMS_WITHOUT_SNAPSHOT));
            return;
        }
        wake.ifPresent(current -> current.ended("establish"));
        if (!preparing.recovering()) {
            recover(prepared);
        }
        become(new BootAttempt.Starting(
                prepared.generation(), actor.now(), Optional.empty(), false, OptionalInt.empty(), false));
        actor.timers().start(DatabaseTimer.BOOT_DEADLINE, actor.timings().bootDeadline());
        preparing.early().forEach(computes::redeliver);
    }

    private void recover(QuorumReply.Prepared prepared) {
        recover(new Recovery(prepared.history(), prepared.end(), prepared.sources()));
    }

    private void recover(Recovery from) {
        computes.tellWriter(new GenerationCommand.Recover(from));
    }

    // ---- the compute --------------------------------------------------------------------------------------------

    /** Returns true for an event that arrives before the promises hold. It is delivered again once they do. */
    public boolean isEarly(GenerationEvent event) {
        if (attempt instanceof BootAttempt.Preparing preparing && !(event instanceof GenerationEvent.Ended)) {
            become(preparing.with(event));
            return true;
        }
        return false;
    }

    /** The time in the start queue does not count against this attempt. */
    public void onInLine() {
        if (attempt instanceof BootAttempt.Starting) {
            actor.timers().start(DatabaseTimer.BOOT_DEADLINE, actor.timings().bootDeadline());
        }
    }

    public DatabaseStep.Go onAccepting(Existing database, GenerationEvent.Accepting accepting) {
        if (!(attempt instanceof BootAttempt.Starting starting)) {
            return DatabaseStep.NOTHING;
        }
        wake.ifPresent(ColdStarts.Wake::mark);
        become(starting.accepts(accepting.writer()));
        // An early login would see the roles before their change, and the agent's commit waits for the Safekeepers.
        if (accepting.changesRoles()) {
            quorum.followWriter(database, accepting.writer());
            return DatabaseStep.NOTHING;
        }
        pools.announceWriter(database, accepting.writer());
        // Without pools there is no client to let in first. Clients whose writer was lost are waiting to commit.
        if (pools.exists() && !demand.isInterrupted() && !agentCommitsFirst(database)) {
            // The first commit waits for this timer, so it must not be late.
            actor.timers().startPrecise(DatabaseTimer.FOLLOW, followLater(starting));
        } else {
            quorum.followWriter(database, accepting.writer());
        }
        return DatabaseStep.NOTHING;
    }

    /** The first writer creates the tenant's role, or renames a template's copy. No client gets in before that commit. */
    private static boolean agentCommitsFirst(Existing database) {
        return database.configured() == 0
                && database.spec()
                        .from()
                        .map(from -> from.template().isPresent())
                        .orElse(true);
    }

    /**
     * Safekeepers attach a moment after clients may connect. Two more PostgreSQL processes that start at the same time
     * delay the first client and its first commit: on two cores, by a fifth of the wake. That client is done in twice
     * the time that PostgreSQL took to start, on fast and slow machines alike.
     */
    private Duration followLater(BootAttempt.Starting starting) {
        Duration later = Duration.between(starting.since(), actor.now()).multipliedBy(2);
        return later.compareTo(MAX_FOLLOW_LATER) < 0 ? later : MAX_FOLLOW_LATER;
    }

    /** Asks the Safekeepers to follow. It is called again if the quorum actor that was asked has died. */
    public void onFollowNow(Existing database) {
        startingWriter().ifPresent(writer -> quorum.followWriter(database, writer.address()));
    }

    private DatabaseStep.Go onFollowAnswered(BootAttempt.Starting starting, Outcome<?> outcome) {
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof QuorumReply.Following) {
            wake.ifPresent(current -> current.ended("follow"));
            return readyWhenComplete(starting.follows());
        }
        // A server that cannot read its roles refuses the Safekeepers too.
        return DatabaseStep.act(() -> kill("the Safekeepers do not stream the writer's WAL: " + Outcome.why(outcome)
                + "; if they are healthy, look for damage with 'spg99 db verify'"));
    }

    public DatabaseStep.Go onConfigured(Existing database, GenerationEvent.Configured event) {
        if (!(attempt instanceof BootAttempt.Starting starting)) {
            return DatabaseStep.NOTHING;
        }
        wake.ifPresent(current -> current.measured(event.phases()));
        return readyWhenComplete(open(database, starting.configured(event.version())));
    }

    /**
     * Clients need not wait until Safekeepers follow: what they read is in the quorum, and their commits wait for it
     * (W8). If the attempt fails, they are disconnected as after any other loss of a writer.
     */
    private BootAttempt.Starting open(Existing database, BootAttempt.Starting starting) {
        return starting.accepting()
                .map(writer -> {
                    pools.admitWriter(database, writer);
                    return starting.opens();
                })
                .orElse(starting);
    }

    private DatabaseStep.Go readyWhenComplete(BootAttempt.Starting starting) {
        become(starting);
        if (!starting.following()
                || starting.configured().isEmpty()
                || starting.accepting().isEmpty()) {
            return DatabaseStep.NOTHING;
        }
        return DatabaseStep.go(
                "the writer is configured and the Safekeepers stream its WAL",
                this::onReady,
                new GenerationReady(
                        starting.generation(),
                        starting.accepting().get(),
                        starting.configured().getAsInt(),
                        demand.lastUsed(),
                        actor.now()));
    }

    private void onReady(Existing database) {
        Optional<ColdStarts.Wake> finished = wake;
        forget();
        actor.timers().cancel(DatabaseTimer.BOOT_DEADLINE);
        computes.markReady();
        handoff.cancel();
        actor.tellSelf(Proceed.INSTANCE);
        storage.tellPageserver(database);
        finished.ifPresent(coldStart -> {
            Map<String, Duration> phases = coldStart.finish();
            actor.services().coldStarts().record(phases);
            meter.woke(phases);
            actor.log().info("woke: generation={} {}", database.generation(), coldStart);
        });
    }

    // ---- what goes wrong ----------------------------------------------------------------------------------------

    /** Kills the compute. The attempt counts as failed once the compute has ended. */
    public void kill(String reason) {
        revokeWriter();
        become(new BootAttempt.Killing(generation(), reason));
        actor.timers().cancel(DatabaseTimer.BOOT_DEADLINE);
        computes.killWriter();
    }

    private int generation() {
        return switch (attempt) {
            case BootAttempt.Preparing preparing -> preparing.generation();
            case BootAttempt.AwaitingQuorum awaiting -> awaiting.generation();
            case BootAttempt.Starting starting -> starting.generation();
            case BootAttempt.Killing killing -> killing.generation();
            case BootAttempt.None none -> 0;
            case BootAttempt.BackingOff backingOff -> 0;
        };
    }

    /** Revokes a writer that the pools know, which disconnects the clients that were let in. */
    private void revokeWriter() {
        if (startingWriter().isPresent()) {
            pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.WRITER_LOST));
        }
    }

    /** Nothing may depend on kept files, so a start that has failed on them is repeated at once, and does not count. */
    Optional<DatabaseStep.Go> startColdAfter(Existing database, GenerationEvent.Ended ended) {
        return ended.failedWarm() && !(attempt instanceof BootAttempt.Killing)
                ? Optional.of(startAgain(database, "the start on kept files has failed: " + ended.reason()))
                : Optional.empty();
    }

    /**
     * Records that the compute has ended before it was ready.
     *
     * @param giveUp runs after too many failed attempts, when the database is in {@code error}
     */
    DatabaseStep.Go failed(Existing database, String ended, Consumer<Existing> giveUp) {
        String reason = attempt instanceof BootAttempt.Killing killing ? killing.reason() : ended;
        revokeWriter();
        become(new BootAttempt.BackingOff());
        actor.timers().cancel(DatabaseTimer.BOOT_DEADLINE);
        Instant now = actor.now();
        GenerationFailed failed = new GenerationFailed(database.generation(), reason, now);
        if (database.failures() + 1 < actor.timings().maxFailures()) {
            return DatabaseStep.go(
                    "attempt failed: " + reason,
                    state -> actor.timers()
                            .start(DatabaseTimer.RETRY, actor.timings().backOff(state.failures())),
                    failed);
        }
        return DatabaseStep.go(
                "too many failed attempts: " + reason,
                state -> {
                    forget();
                    giveUp.accept(state);
                },
                failed,
                new WakeFailed(reason, now));
    }

    public DatabaseStep.Go onDeadline() {
        if (!(attempt instanceof BootAttempt.Starting starting)) {
            return DatabaseStep.NOTHING;
        }
        return DatabaseStep.act(() -> kill("not ready in time: limit=%s accepting=%s following=%s configured=%s"
                .formatted(
                        actor.timings().bootDeadline(),
                        starting.accepting().isPresent(),
                        starting.following(),
                        starting.configured().isPresent())));
    }

    /**
     * Returns true if the attempt cannot outlive the quorum's actor. That actor may have chosen the start position, and
     * a position is chosen only once for each number.
     */
    public boolean needsQuorum() {
        return attempt instanceof BootAttempt.Preparing || attempt instanceof BootAttempt.AwaitingQuorum;
    }

    /** The promises that were requested ahead are lost with the quorum's actor. */
    public void onQuorumLost() {
        ahead = Optional.empty();
    }

    DatabaseStep.Go onRetry(Existing database) {
        return attempt instanceof BootAttempt.BackingOff
                ? start(database, database.nextGeneration(), "attempt " + (database.failures() + 1))
                : DatabaseStep.NOTHING;
    }

    /** Returns true if the quorum was unreachable. The next try then depends on whether clients still wait. */
    boolean awaitsQuorum() {
        return attempt instanceof BootAttempt.AwaitingQuorum;
    }

    /**
     * Asks an unreachable quorum again. It is asked for as long as clients wait, and at least for one boot deadline.
     *
     * @return false if the wake is to be given up
     */
    boolean prepareAgainIfWanted(Existing database, boolean inUse) {
        boolean fresh = wake.filter(current ->
                        current.wished().plus(actor.timings().bootDeadline()).isAfter(actor.now()))
                .isPresent();
        if (inUse || fresh) {
            prepareAgain(database);
            return true;
        }
        return false;
    }
}
