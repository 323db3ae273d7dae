package io.spg99.compute.balance;

import static io.spg99.compute.balance.SimulatedCluster.MIB;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.balance.SimulatedCluster.Arrival;
import io.spg99.compute.balance.SimulatedCluster.Database;
import io.spg99.compute.balance.SimulatedCluster.Machine;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.testrules.Seed;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Whole clusters under skewed and shifting loads, with stale reports and failing nodes. */
class BalanceSimulationTest {

    private static final int PER_NODE = 200;
    private static final double BUSIEST_DATABASE = 3;

    /** The cluster has settled when nothing has moved for longer than a writer that could not move stays. */
    private static final int QUIET_MINUTES = 12;

    private final Random random = Seed.random();
    private final SimulatedCluster cluster = new SimulatedCluster(random);

    /** Most databases are nearly idle, and a tenth of them make two thirds of the load. */
    private double skewedDemand() {
        return Math.exp(1.7 * random.nextGaussian());
    }

    /** Every fifth node is twice as large, every tenth has little free memory, and some have far busier databases. */
    private void addNodes(int count, double meanLoad) {
        for (int node = 0; node < count; node++) {
            Machine machine = cluster.addMachine(node % 5 == 0 ? 32 : 16, (node % 10 == 1 ? 20_000 : 40_000) * MIB);
            double heat = node % 7 == 0 ? 2.5 : 1;
            for (int number = 0; number < PER_NODE; number++) {
                Database database =
                        new Database(node + "/" + number, heat * skewedDemand(), random.nextLong(45, 145) * MIB);
                database.queues = random.nextBoolean();
                database.pinned = random.nextInt(20) == 0;
                machine.add(database);
            }
        }
        scaleTo(meanLoad);
    }

    private void scaleTo(double meanLoad) {
        List<Database> all = cluster.databases();
        for (int round = 0; round < 5; round++) {
            double factor = meanLoad / cluster.meanLoad();
            all.forEach(database -> database.demand = Math.min(BUSIEST_DATABASE, database.demand * factor));
        }
        cluster.onLoadChanged();
    }

    /** Gives a tenth of the databases the demands of others, and doubles those on a few nodes. The sum stays. */
    private void shiftLoad() {
        double mean = cluster.meanLoad();
        List<Database> all = cluster.databases();
        for (int change = 0; change < all.size() / 10; change++) {
            all.get(random.nextInt(all.size())).demand = all.get(random.nextInt(all.size())).demand;
        }
        for (int change = 0; change < 3; change++) {
            cluster.machines
                    .get(random.nextInt(cluster.machines.size()))
                    .databases
                    .forEach(database -> database.demand *= 2);
        }
        scaleTo(mean);
    }

    /** Returns the minutes until the last move. */
    private int settle() {
        int last = 0;
        for (int minute = 1; minute <= last + QUIET_MINUTES; minute++) {
            last = cluster.run(1) > 0 ? minute : last;
            assertTrue(last < 120, "the cluster does not settle");
        }
        return last;
    }

    private void settleNearTheBest(String situation) {
        double before = cluster.busiest();
        int earlier = cluster.arrivals.size();
        int minutes = settle();
        int moves = cluster.arrivals.size() - earlier;
        double ratio = cluster.busiest() / cluster.meanLoad();
        double moved = 100.0 * moves / cluster.databases().size();
        System.out.printf(
                Locale.ROOT,
                "[balance] %s: the busiest node went from %.2f to %.2f, which is %.2f times the mean of %.2f,"
                        + " by %d moves (%.1f %% of the databases) in %d minutes%n",
                situation,
                before,
                cluster.busiest(),
                ratio,
                cluster.meanLoad(),
                moves,
                moved,
                minutes);
        assertTrue(ratio <= 1.2, situation);
        assertTrue(moved <= 5, situation);
    }

    private void assertNoTargetWasOverfilled() {
        double fullest =
                cluster.arrivals.stream().mapToDouble(Arrival::load).max().orElseThrow();
        System.out.printf(Locale.ROOT, "[balance] the fullest target had a load of %.2f%n", fullest);
        assertTrue(fullest <= 1);
        assertTrue(cluster.arrivals.stream().allMatch(Arrival::hasMemory));
    }

    @Test
    void aHundredNodesSettleNearTheBestPlacement_alsoAfterShiftsAndFailures() {
        addNodes(100, 0.73);
        settleNearTheBest("a skewed load");
        assertTrue(cluster.databases().stream().allMatch(database -> database.moves <= 1));

        List<Machine> failing = cluster.machines.subList(40, 45);
        for (Machine machine : failing) {
            shiftLoad();
            cluster.run(1);
            cluster.fail(machine);
            cluster.run(1);
        }
        failing.forEach(cluster::restart);
        settleNearTheBest("shifts, and five nodes that have come back empty");

        assertTrue(failing.stream().noneMatch(machine -> machine.databases.isEmpty()), "a returned node stays empty");
        assertNoTargetWasOverfilled();
    }

    @Test
    void manyShortNodesDoNotOverfillTheOneThatIsAdded() {
        addNodes(20, 2);
        cluster.run(2);
        Machine added = cluster.addMachine(16, 40_000 * MIB);

        settle();

        assertTrue(added.load() > 0.5 && added.load() <= 1, () -> "load=" + added.load());
    }

    @Test
    void anUnequalClusterThatHoldsNobodyBackIsLeftAlone() {
        addNodes(10, 0.3);
        scaleTo(cluster.meanLoad() * CpuLoad.ROOMY / cluster.busiest() * 0.9);
        cluster.addMachine(16, 40_000 * MIB);

        assertEquals(0, cluster.run(30));
    }

    @Test
    void aDatabaseThatNeedsMoreThanAnyNodeDoesNotWander() {
        addNodes(10, 0.5);
        Database giant = new Database("giant", 100, 500 * MIB);
        giant.queues = true;
        cluster.machines.get(3).add(giant);
        settle();
        int moves = giant.moves;

        cluster.addMachine(16, 40_000 * MIB);
        cluster.run(60);

        assertTrue(moves <= 1, () -> "moves=" + moves);
        assertEquals(moves, giant.moves);
    }

    @Test
    void databasesThatEachWantAWholeNodeGetOneEach() {
        Machine first = cluster.addMachine(2, 4000 * MIB);
        for (int number = 0; number < 3; number++) {
            first.add(new Database("busy" + number, 10, 100 * MIB));
            cluster.addMachine(2, 4000 * MIB);
        }

        assertEquals(2, cluster.run(60));
        assertTrue(cluster.machines.stream().allMatch(machine -> machine.databases.size() <= 1));
    }
}
