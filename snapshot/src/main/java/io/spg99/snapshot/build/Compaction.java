package io.spg99.snapshot.build;

import io.spg99.snapshot.FileRuns;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PatchFiles;
import io.spg99.snapshot.SnapshotFile;
import java.util.Arrays;
import java.util.BitSet;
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
 *
 * <p>In a large database, every layer has a few blocks of every file, and no layer is small or half empty. A scan needs
 * requests for each of them. So the layers of each file have a limit too, with a second budget of the same size.
 */
final class Compaction {

    /** Small layers are merged when there are this many. */
    static final int MOST_SMALL_LAYERS = 24;

    /** The number of small layers that a merge leaves, so that not every snapshot has to merge some. */
    private static final int FEW_SMALL_LAYERS = MOST_SMALL_LAYERS / 2;

    /** Patches take little space, so their layers may become this much emptier and smaller before they are copied. */
    private static final int SPARSER_PATCHES = 2;

    private static final int SMALLER_PATCHES = 4;

    /** A file may have one layer for so many blocks, within the two limits below. */
    private static final int BLOCKS_FOR_A_LAYER = 256;

    private static final int LAYERS_OF_A_SMALL_FILE = 32;
    private static final int LAYERS_OF_A_LARGE_FILE = 256;

    /** A file at its limit loses this many layers at once, so that a block is seldom copied twice. */
    private static final int MERGED_OF_A_FILE = 16;

    private final List<Layer> layers;
    private final BitSet ofPatches = new BitSet();
    private final int[] used;
    private final SnapshotLimits limits;

    /** For each layer, how many of its blocks are still to be copied. */
    private final int[] quota;

    /** The layers out of which all blocks of the current file are copied. */
    private final BitSet merged = new BitSet();

    private long budgetOfFiles;

    /**
     * Copies nothing until {@link #plan} is called.
     *
     * @param used the blocks of each layer that the new snapshot needs
     */
    Compaction(Manifest before, int[] used, SnapshotLimits limits) {
        this.layers = before.layers();
        this.used = used;
        this.limits = limits;
        this.quota = new int[layers.size()];
        before.files().stream()
                .filter(PatchFiles::isOne)
                .flatMapToInt(Compaction::layersOf)
                .forEach(ofPatches::set);
    }

    /** Returns the numbers of the layers that have blocks of a file. It needs no run table for that. */
    static IntStream layersOf(SnapshotFile file) {
        return file.table()
                .map(table -> Arrays.stream(table.layers().toArray()))
                .orElseGet(() -> file.runs().stream()
                        .mapToInt(SnapshotFile.Run::layer)
                        .filter(layer -> layer >= 0)
                        .distinct());
    }

    /** Returns the number of layers at which those of a file with so many blocks are merged. */
    static int mostLayers(int blocks) {
        return Math.clamp(blocks / BLOCKS_FOR_A_LAYER, LAYERS_OF_A_SMALL_FILE, LAYERS_OF_A_LARGE_FILE);
    }

    /** @param changed the blocks that the snapshot writes or frees */
    void plan(long changed) {
        long budget = Math.min(limits.mostBudget(), limits.leastBudget() + changed);
        long reserved = small().size() >= MOST_SMALL_LAYERS ? limits.leastBudget() : 0;
        mergeSmall(reserved + emptySparse(budget - reserved));
        budgetOfFiles = budget;
    }

    /** Takes the emptiest layers first, and returns what is left of the budget. */
    private long emptySparse(long budget) {
        List<Integer> sparse = IntStream.range(0, used.length)
                .filter(i -> used[i] > 0
                        && used[i] * 2L * (ofPatches.get(i) ? SPARSER_PATCHES : 1)
                                < layers.get(i).blocks())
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
                .filter(i -> quota[i] < used[i])
                .filter(i -> used[i] < limits.smallLayer() / (ofPatches.get(i) ? SMALLER_PATCHES : 1))
                .filter(i -> layers.get(i).owner().isEmpty())
                .boxed()
                .sorted(Comparator.comparingInt(i -> used[i]))
                .toList();
    }

    /** Whether the file has blocks in a layer that is to be emptied. */
    boolean concerns(SnapshotFile file) {
        return layersOf(file).anyMatch(layer -> quota[layer] > 0);
    }

    /**
     * Must precede {@link #take} for each file. If the file is at its limit of layers, it chooses those that have the
     * fewest of its blocks.
     */
    void begin(SnapshotFile file, FileRuns runs) {
        merged.clear();
        int most = mostLayers(file.blocks());
        if (budgetOfFiles == 0 || file.runCount() < most || layersOf(file).count() < most) {
            return;
        }
        int[] blocks = new int[layers.size()];
        for (SnapshotFile.Run run : runs.all()) {
            if (run.layer() >= 0) {
                blocks[run.layer()] += run.count();
            }
        }
        List<Integer> fewestFirst = layersOf(file)
                .boxed()
                .sorted(Comparator.comparingInt(layer -> blocks[layer]))
                .toList();
        for (int layer : fewestFirst.subList(0, fewestFirst.size() - most + MERGED_OF_A_FILE)) {
            if (blocks[layer] > budgetOfFiles) {
                budgetOfFiles = 0;
                return;
            }
            budgetOfFiles -= blocks[layer];
            merged.set(layer);
        }
    }

    /** How many blocks at the beginning of this run are to be copied. They are charged to the budget. */
    int take(SnapshotFile.Run run) {
        if (run.layer() < 0) {
            return 0;
        }
        int count = Math.min(run.count(), quota[run.layer()]);
        quota[run.layer()] -= count;
        return merged.get(run.layer()) ? run.count() : count;
    }
}
