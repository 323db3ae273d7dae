package io.spg99.lifecycle.sharding;

import io.spg99.compute.balance.Balance;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.capacity.Room;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.compute.placement.GenerationHost;
import io.spg99.compute.placement.HostedRun;
import io.spg99.compute.placement.PeerNodes;
import io.spg99.postgres.PostgresBuilds;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The latest {@link NodeState} of this node and of each compute node that it can reach. A node that is still starting
 * has none. {@link NodeStateExchange} writes it, and any thread may read it.
 */
public final class NodeStates implements PeerNodes {

    private final Map<Address, NodeState> states = new ConcurrentHashMap<>();

    private final Supplier<Set<String>> ownBuilds;
    private final Optional<MemoryLedger> ownMemory;
    private final BiPredicate<Address, String> declaresBuild;

    /** The databases that stay on this node during a drain, because no other node has memory for them. */
    private final Set<String> withoutRoom = ConcurrentHashMap.newKeySet();

    private volatile BooleanSupplier ownLightUse = () -> false;

    /** Empty if this node does not place databases by their load. */
    private volatile Optional<Supplier<Optional<CpuLoad>>> ownCpu = Optional.empty();

    /**
     * @param ownBuilds returns the names of this node's PostgreSQL builds, without blocking
     * @param declaresBuild says, without blocking, whether a node that sends no state has a build
     */
    public NodeStates(
            Supplier<Set<String>> ownBuilds,
            Optional<MemoryLedger> ownMemory,
            BiPredicate<Address, String> declaresBuild) {
        this.declaresBuild = declaresBuild;
        this.ownBuilds = ownBuilds;
        this.ownMemory = ownMemory;
    }

    @Override
    public Optional<MemoryLedger> memoryHere() {
        return ownMemory;
    }

    @Override
    public Optional<Room> room(Address node) {
        return of(node).flatMap(NodeState::room);
    }

    /** Returns a node's weight for its share of the shards: its size in MiB, or 1 if any node does not report one. */
    long weight(Address node) {
        Collection<NodeState> known = all();
        if (known.stream().anyMatch(state -> state.room().isEmpty())) {
            return 1;
        }
        // A node that is still starting has no state. It comes after all others anyway.
        return room(node).map(room -> Math.max(1, room.size() >> 20)).orElse(1L);
    }

    /** @param hasLightUse gives this node's {@link NodeState#hasLightUse}, without blocking */
    public void reportLightUse(BooleanSupplier hasLightUse) {
        ownLightUse = hasLightUse;
    }

    /** @param load gives this node's load, without blocking */
    public void balanceBy(Supplier<Optional<CpuLoad>> load) {
        ownCpu = Optional.of(load);
    }

    @Override
    public Optional<CpuLoad> cpuHere() {
        return ownCpu.flatMap(Supplier::get);
    }

    @Override
    public Optional<CpuLoad> cpu(Address node) {
        return ownCpu.flatMap(any -> of(node)).flatMap(NodeState::load).map(Balance.Report::cpu);
    }

    boolean hasLightUseHere() {
        return ownLightUse.getAsBoolean();
    }

    public boolean peersHaveLightUse() {
        return states.values().stream().anyMatch(state -> state.address().hasGlobalScope() && state.hasLightUse());
    }

    Set<String> ownBuilds() {
        return ownBuilds.get();
    }

    /** Returns the names of the builds that at least one compute node has, sorted. */
    public Set<String> builds() {
        Set<String> builds = new TreeSet<>(ownBuilds());
        states.values().stream()
                .filter(state -> state.address().hasGlobalScope())
                .forEach(state -> builds.addAll(state.builds()));
        return builds;
    }

    /** Returns true if none of the other compute nodes is known to lack this build. */
    public boolean peersHaveBuild(String build) {
        return states.values().stream()
                .filter(state -> state.address().hasGlobalScope())
                .allMatch(state -> state.builds().contains(build));
    }

    public Set<String> databasesWithoutRoom() {
        return Set.copyOf(withoutRoom);
    }

    void addWithoutRoom(String databaseId) {
        withoutRoom.add(databaseId);
    }

    void keepWithoutRoomOnly(Set<String> databaseIds) {
        withoutRoom.retainAll(databaseIds);
    }

    public boolean hasOpenPeer() {
        return !openPeers().isEmpty();
    }

    /** Returns the builds of this node that no other open node has. */
    public Set<String> buildsOnlyHere() {
        Set<String> builds = new TreeSet<>(ownBuilds());
        openPeers().forEach(peer -> builds.removeAll(peer.builds()));
        // Every node has this one.
        builds.remove(PostgresBuilds.BUNDLED);
        return builds;
    }

    @Override
    public boolean hasBuildHere(String build) {
        return ownBuilds().contains(build);
    }

    @Override
    public boolean hasBuild(Address node, String build) {
        return of(node).map(state -> state.builds().contains(build)).orElseGet(() -> declaresBuild.test(node, build));
    }

    void put(NodeState state) {
        states.put(state.address(), state);
    }

    void keepOnly(Set<Address> peers) {
        states.keySet().removeIf(node -> node.hasGlobalScope() && !peers.contains(node));
    }

    Optional<NodeState> of(Address node) {
        return Optional.ofNullable(states.get(node));
    }

    Collection<NodeState> all() {
        return List.copyOf(states.values());
    }

    /** Returns the other nodes that take databases. */
    List<NodeState> openPeers() {
        return states.values().stream()
                .filter(state -> state.open() && state.address().hasGlobalScope())
                .toList();
    }

    @Override
    public boolean takesGenerationsHere() {
        return states.values().stream().noneMatch(state -> state.address().hasLocalScope() && !state.open());
    }

    /** A node without a state cannot keep a candidate for the next actor, which a closed node's databases need. */
    @Override
    public boolean takesGenerations(Address node) {
        return of(node).map(NodeState::open).orElseGet(this::takesGenerationsHere);
    }

    @Override
    public Optional<String> name(Address node) {
        return of(node).map(NodeState::name);
    }

    @Override
    public Optional<ActorRef<GenerationHost.Request>> hostOf(HostedRun run) {
        return states.values().stream()
                .filter(state -> state.hosted().contains(run))
                .map(NodeState::host)
                .findAny();
    }
}
