package io.spg99.lifecycle.database.slot;

import io.spg99.compute.slot.SlotReport;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.view.StateChange;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The child of a Database actor that tells users and operators about its slots. It keeps the node's metrics up to date,
 * and publishes each of these changes to the log and to the event feed:
 *
 * <pre>
 * from         the slot                          to
 * ok           uses half of a limit              at_risk
 * at_risk      uses less again                   ok
 * ok, at_risk  was dropped by the agent          dropped
 * </pre>
 */
record SlotWatch(
        ActorContext<Command> context, DatabaseSpec spec, DatabaseServices services, Consumer<SlotReport> metrics) {

    sealed interface Command {}

    record Reported(SlotReport report) implements Command {}

    private record Announced(StateChange change, boolean stored) implements Command {}

    private static final String OK = "ok";
    private static final String AT_RISK = "at_risk";

    /** @param known the slots whose state has been published already */
    static Behavior<Command> create(DatabaseSpec spec, DatabaseServices services, List<SlotReport.Slot> known) {
        return Behaviors.setup(context -> {
            context.setLoggerName(SlotWatch.class);
            Consumer<SlotReport> metrics =
                    services.historyServices().lags().slots().reporter();
            return new SlotWatch(context, spec, services, metrics).watching(known);
        });
    }

    private Behavior<Command> watching(List<SlotReport.Slot> known) {
        Set<String> atRisk = known.stream()
                .filter(slot -> SlotViews.warning(slot).isPresent())
                .map(SlotReport.Slot::name)
                .collect(Collectors.toUnmodifiableSet());
        return Behaviors.receive(Command.class)
                .onMessage(Reported.class, reported -> onReported(atRisk, reported.report()))
                .onMessage(Announced.class, this::onAnnounced)
                .onSignal(PostStop.class, signal -> {
                    metrics.accept(SlotReport.NONE);
                    return Behaviors.same();
                })
                .build();
    }

    private Behavior<Command> onReported(Set<String> atRisk, SlotReport report) {
        metrics.accept(report);
        report.dropped()
                .forEach((name, reason) ->
                        announce(atRisk.contains(name) ? AT_RISK : OK, "dropped", "the slot " + name + " " + reason));
        for (SlotReport.Slot slot : report.slots()) {
            boolean before = atRisk.contains(slot.name());
            if (before != SlotViews.warning(slot).isPresent()) {
                announce(
                        before ? AT_RISK : OK,
                        before ? OK : AT_RISK,
                        "the slot " + slot.name() + " " + slot.usage().description());
            }
        }
        return watching(report.slots());
    }

    private void announce(String from, String to, String reason) {
        context.getLog().info("database={}/{} slot {} -> {}, {}", spec.tenant(), spec.name(), from, to, reason);
        StateChange change = new StateChange(
                services.clock().instant(),
                "slot",
                spec.databaseId(),
                spec.tenant(),
                spec.name(),
                from,
                to,
                reason,
                Optional.empty());
        context.pipeToSelf(
                services.catalog().announce(change), (done, failure) -> new Announced(change, failure == null));
    }

    private Behavior<Command> onAnnounced(Announced announced) {
        if (!announced.stored()) {
            context.getLog().warn("cannot publish an event: event={}", announced.change());
        }
        return Behaviors.same();
    }
}
