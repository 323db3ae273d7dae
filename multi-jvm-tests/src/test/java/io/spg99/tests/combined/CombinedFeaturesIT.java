package io.spg99.tests.combined;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.spg99.testing.rules.LongRunning;
import io.spg99.testing.rules.Rounds;
import io.spg99.testing.rules.Seed;
import io.spg99.testing.rules.Slow;
import io.spg99.tests.FirstColumn;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** Runs one {@link Scenario} for each seed, all on one platform. docs/internals/testing.md explains the system properties. */
@Slow.Faults
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CombinedFeaturesIT {

    private static final String MINUTES = "spg99.combined.minutes";
    private static final String STEPS = "spg99.combined.steps";
    private static final String ENCRYPTED = "spg99.combined.encrypted";

    /** The fixed seeds begin with combinations that have failed before, and with what happens to a job. */
    static final List<List<Step>> OPENINGS = List.of(
            List.of(
                    Step.SCHEDULE_JOB,
                    Step.CREATE_AND_DROP,
                    Step.IMPORT,
                    Step.MASK,
                    Step.RESTORE_TABLE,
                    Step.RESTORE,
                    Step.SCHEDULE_JOB,
                    Step.RESTORE),
            List.of(
                    Step.SHARE_ROLE,
                    Step.PRELOAD,
                    Step.SCHEDULE_JOB,
                    Step.CONSUME_SLOT,
                    Step.CHANGE_BUILD,
                    Step.UPGRADE));

    static final int FIXED_LENGTH = 16;
    static final int LENGTH = 25;

    /** Twice as many seeds as all pairs need. More would only repeat a step that always fails. */
    static final int MOST_SEEDS = 2 * Step.values().length * Step.values().length / (LENGTH - 1);

    private final StepChoice choice = new StepChoice();
    private TwoGroups platform;
    private LogRule log;

    @BeforeAll
    void start() throws IOException, InterruptedException {
        startPlatform(Boolean.getBoolean(ENCRYPTED));
    }

    private void startPlatform(boolean encrypted) throws IOException, InterruptedException {
        platform = new TwoGroups(encrypted);
        platform.start();
        log = new LogRule(platform.logs());
    }

    @AfterAll
    void stop() throws IOException {
        System.out.println("[combined] " + choice.coverage());
        if (platform != null) {
            platform.close();
        }
    }

    /** Each seed is a test of its own, so that the hang detector sees the progress of a long run. */
    @TestFactory
    @Order(1)
    Stream<DynamicTest> whenStepsAreCombined_thenEveryRuleHoldsAfterEachOfThem() {
        long first = Seed.get();
        if (System.getProperty(STEPS) != null) {
            return Stream.of(test(
                    first,
                    Stream.of(System.getProperty(STEPS).split(","))
                            .map(Step::valueOf)
                            .toList(),
                    0));
        }
        if (Long.getLong(MINUTES) != null) {
            Instant end = Instant.now().plus(Duration.ofMinutes(Long.getLong(MINUTES)));
            return Stream.iterate(first, seed -> Instant.now().isBefore(end), seed -> seed + 1)
                    .map(seed -> test(seed, List.of(), LENGTH));
        }
        Stream<DynamicTest> fixed = fixedSeeds();
        return Rounds.all() ? Stream.concat(fixed, untilAllPairsAreCovered(first + OPENINGS.size())) : fixed;
    }

    @Test
    @Order(2)
    void givenACutLineage_thenASlotAReplicaAndTheEarlierMomentsHaveTheRightRows() throws Exception {
        try (Tenant tenant = new Tenant(platform.dev(), "aged")) {
            Scenario scenario = new Scenario(tenant, Seed.get());
            Model database = scenario.root;
            scenario.take(Step.CONSUME_SLOT);
            String lsn = FirstColumn.text(tenant.session(database), "SELECT pg_current_wal_lsn()");
            List<Model.Moment> moments = Stream.of(lsn, scenario.createRestorePoint(database))
                    .map(at -> new Model.Moment(at, database.contents.copy()))
                    .toList();

            ServerSteps.wakeUntilCut(scenario, database, platform.objects());

            SlotSteps.readAll(tenant, database);
            scenario.take(Step.READ_REPLICA);
            for (Model.Moment moment : moments) {
                TimelineSteps.restore(scenario, database, moment);
                Rules.check(tenant, database);
                SqlSteps.write(scenario, database);
            }
        }
        assertEquals(List.of(), log.unexpected());
    }

    @Test
    @Order(3)
    void givenAJobAndALibrary_whenThePlatformIsRecovered_thenTheJobRunsOnlyWhenTurnedOn() throws Exception {
        try (Tenant tenant = new Tenant(platform.dev(), "recovered")) {
            Scenario scenario = new Scenario(tenant, Seed.get());
            if (scenario.root.group != 1) {
                scenario.take(Step.MOVE);
            }
            ServerSteps.wakeUntilCut(scenario, scenario.root, platform.objects());
            scenario.take(Step.PRELOAD);
            scenario.take(Step.SCHEDULE_JOB);
            CopySteps.recover(scenario, platform);
            scenario.take(Step.SCALE);
            scenario.take(Step.SCHEDULE_JOB);
        }
    }

    /** It replaces the platform, so it comes last. */
    @TestFactory
    @LongRunning
    @Order(4)
    Stream<DynamicTest> givenAnEncryptedBucket_thenTheSameHolds() throws Exception {
        platform.close();
        startPlatform(true);
        return Stream.concat(
                fixedSeeds(),
                Stream.of(
                        dynamicTest(
                                "a cut lineage",
                                this::givenACutLineage_thenASlotAReplicaAndTheEarlierMomentsHaveTheRightRows),
                        dynamicTest(
                                "a recovery",
                                this::givenAJobAndALibrary_whenThePlatformIsRecovered_thenTheJobRunsOnlyWhenTurnedOn)));
    }

    private Stream<DynamicTest> fixedSeeds() {
        return IntStream.range(0, OPENINGS.size()).mapToObj(n -> test(Seed.get() + n, OPENINGS.get(n), FIXED_LENGTH));
    }

    private Stream<DynamicTest> untilAllPairsAreCovered(long first) {
        return Stream.concat(
                Stream.iterate(first, seed -> seed < first + MOST_SEEDS && !choice.hasCoveredAll(), seed -> seed + 1)
                        .map(seed -> test(seed, List.of(), LENGTH)),
                Stream.of(dynamicTest("all pairs", () -> assertTrue(choice.hasCoveredAll(), choice::coverage))));
    }

    private DynamicTest test(long seed, List<Step> opening, int length) {
        return dynamicTest("seed " + seed, () -> run(seed, choice.plan(seed, opening, length)));
    }

    private void run(long seed, List<Step> plan) throws IOException {
        List<Step> taken = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        try (Tenant tenant = new Tenant(platform.dev(), "seed_" + Long.toUnsignedString(seed))) {
            Scenario scenario = new Scenario(tenant, seed);
            for (Step step : plan) {
                taken.add(step);
                long begin = System.nanoTime();
                String details = scenario.take(step);
                System.out.printf(
                        "[combined] seed %d, step %d, %d ms: %s %s%n",
                        seed,
                        taken.size(),
                        Duration.ofNanos(System.nanoTime() - begin).toMillis(),
                        step,
                        details);
                log.unexpected().forEach(line -> warnings.add("by step " + taken.size() + ": " + line));
                if (taken.size() > 1) {
                    choice.passed(taken.get(taken.size() - 2), step);
                }
            }
            scenario.finish();
        } catch (SQLException | RuntimeException | AssertionError e) {
            throw new AssertionError(repetition(seed, taken) + "\n" + String.join("\n", log.unexpected()), e);
        }
        warnings.addAll(log.unexpected());
        assertEquals("", String.join("\n", warnings), "The log has unexpected warnings. " + repetition(seed, taken));
    }

    private static String repetition(long seed, List<Step> steps) {
        return "Repeat this with -Dspg99.seed=%d -D%s=%s"
                .formatted(seed, STEPS, steps.stream().map(Step::name).collect(Collectors.joining(",")));
    }
}
