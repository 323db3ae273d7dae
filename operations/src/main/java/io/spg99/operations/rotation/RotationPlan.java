package io.spg99.operations.rotation;

import io.spg99.control.cluster.KeyRotation.Wait;
import java.util.List;

/** What a rotation does next. */
sealed interface RotationPlan {

    /** A step for the node of that name. */
    record Order(String node, RotationStep step) {}

    record Done() implements RotationPlan {}

    /** @param reason the cause, and what to do */
    record Refused(String reason) implements RotationPlan {}

    record Waiting(List<Wait> waits) implements RotationPlan {}

    record Apply(List<Order> orders) implements RotationPlan {}

    /** The catalog must be sealed with the next key before the orders are given. */
    record ResealThen(String old, String next, List<Order> orders) implements RotationPlan {}

    /** The catalog must record the next CA before the orders are given. */
    record RecordCaThen(String next, List<Order> orders) implements RotationPlan {}
}
