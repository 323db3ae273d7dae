package io.spg99.operations.rotation;

import io.spg99.base.actor.WireNames;
import io.spg99.base.message.MessageBounds;
import io.spg99.base.thread.Blocking;
import java.io.IOException;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs on each node, and passes steps to its {@link KeyHolder} on another thread. It has no state. */
final class KeyActor {

    static final ServiceKey<Request> KEY = WireNames.serviceKey(Request.class, "spg99-keys");

    private static final Logger LOG = LoggerFactory.getLogger(KeyActor.class);

    record Request(RotationStep step, ActorRef<Reply> replyTo) implements RotationMessage {}

    sealed interface Reply extends RotationMessage {}

    record Applied(KeyState state) implements Reply {}

    record Failed(String reason) implements Reply {
        Failed {
            reason = MessageBounds.text(reason);
        }
    }

    private KeyActor() {}

    static Behavior<Request> create(KeyHolder holder, Executor blocking) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return Behaviors.receiveMessage(request -> {
                Blocking.run(blocking, () -> apply(holder, request.step())).thenAccept(request.replyTo()::tell);
                return Behaviors.same();
            });
        });
    }

    private static Reply apply(KeyHolder holder, RotationStep step) {
        try {
            return new Applied(holder.apply(step));
        } catch (IOException | RuntimeException e) {
            LOG.warn("a step of a key rotation failed: step={}", step, e);
            return new Failed(e.getMessage() == null ? e.toString() : e.getMessage());
        }
    }
}
