package io.spg99.operations.health;

import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.postgres.PostgresBuilds;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/**
 * Tells the control nodes about this node. It runs on every node, and sends each {@link NodeReport} to the
 * {@link HealthCollector}s. The next report replaces a lost one. If the first check does not end, it reports that
 * itself, because a member without a report is no fault. It also answers {@linkplain Question questions}.
 */
public final class HealthReporter {

    public sealed interface Message {}

    /** The node's first check begins. */
    public record Started(String name, long member) implements Message {}

    public record Examined(NodeReport report) implements Message {}

    /**
     * Asks for facts that a periodic report cannot carry, because they must be fresh, or because they would not fit
     * into one message with it.
     */
    public non-sealed interface Question extends Message {

        /** Runs on the actor, so it must leave all reading to another thread. */
        void answer(Sources node);
    }

    /**
     * The parts of a node from which questions are answered.
     *
     * @param builds may block
     */
    public record Sources(
            String name,
            boolean pageserver,
            MeterRegistry meters,
            Supplier<PostgresBuilds> builds,
            Executor blocking) {}

    record OthersUseObjectStorage() implements Message, HealthMessage {}

    record Collectors(Set<ActorRef<HealthCollector.Report>> all) implements Message {}

    private record FirstReportDue(NodeReport substitute) implements Message {}

    private final ActorContext<Message> context;
    private final Runnable othersUseObjectStorage;
    private final BooleanSupplier starting;
    private final Sources sources;

    private HealthReporter(
            ActorContext<Message> context, Runnable othersUseObjectStorage, BooleanSupplier starting, Sources sources) {
        this.starting = starting;
        this.sources = sources;
        this.context = context;
        this.othersUseObjectStorage = othersUseObjectStorage;
    }

    /**
     * @param othersUseObjectStorage is run for each such answer of a collector; it must not block
     * @param starting tells, without blocking, whether some roles of the node are not running yet
     */
    public static Behavior<Message> create(Runnable othersUseObjectStorage, BooleanSupplier starting, Sources sources) {
        return Behaviors.setup(context -> {
            ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                    Receptionist.Listing.class,
                    listing -> new Collectors(Set.copyOf(listing.getServiceInstances(HealthCollector.KEY))));
            context.getSystem().receptionist().tell(Receptionist.subscribe(HealthCollector.KEY, listings));
            return new HealthReporter(context, othersUseObjectStorage, starting, sources)
                    .with(Set.of(), Optional.empty());
        });
    }

    private Behavior<Message> with(Set<ActorRef<HealthCollector.Report>> collectors, Optional<NodeReport> latest) {
        return Behaviors.receiveMessage(message -> switch (message) {
            case Started started -> onStarted(started);
            case FirstReportDue due ->
                latest.isEmpty() ? send(collectors, Optional.of(due.substitute())) : Behaviors.same();
            case Examined examined -> send(collectors, Optional.of(examined.report()));
            case Collectors changed -> send(changed.all(), latest);
            case OthersUseObjectStorage answer -> onAnswer();
            case Question question -> onQuestion(question);
        });
    }

    private Behavior<Message> onStarted(Started started) {
        NodeReport substitute =
                NodeReport.unmeasured(started.name(), started.member(), Diagnosis.silent(started.name()));
        context.scheduleOnce(Diagnosis.SILENCE, context.getSelf(), new FirstReportDue(substitute));
        return Behaviors.same();
    }

    private Behavior<Message> send(Set<ActorRef<HealthCollector.Report>> collectors, Optional<NodeReport> latest) {
        latest.map(report ->
                        new HealthCollector.Report(report, context.getSelf().narrow(), starting.getAsBoolean()))
                .ifPresent(report -> collectors.forEach(collector -> collector.tell(report)));
        return with(collectors, latest);
    }

    private Behavior<Message> onQuestion(Question question) {
        question.answer(sources);
        return Behaviors.same();
    }

    private Behavior<Message> onAnswer() {
        othersUseObjectStorage.run();
        return Behaviors.same();
    }
}
