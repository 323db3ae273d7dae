package io.spg99.storage.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ReplayCostTest {

    private static final long MIB = 1 << 20;

    private static final ReplayCost LOAD = new ReplayCost(0.5, 0.01 / MIB);
    private static final ReplayCost SCATTERED = new ReplayCost(0.5, 1.0 / MIB);

    @Test
    void givenSlowSmallSnapshots_thenAQuietDatabaseDoesNotLookSlow() {
        ReplayCost cost = LOAD.after(200, Duration.ofSeconds(2)).after(20_000, Duration.ofMinutes(1));

        assertEquals(LOAD.secondsPerByte(), cost.secondsPerByte());
        assertEquals(Duration.ofSeconds(6), cost.of(100 * MIB));
    }

    @Test
    void givenALoad_whenOneScatteredSnapshotFollows_thenItsCostCountsAtOnce() {
        ReplayCost first = LOAD.after(8 * MIB, Duration.ofMillis(8500));

        assertEquals(SCATTERED, first.cautious());
        assertEquals(SCATTERED.of(8 * MIB), first.of(8 * MIB));
        assertEquals(SCATTERED, first.after(8 * MIB, Duration.ofMillis(8500)));
    }

    @Test
    void givenScatteredWal_whenALoadFollows_thenTheCostFallsWithinAFewSnapshots() {
        ReplayCost cost = SCATTERED.after(100 * MIB, Duration.ofMillis(1500));
        assertEquals(Duration.ofMillis(10_500), cost.of(100 * MIB));

        for (int snapshot = 0; snapshot < 3; snapshot++) {
            cost = cost.after(100 * MIB, Duration.ofMillis(1500));
        }
        assertTrue(cost.of(100 * MIB).toMillis() < 2000, cost::toString);
    }

    @Test
    void givenAHighCost_whenASmallSnapshotIsFasterThanThat_thenTheCostFalls() {
        ReplayCost cost = new ReplayCost(4, 100.0 / MIB).after(MIB / 2, Duration.ofSeconds(1));

        assertEquals(Duration.ofSeconds(2), cost.of(MIB));
    }

    @Test
    void givenAnOutdatedCost_thenAWriterIsSlowedEarlierOnlyIfItIsHigh_andTheEstimateStays() {
        assertEquals(SCATTERED.of(8 * MIB), SCATTERED.outdated().of(8 * MIB));
        assertEquals(5 * SCATTERED.secondsPerByte(), SCATTERED.outdated().cautiousPerByte(), 1e-12);
        assertEquals(ReplayCost.ASSUMED, ReplayCost.ASSUMED.outdated());
    }

    @Test
    void givenAnUnfinishedSnapshot_thenItCountsOnlyOnceItIsLate() {
        assertEquals(SCATTERED, SCATTERED.during(8 * MIB, Duration.ofSeconds(8)));
        ReplayCost late = LOAD.during(8 * MIB, Duration.ofMillis(8500));
        assertEquals(8500, (double) late.of(8 * MIB).toMillis(), 1);
        assertEquals(5 * SCATTERED.secondsPerByte(), late.cautiousPerByte(), 1e-12);
        assertEquals(LOAD, LOAD.during(1000, Duration.ofSeconds(60)));
    }
}
