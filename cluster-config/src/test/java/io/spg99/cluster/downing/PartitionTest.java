package io.spg99.cluster.downing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** Both sides of random partitions of 3 to 50 members decide. A failure lists the sizes at which each fault occurred. */
class PartitionTest {

    private static final int MOST_MEMBERS = 50;

    /** A round takes longer with more members, so small clusters get more rounds. */
    private static final int ROUNDS_TIMES_MEMBERS = Rounds.of(200, 5000);

    private final Random random = Seed.random();

    /** For each fault, how often it occurred at each size. */
    private final Map<String, Map<Integer, Integer>> faults = new TreeMap<>();

    @Test
    void givenCrossedReports_whenAllReportsAreIn_thenExactlyOneSideSurvivesWithoutWaitingForALimit() {
        forEachSize(size -> Partition.of(size, false, random), (partition, left, right) -> {
            for (PartitionSide side : List.of(left, right)) {
                side.receiveCrossedReports(false);
                side.detectAll();
                expect(side.awaitsNobody(), "a side waits for a limit", partition);
                side.settle(false);
            }
            expect(left.survives() || right.survives(), "neither side survives", partition);
            expectAtMostOneSurvivor(partition, left, right);
            expectThatAMajoritySurvives(partition, left, right);
        });
    }

    @Test
    void givenMembersThatJoinAndLeave_whenBothSidesDecideAtAnyMoment_thenAtMostOneSurvives_andAMajorityDoes() {
        forEachSize(size -> Partition.of(size, true, random), (partition, left, right) -> {
            resolve(left, false);
            resolve(right, false);
            expectAtMostOneSurvivor(partition, left, right);
            expectThatAMajoritySurvives(partition, left, right);
        });
    }

    @Test
    void givenGossipThatIsSlowerThanEveryLimit_thenAtMostOneSideSurvives() {
        forEachSize(size -> Partition.of(size, random.nextBoolean(), random), (partition, left, right) -> {
            resolve(left, true);
            resolve(right, true);
            expectAtMostOneSurvivor(partition, left, right);
        });
    }

    private interface Round {
        void run(Partition partition, PartitionSide left, PartitionSide right);
    }

    private void forEachSize(IntFunction<Partition> partitions, Round round) {
        for (int size = 3; size <= MOST_MEMBERS; size++) {
            for (int count = 0; count < ROUNDS_TIMES_MEMBERS / size; count++) {
                Partition partition = partitions.apply(size);
                round.run(
                        partition,
                        new PartitionSide(partition, true, random),
                        new PartitionSide(partition, false, random));
            }
        }
        assertEquals(Map.of(), faults);
    }

    private static void resolve(PartitionSide side, boolean overloaded) {
        side.receiveCrossedReports(true);
        side.detect(overloaded);
        side.settle(false);
        side.settle(true);
    }

    private void expectAtMostOneSurvivor(Partition partition, PartitionSide left, PartitionSide right) {
        expect(!left.survives() || !right.survives(), "both sides survive", partition);
        for (PartitionSide side : List.of(left, right)) {
            expect(!side.survives() || side.converges(), "a side never decides", partition);
        }
    }

    private void expectThatAMajoritySurvives(Partition partition, PartitionSide left, PartitionSide right) {
        expect(!partition.hasMajority(true) || !left.hasDownedItsOwn(), "the majority loses members", partition);
        expect(!partition.hasMajority(false) || !right.hasDownedItsOwn(), "the majority loses members", partition);
    }

    private void expect(boolean holds, String fault, Partition partition) {
        if (!holds) {
            faults.computeIfAbsent(fault, first -> new TreeMap<>())
                    .merge(partition.hosts().size(), 1, Integer::sum);
        }
    }
}
