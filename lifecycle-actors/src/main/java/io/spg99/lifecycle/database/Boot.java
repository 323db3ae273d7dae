package io.spg99.lifecycle.database;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.generation.Recovery;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationReady;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.WakeFailed;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A wake: part of the Database actor, which asks it what to do next with everything that happens, and persists the events of its
 * {@link Step}s before it acts on them.
 *
 * <pre>
 * attempt         it happens                         it does
 * None            somebody wants a writer            compute spawned; quorum: Prepare; GenerationStarting
 * Preparing       it is chosen where it begins       compute: Recover, while that is established
 * Preparing       a higher number was promised       compute killed; GenerationStarting with a higher one
 * Preparing       the quorum cannot be reached       the same number again after a while, as long as somebody waits
 * Preparing       Prepared                           it is Starting
 * Starting        InLine                             its time begins anew
 * Starting        Accepting                          pools: WriterComing; a moment later quorum: Follow
 * Starting        Configured                         pools: WriterReady
 * Starting        both, and Safekeepers follow       GenerationReady
 * any but None    it takes too long, or goes wrong   compute killed
 * Killing         the compute has ended              GenerationFailed; again after a while; WakeFailed after too many
 * </pre>
 *
 * The next generation's promises are asked for when the last one has ended: a wake need not wait for them.
 */
final class Boot {

    /** Where the start of a generation stands; not persisted. */
    sealed interface Attempt {

        /** Nothing is being started. */
        record None() implements Attempt {}

        /**
         * The quorum was asked for its promise.
         *
         * @param recovering it is known where the generation begins if all goes well: the compute recovers up to there
         * @param early      what the compute has said meanwhile
         */
        record Preparing(int generation, boolean recovering, List<GenerationEvent> early) implements Attempt {
            public Preparing {
                early = List.copyOf(early);
            }

            private Preparing with(GenerationEvent said) {
                List<GenerationEvent> all = new ArrayList<>(early);
                all.add(said);
                return new Preparing(generation, recovering, all);
            }
        }

        /** The quorum could not be reached; the same generation is prepared again after a while. */
        record AwaitingQuorum(int generation, String reason) implements Attempt {}

        /**
         * The compute is starting. Its promises hold, so what it has recovered is in the quorum and is the newest there is.
         *
         * @param since when its promises held
         * @param open  the pools have it: clients may use it
         */
        record Starting(
                int generation,
                Instant since,
                Optional<WriterAddress> accepting,
                boolean following,
                OptionalInt configured,
                boolean open)
                implements Attempt {

            private Starting(int generation, Instant since) {
                this(generation, since, Optional.empty(), false, OptionalInt.empty(), false);
            }

            private Starting accepts(WriterAddress writer) {
                return new Starting(generation, since, Optional.of(writer), following, configured, open);
            }

            private Starting follows() {
                return new Starting(generation, since, accepting, true, configured, open);
            }

            private Starting configured(int version) {
                return new Starting(generation, since, accepting, following, OptionalInt.of(version), open);
            }

            private Starting opens() {
                return new Starting(generation, since, accepting, following, configured, true);
            }
        }

        /** The compute is being killed, for {@code reason}. */
        record Killing(int generation, String reason) implements Attempt {}

        /** Waiting for the time of the next attempt. */
        record BackingOff() implements Attempt {}
    }

    /** What it does through the actor. */
    interface World {
        /** A generation is about to start: nobody waits for anything else. */
        void begin();

        /** Spawns its compute, unless there is one. */
        void spawn(Existing database, int generation);

        void tellCompute(GenerationCommand command);

        /** Kills the compute, whose end is not waited for. */
        void abandon();

        /** Kills the compute; {@link Boot#failed} is asked when it has ended. */
        void kill();

        /** The answer comes to {@link Boot#onQuorum}. */
        void prepare(Existing database, int generation);

        void follow(Existing database, WriterAddress writer);

        /** {@link Boot#onFollowNow} is asked then. */
        void followSoon(Duration after);

        /**
         * Gateways may connect there, and wait.
         *
         * @return false if there are no pools, and nobody waits
         */
        boolean announce(Existing database, WriterAddress writer);

        /** The one before has ended unasked, while somebody used it. */
        boolean replacesLostWriter();

        /** Gateways may use the writer. */
        void admit(Existing database, WriterAddress writer);

        void tellPools(PoolsCommand command);

        /** The compute said it too early: it is told to the actor again. */
        void hearAgain(GenerationEvent event);

        /** A snapshot that is due can wait: clients do. */
        void letSnapshotsWait(Existing database);

        /** {@link Boot#onDeadline} is asked then. */
        void startDeadline();

        void cancelDeadline();

        /** What was tried in vain, works. */
        void progressed();

        /** Tried in vain, which has no end: {@link Boot#onRetry} is asked after a while. */
        void retry(String reason);

        /** So many attempts have failed: {@link Boot#onRetry} is asked after a while. */
        void backOff(int failures);

        void ready(Existing database, Optional<ColdStarts.Wake> wake);

        /** No further attempt before somebody asks for it. */
        void giveUp(Existing database);

        /** When somebody last wanted the writer. */
        Optional<Instant> lastUsed();
    }

    /** See {@link #followLater}. */
    private static final Duration MAX_FOLLOW_LATER = Duration.ofMillis(50);

    /**
     * The next generation's promises were asked for when the last one had ended: a wake need not wait for them. Whoever wrote that
     * end may use the number after it, and nobody else does ({@link #skipped}).
     *
     * @param prepared empty until they hold
     */
    private record Ahead(int generation, Optional<QuorumReply.Prepared> prepared) {}

    private final World world;
    private final ClientDemand demand;
    private final DatabaseTimings timings;
    private final Clock clock;

    private Attempt attempt = new Attempt.None();

    /** Present only while there is no writer. */
    private Optional<Ahead> ahead = Optional.empty();

    /** Numbers after the last generation's that promises may have been asked for, by this life, one before, or a Safekeeper. */
    private int skipped;

    /** From the wish on, over all attempts. */
    private Optional<ColdStarts.Wake> wake = Optional.empty();

    Boot(World world, ClientDemand demand, DatabaseTimings timings, Clock clock) {
        this.world = world;
        this.demand = demand;
        this.timings = timings;
        this.clock = clock;
    }

    /** Nobody else assigns where an attempt stands. */
    private void become(Attempt next) {
        if (!mayBecome(attempt.getClass(), next.getClass())) {
            throw new IllegalStateException("an attempt cannot go from " + attempt + " to " + next);
        }
        attempt = next;
    }

    /** Whatever stands may be given up, or begun anew; the rest has an order. */
    static boolean mayBecome(Class<? extends Attempt> from, Class<? extends Attempt> to) {
        if (to == Attempt.Starting.class) {
            return from == Attempt.Preparing.class || from == Attempt.Starting.class;
        }
        if (to == Attempt.AwaitingQuorum.class) {
            return from == Attempt.Preparing.class;
        }
        return true;
    }

    Attempt attempt() {
        return attempt;
    }

    /** The writer that comes up, once it takes connections. */
    Optional<Attempt.Starting> accepting() {
        return attempt instanceof Attempt.Starting starting
                        && starting.accepting().isPresent()
                ? Optional.of(starting)
                : Optional.empty();
    }

    /** True while the database is booting and its clients are not kept waiting any more. */
    boolean clientsAreIn() {
        return attempt instanceof Attempt.Starting starting && starting.open();
    }

    /** Forgets what is under way, and the wish for it. */
    void forget() {
        demand.clearWantedSince();
        become(new Attempt.None());
        wake = Optional.empty();
    }

    /** The same, and what was prepared for the next one. */
    void forgetAll() {
        forget();
        ahead = Optional.empty();
    }

    // ---- a number and its promises ------------------------------------------------------------------------------

    /** The life before this one may have asked for the promises of the number after its last generation's. */
    void mayHaveSkipped() {
        skipped = 1;
    }

    Step.Go start(Existing database, String reason) {
        return start(
                database, ahead.map(Ahead::generation).orElseGet(() -> database.nextGeneration() + skipped), reason);
    }

    /** @param generation larger than any before */
    private Step.Go start(Existing database, int generation, String reason) {
        ColdStarts.Wake current = wake.orElseGet(() -> new ColdStarts.Wake(clock));
        current.attempt();
        wake = Optional.of(current);
        world.begin();
        world.spawn(database, generation);
        Optional<Ahead> asked = ahead.filter(one -> one.generation() == generation);
        ahead = Optional.empty();
        asked.flatMap(Ahead::prepared).ifPresent(this::recover);
        // The number is written meanwhile. Should another life of this actor use it, too, the Safekeepers promise it to
        // one of them.
        if (asked.isEmpty()) {
            world.prepare(database, generation);
        }
        return Step.go(
                reason,
                state -> {
                    current.ended("persist");
                    skipped = 0;
                    goOn(state, asked.orElseGet(() -> new Ahead(generation, Optional.empty())));
                },
                new GenerationStarting(generation, clock.instant()));
    }

    /** The quorum can perhaps be reached now. */
    private void prepareAgain(Existing database) {
        become(new Attempt.Preparing(database.generation(), false, List.of()));
        world.spawn(database, database.generation());
        world.prepare(database, database.generation());
        world.letSnapshotsWait(database);
    }

    /** The promises hold already, or will soon. */
    private void goOn(Existing database, Ahead asked) {
        Attempt.Preparing preparing =
                new Attempt.Preparing(asked.generation(), asked.prepared().isPresent(), List.of());
        become(preparing);
        world.letSnapshotsWait(database);
        asked.prepared().ifPresent(prepared -> onPrepared(preparing, prepared));
    }

    /**
     * Whoever wakes the database next need not wait for promises. The number is this life's alone: it wrote that the generation before has
     * ended, which another life either has read, and takes a larger number, or not, and cannot write anything more.
     */
    void prepareAhead(Existing database, QuorumEvent.Advanced last) {
        if (last.over()
                && last.generation() == database.generation()
                && database.lifecycle() == Lifecycle.STOPPED
                && skipped == 0) {
            skipped = 1;
            ahead = Optional.of(new Ahead(database.nextGeneration(), Optional.empty()));
            world.prepare(database, database.nextGeneration());
        }
    }

    /** A Safekeeper that is filled again has taken a number after it. */
    boolean loseAhead(int generation) {
        boolean lost = ahead.filter(asked -> asked.generation() == generation).isPresent();
        if (lost) {
            ahead = Optional.empty();
            skipped++;
        }
        return lost;
    }

    void onAheadAnswered(Outcome<?> outcome) {
        ahead = ahead.filter(asked -> outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof QuorumReply.Prepared)
                .map(asked -> new Ahead(
                        asked.generation(), Optional.of((QuorumReply.Prepared) ((Outcome.Ok<?>) outcome).value())));
    }

    /** The compute need not wait until that is established; whether it comes to that is seen before anybody is let in. */
    Step.Go onChosen(QuorumEvent.Chosen chosen) {
        if (!(attempt instanceof Attempt.Preparing preparing)
                || preparing.generation() != chosen.generation()
                || preparing.recovering()) {
            return Step.NOTHING;
        }
        become(new Attempt.Preparing(chosen.generation(), true, List.of()));
        return Step.act(() -> recover(new Recovery(chosen.history(), chosen.end(), chosen.sources())));
    }

    Step.Go onQuorum(Existing database, Outcome<?> outcome) {
        return switch (attempt) {
            case Attempt.Preparing preparing -> onPrepareAnswered(database, preparing, outcome);
            case Attempt.Starting starting -> onFollowAnswered(starting, outcome);
            case Attempt.None none -> Step.NOTHING;
            case Attempt.AwaitingQuorum awaiting -> Step.NOTHING;
            case Attempt.Killing killing -> Step.NOTHING;
            case Attempt.BackingOff backingOff -> Step.NOTHING;
        };
    }

    private Step.Go onPrepareAnswered(Existing database, Attempt.Preparing preparing, Outcome<?> outcome) {
        return switch (outcome) {
            case Outcome.Ok<?> ok -> onPrepareAnswered(database, preparing, (QuorumReply) ok.value());
            case Outcome.Failed<?> failed -> onNotPrepared(database, preparing, failed.reason());
        };
    }

    private Step.Go onPrepareAnswered(Existing database, Attempt.Preparing preparing, QuorumReply reply) {
        return switch (reply) {
            case QuorumReply.Prepared prepared -> Step.act(() -> onPrepared(preparing, prepared));
            case QuorumReply.Superseded superseded ->
                startAnother(
                        database,
                        Math.max(superseded.promised() + 1, database.nextGeneration()),
                        "superseded: promised=" + superseded.promised());
            case QuorumReply.Unavailable unavailable -> onNotPrepared(database, preparing, unavailable.reason());
            case QuorumReply.Created other -> Step.NOTHING;
            case QuorumReply.Following other -> Step.NOTHING;
            case QuorumReply.Positions other -> Step.NOTHING;
            case QuorumReply.Deleted other -> Step.NOTHING;
            case QuorumReply.Whole other -> Step.NOTHING;
        };
    }

    private Step.Go startAnother(Existing database, int generation, String reason) {
        world.abandon();
        return start(database, generation, reason);
    }

    /** What has been chosen for cannot be prepared again. */
    private Step.Go onNotPrepared(Existing database, Attempt.Preparing preparing, String reason) {
        return preparing.recovering()
                ? startAnother(database, database.nextGeneration(), "not established: " + reason)
                : Step.act(() -> {
                    become(new Attempt.AwaitingQuorum(database.generation(), reason));
                    world.retry(reason);
                });
    }

    private void onPrepared(Attempt.Preparing preparing, QuorumReply.Prepared prepared) {
        world.progressed();
        wake.ifPresent(current -> current.ended("establish"));
        if (!preparing.recovering()) {
            recover(prepared);
        }
        become(new Attempt.Starting(prepared.generation(), clock.instant()));
        world.startDeadline();
        preparing.early().forEach(world::hearAgain);
    }

    private void recover(QuorumReply.Prepared prepared) {
        recover(new Recovery(prepared.history(), prepared.end(), prepared.sources()));
    }

    private void recover(Recovery from) {
        world.tellCompute(new GenerationCommand.Recover(from));
    }

    // ---- the compute --------------------------------------------------------------------------------------------

    /** True for what the compute says before its promises hold: it is heard again then. */
    boolean isEarly(GenerationEvent event) {
        if (attempt instanceof Attempt.Preparing preparing && !(event instanceof GenerationEvent.Ended)) {
            become(preparing.with(event));
            return true;
        }
        return false;
    }

    /** However many start before it: that is no fault of this attempt. */
    void onInLine() {
        if (attempt instanceof Attempt.Starting) {
            world.startDeadline();
        }
    }

    Step.Go onAccepting(Existing database, GenerationEvent.Accepting accepting) {
        if (!(attempt instanceof Attempt.Starting starting)) {
            return Step.NOTHING;
        }
        wake.ifPresent(ColdStarts.Wake::mark);
        become(starting.accepts(accepting.writer()));
        // Those whose writer was lost wait to commit.
        if (world.announce(database, accepting.writer()) && !world.replacesLostWriter()) {
            world.followSoon(followLater(starting));
        } else {
            world.follow(database, accepting.writer());
        }
        return Step.NOTHING;
    }

    /**
     * Safekeepers attach a moment after clients may connect. Two more processes of PostgreSQL that start at the same time hold up the
     * first client, on two processors by a fifth of its wake, and its first commit, too. That client is through in twice the time that
     * PostgreSQL has taken to start, on a fast machine and on a slow one.
     */
    private Duration followLater(Attempt.Starting starting) {
        Duration later = Duration.between(starting.since(), clock.instant()).multipliedBy(2);
        return later.compareTo(MAX_FOLLOW_LATER) < 0 ? later : MAX_FOLLOW_LATER;
    }

    /** Also again, should the quorum have been lost that was told before. */
    void onFollowNow(Existing database) {
        accepting().flatMap(Attempt.Starting::accepting).ifPresent(writer -> world.follow(database, writer));
    }

    private Step.Go onFollowAnswered(Attempt.Starting starting, Outcome<?> outcome) {
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof QuorumReply.Following) {
            wake.ifPresent(current -> current.ended("follow"));
            return readyWhenComplete(starting.follows());
        }
        return Step.act(() -> kill("Safekeepers do not follow: " + Outcome.why(outcome)));
    }

    Step.Go onConfigured(Existing database, GenerationEvent.Configured event) {
        if (!(attempt instanceof Attempt.Starting starting)) {
            return Step.NOTHING;
        }
        wake.ifPresent(current -> current.measured(event.phases()));
        return readyWhenComplete(open(database, starting.configured(event.version())));
    }

    /**
     * Clients need not wait until Safekeepers follow: what they read is in the quorum, and what they commit waits for it
     * (W8). Should it come to nothing they are cut off as by any other loss of a writer.
     */
    private Attempt.Starting open(Existing database, Attempt.Starting starting) {
        return starting.accepting()
                .map(writer -> {
                    world.admit(database, writer);
                    return starting.opens();
                })
                .orElse(starting);
    }

    private Step.Go readyWhenComplete(Attempt.Starting starting) {
        become(starting);
        if (!starting.following()
                || starting.configured().isEmpty()
                || starting.accepting().isEmpty()) {
            return Step.NOTHING;
        }
        return Step.go(
                "writer configured, Safekeepers follow",
                state -> {
                    Optional<ColdStarts.Wake> over = wake;
                    forget();
                    world.cancelDeadline();
                    world.ready(state, over);
                },
                new GenerationReady(
                        starting.generation(),
                        starting.accepting().get(),
                        starting.configured().getAsInt(),
                        world.lastUsed(),
                        clock.instant()));
    }

    // ---- what goes wrong ----------------------------------------------------------------------------------------

    /** The compute is told to go; the attempt has failed once it is gone. */
    void kill(String reason) {
        takeBack();
        become(new Attempt.Killing(generation(), reason));
        world.cancelDeadline();
        world.kill();
    }

    private int generation() {
        return switch (attempt) {
            case Attempt.Preparing preparing -> preparing.generation();
            case Attempt.AwaitingQuorum awaiting -> awaiting.generation();
            case Attempt.Starting starting -> starting.generation();
            case Attempt.Killing killing -> killing.generation();
            case Attempt.None none -> 0;
            case Attempt.BackingOff backingOff -> 0;
        };
    }

    /** If the pools were told of the writer, that is taken back, and clients that were let in are cut off. */
    private void takeBack() {
        if (accepting().isPresent()) {
            world.tellPools(new PoolsCommand.WriterGone(LeaseEvent.Reason.WRITER_LOST));
        }
    }

    /** The compute has ended. */
    Step.Go failed(Existing database, String ended) {
        String reason = attempt instanceof Attempt.Killing killing ? killing.reason() : ended;
        takeBack();
        become(new Attempt.BackingOff());
        world.cancelDeadline();
        Instant now = clock.instant();
        GenerationFailed failed = new GenerationFailed(database.generation(), reason, now);
        if (database.failures() + 1 < timings.maxFailures()) {
            return Step.go("attempt failed: " + reason, state -> world.backOff(state.failures()), failed);
        }
        return Step.go(
                "too many failed attempts: " + reason,
                state -> {
                    forget();
                    world.giveUp(state);
                },
                failed,
                new WakeFailed(reason, now));
    }

    Step.Go onDeadline() {
        if (!(attempt instanceof Attempt.Starting starting)) {
            return Step.NOTHING;
        }
        return Step.act(() -> kill("not ready in time: limit=%s accepting=%s following=%s configured=%s"
                .formatted(
                        timings.bootDeadline(),
                        starting.accepting().isPresent(),
                        starting.following(),
                        starting.configured().isPresent())));
    }

    /** The quorum may have chosen where this generation begins: only another number may be chosen for again. */
    boolean needsQuorum() {
        return attempt instanceof Attempt.Preparing || attempt instanceof Attempt.AwaitingQuorum;
    }

    /** What it was asked for in advance is lost with it. */
    void onQuorumLost() {
        ahead = Optional.empty();
    }

    Step.Go onRetry(Existing database) {
        return attempt instanceof Attempt.BackingOff
                ? start(database, database.nextGeneration(), "attempt " + (database.failures() + 1))
                : Step.NOTHING;
    }

    /** True if it waits for the quorum, and it depends on who else does whether it goes on. */
    boolean awaitsQuorum() {
        return attempt instanceof Attempt.AwaitingQuorum;
    }

    /**
     * Without a quorum nothing can start; it is tried for as long as somebody waits, and for one boot deadline anyway.
     *
     * @return false if it is given up; why is its {@link Attempt.AwaitingQuorum#reason}
     */
    boolean goesOn(Existing database, boolean inUse) {
        boolean fresh = wake.filter(
                        current -> current.wished().plus(timings.bootDeadline()).isAfter(clock.instant()))
                .isPresent();
        if (inUse || fresh) {
            prepareAgain(database);
            return true;
        }
        return false;
    }
}
