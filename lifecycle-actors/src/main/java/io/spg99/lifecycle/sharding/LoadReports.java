package io.spg99.lifecycle.sharding;

import io.spg99.compute.balance.Balance;
import io.spg99.compute.balance.Balancer;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.capacity.Room;
import java.util.List;
import java.util.Optional;

/** Gives this node's {@link Balancer} the states of all nodes, and keeps its report for the next {@link NodeState}. */
final class LoadReports {

    private final NodeStates states;
    private final Optional<Balancer> balancer;

    private Optional<Balance.Report> own = Optional.empty();

    LoadReports(String name, NodeStates states) {
        this.states = states;
        this.balancer = states.memoryHere().map(ledger -> new Balancer(name, ledger, System.nanoTime()));
    }

    /** @param open whether this node takes databases */
    void onRound(boolean open) {
        long room = roomOf(states.memoryHere().map(MemoryLedger::room));
        own = states.cpuHere()
                .map(cpu -> new Balancer.Facts(open, cpu, room, states.ownBuilds()))
                .flatMap(facts -> balancer.map(present -> present.next(facts, peers(), System.nanoTime())));
    }

    Optional<Balance.Report> own() {
        return own;
    }

    /**
     * Returns no node while one reports no load. That node may have the Database actor of any writer, and one of release
     * 0.6.0 would take the request for a lack of memory and choose another target.
     */
    private List<Balance.Node> peers() {
        List<NodeState> peers = states.all().stream()
                .filter(state -> state.address().hasGlobalScope())
                .toList();
        List<Balance.Node> reporting = peers.stream()
                .flatMap(state -> state.load().stream()
                        .map(report -> new Balance.Node(state.name(), roomOf(state.room()), state.builds(), report)))
                .toList();
        return reporting.size() == peers.size() ? reporting : List.of();
    }

    private static long roomOf(Optional<Room> room) {
        return room.filter(known -> known.waiting() == 0).map(Room::left).orElse(0L);
    }
}
