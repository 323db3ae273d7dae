package io.spg99.compute.placement;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Owns a generation on behalf of a {@link RemoteGeneration} on another node. When that one is gone, the generation ends,
 * with its processes and files. Only a candidate that still follows is kept for a while, because its Database actor may
 * be moving to another node. Messages between nodes may be lost, but the end of an actor is always noticed.
 *
 * <pre>
 * event                                   action
 * a command arrives                       pass it on to the generation
 * an event arrives                        pass it on to the owner; keep repeating Ended
 * the generation stops without Ended      send Ended to the owner
 * the owner or its node is gone           stop, together with the generation; a candidate first waits for Adopt
 * Adopt                                   a candidate that still follows gets the new owner
 * </pre>
 */
final class HostedGeneration extends AbstractBehavior<HostedGeneration.Message> {

    private static final Duration SAY_AGAIN = Duration.ofSeconds(1);

    /** This is longer than a shard takes to move. */
    private static final Duration ADOPTION_LIMIT = Duration.ofSeconds(15);

    /** The next actor needs the journal, and the system database may have to be replaced first. */
    private static final Duration STANDBY_ADOPTION_LIMIT = Duration.ofSeconds(60);

    /** A request for the next actor is lost if it reaches the node of the former one. */
    private static final Duration ASK_AGAIN = Duration.ofSeconds(1);

    /**
     * The callbacks of a candidate that may be adopted.
     *
     * @param lasting  whether it is its database's standby
     * @param orphaned runs when it has lost its owner
     * @param serving  gets this actor when the candidate has become the writer
     */
    record Candidate(boolean lasting, Runnable orphaned, Consumer<ActorRef<GenerationCommand>> serving) {}

    sealed interface Message {}

    private record Adopted(GenerationHost.Adopt request) implements Message {}

    private enum NotAdopted implements Message {
        INSTANCE
    }

    private record Command(GenerationCommand command) implements Message {}

    private record Said(GenerationEvent event) implements Message {}

    private enum GenerationGone implements Message {
        INSTANCE
    }

    private enum OwnerGone implements Message {
        INSTANCE
    }

    private enum StillOrphaned implements Message {
        INSTANCE
    }

    private enum Again implements Message {
        INSTANCE
    }

    private final int number;
    private final Optional<Candidate> candidate;
    private final TimerScheduler<Message> timers;
    private final ActorRef<GenerationCommand> generation;

    private ActorRef<GenerationEvent> owner;

    /** True while the generation is a candidate that was told neither to take over nor to end. */
    private boolean adoptable;

    /** The generation's final event. */
    private Optional<GenerationEvent.Ended> ended = Optional.empty();

    /**
     * @param generation creates a generation that reports to the given actor
     */
    static Behavior<GenerationCommand> create(
            int number,
            Function<ActorRef<GenerationEvent>, Behavior<GenerationCommand>> generation,
            ActorRef<GenerationEvent> owner,
            Optional<Candidate> candidate) {
        Behavior<Message> hosted = Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new HostedGeneration(context, timers, number, generation, owner, candidate)));
        return Behaviors.transformMessages(
                GenerationCommand.class, hosted, matching -> matching.match(GenerationCommand.class, Command::new));
    }

    /** @param hosted an actor of {@link #create}, which passes messages other than commands through unchanged */
    static void adopt(ActorRef<GenerationCommand> hosted, GenerationHost.Adopt request) {
        hosted.unsafeUpcast().tell(new Adopted(request));
    }

    private HostedGeneration(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            int number,
            Function<ActorRef<GenerationEvent>, Behavior<GenerationCommand>> generation,
            ActorRef<GenerationEvent> owner,
            Optional<Candidate> candidate) {
        super(context);
        context.setLoggerName(HostedGeneration.class);
        this.number = number;
        this.timers = timers;
        this.owner = owner;
        this.candidate = candidate;
        this.adoptable = candidate.isPresent();
        this.generation = context.spawn(
                generation.apply(context.messageAdapter(GenerationEvent.class, Said::new)), "generation-" + number);
        context.watchWith(this.generation, GenerationGone.INSTANCE);
        context.watchWith(owner, OwnerGone.INSTANCE);
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder().onMessage(Message.class, this::onMessage).build();
    }

    private Behavior<Message> onMessage(Message message) {
        return switch (message) {
            case Command command -> onCommand(command.command());
            case Said said -> onEvent(said.event());
            case GenerationGone gone -> onGenerationGone();
            case OwnerGone gone -> onOwnerGone();
            case Adopted adopted -> onAdopted(adopted.request());
            case NotAdopted limit -> end();
            case StillOrphaned still -> askForOwner();
            case Again again -> onAgain();
        };
    }

    private Behavior<Message> onCommand(GenerationCommand command) {
        if (command instanceof GenerationCommand.TakeOver || command == GenerationCommand.Kill.INSTANCE) {
            adoptable = false;
        }
        generation.tell(command);
        return this;
    }

    private Behavior<Message> onEvent(GenerationEvent event) {
        owner.tell(event);
        if (event instanceof GenerationEvent.Configured) {
            candidate.ifPresent(promoted -> promoted.serving().accept(self()));
        } else if (event instanceof GenerationEvent.Ended last) {
            ended = Optional.of(last);
            timers.startTimerWithFixedDelay(Again.INSTANCE, Again.INSTANCE, SAY_AGAIN);
        }
        return this;
    }

    private Behavior<Message> onGenerationGone() {
        return ended.isPresent()
                ? this
                : onEvent(new GenerationEvent.Ended(number, false, "the compute's actor stopped unexpectedly"));
    }

    private Behavior<Message> onAgain() {
        ended.ifPresent(owner::tell);
        return this;
    }

    private Behavior<Message> onOwnerGone() {
        if (!adoptable || ended.isPresent()) {
            return end();
        }
        boolean lasting = candidate.orElseThrow().lasting();
        timers.startSingleTimer(NotAdopted.INSTANCE, lasting ? STANDBY_ADOPTION_LIMIT : ADOPTION_LIMIT);
        if (lasting) {
            timers.startTimerWithFixedDelay(StillOrphaned.INSTANCE, ASK_AGAIN);
        }
        return askForOwner();
    }

    private Behavior<Message> askForOwner() {
        candidate.orElseThrow().orphaned().run();
        return this;
    }

    /** The request can arrive before the end of the former owner is noticed. A generation that has ended says so again. */
    private Behavior<Message> onAdopted(GenerationHost.Adopt request) {
        if (adoptable) {
            timers.cancel(NotAdopted.INSTANCE);
            timers.cancel(StillOrphaned.INSTANCE);
            getContext().unwatch(owner);
            owner = request.owner();
            getContext().watchWith(owner, OwnerGone.INSTANCE);
            request.replyTo().tell(new GenerationHost.Begun(self()));
        }
        return this;
    }

    private ActorRef<GenerationCommand> self() {
        return getContext().getSelf().<Object>unsafeUpcast().narrow();
    }

    private Behavior<Message> end() {
        if (ended.isEmpty()) {
            getContext()
                    .getLog()
                    .info(
                            "stopping generation {} because its Database actor, or that actor's node, is gone: {}",
                            number,
                            owner);
        }
        return Behaviors.stopped();
    }
}
