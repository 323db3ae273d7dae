package io.spg99.compute.placement;

import io.spg99.base.actor.WireNames;
import io.spg99.compute.ComputeMessage;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.GenerationSpec;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * Runs generations for Database actors of other nodes, each in a {@link HostedGeneration}. A node has one host, which
 * registers with the receptionist.
 */
public final class GenerationHost {

    public static final ServiceKey<Begin> KEY = WireNames.serviceKey(Begin.class, "spg99-generation-host");

    public sealed interface Request {}

    /**
     * Starts a generation, which ends with its owner. Answer: {@link Begun}.
     *
     * @param owner receives all events of the generation
     */
    public record Begin(GenerationSpec spec, ActorRef<GenerationEvent> owner, ActorRef<Begun> replyTo)
            implements Request, ComputeMessage {}

    /** Gives a candidate a new owner. Answer: {@link Begun}, or none if the candidate is gone or has taken over. */
    public record Adopt(String databaseId, int generation, ActorRef<GenerationEvent> owner, ActorRef<Begun> replyTo)
            implements Request, ComputeMessage {}

    /** @param generation takes the owner's commands; gone when its node is */
    public record Begun(ActorRef<GenerationCommand> generation) implements ComputeMessage {}

    private record Serving(ActorRef<GenerationCommand> child) implements Request {}

    private record Stopped(ActorRef<GenerationCommand> child) implements Request {}

    /** Is called by actors, so it must not block. */
    public interface Listener {

        void onChanged(Set<HostedRun> runs);

        /** A candidate has lost its owner, and waits for the database's next actor. */
        void onOrphaned(String databaseId);
    }

    private final ActorContext<Request> context;
    private final BiFunction<GenerationSpec, ActorRef<GenerationEvent>, Behavior<GenerationCommand>> here;
    private final Optional<Listener> listener;
    private final Map<ActorRef<GenerationCommand>, HostedRun> children = new HashMap<>();

    private GenerationHost(
            ActorContext<Request> context,
            BiFunction<GenerationSpec, ActorRef<GenerationEvent>, Behavior<GenerationCommand>> here,
            Optional<Listener> listener) {
        this.context = context;
        this.here = here;
        this.listener = listener;
    }

    /**
     * Creates a host on which every generation ends with its owner.
     *
     * @param here creates a generation on this node
     */
    public static Behavior<Begin> create(
            BiFunction<GenerationSpec, ActorRef<GenerationEvent>, Behavior<GenerationCommand>> here) {
        return create(here, Optional.empty()).narrow();
    }

    /** @param listener if it is present, a candidate outlives its owner for a while */
    public static Behavior<Request> create(
            BiFunction<GenerationSpec, ActorRef<GenerationEvent>, Behavior<GenerationCommand>> here,
            Optional<Listener> listener) {
        return Behaviors.setup(context -> {
            context.getSystem()
                    .receptionist()
                    .tell(Receptionist.register(KEY, context.getSelf().narrow()));
            return Behaviors.receiveMessage(new GenerationHost(context, here, listener)::onRequest);
        });
    }

    private Behavior<Request> onRequest(Request request) {
        switch (request) {
            case Begin begin -> onBegin(begin);
            case Adopt adopt -> onAdopt(adopt);
            case Serving serving ->
                children.computeIfPresent(
                        serving.child(),
                        (child, run) -> new HostedRun(run.databaseId(), run.generation(), false, false));
            case Stopped stopped -> children.remove(stopped.child());
        }
        listener.ifPresent(told -> told.onChanged(Set.copyOf(children.values())));
        return Behaviors.same();
    }

    private void onBegin(Begin begin) {
        GenerationSpec spec = begin.spec();
        boolean standby = spec.writer().isPresent();
        ActorRef<Request> self = context.getSelf();
        Optional<HostedGeneration.Candidate> candidate = listener.filter(any -> standby)
                .map(told -> new HostedGeneration.Candidate(
                        spec.standby(),
                        () -> told.onOrphaned(spec.databaseId()),
                        child -> self.tell(new Serving(child))));
        ActorRef<GenerationCommand> child = context.spawnAnonymous(
                HostedGeneration.create(spec.generation(), owner -> here.apply(spec, owner), begin.owner(), candidate));
        context.watchWith(child, new Stopped(child));
        children.put(child, new HostedRun(spec.databaseId(), spec.generation(), standby, spec.standby()));
        begin.replyTo().tell(new Begun(child));
    }

    private void onAdopt(Adopt adopt) {
        children.forEach((child, run) -> {
            if (run.standby()
                    && run.databaseId().equals(adopt.databaseId())
                    && run.generation() == adopt.generation()) {
                HostedGeneration.adopt(child, adopt);
            }
        });
    }
}
