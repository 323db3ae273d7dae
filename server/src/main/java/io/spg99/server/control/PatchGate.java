package io.spg99.server.control;

import io.spg99.base.actor.WireNames;
import io.spg99.server.member.NodeMessage;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/**
 * Always gives permission to a storage node of release 0.6.0, which asks a control node before it stores patches or
 * cuts lineages. That release knows the keys and the messages by this class's name.
 */
final class PatchGate {

    private static final List<String> KEYS = List.of("spg99-patch-gate", "spg99-cut-gate", "spg99-urgent-cut-gate");

    record Request(ActorRef<Answer> replyTo) implements NodeMessage {}

    record Answer(boolean open) implements NodeMessage {}

    private PatchGate() {}

    static Behavior<Request> create() {
        return Behaviors.setup(context -> {
            for (String key : KEYS) {
                context.getSystem()
                        .receptionist()
                        .tell(Receptionist.register(WireNames.serviceKey(Request.class, key), context.getSelf()));
            }
            return Behaviors.receiveMessage(request -> {
                request.replyTo().tell(new Answer(true));
                return Behaviors.same();
            });
        });
    }
}
