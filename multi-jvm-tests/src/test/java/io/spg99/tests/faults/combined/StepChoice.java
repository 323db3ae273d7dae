package io.spg99.tests.faults.combined;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Chooses steps, and prefers the ordered pairs of consecutive steps that have passed least often. */
final class StepChoice {

    private static final int STEPS = ScenarioStep.values().length;

    private final int[][] passed = new int[STEPS][STEPS];

    /** Returns the opening, followed by chosen steps up to the length. */
    List<ScenarioStep> plan(long seed, List<ScenarioStep> opening, int length) {
        Random random = new Random(seed);
        int[][] planned = Stream.of(passed).map(int[]::clone).toArray(int[][]::new);
        List<ScenarioStep> plan = new ArrayList<>();
        while (plan.size() < Math.max(length, opening.size())) {
            List<ScenarioStep> candidates = new ArrayList<>(List.of(ScenarioStep.values()));
            Collections.shuffle(candidates, random);
            int[] after = plan.isEmpty() ? new int[STEPS] : planned[index(plan.getLast())];
            // Among equals, a step that still lacks a successor comes first, so that the last pairs are found soon.
            ScenarioStep next = plan.size() < opening.size()
                    ? opening.get(plan.size())
                    : Collections.min(
                            candidates,
                            Comparator.<ScenarioStep>comparingInt(step -> after[index(step)])
                                    .thenComparingInt(step -> Arrays.stream(planned[index(step)])
                                            .min()
                                            .orElseThrow())
                                    // A short run should take every step before it repeats one.
                                    .thenComparingInt(step ->
                                            Arrays.stream(planned[index(step)]).sum()
                                                    + (!plan.isEmpty() && step == plan.getLast() ? 1 : 0)));
            after[index(next)]++;
            plan.add(next);
        }
        return plan;
    }

    void passed(ScenarioStep first, ScenarioStep second) {
        passed[index(first)][index(second)]++;
    }

    boolean hasCoveredAll() {
        return Stream.of(passed).flatMapToInt(Arrays::stream).allMatch(times -> times > 0);
    }

    /** Lists the covered pairs, with one line for each first step. */
    String coverage() {
        StringBuilder lines = new StringBuilder();
        int covered = 0;
        for (ScenarioStep first : ScenarioStep.values()) {
            List<ScenarioStep> seconds = Stream.of(ScenarioStep.values())
                    .filter(second -> passed[index(first)][index(second)] > 0)
                    .toList();
            covered += seconds.size();
            lines.append("%n  %s, then %s".formatted(first, seconds.size() == STEPS ? "each step" : seconds));
        }
        return "%d of %d pairs are covered:%s".formatted(covered, STEPS * STEPS, lines);
    }

    @SuppressWarnings("EnumOrdinal") // The numbers never leave this class.
    private static int index(ScenarioStep step) {
        return step.ordinal();
    }
}
