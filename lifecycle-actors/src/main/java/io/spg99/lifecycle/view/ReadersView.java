package io.spg99.lifecycle.view;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.lifecycle.model.Readers;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The fields of a {@link DatabaseView} that concern its slots, its replicas and its standby.
 *
 * @param replicas          the most that may run
 * @param replicaLagSeconds the lag of the replica that is furthest behind; empty if none runs
 * @param subscriptions     the names of those that have a source
 * @param standbyState      see {@link StandbyView}, also for the other two fields of the standby
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record ReadersView(
        boolean logicalReplication,
        List<SlotView> slots,
        int replicas,
        int replicasRunning,
        Optional<Double> replicaLagSeconds,
        List<String> subscriptions,
        String standbyState,
        Optional<String> standbyNode,
        Optional<Double> standbyLagSeconds) {

    public ReadersView {
        // Earlier releases wrote views without these fields.
        slots = List.copyOf(Objects.requireNonNullElse(slots, List.of()));
        subscriptions = List.copyOf(Objects.requireNonNullElse(subscriptions, List.of()));
        standbyState = Objects.requireNonNullElse(standbyState, StandbyView.NONE.state());
        standbyNode = Objects.requireNonNullElse(standbyNode, Optional.empty());
        standbyLagSeconds = Objects.requireNonNullElse(standbyLagSeconds, Optional.empty());
    }

    /** Returns the view of a database that has no slot and no running replica. */
    public static ReadersView of(Readers settings) {
        return new ReadersView(
                settings.logicalReplication(),
                List.of(),
                settings.replicas(),
                0,
                Optional.empty(),
                List.of(),
                StandbyView.NONE.state(),
                Optional.empty(),
                Optional.empty());
    }

    public ReadersView withSlots(List<SlotView> known) {
        return new ReadersView(
                logicalReplication,
                known,
                replicas,
                replicasRunning,
                replicaLagSeconds,
                subscriptions,
                standbyState,
                standbyNode,
                standbyLagSeconds);
    }

    public ReadersView withSubscriptions(List<String> names) {
        return new ReadersView(
                logicalReplication,
                slots,
                replicas,
                replicasRunning,
                replicaLagSeconds,
                names,
                standbyState,
                standbyNode,
                standbyLagSeconds);
    }

    public ReadersView withReplicas(int running, Optional<Double> lagSeconds) {
        return new ReadersView(
                logicalReplication,
                slots,
                replicas,
                running,
                lagSeconds,
                subscriptions,
                standbyState,
                standbyNode,
                standbyLagSeconds);
    }

    public ReadersView withStandby(StandbyView standby) {
        return new ReadersView(
                logicalReplication,
                slots,
                replicas,
                replicasRunning,
                replicaLagSeconds,
                subscriptions,
                standby.state(),
                standby.node(),
                standby.lag().map(lag -> lag.toMillis() / 1000.0));
    }

    public Readers settings() {
        return new Readers(logicalReplication, replicas);
    }
}
