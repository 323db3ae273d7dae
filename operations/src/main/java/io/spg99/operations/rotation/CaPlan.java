package io.spg99.operations.rotation;

import io.spg99.control.cluster.KeyRotation.CaStep;
import io.spg99.control.cluster.KeyRotation.Wait;
import io.spg99.operations.rotation.RotationPlan.Order;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides the next step of a rotation of the CA. At every moment each node must trust the certificates of all others.
 * So no node gets a certificate from the next CA until all have loaded that CA, and no node drops the old CA until all
 * have loaded their new certificates.
 *
 * @param nodes every node, by name
 */
record CaPlan(SortedMap<String, KeyState> nodes) {

    /** Returns the platform's CA, followed by the next one during a rotation. */
    List<String> cas() {
        return nodes.values().stream()
                .map(KeyState::cas)
                .reduce(List.of(), (first, other) -> other.size() > first.size() ? other : first);
    }

    /** Returns the first step that is not complete; empty if there is no rotation. */
    Optional<CaStep> nextStep() {
        return cas().size() < 2
                ? Optional.empty()
                : Stream.of(CaStep.values())
                        .filter(step -> !(next(step) instanceof RotationPlan.Done))
                        .findFirst();
    }

    RotationPlan next(CaStep goal) {
        List<String> cas = cas();
        String old = cas.getFirst();
        String next = cas.getLast();
        List<String> strangers =
                where(node -> !List.of(List.of(old), cas, List.of(next)).contains(node.cas()));
        if (!strangers.isEmpty()) {
            return new RotationPlan.Refused(
                    ("%s and %s trust different CAs: stop the one that joined last, empty its data"
                                    + " directory, and run 'spg99 join' there again")
                            .formatted(where(node -> node.cas().equals(cas)).getFirst(), strangers.getFirst()));
        }
        if (cas.size() > 1) {
            return share(next).orElseGet(() -> advance(goal, old, next));
        }
        return switch (goal) {
            // Every coordinator asks the same node, so that two of them create only one CA.
            case BEGIN -> apply(List.of(where(KeyState::isControl).getFirst()), new RotationStep.CreateCa(old));
            case SWITCH ->
                new RotationPlan.Refused("no rotation of the CA has begun: run 'spg99 rotate ca begin' first");
            case FINISH -> loading().orElseGet(RotationPlan.Done::new);
        };
    }

    /** Returns empty once every node trusts the next CA, and every control node has its key. */
    private Optional<RotationPlan> share(String next) {
        List<String> holders = where(node -> node.caKeys().contains(next));
        if (holders.isEmpty()) {
            // The only node with that key was removed. No certificate is from it, so the rotation starts again.
            return Optional.of(apply(where(node -> node.cas().contains(next)), new RotationStep.DropCa(next)));
        }
        List<Order> orders = where(node -> !(node.isControl() ? node.caKeys() : node.cas()).contains(next)).stream()
                .map(node -> new Order(holders.getFirst(), new RotationStep.SendCa(next, node)))
                .toList();
        return orders.isEmpty() ? Optional.empty() : Optional.of(new RotationPlan.Apply(orders));
    }

    private RotationPlan advance(CaStep goal, String old, String next) {
        boolean switching = !where(node -> node.caKeys().equals(List.of(next))).isEmpty();
        if (goal == CaStep.BEGIN) {
            return switching ? new RotationPlan.Done() : loading().orElseGet(RotationPlan.Done::new);
        }
        if (goal == CaStep.FINISH && !switching) {
            return new RotationPlan.Refused(
                    "the certificates are still from the old CA: run 'spg99 rotate ca switch' first");
        }
        return loading()
                .or(() -> reissue(old, next))
                .orElseGet(() -> goal == CaStep.SWITCH
                        ? new RotationPlan.Done()
                        : new RotationPlan.RecordCaThen(
                                next, orders(where(node -> node.cas().contains(old)), new RotationStep.DropCa(old))));
    }

    /** The control nodes come first, because the others ask one of them for their certificates. */
    private Optional<RotationPlan> reissue(String old, String next) {
        Predicate<KeyState> behind =
                node -> node.caKeys().contains(old) || !node.issuers().stream().allMatch(next::equals);
        return Stream.of(where(behind.and(KeyState::isControl)), where(behind))
                .filter(names -> !names.isEmpty())
                .findFirst()
                .map(names -> apply(names, new RotationStep.SwitchCa(next)));
    }

    private Optional<RotationPlan> loading() {
        List<Wait> waits = where(node -> !node.loaded()).stream()
                .map(node -> new Wait(node, node + " is loading its certificates"))
                .toList();
        return waits.isEmpty() ? Optional.empty() : Optional.of(new RotationPlan.Waiting(waits));
    }

    private List<String> where(Predicate<KeyState> test) {
        return nodes.entrySet().stream()
                .filter(node -> test.test(node.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private static RotationPlan apply(List<String> names, RotationStep step) {
        return new RotationPlan.Apply(orders(names, step));
    }

    private static List<Order> orders(List<String> names, RotationStep step) {
        return names.stream().map(node -> new Order(node, step)).toList();
    }
}
