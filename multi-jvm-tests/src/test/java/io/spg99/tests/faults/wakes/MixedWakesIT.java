package io.spg99.tests.faults.wakes;

import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.tests.faults.support.SmallDisk;
import io.spg99.tests.faults.wakes.WakeSteps.Step;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;

/** Nothing depends on a kept directory, or on a snapshot that was put off. */
@Slow.Faults
class MixedWakesIT {

    private static final int PASSES = Integer.getInteger("spg99.wakes.passes", Rounds.of(1, 10));

    @Test
    void whenWorkIsMixedWithWakesAndFaults_thenEachStateEqualsThatOfABranch(TestReporter reporter) throws Exception {
        SmallDisk.assumePossible();
        Random random = Seed.random();
        try (TwoComputeNodes nodes = new TwoComputeNodes()) {
            WakeScenario scenario = new WakeScenario(nodes, nodes.start(), random);
            WakeSteps steps = new WakeSteps(scenario);
            for (Step step : plan(random)) {
                for (int sleeps = random.nextInt(3); sleeps > 0; sleeps--) {
                    scenario.workAndSleep();
                }
                scenario.work();
                System.out.println("[wakes] " + step);
                steps.take(step);
                scenario.compareWithBranches(random.nextInt(3) == 0);
                reporter.publishEntry(step.name());
            }
            do {
                scenario.workAndSleep();
            } while (!scenario.work.done.equals(EnumSet.allOf(MixedWork.Kind.class)));
            scenario.compareWithBranches(true);
        }
    }

    /** Each pass takes every step once. A step asserts the kind of its wakes, and that its fault has happened. */
    private static List<Step> plan(Random random) {
        List<Step> plan = new ArrayList<>();
        for (int pass = 0; pass < PASSES; pass++) {
            plan.addAll(List.of(Step.values()));
        }
        Collections.shuffle(plan, random);
        return plan;
    }
}
