package io.spg99.compute.placement;

import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.capacity.Room;
import io.spg99.compute.cpu.CpuLoad;
import java.util.Optional;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Port: what {@link Placement} needs to know about the compute nodes. Any thread may call it, and no call
 * blocks.
 */
public interface PeerNodes {

    default boolean takesGenerationsHere() {
        return true;
    }

    default boolean takesGenerations(Address node) {
        return true;
    }

    default boolean hasBuildHere(String build) {
        return true;
    }

    /** Whether the node is known to have this PostgreSQL build. */
    default boolean hasBuild(Address node, String build) {
        return true;
    }

    /** Returns this node's ledger, if it counts memory. */
    default Optional<MemoryLedger> memoryHere() {
        return Optional.empty();
    }

    /** Returns what another node has last reported of its memory. */
    default Optional<Room> room(Address node) {
        return Optional.empty();
    }

    /** Returns this node's load, if databases are placed by that. */
    default Optional<CpuLoad> cpuHere() {
        return Optional.empty();
    }

    /** Returns what another node has last reported of its load, if databases are placed by that. */
    default Optional<CpuLoad> cpu(Address node) {
        return Optional.empty();
    }

    default Optional<String> name(Address node) {
        return Optional.empty();
    }

    /** Returns the host that runs this generation, on whichever node. */
    default Optional<ActorRef<GenerationHost.Request>> hostOf(HostedRun run) {
        return Optional.empty();
    }
}
