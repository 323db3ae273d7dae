package io.spg99.lifecycle.model;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The fields of a {@link DatabaseView} that concern its slots and replicas.
 *
 * @param replicas          the most that may run
 * @param replicaLagSeconds the lag of the replica that is furthest behind; empty if none runs
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record ReadersView(
        boolean logicalReplication,
        List<SlotView> slots,
        int replicas,
        int replicasRunning,
        Optional<Double> replicaLagSeconds) {

    public ReadersView {
        // Earlier releases wrote views without these fields.
        slots = List.copyOf(Objects.requireNonNullElse(slots, List.of()));
    }

    /** Returns the view of a database that has no slot and no running replica. */
    public static ReadersView of(Readers settings) {
        return new ReadersView(settings.logicalReplication(), List.of(), settings.replicas(), 0, Optional.empty());
    }

    public ReadersView withSlots(List<SlotView> known) {
        return new ReadersView(logicalReplication, known, replicas, replicasRunning, replicaLagSeconds);
    }

    public ReadersView withReplicas(int running, Optional<Double> lagSeconds) {
        return new ReadersView(logicalReplication, slots, replicas, running, lagSeconds);
    }

    public Readers settings() {
        return new Readers(logicalReplication, replicas);
    }
}
