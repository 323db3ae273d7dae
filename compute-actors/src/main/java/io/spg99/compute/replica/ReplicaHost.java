package io.spg99.compute.replica;

import io.spg99.base.actor.WireNames;
import io.spg99.compute.ComputeMessage;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/** Starts the replicas of one node, for Database actors on any node. It registers with the receptionist. */
public final class ReplicaHost {

    static final ServiceKey<Begin> KEY = WireNames.serviceKey(Begin.class, "spg99-replica-host");

    /**
     * Starts a replica. Answer: {@link ReplicaEvent.Begun}.
     *
     * @param id              is never used twice for a database
     * @param writer          the generation to follow
     * @param from            the WAL that the replica must replay before it serves
     * @param maxStandbyDelay how long replay waits for a conflicting transaction before it cancels that
     */
    public record Begin(
            String id, GenerationSpec writer, Recovery from, Duration maxStandbyDelay, ActorRef<ReplicaEvent> owner)
            implements ComputeMessage {}

    private ReplicaHost() {}

    public static Behavior<Begin> create(ComputeNode node) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return Behaviors.receiveMessage(begin -> {
                context.spawnAnonymous(Replica.create(begin, node));
                return Behaviors.same();
            });
        });
    }
}
