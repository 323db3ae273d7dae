package io.spg99.lifecycle.actor;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.job.JobObstacle;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.placement.PeerNodes;
import io.spg99.compute.placement.Relocation;
import io.spg99.compute.replica.ReplicaPlacement;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.sql.LoginScope;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.autoscale.AutoscalerSettings;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseCatalog;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseTimings;
import io.spg99.lifecycle.database.HandoffTimings;
import io.spg99.lifecycle.database.HistoryServices;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.ReplicaServices;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.SchedulerServices;
import io.spg99.lifecycle.database.TimelineStore;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.metrics.ColdStarts;
import io.spg99.lifecycle.metrics.FakeMeterStore;
import io.spg99.lifecycle.metrics.HandoffMetrics;
import io.spg99.lifecycle.metrics.MeterBook;
import io.spg99.lifecycle.metrics.ReplicaMetrics;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.FeedReport;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.OperationReport;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.IdleActors;
import io.spg99.testrules.MutableClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.apache.pekko.Done;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.PersistenceTestKitSnapshotPlugin;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.awaitility.Awaitility;

/**
 * A Database actor and the fakes around it: children that pass on what they are told, ports that do as the test says, time
 * that moves when it is told to. One actor system serves all tests of a class; each World has a database of its own.
 */
public final class World {

    public static final Config CONFIG = ManualTime.config()
            // With the journal on the actors' dispatcher, idle actors have no write in progress.
            .withFallback(ConfigFactory.parseString("""
                    pekko.persistence {
                      journal-plugin-fallback.plugin-dispatcher = pekko.actor.default-dispatcher
                      snapshot-store-plugin-fallback.plugin-dispatcher = pekko.actor.default-dispatcher
                    }
                    """))
            .withFallback(PersistenceTestKitPlugin.getInstance().config())
            .withFallback(PersistenceTestKitSnapshotPlugin.config())
            .withFallback(ConfigFactory.load());

    /** No world is "db1", which is the source of the samples. */
    private static final AtomicInteger NUMBER = new AtomicInteger(1);

    static {
        Awaitility.setDefaultPollInterval(Duration.ofMillis(5));
    }

    final String id = "db" + NUMBER.incrementAndGet();
    final MutableClock clock = new MutableClock();
    final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    final PersistenceTestKit journal;
    final TestProbe<QuorumCommand> quorum;
    public final TestProbe<PageserverCommand> pageserver;
    /** The Pageserver that owns the timeline: {@link #pageserver} unless a test changes it. */
    final AtomicReference<Optional<ActorRef<PageserverCommand>>> owner;

    final TestProbe<GenerationCommand> generation;
    final TestProbe<PoolsCommand> pools;

    /** Whether the pools answer the freeze before a sleep by themselves. */
    final AtomicBoolean drainsForSleep = new AtomicBoolean(true);

    /** Whether the Safekeepers answer the deletion of a timeline by themselves. */
    final AtomicBoolean deletesTimelines = new AtomicBoolean();

    final TestProbe<ClusterSharding.ShardCommand> shard;
    public final TestProbe<DatabaseReply> replies;
    public final TestProbe<LeaseEvent> gateway;
    final FakeMeterStore metered = new FakeMeterStore();
    final MeterBook meter = new MeterBook(metered, clock);
    final Store store = new Store();
    public final Catalog catalog = new Catalog();
    final List<GenerationSpec> started = new CopyOnWriteArrayList<>();
    /** Generations that were told to. */
    final List<Integer> recovering = new CopyOnWriteArrayList<>();
    /** Generations that were asked for their figures, each time. */
    final List<Integer> measured = new CopyOnWriteArrayList<>();
    /** Generations that were to say more often what they use, each time. */
    final List<Integer> attended = new CopyOnWriteArrayList<>();

    /** Writers that were asked for their working set, each time. */
    final List<Integer> shared = new CopyOnWriteArrayList<>();

    /** What standbys were told of their timeline. */
    final List<GenerationCommand.TimelineAt> timelines = new CopyOnWriteArrayList<>();

    final AtomicBoolean hasBetterNodeForStandby = new AtomicBoolean();
    final AtomicBoolean hasFreeNodeForStandby = new AtomicBoolean();

    /** The commands about the maintenance of a stop, and about the end of any maintenance. */
    final TestProbe<GenerationCommand> maintenance;

    /** Whether a candidate outlives its actor, as one does on another node. */
    final AtomicBoolean keepsCandidates = new AtomicBoolean();

    final AtomicBoolean hasOpenNode = new AtomicBoolean(true);

    /** Whether another node has memory for a server. */
    final AtomicBoolean hasRoomElsewhere = new AtomicBoolean();

    /** Whether the writer's node wants to know when the database was last used. */
    final AtomicBoolean countsMemory = new AtomicBoolean();

    /** The generations that were told that a customer waits for them. */
    final List<Integer> awaitedByCustomers = new CopyOnWriteArrayList<>();

    /** Whether writers pass their probes by themselves. */
    public final AtomicBoolean passesProbes = new AtomicBoolean(true);

    /** The generations whose nodes are to be avoided. */
    final List<Integer> avoided = new CopyOnWriteArrayList<>();

    /** Writers that were told to probe, each time. */
    final List<Integer> probed = new CopyOnWriteArrayList<>();

    final AtomicBoolean hasSmallNodes = new AtomicBoolean();

    /** The generations up to which the nodes were told to discard their kept directories. */
    final List<Integer> discarded = new CopyOnWriteArrayList<>();

    final AtomicInteger refusals = new AtomicInteger();

    /** Whether other databases of the node wait for their start. */
    final AtomicBoolean clientsWait = new AtomicBoolean();

    /** What a new writer's jobs wait for. */
    final AtomicReference<CompletableFuture<?>> listeners =
            new AtomicReference<>(CompletableFuture.completedFuture(true));

    final SchedulerServices scheduler =
            SchedulerServices.of(1, clientsWait::get, meters).withListeners(id -> listeners.get());

    final AtomicReference<DatabaseTimings> timings;

    private final AtomicInteger heard = new AtomicInteger();
    private final ActorTestKit kit;
    private final ManualTime time;
    private final Map<Integer, ActorRef<GenerationEvent>> events = new ConcurrentHashMap<>();
    private final Map<Integer, ActorRef<GenerationCommand>> generations = new ConcurrentHashMap<>();
    private final AtomicReference<ActorRef<PoolsEvent>> poolsEvents = new AtomicReference<>();
    private final AtomicReference<ActorRef<PoolsCommand>> poolsChild = new AtomicReference<>();
    private final AtomicReference<ActorRef<QuorumCommand>> quorumChild = new AtomicReference<>();
    private final AtomicReference<ActorRef<QuorumEvent>> quorumEvents = new AtomicReference<>();
    private final DatabaseServices services;

    /** Gets a copy of each message when the actor takes it. */
    private final TestProbe<Database.Command> received;

    public ActorRef<Database.Command> database;

    World(ActorTestKit kit) {
        this(kit, DatabaseFixtures.noHistory());
    }

    public World(ActorTestKit kit, HistoryServices history) {
        this.kit = kit;
        this.time = ManualTime.get(kit.system());
        this.journal = PersistenceTestKit.create(kit.system());
        this.quorum = kit.createTestProbe();
        this.pageserver = kit.createTestProbe();
        this.owner = new AtomicReference<>(Optional.of(pageserver.getRef()));
        this.generation = kit.createTestProbe();
        this.maintenance = kit.createTestProbe();
        this.pools = kit.createTestProbe();
        this.shard = kit.createTestProbe();
        this.replies = kit.createTestProbe();
        this.gateway = kit.createTestProbe();
        this.received = kit.createTestProbe();
        this.timings = new AtomicReference<>(
                DatabaseTimings.from(kit.system().settings().config()));
        // A test without a history is not about uploads, so it does not see the confirmations that precede them.
        boolean archives = history.timelines().isReachable();
        this.services = new DatabaseServices(
                        base -> passOn(
                                quorum,
                                quorumChild,
                                command -> !answersDeletion(command)
                                        && !(command instanceof QuorumCommand.HasReplicas)
                                        && (archives || !(command instanceof QuorumCommand.Confirm))),
                        this::generation,
                        this::pools,
                        store,
                        timeline -> owner.get(),
                        catalog,
                        new ColdStarts(meters),
                        new HandoffMetrics(meters),
                        meter,
                        profile -> io.spg99.compute.spec.ServerProfile.named(profile.name(), CONFIG),
                        false,
                        "node-1",
                        timings.get(),
                        HandoffTimings.from(CONFIG),
                        AutoscalerSettings.from(CONFIG),
                        clock,
                        history,
                        new Relocation() {
                            @Override
                            public boolean hasOpenNode(String databaseId, String image, OptionalInt leaves) {
                                return hasOpenNode.get();
                            }

                            @Override
                            public boolean claimRoomElsewhere(
                                    String databaseId,
                                    int number,
                                    String image,
                                    io.spg99.compute.spec.ServerProfile profile,
                                    long atLeast) {
                                return hasRoomElsewhere.get();
                            }

                            @Override
                            public boolean claim(
                                    Destination destination,
                                    String databaseId,
                                    int writer,
                                    String image,
                                    io.spg99.compute.spec.ServerProfile profile) {
                                return hasRoomElsewhere.get();
                            }

                            @Override
                            public void discardDirectories(String databaseId, int generation) {
                                discarded.add(generation);
                            }

                            @Override
                            public boolean fitsNoNode(io.spg99.compute.spec.ServerProfile profile) {
                                return hasSmallNodes.get();
                            }

                            @Override
                            public boolean hasBetterNodeForStandby(
                                    String databaseId,
                                    int standby,
                                    int writer,
                                    String image,
                                    io.spg99.compute.spec.ServerProfile profile) {
                                return hasBetterNodeForStandby.get();
                            }

                            @Override
                            public boolean hasFreeNodeForStandby(
                                    String databaseId,
                                    int standby,
                                    String image,
                                    io.spg99.compute.spec.ServerProfile profile) {
                                return hasFreeNodeForStandby.get();
                            }

                            @Override
                            public void avoidNodeOf(String databaseId, int number) {
                                avoided.add(number);
                            }

                            @Override
                            public void countRefusal() {
                                refusals.incrementAndGet();
                            }

                            @Override
                            public boolean countsMemory(String databaseId, int number) {
                                return countsMemory.get();
                            }

                            @Override
                            public Optional<Behavior<GenerationCommand>> adopt(
                                    String databaseId, int number, ActorRef<GenerationEvent> adopter) {
                                return started.stream()
                                        .filter(spec -> keepsCandidates.get() && spec.generation() == number)
                                        .findAny()
                                        .map(spec -> generation(spec, adopter));
                            }
                        },
                        Optional.empty(),
                        SchedulerServices.unmeasured())
                .with(scheduler)
                .with(ReplicaServices.from(
                        CONFIG,
                        new ReplicaPlacement(
                                kit.system().address(),
                                new PeerNodes() {},
                                writer -> Optional.empty(),
                                node -> Optional.empty()),
                        new ReplicaMetrics(meters)));
        this.database = spawnDatabase();
    }

    private boolean answersDeletion(QuorumCommand command) {
        if (command instanceof QuorumCommand.Delete delete && deletesTimelines.get()) {
            delete.replyTo().tell(new QuorumReply.Deleted());
            return true;
        }
        return false;
    }

    private ActorRef<Database.Command> spawnDatabase() {
        return kit.spawn(Behaviors.monitor(
                Database.Command.class, received.getRef(), DatabaseActor.create(id, shard.getRef(), services)));
    }

    /** Begins with a journal that an earlier life has written. */
    static World after(ActorTestKit kit, DatabaseEvent... written) {
        return after(kit, DatabaseFixtures.noHistory(), written);
    }

    static World after(ActorTestKit kit, HistoryServices history, DatabaseEvent... written) {
        String id = "db" + (NUMBER.get() + 1);
        PersistenceTestKit.create(kit.system()).persistForRecovery("Database|" + id, Arrays.asList((Object[]) written));
        return new World(kit, history);
    }

    private <T> Behavior<T> passOn(TestProbe<T> probe, AtomicReference<ActorRef<T>> child, Predicate<T> seen) {
        return Behaviors.setup(context -> {
            child.set(context.getSelf());
            return Behaviors.receiveMessage(message -> {
                if (seen.test(message)) {
                    heard.incrementAndGet();
                    probe.getRef().tell(message);
                }
                return Behaviors.same();
            });
        });
    }

    private Behavior<GenerationCommand> generation(GenerationSpec spec, ActorRef<GenerationEvent> owner) {
        return Behaviors.setup(context -> {
            events.put(spec.generation(), owner);
            generations.put(spec.generation(), context.getSelf());
            started.add(spec);
            return Behaviors.receiveMessage(message -> {
                switch (message) {
                    case GenerationCommand.Recover recover -> recovering.add(spec.generation());
                    case GenerationCommand.Measure measure -> measured.add(spec.generation());
                    case GenerationCommand.Probe probe
                    when passesProbes.get() ->
                        owner.tell(new GenerationEvent.Probed(
                                spec.generation(), GenerationEvent.Probed.Stage.PASSED, false, false));
                    case GenerationCommand.Probe probe -> probed.add(spec.generation());
                    case GenerationCommand.CustomerWaits waits -> awaitedByCustomers.add(spec.generation());
                    case GenerationCommand.Attend attend -> attended.add(spec.generation());
                    case GenerationCommand.ShareWorkingSet share -> shared.add(spec.generation());
                    case GenerationCommand.TimelineAt timeline -> timelines.add(timeline);
                    case GenerationCommand.MaintainAtStop maintain ->
                        maintenance.getRef().tell(message);
                    case GenerationCommand.EndMaintenance end ->
                        maintenance.getRef().tell(message);
                    default -> {
                        generation.getRef().tell(message);
                        heard.incrementAndGet();
                    }
                }
                return Behaviors.same();
            });
        });
    }

    private Behavior<PoolsCommand> pools(ActorRef<PoolsEvent> owner) {
        poolsEvents.set(owner);
        return passOn(pools, poolsChild, command -> {
            if (command instanceof PoolsCommand.FreezeForSleep freeze && drainsForSleep.get()) {
                freeze.replyTo().tell(new FreezeEvent.Drained(0));
                return false;
            }
            return true;
        });
    }

    // ---- what the test does -------------------------------------------------------------------------------------

    /** Returns when the actor, its children and the journal have done all that they can do before more time passes. */
    public void awaitIdle() {
        IdleActors.await(kit.system().executionContext());
    }

    public void timePasses(Duration step) {
        IdleActors.moveTime(kit.system().executionContext(), () -> {
            clock.advance(step);
            time.timePasses(step);
        });
    }

    /** No timer fires. */
    public void clockAdvances(Duration step) {
        awaitIdle();
        clock.advance(step);
    }

    /** Time passes, step by step, until a timer of the actor makes it say something to one of its children. */
    void timePassesUntilItActs(Duration step) {
        awaitIdle();
        int before = heard.get();
        for (int steps = 0; steps < 30 && heard.get() == before; steps++) {
            timePasses(step);
        }
    }

    void close() {
        kit.stop(database);
    }

    /** As a crash does: nothing is said to anybody. */
    void restart() {
        kit.stop(database);
        database = spawnDatabase();
    }

    /** Returns when the actor has handled the command. */
    public void deliver(Database.Command command) {
        database.tell(command);
        Database.Command message = received.receiveMessage();
        while (!message.equals(command)) {
            message = received.receiveMessage();
        }
        awaitIdle();
    }

    public void create() {
        database.tell(new Database.Create(Samples.spec(id), replies.getRef()));
        quorum.expectMessageClass(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());
        assertEquals("stopped", accepted().state());
    }

    void acquire() {
        acquire(Optional.empty());
    }

    private void acquire(Optional<Instant> since) {
        database.tell(new Database.FromGateway(new LeaseCommand.Acquire("gw1", false, since, gateway.getRef())));
        expectPools(PoolsCommand.FromGateway.class);
    }

    void demand() {
        demand(Optional.empty());
    }

    /** @param since when the client began to wait, if its Gateway says so */
    void demand(Optional<Instant> since) {
        acquire(since);
        say(PoolsEvent.Demand.INSTANCE);
    }

    void say(PoolsEvent event) {
        poolsEvents.get().tell(event);
    }

    void say(GenerationEvent event) {
        // It was spawned, and begins when it likes.
        await().until(() -> events.containsKey(event.generation()));
        requireNonNull(events.get(event.generation())).tell(event);
    }

    /** Returns when the actor has handled the report. It reads the clock for that, so no time may pass meanwhile. */
    public void report(GenerationEvent event) {
        say(event);
        awaitIdle();
    }

    public void say(QuorumEvent event) {
        quorumEvents.get().tell(event);
    }

    QuorumCommand.Prepare expectPrepare(int generation) {
        QuorumCommand.Prepare prepare = quorum.expectMessageClass(QuorumCommand.Prepare.class);
        assertEquals(generation, prepare.generation());
        awaitIdle();
        return prepare;
    }

    /** Returns when the actor has got the answer. A message that is sent right after a reply can overtake it. */
    void answer(QuorumCommand.Prepare prepare, QuorumReply reply) {
        prepare.replyTo().tell(reply);
        Database.Command message = received.receiveMessage();
        while (!(message instanceof InternalMessage.Answered<?> answered
                && answered.outcome().equals(new Outcome.Ok<>(reply)))) {
            message = received.receiveMessage();
        }
    }

    /** Returns when the actor has got an event of this kind. */
    void awaitEvent(Class<? extends HistoryEvent> kind) {
        Database.Command message = received.receiveMessage();
        while (!(message instanceof InternalMessage.FromHistory from && kind.isInstance(from.event()))) {
            message = received.receiveMessage();
        }
    }

    /** The next question for a promise; releases of what is gone do not count. */
    QuorumCommand.Prepare expectPrepareOf(int generation) {
        QuorumCommand next = quorum.receiveMessage();
        while (next instanceof QuorumCommand.Release) {
            next = quorum.receiveMessage();
        }
        QuorumCommand.Prepare prepare = (QuorumCommand.Prepare) next;
        assertEquals(generation, prepare.generation());
        awaitIdle();
        return prepare;
    }

    /** The connections that the next writer takes. */
    int expectServerConnections() {
        PoolsCommand next = pools.receiveMessage();
        while (!(next instanceof PoolsCommand.SetServerConnections)) {
            next = pools.receiveMessage();
        }
        return ((PoolsCommand.SetServerConnections) next).serverConnections();
    }

    void prepared(QuorumCommand.Prepare prepare) {
        prepared(prepare, WalHistory.of(1, Samples.BASE.start()), Samples.BASE.end());
    }

    void prepared(QuorumCommand.Prepare prepare, WalHistory lineage, Lsn end) {
        prepare.replyTo().tell(new QuorumReply.Prepared(prepare.generation(), lineage, end, List.of()));
        await("generation " + prepare.generation() + " recovers")
                .until(() -> recovering.contains(prepare.generation()));
    }

    /** Where it begins is known, but not yet written down by two Safekeepers. */
    void chosen(QuorumCommand.Prepare prepare) {
        prepare.owner()
                .tell(new QuorumEvent.Chosen(
                        prepare.generation(), WalHistory.of(1, Samples.BASE.start()), Samples.BASE.end(), List.of()));
        await("generation " + prepare.generation() + " recovers")
                .until(() -> recovering.contains(prepare.generation()));
    }

    QuorumCommand.Follow accepting(int generation) {
        say(new GenerationEvent.Accepting(generation, Samples.WRITER, false));
        QuorumCommand.Follow follow = quorum.expectMessageClass(QuorumCommand.Follow.class);
        assertEquals(generation, follow.generation());
        quorumEvents.set(follow.owner());
        return follow;
    }

    void configured(int generation) {
        boolean isolated = started.stream().anyMatch(spec -> spec.generation() == generation && spec.isolated());
        say(new GenerationEvent.Configured(
                generation,
                isolated ? 501 : 1,
                Map.of("image", Duration.ofMillis(5), "postgres", Duration.ofMillis(40))));
    }

    void following(QuorumCommand.Follow follow) {
        follow.replyTo().tell(new QuorumReply.Following(follow.generation()));
    }

    /** From stopped, over a client's demand. */
    public void wake(int generation) {
        demand();
        boot(generation);
    }

    /** From the question for the promise to ready. */
    void boot(int generation) {
        prepared(expectPrepare(generation));
        following(accepting(generation));
        configured(generation);
        assertEquals(generation, expectPools(PoolsCommand.WriterReady.class).generation());
        expectReady(generation);
    }

    /** Clients use the writer; its Safekeepers have not said yet that they follow. */
    QuorumCommand.Follow letClientsIn(int generation) {
        demand();
        prepared(expectPrepare(generation));
        QuorumCommand.Follow follow = accepting(generation);
        configured(generation);
        expectPools(PoolsCommand.WriterReady.class);
        return follow;
    }

    public void ended(int generation, String reason) {
        say(new GenerationEvent.Ended(generation, reason.equals("stopped"), reason));
    }

    void killPools() {
        Adapter.toClassic(poolsChild.get())
                .tell(PoisonPill.getInstance(), Adapter.toClassic(kit.system()).deadLetters());
    }

    void killQuorum() {
        Adapter.toClassic(quorumChild.get())
                .tell(PoisonPill.getInstance(), Adapter.toClassic(kit.system()).deadLetters());
    }

    void killGeneration(int generation) {
        Adapter.toClassic(requireNonNull(generations.get(generation)))
                .tell(PoisonPill.getInstance(), Adapter.toClassic(kit.system()).deadLetters());
    }

    /** A Gateway reports its clients of generation 2. */
    void renew(int connections, int idle) {
        database.tell(
                new Database.FromGateway(new LeaseCommand.Renew("gw1", 2, connections, 0, idle, gateway.getRef())));
    }

    // ---- what the test expects ----------------------------------------------------------------------------------

    public DatabaseView accepted() {
        DatabaseView view =
                replies.expectMessageClass(DatabaseReply.Accepted.class).view();
        awaitIdle();
        return view;
    }

    DatabaseView described() {
        return replies.expectMessageClass(DatabaseReply.Described.class).view();
    }

    /** Returns the next command of this kind to the quorum, and drops the others before it. */
    public <T extends QuorumCommand> T expectQuorum(Class<T> kind) {
        QuorumCommand command = quorum.receiveMessage();
        while (!kind.isInstance(command)) {
            command = quorum.receiveMessage();
        }
        awaitIdle();
        return kind.cast(command);
    }

    /** Describes the database; pools and quorum, where there are any, answer with this. */
    DatabaseView describe(int connections, Lsn end) {
        return describeFully(connections, end).view();
    }

    public DatabaseReply.Described describeFully(int connections, Lsn end) {
        TestProbe<DatabaseReply> probe = kit.createTestProbe();
        database.tell(new Database.Describe(probe.getRef()));
        expectActivityQuestion().tell(activity(connections, connections, 0));
        quorum.expectMessageClass(QuorumCommand.GetPositions.class)
                .replyTo()
                .tell(new QuorumReply.Positions(1, end, Map.of()));
        return probe.expectMessageClass(DatabaseReply.Described.class);
    }

    PoolsEvent.Activity activity(int connections, int leases, int waiting) {
        return new PoolsEvent.Activity(connections, leases, waiting, clock.instant());
    }

    ActorRef<PoolsEvent.Activity> expectActivityQuestion() {
        return expectPools(PoolsCommand.GetActivity.class).replyTo();
    }

    /**
     * The next word to the pools but SetIdleTimeout, with which each of their lives begins, and WriterComing, which the
     * start of a configured database says if there are pools.
     */
    public <T extends PoolsCommand> T expectPools(Class<T> type) {
        PoolsCommand next = pools.receiveMessage();
        while (!type.isInstance(next)
                && (next instanceof PoolsCommand.SetIdleTimeout
                        || next instanceof PoolsCommand.Ended
                        || next instanceof PoolsCommand.SetServerConnections
                        || next instanceof PoolsCommand.WriterComing)) {
            next = pools.receiveMessage();
        }
        return type.cast(next);
    }

    void expectRelease(int generation) {
        assertEquals(
                generation,
                quorum.expectMessageClass(QuorumCommand.Release.class).generation());
    }

    /** Waits until the newest event written is of this kind, and the actor has done what follows from it. */
    public <T extends DatabaseEvent> T expectWritten(Class<T> type) {
        List<DatabaseEvent> seen = await(type.getSimpleName() + " written")
                .until(this::written, events -> !events.isEmpty() && type.isInstance(events.getLast()));
        return type.cast(seen.getLast());
    }

    List<DatabaseEvent> written() {
        awaitIdle();
        List<DatabaseEvent> events = new ArrayList<>();
        journal.persistedInStorage("Database|" + id).forEach(event -> events.add((DatabaseEvent) event));
        return events;
    }

    /** The clients hear of it before it is written. */
    void expectReady(int generation) {
        await("generation " + generation + " ready")
                .until(() -> written().stream()
                                .anyMatch(event -> event instanceof DatabaseEvent.GenerationReady ready
                                        && ready.generation() == generation)
                        && catalog.last().equals("ready"));
    }

    void expectState(String state) {
        await("catalog shows " + state).until(() -> catalog.last().equals(state));
        awaitIdle();
    }

    void expectPassivation() {
        assertTrue(shard.receiveMessage() instanceof ClusterSharding.Passivate<?>);
        awaitIdle();
    }

    /** Completes when the current actor has stopped. */
    CompletableFuture<Done> stopped() {
        CompletableFuture<Done> stopped = new CompletableFuture<>();
        ActorRef<Database.Command> watched = database;
        kit.spawn(Behaviors.<Done>setup(context -> {
            context.watchWith(watched, Done.getInstance());
            return Behaviors.receiveMessage(done -> {
                stopped.complete(done);
                return Behaviors.stopped();
            });
        }));
        return stopped;
    }

    void expectStopped() {
        shard.expectTerminated(database);
    }

    /** Object storage that succeeds unless told otherwise. */
    public static final class Store implements TimelineStore {
        volatile List<RoleLogin> sealedLogins = List.of();
        final AtomicInteger made = new AtomicInteger();
        final AtomicInteger deleted = new AtomicInteger();
        final Set<TimelineId> deletedTimelines = ConcurrentHashMap.newKeySet();
        final AtomicInteger failures = new AtomicInteger();

        @Override
        public CompletionStage<Base> make(TimelineId timeline) {
            if (failures.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
                return CompletableFuture.failedStage(new IllegalStateException("no storage"));
            }
            TimelineBase base = Samples.BASE;
            return CompletableFuture.completedStage(new Base("image-" + made.incrementAndGet(), base));
        }

        @Override
        public CompletionStage<Set<String>> builds() {
            return CompletableFuture.completedStage(Set.of("bundled", "18-icu"));
        }

        @Override
        public CompletionStage<Optional<List<RoleLogin>>> logins(TimelineId timeline) {
            return CompletableFuture.completedStage(Optional.of(sealedLogins));
        }

        @Override
        public CompletionStage<Done> delete(TimelineId timeline) {
            if (failures.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
                return CompletableFuture.failedStage(new IllegalStateException("no storage"));
            }
            deleted.incrementAndGet();
            deletedTimelines.add(timeline);
            return CompletableFuture.completedStage(Done.getInstance());
        }
    }

    /** Remembers what was projected. */
    public static final class Catalog implements DatabaseCatalog {
        public final List<DatabaseView> views = new CopyOnWriteArrayList<>();
        final List<Long> sequences = new CopyOnWriteArrayList<>();
        final List<StateChange> changes = new CopyOnWriteArrayList<>();
        final List<GenerationEvent.Login> logins = new CopyOnWriteArrayList<>();
        final List<LogLine> log = new CopyOnWriteArrayList<>();
        final List<StatementFigures> executed = new CopyOnWriteArrayList<>();
        final Map<String, LongOperation> operations = new ConcurrentHashMap<>();
        final List<OperationReport.Ended> reportsAfterStart = new CopyOnWriteArrayList<>();
        final AtomicInteger loginFailures = new AtomicInteger();
        final List<Optional<Instant>> nextJobs = new CopyOnWriteArrayList<>();
        final List<Optional<JobObstacle>> jobObstacles = new CopyOnWriteArrayList<>();
        final List<Integer> jobsInDoubt = new CopyOnWriteArrayList<>();
        final AtomicInteger jobFailures = new AtomicInteger();
        final AtomicInteger removed = new AtomicInteger();
        final AtomicInteger failures = new AtomicInteger();

        /** Without a delay, a test need not let time pass before it reads a view. */
        volatile Duration delay = Duration.ZERO;

        @Override
        public Duration batchingDelay() {
            return delay;
        }

        String last() {
            return views.isEmpty() ? "nothing" : views.getLast().state();
        }

        @Override
        public CompletionStage<Done> project(
                DatabaseView view, long sequence, OperationReport report, FeedReport feed) {
            if (failures.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
                return CompletableFuture.failedStage(new IllegalStateException("no catalog"));
            }
            changes.addAll(feed.missingAfter(last()));
            sequences.add(sequence);
            views.add(view);
            report.changed().forEach(operation -> operations.put(operation.id(), operation));
            report.afterStart().ifPresent(reportsAfterStart::add);
            return CompletableFuture.completedStage(Done.getInstance());
        }

        LongOperation awaitOperation(LongOperation.Kind kind, LongOperation.State state) {
            return await("the record of " + kind)
                    .until(
                            () -> operations.values().stream()
                                    .filter(operation -> operation.kind() == kind && operation.state() == state)
                                    .findFirst(),
                            Optional::isPresent)
                    .orElseThrow();
        }

        @Override
        public CompletionStage<Done> announce(StateChange change) {
            changes.add(change);
            return CompletableFuture.completedStage(Done.getInstance());
        }

        @Override
        public CompletionStage<Done> logins(String databaseId, LoginScope scope, List<GenerationEvent.Login> known) {
            logins.addAll(known);
            return CompletableFuture.completedStage(Done.getInstance());
        }

        @Override
        public CompletionStage<Done> nextJob(String databaseId, int generation, long report, Optional<Instant> time) {
            if (jobFailures.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
                return CompletableFuture.failedStage(new IllegalStateException("no catalog"));
            }
            nextJobs.add(time);
            return CompletableFuture.completedStage(Done.getInstance());
        }

        @Override
        public CompletionStage<Done> jobObstacle(String databaseId, Optional<JobObstacle> obstacle) {
            jobObstacles.add(obstacle);
            return CompletableFuture.completedStage(Done.getInstance());
        }

        @Override
        public CompletionStage<Boolean> hasJobs(List<String> databaseIds) {
            return CompletableFuture.completedStage(!nextJobs.isEmpty());
        }

        @Override
        public CompletionStage<Done> jobsInDoubt(String databaseId, int generation) {
            jobsInDoubt.add(generation);
            return CompletableFuture.completedStage(Done.getInstance());
        }

        @Override
        public CompletionStage<Done> replaceLogins(
                String databaseId, String sourceId, List<GenerationEvent.Login> known) {
            if (loginFailures.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
                return CompletableFuture.failedStage(new IllegalStateException("no catalog"));
            }
            logins.clear();
            return logins(databaseId, LoginScope.ALL, known);
        }

        @Override
        public CompletionStage<List<GenerationEvent.Login>> loginsOf(String databaseId) {
            return CompletableFuture.completedStage(List.copyOf(logins));
        }

        @Override
        public void logged(String databaseId, List<LogLine> lines) {
            log.addAll(lines);
        }

        @Override
        public CompletionStage<Done> executed(String databaseId, List<StatementFigures> statements) {
            executed.addAll(statements);
            return CompletableFuture.completedStage(Done.getInstance());
        }

        @Override
        public CompletionStage<Done> remove(String databaseId, List<TimelineId> timelines) {
            if (failures.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
                return CompletableFuture.failedStage(new IllegalStateException("no catalog"));
            }
            removed.incrementAndGet();
            return CompletableFuture.completedStage(Done.getInstance());
        }
    }
}
