package io.spg99.compute.pace;

import static io.spg99.compute.pace.PaceSimulation.BOUND;
import static io.spg99.compute.pace.PaceSimulation.MIB;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.pace.PaceSimulation.Seen;
import io.spg99.compute.pace.PaceSimulation.Work;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import io.spg99.testrules.Seed;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules that slow a writer: at single points, and in simulations with many speeds and kinds of WAL. */
class WritePaceTest {

    private static final Optional<SnapshotPlan> NO_PLAN = Optional.empty();

    private static final int ROUNDS = 100;
    private static final long LAG_BOUND = 512 * MIB;

    /** The seconds that each kind of work is observed. */
    private static final int PERIOD = 600;

    private final long seed = Seed.get();
    private final Random random = new Random(seed);

    @Test
    void givenAGrowingEstimate_thenTheRateFallsSmoothlyFromTheBound() {
        assertEquals(0, atSeconds(30).rateForAll());
        assertEquals(3.25 * MIB, (double) atSeconds(33).rateForAll(), 2);
        assertEquals(0.5 * MIB, (double) atSeconds(45).rateForAll(), 2);
        assertEquals(0.05 * MIB, (double) atSeconds(55).rateForAll(), 2);
        assertEquals(
                0.25 * MIB, (double) atSeconds(400).rateForAll(), 2, "a backlog after an outage takes long anyway");
    }

    @Test
    void givenCostlyWalAfterTheLastCheckpoint_thenACheckpointAndASnapshotComeBeforeAnySlowdown() {
        WritePace before = pace(new ReplayLag(new ReplayCost(0, 1.0 / MIB), 0, 11 * MIB));
        assertTrue(before.needsCheckpoint(NO_PLAN));
        assertFalse(before.needsSnapshot(NO_PLAN));
        assertEquals(0, before.rateForLarge());

        assertFalse(atSeconds(11).needsCheckpoint(NO_PLAN));
        assertTrue(atSeconds(11).needsSnapshot(NO_PLAN));
        assertFalse(atSeconds(9).needsSnapshot(NO_PLAN));
    }

    @Test
    void givenARunningSnapshot_thenOnlyASlowedWriterAsksForOne() {
        Optional<SnapshotPlan> running = Optional.of(new SnapshotPlan(8 * MIB, false, true));
        assertFalse(atSeconds(29).needsSnapshot(running));
        assertTrue(atSeconds(31).needsSnapshot(running));
    }

    @Test
    void givenAPlan_thenOnlyTheWalThatEndsItsGapGetsACheckpoint() {
        Optional<SnapshotPlan> idle = Optional.of(new SnapshotPlan(100 * MIB, true, false));
        assertFalse(cheap(0, 99).needsCheckpoint(idle));
        assertTrue(cheap(0, 100).needsCheckpoint(idle));
        assertTrue(cheap(99, 1).needsCheckpoint(idle), "an earlier checkpoint does not end the gap");
        assertFalse(cheap(100, 150).needsCheckpoint(idle), "the Pageserver has a checkpoint to use");
        assertFalse(cheap(0, 150).needsCheckpoint(Optional.of(new SnapshotPlan(100 * MIB, true, true))));
        assertFalse(cheap(0, 3).needsCheckpoint(Optional.of(new SnapshotPlan(1024, false, false))));
    }

    @Test
    void givenACostlyGap_thenPostgresMakesNoCheckpointWithinIt() {
        assertEquals(24, WritePace.maxWalSizeFor(24, 24, Optional.empty()));
        assertEquals(24, WritePace.maxWalSizeFor(24, 24, Optional.of(new SnapshotPlan(20 * MIB, true, false))));
        assertEquals(24, WritePace.maxWalSizeFor(24, 24, Optional.of(new SnapshotPlan(900 * MIB, false, false))));
        assertEquals(256, WritePace.maxWalSizeFor(24, 24, Optional.of(new SnapshotPlan(100 * MIB, true, false))));
        assertEquals(512, WritePace.maxWalSizeFor(24, 24, Optional.of(new SnapshotPlan(256 * MIB, true, true))));
        assertEquals(512, WritePace.maxWalSizeFor(24, 512, Optional.of(new SnapshotPlan(8 * MIB, true, false))));
        assertEquals(24, WritePace.maxWalSizeFor(24, 512, Optional.of(new SnapshotPlan(8 * MIB, false, false))));
    }

    private static WritePace cheap(long beforeMib, long afterMib) {
        return pace(new ReplayLag(ReplayCost.ASSUMED, beforeMib * MIB, afterMib * MIB));
    }

    @Test
    void givenNoPlan_thenFourMegabytesGetACheckpointHoweverCheapTheySeem() {
        assertTrue(pace(new ReplayLag(ReplayCost.ASSUMED, 0, 4 * MIB)).needsCheckpoint(NO_PLAN));
        assertFalse(pace(new ReplayLag(ReplayCost.ASSUMED, 0, 3 * MIB)).needsCheckpoint(NO_PLAN));
    }

    /** A tenth of a CPU replays half a MiB of scattered updates in a second, and small transactions write up to two. */
    @Test
    void givenASlowPageserverThatHasMeasuredNothing_thenTheEstimateStaysBelowTwiceTheBound() {
        for (int round = 0; round < ROUNDS; round++) {
            Work work = new Work(between(1, 2) * MIB, between(0.45, 0.9) * MIB, false);

            Seen seen = simulation(LAG_BOUND).run(work, PERIOD);

            assertTrue(seen.estimate() < 2 * BOUND && seen.slowedPart() > 0, describe(round, work, seen));
        }
    }

    @Test
    void givenALargeProfile_whenScatteredUpdatesFollowALoad_thenTheEstimateNoticesThemBeforeItsOwnCheckpoint() {
        PaceSimulation simulation = new PaceSimulation(random, 0.5, 128 * MIB, LAG_BOUND);
        simulation.run(new Work(50 * MIB, 100 * MIB, true), PERIOD);

        Seen seen = simulation.run(new Work(MIB, MIB, false), PERIOD);

        assertTrue(seen.recovery() < 2 * BOUND, seen::toString);
    }

    @Test
    void givenCheapWalBeyondTheLagBound_thenOnlyLargeTransactionsAreSlowed() {
        // With its pause, the Pageserver takes 4 s for the bound.
        ReplayCost cost = new ReplayCost(0, 1.0 / (256 * MIB));
        assertEquals(0, pace(new ReplayLag(cost, LAG_BOUND, LAG_BOUND)).rateForLarge());
        assertEquals(384 * MIB, pace(new ReplayLag(cost, LAG_BOUND * 5 / 4, 0)).rateForLarge());
        assertEquals(128 * MIB, pace(new ReplayLag(cost, LAG_BOUND * 3 / 2, 0)).rateForLarge());
        assertEquals(32 * MIB, pace(new ReplayLag(cost, LAG_BOUND * 4, 0)).rateForLarge());
        assertEquals(0, pace(new ReplayLag(cost, LAG_BOUND * 4, 0)).rateForAll());
    }

    @Test
    void givenBoundsOfZero_thenNothingIsSlowedOrAskedFor() {
        WritePace pace = WritePace.of(Duration.ZERO, 0).after(new ReplayLag(ReplayCost.ASSUMED, 1L << 40, 1L << 40));

        assertEquals(0, pace.rateForLarge());
        assertFalse(pace.needsCheckpoint(NO_PLAN) || pace.needsSnapshot(NO_PLAN));
    }

    @Test
    void givenAFixedCostBeyondTheBound_thenLittleWalIsNotSlowed() {
        ReplayLag lag = new ReplayLag(new ReplayCost(5, 1.0 / MIB), 1000, 1000);

        assertEquals(0, WritePace.of(Duration.ofSeconds(2), 0).after(lag).rateForAll());
    }

    @Test
    void givenARepeatedSnapshot_thenItIsNoProgress() {
        Instant now = Instant.ofEpochSecond(1_800_000_000);
        Instant later = now.plusSeconds(60);
        Lsn end = new Lsn(MIB);
        SnapshotProgress started = SnapshotProgress.NONE.after(now, end, Optional.empty());
        assertFalse(started.isAdvancing(now));
        assertFalse(started.after(later, end, Optional.empty()).isAdvancing(later));

        SnapshotProgress current = started.after(now, end, Optional.of(ReplayCost.ASSUMED));
        assertTrue(current.isAdvancing(now));
        assertFalse(current.after(later, end, Optional.empty()).isAdvancing(later));
    }

    @Test
    void givenAnyChangesOfWorkAndSpeed_thenARecoverySettlesBelowTwiceTheBoundAndThePageserverStaysBusy() {
        for (int round = 0; round < ROUNDS; round++) {
            PaceSimulation simulation = simulation(0);
            for (int change = 0; change < 4; change++) {
                Work work = work(0.1, 20);
                settle(simulation, work);

                Seen seen = simulation.run(work, PERIOD);

                String what = describe(round, work, seen);
                assertTrue(seen.estimate() < 2 * BOUND && seen.recovery() < 2 * BOUND, what);
                assertTrue(seen.written() >= 0.6 * Math.min(work.wanted(), work.speed()), what);
                assertTrue(work.wanted() > 0.4 * work.speed() || seen.slowedPart() == 0, what);
                assertTrue(seen.largestRate() <= 4 * work.speed(), "no bursts: " + what);
            }
        }
    }

    @Test
    void givenMeasuredScatteredWal_whenTheClientsSuddenlyWriteMuchMore_thenTheEstimateNeverReachesTwiceTheBound() {
        for (int round = 0; round < ROUNDS; round++) {
            PaceSimulation simulation = simulation(0);
            double speed = between(0.1, 4) * MIB;
            Work calm = new Work(speed * between(0.2, 0.4), speed, false);
            settle(simulation, calm);
            Work busy = new Work(speed * between(2, 15), speed, random.nextBoolean());

            Seen seen = simulation.run(busy, PERIOD);

            assertTrue(seen.estimate() < 2 * BOUND && seen.slowedPart() > 0.5, describe(round, busy, seen));
        }
    }

    @Test
    void givenSlowedClients_whenThePageserverFreezes_thenTheyAreReleasedUntilItGoesOn() {
        for (int round = 0; round < ROUNDS; round++) {
            PaceSimulation simulation = simulation(LAG_BOUND);
            Work work = work(2, 5);
            settle(simulation, work);

            simulation.setFrozen(true);
            simulation.run(work, 6);
            Seen frozen = simulation.run(work, 100);
            assertTrue(frozen.slowedPart() == 0 && frozen.estimate() > 2 * BOUND, describe(round, work, frozen));

            simulation.setFrozen(false);
            settle(simulation, work);
            Seen thawed = simulation.run(work, PERIOD);
            assertTrue(thawed.estimate() < 2 * BOUND, describe(round, work, thawed));
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {20, 50, 100})
    void givenAnEndlessLoad_thenTheLagBoundHoldsItsWal(long speed) {
        PaceSimulation simulation = new PaceSimulation(random, 0.5, 16 * MIB, LAG_BOUND);
        Work load = new Work(200.0 * MIB, (double) speed * MIB, true);
        simulation.run(load, PERIOD);

        Seen seen = simulation.run(load, 3600);

        assertTrue(seen.lag() <= 2 * LAG_BOUND && seen.written() >= 0.6 * load.speed(), seen::toString);
    }

    /** Runs until the WAL from before the Pageserver had measured this work is in a snapshot. */
    private static void settle(PaceSimulation simulation, Work work) {
        for (int period = 0; period < 100 && simulation.run(work, PERIOD).recovery() >= 2 * BOUND; period++) {}
    }

    private PaceSimulation simulation(long lagBound) {
        return new PaceSimulation(random, between(0.2, 4), (long) (between(4, 64) * MIB), lagBound);
    }

    /** From scattered updates on a tenth of a CPU to a load. The arguments are multiples of the Pageserver's speed. */
    private Work work(double leastWanted, double mostWanted) {
        double speed = between(0.1, 100) * MIB;
        return new Work(speed * between(leastWanted, mostWanted), speed, random.nextBoolean());
    }

    private double between(double least, double most) {
        return Math.exp(random.nextDouble(Math.log(least), Math.log(most)));
    }

    private String describe(int round, Work work, Seen seen) {
        return "seed=" + seed + " round=" + round + " " + work + " " + seen;
    }

    /** The Pageserver replays one MiB in a second. */
    private static WritePace atSeconds(long seconds) {
        return pace(new ReplayLag(new ReplayCost(0, 1.0 / MIB), seconds * MIB, 0));
    }

    private static WritePace pace(ReplayLag lag) {
        return WritePace.of(Duration.ofSeconds((long) BOUND), LAG_BOUND).after(lag);
    }
}
