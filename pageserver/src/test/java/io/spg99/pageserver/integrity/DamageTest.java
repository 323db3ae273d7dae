package io.spg99.pageserver.integrity;

import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * A seed combines damage in a bucket and in its copy with writes, branches, collections, repairs, passes and recoveries.
 * Real servers read the database and a branch after each step.
 */
@Slow.Storage
class DamageTest {

    private static final int STEPS = Integer.getInteger("spg99.damage.steps", Rounds.of(16, 40));
    private static final int SEEDS = Rounds.of(2, 5);

    @TestFactory
    @Ci
    Stream<DynamicTest> eachReadEqualsTheModelOrFails_andNoRepairOrPassLosesWhatCouldBeRead() {
        return seeds(SEEDS, false);
    }

    @TestFactory
    Stream<DynamicTest> givenEncryptedBuckets_thenTheSameHolds() {
        return seeds(Rounds.of(1, SEEDS), true);
    }

    private static Stream<DynamicTest> seeds(int count, boolean encrypted) {
        long first = Seed.get();
        Instant until = Instant.now().plus(Duration.ofMinutes(Long.getLong("spg99.damage.minutes", 0)));
        return Stream.iterate(
                        first, seed -> seed < first + count || Instant.now().isBefore(until), seed -> seed + 1)
                .map(seed -> DynamicTest.dynamicTest("seed " + seed, () -> run(seed, encrypted)));
    }

    private static void run(long seed, boolean encrypted) throws Exception {
        // The first numbers of generators with similar seeds are similar.
        try (DamageRun run = new DamageRun(new SplittableRandom(seed).nextLong(), Rounds.of(1, 4), encrypted)) {
            for (int step = 1; step <= STEPS; step++) {
                String place = "seed %d, step %d".formatted(seed, step);
                try {
                    run.next(line -> System.out.println("[damage] " + place + ": " + line));
                } catch (AssertionError | IOException | RuntimeException e) {
                    throw new AssertionError(place + ": " + e.getMessage(), e);
                }
            }
        }
    }
}
