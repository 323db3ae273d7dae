package io.spg99.lifecycle.sharding;

import io.spg99.compute.balance.Balance;
import io.spg99.compute.capacity.Room;
import io.spg99.compute.placement.GenerationHost;
import io.spg99.compute.placement.HostedRun;
import io.spg99.lifecycle.LifecycleMessage;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What a compute node tells the others, so that databases are placed well.
 *
 * @param host    runs {@code hosted}; its address is the node's
 * @param open    whether the node takes databases
 * @param shards  how many shards of Database actors it has
 * @param offered the shards that may be moved away now
 * @param hosted  the generations that were placed on it by the actors of other nodes
 * @param builds  the names of its PostgreSQL builds
 * @param room    its memory, if it counts that
 * @param hasLightUse whether one of its databases is in use and needs little CPU time
 * @param load    empty from release 0.6.0, in a node's first seconds, and if it does not balance its load
 */
public record NodeState(
        String name,
        ActorRef<GenerationHost.Request> host,
        boolean open,
        int shards,
        Set<String> offered,
        Set<HostedRun> hosted,
        Set<String> builds,
        Optional<Room> room,
        boolean hasLightUse,
        Optional<Balance.Report> load)
        implements LifecycleMessage {

    public NodeState {
        offered = Set.copyOf(offered);
        hosted = Set.copyOf(hosted);
        builds = Set.copyOf(builds);
        load = Objects.requireNonNullElse(load, Optional.empty());
    }

    NodeState withHosted(Collection<HostedRun> runs) {
        return new NodeState(name, host, open, shards, offered, Set.copyOf(runs), builds, room, hasLightUse, load);
    }

    /** This is a local address on the node itself. */
    Address address() {
        return host.path().address();
    }
}
