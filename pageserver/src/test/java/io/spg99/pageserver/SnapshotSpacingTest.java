package io.spg99.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.redo.SnapshotCost;
import io.spg99.storage.pageserver.ReplayCost;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SnapshotSpacingTest {

    private static final long MB = 1 << 20;
    private static final SnapshotSpacing SPACING = new SnapshotSpacing(8 * MB, 256 * MB);
    private static final ReplayCost FAST = new ReplayCost(0.5, 1.0 / (64 * MB));

    private static SnapshotCost cost(long wal, long uploaded, long extent) {
        return new SnapshotCost(wal * MB, uploaded * MB, extent * MB);
    }

    @Test
    void givenTheCostOfASnapshot_thenTheGapIsTwiceThatWithinTheLimits() {
        assertEquals(8 * MB, SPACING.gap(cost(8, 3, 500), FAST));
        assertEquals(80 * MB, SPACING.gap(cost(8, 40, 500), FAST));
        assertEquals(80 * MB, SPACING.gap(cost(82, 40, 500), FAST), "the same work keeps its gap");
        assertEquals(256 * MB, SPACING.gap(cost(8, 800, 1024), FAST));
    }

    @Test
    void givenWalThatIsSlowToReplay_thenTheGapTakesAtMostEightSeconds() {
        assertEquals(32 * MB, SPACING.gap(cost(8, 200, 500), new ReplayCost(0.5, 1.0 / (4 * MB))));
        assertEquals(8 * MB, SPACING.gap(cost(8, 200, 500), new ReplayCost(0.5, 2.0 / MB)));
    }

    @Test
    void givenABulkLoadOrUpdatesAllOverALargeTable_thenTheGapStaysShort() {
        BitSet lastBlock = new BitSet();
        lastBlock.set(70_000);
        assertEquals(8 * MB, SPACING.gap(SnapshotCost.of(500 * MB, List.of(lastBlock), 300 * MB), FAST));
        assertEquals(8 * MB, SPACING.gap(cost(8, 200, 1025), FAST));
    }

    @Test
    void givenAMaximumThatIsNotAboveTheMinimum_thenTheCostDoesNotCount() {
        for (long most : new long[] {0, 8 * MB}) {
            assertEquals(8 * MB, new SnapshotSpacing(8 * MB, most).gap(cost(8, 160, 500), FAST));
        }
    }

    @Test
    void givenChangedBlocks_thenTheCostHasTheirStoredSizeAndTheirExtent() {
        BitSet file = new BitSet();
        file.set(100);
        file.set(109);
        assertEquals(
                new SnapshotCost(7, 4 * 3400, 20 * 8192),
                SnapshotCost.of(7, List.of(file, new BitSet(), file), 4 * 3400));
    }

    @Test
    void givenRandomUpdatesOfATableOf100Megabytes_thenSoonNoSnapshotUploadsMuchMoreThanHalfItsWal() {
        Random random = new Random(1);
        long gap = SPACING.least();
        for (int snapshot = 0; snapshot < 4; snapshot++) {
            BitSet changed = new BitSet();
            random.ints(gap / 400, 0, 12_800).forEach(changed::set);
            SnapshotCost cost = SnapshotCost.of(gap, List.of(changed), 3400L * changed.cardinality());
            assertTrue(snapshot < 2 || cost.uploaded() < 0.51 * gap, cost.toString());
            gap = SPACING.gap(cost, FAST);
        }
    }
}
