package io.spg99.tests.combined;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testing.rules.Seed;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StepChoiceTest {

    private final StepChoice choice = new StepChoice();

    @Test
    void givenAnOpening_whenStepsAreChosen_thenTheSeedDecidesTheRest() {
        List<Step> opening = List.of(Step.MASK, Step.RESTORE);

        List<Step> plan = choice.plan(1, opening, 10);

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
        Set<Step> taken = EnumSet.noneOf(Step.class);
        long seed = Seed.get();

        for (List<Step> opening : CombinedFeaturesIT.OPENINGS) {
            taken.addAll(pass(choice.plan(seed++, opening, CombinedFeaturesIT.FIXED_LENGTH)));
        }

        assertEquals(EnumSet.allOf(Step.class), taken);
    }

    private List<Step> pass(List<Step> plan) {
        for (int i = 1; i < plan.size(); i++) {
            choice.passed(plan.get(i - 1), plan.get(i));
        }
        return plan;
    }
}
