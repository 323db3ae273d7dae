package io.spg99.compute.placement;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.GenerationSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * A proxy for a generation that runs on another node. Its owner treats it as that generation, and the loss of the node
 * as the generation's end. When the proxy has stopped, the other node ends the generation as soon as it learns of that.
 *
 * <pre>
 * event                                   action
 * a command arrives                       pass it on, or keep it until the generation has begun
 * an event arrives                        pass it on to the owner; stop after Ended
 * the generation's node is gone           send Ended to the owner
 * the start or a Kill takes too long      send Ended to the owner
 * </pre>
 */
final class RemoteGeneration extends AbstractBehavior<RemoteGeneration.Message> {

    private static final Duration BEGIN_LIMIT = Duration.ofSeconds(5);

    /** A Database actor waits as long before it stops a generation that it has killed. */
    private static final Duration KILL_LIMIT = Duration.ofSeconds(10);

    /** A Database actor sends only a few commands before the first reply. */
    private static final int MAX_EARLY = 16;

    sealed interface Message {}

    private record Command(GenerationCommand command) implements Message {}

    private record Begun(ActorRef<GenerationCommand> generation) implements Message {}

    private record Said(GenerationEvent event) implements Message {}

    private enum Gone implements Message {
        INSTANCE
    }

    private enum Limit implements Message {
        BEGIN,
        KILL
    }

    private final int number;
    private final ActorRef<GenerationEvent> owner;
    private final TimerScheduler<Message> timers;
    private final Address node;
    private final List<GenerationCommand> early = new ArrayList<>();
    private Optional<ActorRef<GenerationCommand>> generation = Optional.empty();

    /** Starts the generation on the other node at once. */
    static Behavior<GenerationCommand> create(
            GenerationSpec spec, ActorRef<GenerationHost.Begin> host, ActorRef<GenerationEvent> owner) {
        return create(
                spec.databaseId(),
                spec.generation(),
                host.path().address(),
                (events, replyTo) -> host.tell(new GenerationHost.Begin(spec, events, replyTo)),
                owner);
    }

    /** Creates a proxy for a candidate that already runs on the node of {@code host}. */
    static Behavior<GenerationCommand> adopt(
            String databaseId, int number, ActorRef<GenerationHost.Request> host, ActorRef<GenerationEvent> owner) {
        return create(
                databaseId,
                number,
                host.path().address(),
                (events, replyTo) -> host.tell(new GenerationHost.Adopt(databaseId, number, events, replyTo)),
                owner);
    }

    private static Behavior<GenerationCommand> create(
            String databaseId,
            int number,
            Address node,
            BiConsumer<ActorRef<GenerationEvent>, ActorRef<GenerationHost.Begun>> request,
            ActorRef<GenerationEvent> owner) {
        Behavior<Message> remote = Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            context.setLoggerName(RemoteGeneration.class);
            timers.startSingleTimer(Limit.BEGIN, Limit.BEGIN, BEGIN_LIMIT);
            request.accept(
                    context.messageAdapter(GenerationEvent.class, Said::new),
                    context.messageAdapter(GenerationHost.Begun.class, begun -> new Begun(begun.generation())));
            context.getLog().info("database={} generation={} runs on the host at {}", databaseId, number, node);
            return new RemoteGeneration(context, timers, number, node, owner);
        }));
        return Behaviors.transformMessages(
                GenerationCommand.class, remote, matching -> matching.match(GenerationCommand.class, Command::new));
    }

    private RemoteGeneration(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            int number,
            Address node,
            ActorRef<GenerationEvent> owner) {
        super(context);
        this.number = number;
        this.timers = timers;
        this.owner = owner;
        this.node = node;
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder().onMessage(Message.class, this::onMessage).build();
    }

    private Behavior<Message> onMessage(Message message) {
        return switch (message) {
            case Command command -> onCommand(command.command());
            case Begun begun -> onBegun(begun.generation());
            case Said said -> onEvent(said.event());
            case Gone gone -> ended("its node is gone");
            case Limit limit -> ended("its node does not answer");
        };
    }

    private Behavior<Message> onCommand(GenerationCommand command) {
        if (command == GenerationCommand.Kill.INSTANCE) {
            timers.startSingleTimer(Limit.KILL, Limit.KILL, KILL_LIMIT);
        }
        if (generation.isPresent()) {
            generation.get().tell(command);
        } else if (early.size() < MAX_EARLY) {
            early.add(command);
        } else {
            return ended("its node does not answer");
        }
        return this;
    }

    private Behavior<Message> onBegun(ActorRef<GenerationCommand> begun) {
        timers.cancel(Limit.BEGIN);
        generation = Optional.of(begun);
        getContext().watchWith(begun, Gone.INSTANCE);
        early.forEach(begun::tell);
        early.clear();
        return this;
    }

    private Behavior<Message> onEvent(GenerationEvent event) {
        owner.tell(event);
        return event instanceof GenerationEvent.Ended ? Behaviors.stopped() : this;
    }

    private Behavior<Message> ended(String reason) {
        return onEvent(new GenerationEvent.Ended(number, false, reason + ": node=" + node));
    }
}
