package io.spg99.storage.snapshot;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Decides which blocks of old layers one snapshot copies into its new layers. Its budget is a fixed amount plus the
 * number of blocks that the snapshot changes, up to a cap. It needs no state from earlier snapshots: a layer that was
 * copied in part is emptier than before, so the next snapshot continues with it.
 *
 * <p>The budget keeps up with the changes. Copying n blocks out of layers that are less than half in use frees more
 * than 2n blocks, which pays for the copies and for n changed blocks.
 */
final class Compaction {

    /** Small layers are merged when there are this many. */
    static final int MOST_SMALL_LAYERS = 24;

    /** How many of them are left then, so that not every snapshot has to merge some. */
    private static final int FEW_SMALL_LAYERS = MOST_SMALL_LAYERS / 2;

    private final List<Layer> layers;
    private final int[] used;
    private final SnapshotLimits limits;

    /** For each layer, how many of its blocks are still to be copied. */
    private final int[] quota;

    /**
     * Copies nothing until {@link #plan} is called.
     *
     * @param used the blocks of each layer that the new snapshot needs
     */
    Compaction(List<Layer> layers, int[] used, SnapshotLimits limits) {
        this.layers = layers;
        this.used = used;
        this.limits = limits;
        this.quota = new int[layers.size()];
    }

    /** @param changed the blocks that the snapshot writes or frees */
    void plan(long changed) {
        long budget = Math.min(limits.mostBudget(), limits.leastBudget() + changed);
        long reserved = small().size() >= MOST_SMALL_LAYERS ? limits.leastBudget() : 0;
        mergeSmall(reserved + emptySparse(budget - reserved));
    }

    /** Version 1 of the manifest cannot name another timeline's layers, so all are copied, whatever the budget. */
    void copyForeignLayers() {
        for (int i = 0; i < quota.length; i++) {
            if (layers.get(i).owner().isPresent()) {
                quota[i] = used[i];
            }
        }
    }

    /** Takes the emptiest layers first, and returns what is left of the budget. */
    private long emptySparse(long budget) {
        List<Integer> sparse = IntStream.range(0, used.length)
                .filter(i -> used[i] > 0 && used[i] * 2L < layers.get(i).blocks())
                .boxed()
                .sorted(Comparator.comparingDouble(
                        i -> used[i] / (double) layers.get(i).blocks()))
                .toList();
        long left = budget;
        for (int layer : sparse) {
            quota[layer] = (int) Math.min(left, used[layer]);
            left -= quota[layer];
        }
        return left;
    }

    private void mergeSmall(long budget) {
        List<Integer> small = small();
        if (small.size() < MOST_SMALL_LAYERS) {
            return;
        }
        long left = budget;
        for (int layer : small.subList(0, small.size() - FEW_SMALL_LAYERS)) {
            left -= used[layer] - quota[layer];
            if (left < 0) {
                return;
            }
            quota[layer] = used[layer];
        }
    }

    /** The small layers that would remain, smallest first. Another timeline's do not count: they are shared. */
    private List<Integer> small() {
        return IntStream.range(0, used.length)
                .filter(i -> quota[i] < used[i] && used[i] < limits.smallLayer())
                .filter(i -> layers.get(i).owner().isEmpty())
                .boxed()
                .sorted(Comparator.comparingInt(i -> used[i]))
                .toList();
    }

    /** Whether the file has blocks in a layer that is to be emptied. It needs no run table for that. */
    boolean concerns(SnapshotFile file) {
        return file.table()
                .map(table -> Arrays.stream(table.layers().toArray()).anyMatch(layer -> quota[layer] > 0))
                .orElseGet(() -> file.runs().stream().anyMatch(run -> run.layer() >= 0 && quota[run.layer()] > 0));
    }

    /** How many blocks at the beginning of this run are to be copied. They are charged to the budget. */
    int take(SnapshotFile.Run run) {
        if (run.layer() < 0) {
            return 0;
        }
        int count = Math.min(run.count(), quota[run.layer()]);
        quota[run.layer()] -= count;
        return count;
    }
}
