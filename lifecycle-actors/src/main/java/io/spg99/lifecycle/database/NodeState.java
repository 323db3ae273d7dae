package io.spg99.lifecycle.database;

import io.spg99.compute.generation.GenerationHost;
import io.spg99.compute.generation.HostedRun;
import io.spg99.lifecycle.LifecycleMessage;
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
 */
public record NodeState(
        String name,
        ActorRef<GenerationHost.Request> host,
        boolean open,
        int shards,
        Set<String> offered,
        Set<HostedRun> hosted)
        implements LifecycleMessage {

    public NodeState {
        offered = Set.copyOf(offered);
        hosted = Set.copyOf(hosted);
    }

    /** This is a local address on the node itself. */
    Address address() {
        return host.path().address();
    }
}
