package io.spg99.tests.faults.combined;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Seed;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StepChoiceTest {

    private final StepChoice choice = new StepChoice();

    @Test
    void givenAnOpening_whenStepsAreChosen_thenTheSeedDecidesTheRest() {
        List<ScenarioStep> opening = List.of(ScenarioStep.MASK, ScenarioStep.RESTORE);

        List<ScenarioStep> plan = choice.plan(1, opening, 10);

        assertEquals(opening, plan.subList(0, 2));
        assertEquals(plan, choice.plan(1, opening, 10));
        assertNotEquals(plan, choice.plan(2, opening, 10));
    }

    @Test
    void givenTheSeedsOfALongRun_whenAllStepsPass_thenEveryPairIsCovered() {
        assertFalse(choice.hasCoveredAll());

        for (long seed = 0; seed < CombinedFeaturesIT.MOST_SEEDS; seed++) {
            pass(choice.plan(seed, List.of(), CombinedFeaturesIT.LENGTH));
        }

        assertTrue(choice.hasCoveredAll(), choice::coverage);
    }

    @Test
    void givenTheFixedSeedsOfCi_whenTheirStepsPass_thenEveryStepWasTaken() {
        Set<ScenarioStep> taken = EnumSet.noneOf(ScenarioStep.class);
        long seed = Seed.get();

        for (List<ScenarioStep> opening : CombinedFeaturesIT.OPENINGS) {
            taken.addAll(pass(choice.plan(seed++, opening, CombinedFeaturesIT.FIXED_LENGTH)));
        }

        assertEquals(EnumSet.allOf(ScenarioStep.class), taken);
    }

    private List<ScenarioStep> pass(List<ScenarioStep> plan) {
        for (int i = 1; i < plan.size(); i++) {
            choice.passed(plan.get(i - 1), plan.get(i));
        }
        return plan;
    }
}
