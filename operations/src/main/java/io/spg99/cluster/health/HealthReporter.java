package io.spg99.cluster.health;

import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/**
 * Runs on every node, and sends each report to the {@link HealthCollector}s. The next report replaces a lost one. If the
 * first check does not end, it reports that itself, because a member without a report is no fault.
 */
public final class HealthReporter {

    public sealed interface Message {}

    /** The node's first check begins. */
    public record Started(String name, long member) implements Message {}

    public record Examined(NodeReport report) implements Message {}

    record OthersUseObjectStorage() implements Message, HealthMessage {}

    record Collectors(Set<ActorRef<HealthCollector.Report>> all) implements Message {}

    private record FirstReportDue(NodeReport substitute) implements Message {}

    private final ActorContext<Message> context;
    private final Runnable othersUseObjectStorage;
    private final BooleanSupplier starting;

    private HealthReporter(ActorContext<Message> context, Runnable othersUseObjectStorage, BooleanSupplier starting) {
        this.starting = starting;
        this.context = context;
        this.othersUseObjectStorage = othersUseObjectStorage;
    }

    /**
     * @param othersUseObjectStorage is run for each such answer of a collector; it must not block
     * @param starting tells, without blocking, whether some roles of the node are not running yet
     */
    public static Behavior<Message> create(Runnable othersUseObjectStorage, BooleanSupplier starting) {
        return Behaviors.setup(context -> {
            ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                    Receptionist.Listing.class,
                    listing -> new Collectors(Set.copyOf(listing.getServiceInstances(HealthCollector.KEY))));
            context.getSystem().receptionist().tell(Receptionist.subscribe(HealthCollector.KEY, listings));
            return new HealthReporter(context, othersUseObjectStorage, starting).with(Set.of(), Optional.empty());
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

    private Behavior<Message> onAnswer() {
        othersUseObjectStorage.run();
        return Behaviors.same();
    }
}
