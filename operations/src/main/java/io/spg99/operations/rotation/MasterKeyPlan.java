package io.spg99.operations.rotation;

import io.spg99.operations.rotation.RotationPlan.Order;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Decides the next step of a rotation of the master key. Each control node goes from {@code [old]} over
 * {@code [old, next]} to {@code [next]}. The catalog changes its key when no node is in the first state, and no node
 * enters the last state before that.
 */
final class MasterKeyPlan {

    private MasterKeyPlan() {}

    /** Returns the platform's key, followed by the next one during a rotation. */
    static List<String> keys(SortedMap<String, KeyState> nodes) {
        return nodes.values().stream()
                .map(KeyState::masterKeys)
                .reduce(List.of(), (first, other) -> other.size() > first.size() ? other : first);
    }

    /** @param controls every control node, by name */
    static RotationPlan next(SortedMap<String, KeyState> controls, String replaces) {
        List<String> keys = keys(controls);
        String old = keys.getFirst();
        String next = keys.getLast();
        String holder = having(controls, keys).getFirst();
        for (Map.Entry<String, KeyState> node : controls.entrySet()) {
            if (!List.of(List.of(old), keys, List.of(next))
                    .contains(node.getValue().masterKeys())) {
                return new RotationPlan.Refused(
                        ("%s and %s have different master keys: stop the one that joined last, and"
                                        + " run 'spg99 join' there again")
                                .formatted(holder, node.getKey()));
            }
        }
        if (keys.size() == 1) {
            // Every coordinator asks the same node, so that two of them create only one key.
            return old.equals(replaces)
                    ? new RotationPlan.Apply(List.of(new Order(holder, new RotationStep.CreateMasterKey(old))))
                    : new RotationPlan.Done();
        }
        List<String> lacking = having(controls, List.of(old));
        if (!lacking.isEmpty()) {
            return new RotationPlan.Apply(lacking.stream()
                    .map(node -> new Order(holder, new RotationStep.SendMasterKey(node)))
                    .toList());
        }
        return new RotationPlan.ResealThen(
                old,
                next,
                having(controls, keys).stream()
                        .map(node -> new Order(node, new RotationStep.DropMasterKey(old)))
                        .toList());
    }

    private static List<String> having(SortedMap<String, KeyState> controls, List<String> keys) {
        return controls.entrySet().stream()
                .filter(node -> node.getValue().masterKeys().equals(keys))
                .map(Map.Entry::getKey)
                .toList();
    }
}
