package io.spg99.simulation.world;

import io.spg99.simulation.world.Coverage.Visited;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumProtocol;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.quorum.WalQuorumSettings;
import io.spg99.storage.safekeeper.SafekeeperReply;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * One incarnation of a Database actor, as far as rules W1 to W6 concern it. It persists a new generation number, has
 * the quorum prepare it, starts its writer, and has the Safekeepers follow that. It repeats this when the writer ends.
 * In some seeds it keeps a standby, whose number it prepares when the writer or the previous owner is lost. Its quorum
 * is the production code.
 */
final class OwnerSim implements Owner {

    private final WalSimulation world;
    private final SimScheduler scheduler;
    private final SimProcess instance;
    private final QuorumProtocol quorum;
    private final long ownerToken;

    /** The highest number in its journal. */
    private int journaled;

    private int generation;
    private @Nullable WriterSim writer;
    private Optional<StandbySim> standby = Optional.empty();

    private boolean ready;
    private boolean worked;

    /**
     * The number of the latest request or planned action. Answers to earlier requests, and earlier plans, are ignored.
     */
    private int latest;

    OwnerSim(WalSimulation world, String machine, int number) {
        this.world = world;
        this.scheduler = world.scheduler();
        this.instance = new SimProcess("db-" + number, machine);
        this.ownerToken = scheduler.random().nextLong();
        this.journaled = world.journaled();
        ActorRef<SafekeeperReply> fromSafekeepers = new SimRef<>(instance.toString(), this::fromSafekeeper);
        this.quorum = new QuorumProtocol(
                world.base(),
                world::reachable,
                WalQuorumSettings.DEFAULT,
                ownerToken,
                new SimTimers<>(scheduler, instance, this::command),
                fromSafekeepers,
                world::logger);
        scheduler.at(instance, 0, this::begin);
    }

    @Override
    public SimProcess instance() {
        return instance;
    }

    @Override
    public long ownerToken() {
        return ownerToken;
    }

    boolean isAlive() {
        return instance.isAlive();
    }

    boolean isReady() {
        return ready;
    }

    /** Returns true if a commit was acknowledged since the last {@link #forgetWork}. */
    boolean hasWorked() {
        return worked;
    }

    void forgetWork() {
        worked = false;
    }

    void worked() {
        worked = true;
    }

    @Nullable
    WriterSim writer() {
        return writer;
    }

    private void command(QuorumCommand command) {
        quorum.onCommand(command);
    }

    private void fromSafekeeper(SafekeeperReply reply) {
        world.leaves(reply, this);
        world.network().send(instance, () -> {
            scheduler.say(() -> "<- " + reply);
            quorum.onReply(reply);
        });
    }

    /** As the Database actor does: a writer that two Safekeepers can never follow again is replaced. */
    private SimRef<QuorumEvent> events() {
        return new SimRef<>(instance + "-events", this::fromQuorum);
    }

    private void fromQuorum(QuorumEvent event) {
        switch (event) {
            case QuorumEvent.Chosen chosen -> world.checker().chosen(instance, chosen);
            case QuorumEvent.Unfollowable unfollowable ->
                scheduler.at(instance, scheduler.jitter(), () -> {
                    WriterSim running = writer;
                    if (running != null && running.generation() == unfollowable.generation()) {
                        world.coverage().count(Visited.UNFOLLOWABLE_WRITERS_REPLACED);
                        running.kill();
                    }
                });
            case QuorumEvent.Missing missing -> {}
            case QuorumEvent.Surveyed surveyed -> {}
            case QuorumEvent.Waiting waiting -> {
                if (waiting.reason().isPresent()) {
                    world.coverage().count(Visited.WAITS_FOR_A_SNAPSHOT);
                }
            }
            case QuorumEvent.Advanced advanced -> {
                if (world.hasStandbys() && !advanced.over()) {
                    scheduler.at(instance, scheduler.jitter(), () -> keepStandby(advanced));
                }
                scheduler.at(
                        null,
                        scheduler.between(1, 2000) * SimScheduler.MILLI,
                        () -> world.archive().publish(advanced.history(), advanced.end()));
                scheduler.at(
                        instance,
                        scheduler.between(1, 3000) * SimScheduler.MILLI,
                        () -> quorum.onCommand(new QuorumCommand.Horizon(
                                world.archive().newest().horizon())));
            }
        }
    }

    private void keepStandby(QuorumEvent.Advanced wal) {
        if (!ready || wal.generation() != generation || !world.mayPersist(this)) {
            return;
        }
        standby = standby.filter(StandbySim::isAlive);
        standby.ifPresent(running -> running.expect(wal.sources()));
        ArchiveSim.Snapshot snapshot = world.archive().newest();
        if (standby.isEmpty()
                && !snapshot.position().isAfter(wal.end())
                && snapshot.history().last().generation() <= generation) {
            journaled = world.nextGeneration(journaled);
            scheduler.say(() -> "starts the standby " + journaled);
            standby = Optional.of(new StandbySim(world, journaled, snapshot, wal));
            world.standbyStarted(standby.get());
        }
    }

    /** The number is in the journal already, so even an owner that was replaced asks for its promises. */
    private void takeOver() {
        generation = standby.orElseThrow().generation();
        journaled = Math.max(journaled, generation);
        scheduler.say(() -> "lets the standby " + generation + " take over");
        prepare();
    }

    private boolean isTakingOver() {
        return standby.filter(running -> running.generation() == generation).isPresent();
    }

    private void startWriter(QuorumReply.Prepared prepared) {
        if (!isTakingOver()) {
            writer = new WriterSim(world, this, prepared, Optional.empty());
            return;
        }
        Optional<ReplaySim> replayed = standby.orElseThrow().takeOver(prepared);
        standby = Optional.empty();
        if (replayed.isPresent()) {
            world.coverage().count(Visited.TAKEOVERS);
            writer = new WriterSim(world, this, prepared, replayed);
        } else {
            world.coverage().count(Visited.STANDBYS_LOST_IN_A_TAKEOVER);
            later(1500, () -> startGeneration(0));
        }
    }

    private void ask(Function<ActorRef<QuorumReply>, QuorumCommand> command) {
        int mine = ++latest;
        quorum.onCommand(command.apply(new SimRef<>(instance + "-ask", reply -> {
            if (instance.isAlive() && reply instanceof QuorumReply.Prepared prepared) {
                world.checker().prepared(instance, prepared);
            }
            scheduler.at(instance, scheduler.jitter(), () -> {
                if (mine == latest) {
                    onAnswer(reply);
                }
            });
        })));
    }

    private void later(long mostMillis, Runnable action) {
        int mine = ++latest;
        scheduler.at(instance, scheduler.between(1, mostMillis) * SimScheduler.MILLI, () -> {
            if (mine == latest) {
                action.run();
            }
        });
    }

    private void begin() {
        scheduler.say(() -> "begins");
        standby = world.lastStandby().filter(StandbySim::isAlive);
        if (standby.isPresent()) {
            world.coverage().count(Visited.STANDBYS_ADOPTED);
            takeOver();
        } else if (world.isCreated()) {
            startGeneration(0);
        } else {
            ask(QuorumCommand.Create::new);
        }
    }

    private void startGeneration(int above) {
        if (!world.mayPersist(this)) {
            scheduler.say(() -> "another owner has taken over");
            crash();
            return;
        }
        giveUp();
        journaled = world.nextGeneration(Math.max(journaled, above));
        generation = journaled;
        scheduler.say(() -> "starts generation " + generation);
        if (world.hasOtherOwner(this)) {
            world.coverage().count(Visited.COMPETING_GENERATIONS);
        }
        prepare();
    }

    private void prepare() {
        ask(replyTo -> new QuorumCommand.Prepare(generation, replyTo, events(), world.isFirst(generation)));
    }

    private void onAnswer(QuorumReply reply) {
        scheduler.say(() -> "quorum: " + reply);
        switch (reply) {
            case QuorumReply.Created created -> {
                world.created();
                startGeneration(0);
            }
            case QuorumReply.Prepared prepared -> startWriter(prepared);
            case QuorumReply.Superseded superseded -> {
                world.coverage().count(Visited.GENERATIONS_SUPERSEDED);
                if (isTakingOver()) {
                    world.coverage().count(Visited.TAKEOVERS_REFUSED);
                }
                giveUp();
                later(scheduler.chance(0.5) ? 1 : 1500, () -> startGeneration(superseded.promised()));
            }
            case QuorumReply.Following following -> {
                ready = true;
                world.coverage().count(Visited.GENERATIONS_READY);
            }
            case QuorumReply.Unavailable unavailable -> later(1000, this::again);
            case QuorumReply.Positions positions -> {}
            case QuorumReply.Deleted deleted -> {}
            case QuorumReply.Whole whole -> {}
        }
    }

    private void again() {
        if (!world.isCreated()) {
            ask(QuorumCommand.Create::new);
        } else if (generation == 0) {
            startGeneration(0);
        } else if (writer == null && !isTakingOver()) {
            prepare();
        } else {
            startGeneration(0);
        }
    }

    void accepting(WriterSim accepting) {
        if (instance.isAlive() && accepting == writer) {
            scheduler.at(
                    instance,
                    scheduler.jitter(),
                    () -> ask(replyTo ->
                            new QuorumCommand.Follow(accepting.generation(), accepting.address(), replyTo, events())));
        }
    }

    void ended(WriterSim ended) {
        if (instance.isAlive() && ended == writer) {
            writer = null;
            ready = false;
            scheduler.at(
                    instance,
                    scheduler.jitter(),
                    () -> quorum.onCommand(new QuorumCommand.Release(ended.generation())));
            if (standby.isPresent()) {
                later(5, this::takeOver);
            } else {
                later(700, () -> startGeneration(0));
            }
        }
    }

    /** Abandons this generation, and ends its writer if there is one. */
    private void giveUp() {
        standby.ifPresent(StandbySim::kill);
        standby = Optional.empty();
        WriterSim running = writer;
        writer = null;
        ready = false;
        if (running != null) {
            running.kill();
        }
    }

    /** Kills this owner. Its writer may not notice at once. */
    void crash() {
        if (!instance.isAlive()) {
            return;
        }
        scheduler.say(() -> instance + " dies");
        scheduler.kill(instance);
        WriterSim left = writer;
        if (left != null && left.isAlive()) {
            if (scheduler.chance(0.6)) {
                left.kill();
            } else {
                world.coverage().count(Visited.WRITERS_THAT_OUTLIVED_THEIR_OWNER);
                scheduler.at(null, scheduler.between(100, 8000) * SimScheduler.MILLI, left::kill);
            }
        }
    }
}
