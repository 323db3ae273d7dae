package io.spg99.server.member;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.time.Deadline;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.placement.GenerationHost;
import io.spg99.compute.replica.ReplicaEvent;
import io.spg99.compute.replica.ReplicaHost;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.operations.health.Fault;
import io.spg99.storage.MessageTooLargeException;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.pekko.actor.Dropped;
import org.apache.pekko.actor.Status;
import org.apache.pekko.actor.WrappedMessage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Handles the messages that Pekko drops on this node because they exceed its frame. Pekko only logs them, so a request
 * would wait for its timeout and then blame the other node. Any thread may call it.
 */
public final class OversizedMessages implements Extension {

    private static final ExtensionId<OversizedMessages> ID = new ExtensionId<>() {
        @Override
        public OversizedMessages createExtension(ActorSystem<?> system) {
            return new OversizedMessages(system);
        }
    };

    /** Only this text distinguishes Pekko's event from that of a full queue. */
    private static final String REASON = "Discarding oversized payload";

    private static final Duration REPORTED_FOR = Duration.ofMinutes(15);

    /** The key is the name of the message's class. */
    private final Map<String, Deadline> reportedUntil = new ConcurrentHashMap<>();

    /** The first call for an ActorSystem begins the handling. */
    public static OversizedMessages of(ActorSystem<?> system) {
        return ID.apply(system);
    }

    private OversizedMessages(ActorSystem<?> system) {
        Behavior<Dropped> listener = Behaviors.receiveMessage(dropped -> {
            if (dropped.reason().startsWith(REASON)) {
                onDropped(WrappedMessage.unwrap(dropped.message()), Adapter.toTyped(dropped.recipient()));
            }
            return Behaviors.same();
        });
        system.classicSystem()
                .getEventStream()
                .subscribe(
                        Adapter.toClassic(
                                Supervisor.of(system).spawn(listener, "oversized-messages", OnFailure.RESTART)),
                        Dropped.class);
    }

    /** Returns one fault for each class of which a message was dropped lately. */
    public List<Fault> faults(String node) {
        reportedUntil.values().removeIf(until -> !until.left().isPositive());
        return reportedUntil.keySet().stream()
                .sorted()
                .map(type -> new Fault(
                        Kind.MESSAGE,
                        node,
                        type,
                        "%s could not send the message %s to another node, because it is too large"
                                .formatted(node, type),
                        "report this as a bug of SPG99, with the lines of the node's log that contain 'oversized'"))
                .toList();
    }

    private void onDropped(Object message, ActorRef<Object> recipient) {
        String name = message.getClass().getName();
        MessageTooLargeException failure = new MessageTooLargeException(
                name.substring(name.lastIndexOf('.') + 1).replace('$', '.'));
        reportedUntil.put(failure.type(), Deadline.in(REPORTED_FOR));
        String reason = failure.getMessage();
        // An actor understands only the failures of its own protocol, whereas any ask accepts Status.Failure.
        switch (message) {
            case SafekeeperReply reply ->
                recipient.tell(new SafekeeperReply.Failed(reply.safekeeper(), reply.timeline(), reason, true));
            case SafekeeperCommand command -> failAll(command, reason);
            case GenerationHost.Begin begin ->
                begin.owner().tell(new GenerationEvent.Ended(begin.spec().generation(), false, reason));
            case GenerationCommand.Recover recover -> recipient.tell(GenerationCommand.Kill.INSTANCE);
            case GenerationCommand.TakeOver takeOver -> recipient.tell(GenerationCommand.Kill.INSTANCE);
            case ReplicaHost.Begin begin -> begin.owner().tell(new ReplicaEvent.Failed(begin.id(), reason, false));
            default ->
                Stream.concat(Stream.of(recipient), actorsIn(message))
                        .filter(OversizedMessages::isAsk)
                        .forEach(ask -> ask.unsafeUpcast().tell(new Status.Failure(failure)));
        }
    }

    /** A command does not name its Safekeeper, and has about the same size for all three. */
    private static void failAll(SafekeeperCommand command, String reason) {
        for (SafekeeperId id : SafekeeperId.ALL) {
            actorsIn(command)
                    .forEach(asker -> asker.unsafeUpcast()
                            .tell(new SafekeeperReply.Failed(id, command.timeline(), reason, true)));
        }
    }

    private static boolean isAsk(ActorRef<?> actor) {
        return actor.path().toStringWithoutAddress().startsWith("/temp/");
    }

    private static Stream<ActorRef<?>> actorsIn(Object message) {
        return Stream.ofNullable(message.getClass().getRecordComponents())
                .flatMap(Stream::of)
                .filter(field -> field.getType() == ActorRef.class)
                .map(field -> read(field.getAccessor(), message));
    }

    private static ActorRef<?> read(Method accessor, Object message) {
        try {
            accessor.setAccessible(true);
            return (ActorRef<?>) accessor.invoke(message);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read a field of a message: " + accessor, e);
        }
    }
}
