package io.spg99.server.compute;

import io.spg99.base.actor.OnFailure;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.compute.cpu.CpuSharing;
import io.spg99.compute.generation.ComputeGeneration;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.placement.GenerationHost;
import io.spg99.compute.placement.HostedRun;
import io.spg99.compute.placement.KeepingNodes;
import io.spg99.compute.placement.KeptDirectoryExchange;
import io.spg99.compute.placement.Placement;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.lifecycle.sharding.Evacuation;
import io.spg99.lifecycle.sharding.NodeStates;
import io.spg99.lifecycle.sharding.ShardedDatabases;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.Zones;
import io.spg99.server.system.SystemDatabase;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.cluster.typed.Cluster;

/** Starts and connects the parts of a compute node that place databases on nodes and move them between nodes. */
final class DatabaseMoves implements GenerationHost.Listener {

    /** The extra time for the databases that have not moved when the drain's timeout ends. */
    private static final Duration LAST_MOVES = Duration.ofSeconds(5);

    private record Started(ShardedDatabases databases, ActorRef<Evacuation.Message> evacuation) {}

    private final ActorSystem<?> system;
    private final NodeStates states;
    private final Placement placement;
    private final MemoryLedger memory;
    private final CpuSharing cpu;
    private final ActorRef<GenerationHost.Request> host;

    private Set<HostedRun> hosted = Set.of();

    /** Empty until the node hosts Database actors. */
    private Optional<Started> started = Optional.empty();

    DatabaseMoves(NodeContext node, ComputeNode compute) {
        Predicate<GenerationSpec> isSystem = spec -> SystemDatabase.ID.equals(spec.databaseId());
        BiFunction<GenerationSpec, ActorRef<GenerationEvent>, Behavior<GenerationCommand>> here =
                (spec, owner) -> isSystem.test(spec)
                        ? ComputeGeneration.createUrgent(spec, compute, owner)
                        : ComputeGeneration.create(spec, compute, owner);
        this.system = node.system();
        this.states = new NodeStates(
                node.resources().storage().builds()::names,
                Optional.of(compute.memory()),
                (member, build) -> DeclaredBuilds.has(Cluster.get(node.system()), member, build));
        KeepingNodes keeping = KeptDirectoryExchange.start(
                actor -> node.spawn(actor, "kept-directories", OnFailure.END_NODE),
                compute.kept(),
                states::takesGenerationsHere);
        this.placement =
                new Placement(here, states, keeping, isSystem, member -> zoneOf(Cluster.get(node.system()), member));
        this.memory = compute.memory();
        this.cpu = compute.cpu();
        states.reportLightUse(compute.cpu()::hasLightUse);
        if (node.config().getBoolean("spg99.compute.balance-load")) {
            states.balanceBy(compute.cpu()::load);
        }
        // The statements, commits and reads of other nodes' databases pass through these roles.
        if (Stream.of(NodeRole.GATEWAY, NodeRole.SAFEKEEPER, NodeRole.PAGESERVER)
                .anyMatch(node.settings().member().roles()::contains)) {
            compute.cpu().alsoGiveWayTo(states::peersHaveLightUse);
        }
        this.host = node.spawn(GenerationHost.create(here, Optional.of(this)), "generation-host", OnFailure.END_NODE);
        node.spawn(placement.follow(Optional.of(host.narrow())), "placement", OnFailure.RESTART);
    }

    private static Optional<String> zoneOf(Cluster cluster, Optional<Address> member) {
        return Zones.ofMember(
                cluster, member.orElseGet(() -> cluster.selfMember().address()));
    }

    Placement placement() {
        return placement;
    }

    NodeStates states() {
        return states;
    }

    MemoryLedger memory() {
        return memory;
    }

    Optional<CpuLoad> cpu() {
        return cpu.load();
    }

    /** Must precede {@link #set} and {@link #awaitEnd}. */
    synchronized void start(NodeContext node, ShardedDatabases databases) {
        ActorRef<Evacuation.Message> evacuation = node.spawn(
                Evacuation.create(node.settings().name(), host, databases, states), "evacuation", OnFailure.END_NODE);
        evacuation.tell(new Evacuation.Hosting(hosted));
        started = Optional.of(new Started(databases, evacuation));
    }

    synchronized void set(Evacuation.Mode mode) {
        started.orElseThrow().evacuation().tell(mode);
    }

    synchronized CompletionStage<Done> awaitEnd(Duration patience) {
        Duration limit = patience.plus(LAST_MOVES);
        return AskPattern.ask(started.orElseThrow().evacuation(), Evacuation.AwaitEnd::new, limit, system.scheduler())
                .toCompletableFuture()
                // Pekko's timeout never fires if the cluster removes this node meanwhile, because its scheduler ends.
                .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Returns the IDs of the tenants' awake databases on this node.
     *
     * @param withRemoteWriters whether to include databases whose actor is here and whose writer is on another node
     */
    synchronized Set<String> databases(boolean withRemoteWriters) {
        return Stream.concat(
                        placement.databases(withRemoteWriters).stream(),
                        hosted.stream().filter(run -> !run.lasting()).map(HostedRun::databaseId))
                .filter(databaseId -> !databaseId.equals(SystemDatabase.ID))
                .collect(Collectors.toSet());
    }

    /** The system database is not sharded. It moves with its singleton, or starts again when this node stops. */
    @Override
    public synchronized void onChanged(Set<HostedRun> runs) {
        hosted = runs.stream()
                .filter(run -> !run.databaseId().equals(SystemDatabase.ID))
                .collect(Collectors.toUnmodifiableSet());
        started.ifPresent(parts -> parts.evacuation().tell(new Evacuation.Hosting(hosted)));
    }

    /** Any request starts the database's next actor, which then adopts the candidate. */
    @Override
    public synchronized void onOrphaned(String databaseId) {
        started.ifPresent(parts -> parts.databases().describe(databaseId));
    }
}
