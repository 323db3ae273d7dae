package io.spg99.operations.health;

import io.spg99.base.actor.WireNames;
import io.spg99.control.cluster.ClusterFigures;
import io.spg99.operations.health.Diagnosis.Received;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * Runs on each control node. It keeps the latest report of every member, and publishes a {@link Diagnosis} each second.
 * It needs neither the catalog nor object storage. After a failure it restarts, and has all reports again in seconds.
 */
public final class HealthCollector {

    static final ServiceKey<Report> KEY = WireNames.serviceKey(Report.class, "spg99-health-collector");

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    public sealed interface Message {}

    /**
     * @param replyTo  gets an answer only if its node cannot read object storage while another node can
     * @param starting whether some roles of the node are not running yet
     */
    record Report(NodeReport report, ActorRef<HealthReporter.OthersUseObjectStorage> replyTo, boolean starting)
            implements Message, HealthMessage {}

    private enum Tick implements Message {
        INSTANCE
    }

    /** @param view must not block */
    public record Ports(Supplier<ClusterView> view, ClusterHealth result, long lagLimit, InstantSource clock) {}

    /**
     * @param reports by the member's UID
     * @param homes   see {@link Diagnosis#homes}
     */
    private record State(
            Map<Long, Received> reports,
            Map<String, String> homes,
            boolean storageWorks,
            RoomFaults room,
            ReturningNodes returning,
            ProblemHistory history) {}

    private final ActorContext<Message> context;
    private final Ports ports;

    private HealthCollector(ActorContext<Message> context, Ports ports) {
        this.context = context;
        this.ports = ports;
    }

    public static Behavior<Message> create(Ports ports) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            context.setLoggerName(HealthCollector.class);
            context.getSystem()
                    .receptionist()
                    .tell(Receptionist.register(KEY, context.getSelf().narrow()));
            timers.startTimerWithFixedDelay(Tick.INSTANCE, INTERVAL);
            return new HealthCollector(context, ports)
                    .in(new State(
                            Map.of(), Map.of(), false, RoomFaults.NONE, ReturningNodes.NONE, ProblemHistory.EMPTY));
        }));
    }

    private Behavior<Message> in(State state) {
        return Behaviors.receiveMessage(message -> in(
                switch (message) {
                    case Report report -> onReport(state, report);
                    case Tick tick -> onTick(state);
                }));
    }

    private State onReport(State state, Report message) {
        NodeReport report = message.report();
        if (report.objectStorage() == NodeReport.Storage.UNREADABLE && state.storageWorks()) {
            message.replyTo().tell(new HealthReporter.OthersUseObjectStorage());
        }
        Map<Long, Received> reports = new HashMap<>(state.reports());
        reports.put(
                report.member(), new Received(report, ports.clock().instant().truncatedTo(ChronoUnit.MILLIS)));
        ReturningNodes returning =
                message.starting() ? state.returning() : state.returning().started(report.name());
        return new State(
                Map.copyOf(reports), state.homes(), state.storageWorks(), state.room(), returning, state.history());
    }

    private State onTick(State state) {
        Instant now = ports.clock().instant();
        ClusterView view = ports.view().get();
        Map<Long, Received> reports = new HashMap<>(state.reports());
        ReturningNodes returning = state.returning()
                .next(
                        view.nodes(),
                        reports.values().stream()
                                .map(Received::report)
                                .filter(report -> !view.members().contains(report.member()))
                                .map(NodeReport::name));
        reports.keySet().retainAll(view.members());
        Diagnosis diagnosis = new Diagnosis(view, List.copyOf(reports.values()), state.homes(), ports.lagLimit(), now);
        List<Fault> faults = new ArrayList<>(diagnosis.faults());
        // The first of two faults of one node counts, so an absent node is reported as absent.
        faults.addAll(returning.faults(view.nodes()));
        if (ports.result().isStarting(now)) {
            faults.removeIf(ProblemHistory::isTransient);
        }
        faults.addAll(diagnosis.missingBuilds(ports.result().usedBuilds()));
        faults.addAll(ports.result().damage().faults());
        faults.addAll(ports.result().importFaults());
        faults.addAll(ports.result().grantFaults());
        faults.addAll(ports.result().stallFaults());
        ports.result().backupCopy().judge(diagnosis.backupCopy(), now).ifPresent(faults::add);
        List<NodeReport> latest =
                reports.values().stream().map(Received::report).toList();
        ports.result().onSavedBucketKeys(BucketKeyFaults.saved(latest));
        faults.addAll(BucketKeyFaults.find(latest));
        ClusterFigures figures = diagnosis.figures();
        faults.addAll(ZoneFaults.find(view.nodes(), figures.safekeepers()));
        RoomFaults room = state.room().next(view.nodes(), now);
        faults.addAll(room.faults());
        ProblemHistory history = state.history().next(faults, now);
        history.logChanges(state.history(), context.getLog());
        ports.result().publish(history.problems(), figures, view.nodes());
        return new State(
                Map.copyOf(reports),
                diagnosis.homes(),
                diagnosis.objectStorageWorksSomewhere(),
                room,
                returning,
                history);
    }
}
