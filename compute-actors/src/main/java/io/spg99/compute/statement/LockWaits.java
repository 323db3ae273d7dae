package io.spg99.compute.statement;

import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Says which processes wait behind which, directly or through others. */
final class LockWaits {

    /** The bit of each process that waits. */
    private final Map<Integer, Integer> bits = new HashMap<>();

    /** Those that wait behind each process that blocks. */
    private final Map<Integer, BitSet> behind = new HashMap<>();

    /** The processes that block others and wait for none. */
    private final Set<Integer> roots;

    /** @param blockedBy the result of pg_blocking_pids for each process */
    LockWaits(Map<Integer, List<Integer>> blockedBy) {
        blockedBy.forEach((process, blockers) ->
                blockers.forEach(blocker -> behind.computeIfAbsent(blocker, _ -> new BitSet())
                        .set(bits.computeIfAbsent(process, _ -> bits.size()))));
        // This is Warshall's algorithm for the transitive closure.
        bits.forEach((middle, bit) -> {
            BitSet further = behind.getOrDefault(middle, new BitSet());
            behind.values().stream().filter(waiting -> waiting.get(bit)).forEach(waiting -> waiting.or(further));
        });
        roots = behind.keySet().stream()
                .filter(process -> !bits.containsKey(process))
                .collect(Collectors.toSet());
    }

    boolean isRoot(int process) {
        return roots.contains(process);
    }

    /** In a deadlock a process waits for itself, which does not count. */
    int countBehind(int process) {
        BitSet waiting = behind.get(process);
        return waiting == null ? 0 : waiting.cardinality() - (waitsFor(process, process) ? 1 : 0);
    }

    /** Returns the root that holds up this process. Of several, it is the one that holds up the most. */
    Optional<Integer> rootOf(int process) {
        return roots.stream()
                .filter(root -> waitsFor(process, root))
                .max(Comparator.comparingInt(this::countBehind).thenComparing(Comparator.reverseOrder()));
    }

    private boolean waitsFor(int process, int blocker) {
        Integer bit = bits.get(process);
        BitSet waiting = behind.get(blocker);
        return bit != null && waiting != null && waiting.get(bit);
    }
}
