package io.spg99.cluster.rotation;

import io.spg99.lifecycle.http.KeyRotation.Wait;
import java.util.List;

/** What a rotation does next. */
sealed interface Plan {

    /** A step for the node of that name. */
    record Order(String node, Step step) {}

    record Done() implements Plan {}

    /** @param reason the cause, and what to do */
    record Refused(String reason) implements Plan {}

    record Waiting(List<Wait> waits) implements Plan {}

    record Apply(List<Order> orders) implements Plan {}

    /** The catalog must be sealed with the next key before the orders are given. */
    record ResealThen(String old, String next, List<Order> orders) implements Plan {}

    /** The catalog must record the next CA before the orders are given. */
    record RecordCaThen(String next, List<Order> orders) implements Plan {}
}
