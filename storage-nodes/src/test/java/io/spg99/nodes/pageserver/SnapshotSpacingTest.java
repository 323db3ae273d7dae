package io.spg99.nodes.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.snapshot.Layer;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SnapshotSpacingTest {

    private static final long MB = 1 << 20;
    private static final SnapshotSpacing SPACING = new SnapshotSpacing(8 * MB, 64 * MB);

    /** Blocks of 3,400 bytes each. */
    private static final List<Layer> LAYERS = List.of(new Layer("000000000001-0000000000000001", 1000, 3_400_000));

    private static SnapshotCost cost(long wal, long uploaded, long extent) {
        return new SnapshotCost(wal * MB, uploaded * MB, extent * MB);
    }

    @Test
    void givenTheCostOfASnapshot_thenTheGapIsAQuarterOfItWithinTheLimits() {
        assertEquals(8 * MB, SPACING.gap(cost(8, 30, 500)));
        assertEquals(40 * MB, SPACING.gap(cost(8, 160, 500)));
        assertEquals(40 * MB, SPACING.gap(cost(42, 160, 500)), "the same work keeps its gap");
        assertEquals(64 * MB, SPACING.gap(cost(8, 800, 1024)));
    }

    @Test
    void givenABulkLoadOrUpdatesAllOverALargeTable_thenTheGapStaysShort() {
        assertEquals(8 * MB, SPACING.gap(cost(500, 300, 1)));
        assertEquals(8 * MB, SPACING.gap(cost(8, 200, 1025)));
        assertEquals(0, SPACING.shortfall(cost(8, 200, 1025)));
    }

    @Test
    void givenAnEstimate_thenASnapshotWaitsOnlyIfMuchWalIsMissing() {
        assertEquals(32 * MB, SPACING.shortfall(cost(8, 160, 500)));
        assertEquals(0, SPACING.shortfall(cost(36, 160, 500)));
        assertEquals(0, SPACING.shortfall(cost(64, 800, 1000)));
        assertEquals(0, SPACING.shortfall(cost(1, 30, 500)), "the checkpoint is early, but the snapshot is small");
    }

    @Test
    void givenAMaximumThatIsNotAboveTheMinimum_thenTheCostDoesNotCount() {
        for (long most : new long[] {0, 8 * MB}) {
            SnapshotSpacing fixed = new SnapshotSpacing(8 * MB, most);
            assertEquals(8 * MB, fixed.gap(cost(8, 160, 500)));
            assertEquals(0, fixed.shortfall(cost(8, 160, 500)));
        }
    }

    @Test
    void givenChangedBlocks_thenTheEstimateHasTheirStoredSizeAndTheirExtent() {
        BitSet file = new BitSet();
        file.set(100);
        file.set(109);
        assertEquals(
                new SnapshotCost(7, 4 * 3400, 20 * 8192),
                SnapshotCost.estimate(7, List.of(file, new BitSet(), file), LAYERS));
        assertEquals(0, SnapshotCost.estimate(7, List.of(file), List.of()).uploaded());
    }

    @Test
    void givenRandomUpdatesOfATableOf558Megabytes_thenNoSnapshotUploadsMuchMoreThanFourTimesItsWal() {
        Random random = new Random(1);
        long due = SPACING.least();
        for (int snapshot = 0; snapshot < 3; snapshot++) {
            BitSet changed = new BitSet();
            long wal = 0;
            SnapshotCost cost;
            do {
                for (; wal < due; wal += 137) {
                    changed.set(random.nextInt(71_400));
                }
                cost = SnapshotCost.estimate(wal, List.of(changed), LAYERS);
                due = wal + SPACING.shortfall(cost);
            } while (due > wal);
            assertTrue(cost.uploaded() < 4.3 * wal && wal <= 64 * MB, cost.toString());
            due = SPACING.gap(cost);
        }
    }
}
