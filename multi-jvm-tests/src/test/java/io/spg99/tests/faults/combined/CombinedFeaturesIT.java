package io.spg99.tests.faults.combined;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.FirstColumn;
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
    static final List<List<ScenarioStep>> OPENINGS = List.of(
            List.of(
                    ScenarioStep.SCHEDULE_JOB,
                    ScenarioStep.CREATE_AND_DROP,
                    ScenarioStep.IMPORT,
                    ScenarioStep.MASK,
                    ScenarioStep.RESTORE_TABLE,
                    ScenarioStep.RESTORE,
                    ScenarioStep.SCHEDULE_JOB,
                    ScenarioStep.RESTORE),
            List.of(
                    ScenarioStep.SHARE_ROLE,
                    ScenarioStep.PRELOAD,
                    ScenarioStep.SCHEDULE_JOB,
                    ScenarioStep.CONSUME_SLOT,
                    ScenarioStep.CHANGE_BUILD,
                    ScenarioStep.UPGRADE));

    static final int FIXED_LENGTH = 16;
    static final int LENGTH = 25;

    /** Twice as many seeds as all pairs need. More would only repeat a step that always fails. */
    static final int MOST_SEEDS = 2 * ScenarioStep.values().length * ScenarioStep.values().length / (LENGTH - 1);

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
                            .map(ScenarioStep::valueOf)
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
        try (ScenarioTenant tenant = new ScenarioTenant(platform.dev(), "aged")) {
            Scenario scenario = new Scenario(tenant, Seed.get());
            Model database = scenario.root;
            scenario.take(ScenarioStep.CONSUME_SLOT);
            String lsn = FirstColumn.text(tenant.session(database), "SELECT pg_current_wal_lsn()");
            List<Model.Moment> moments = Stream.of(lsn, scenario.createRestorePoint(database))
                    .map(at -> new Model.Moment(at, database.contents.copy()))
                    .toList();

            ServerSteps.wakeUntilCut(scenario, database, platform.objects());

            SlotSteps.readAll(tenant, database);
            scenario.take(ScenarioStep.READ_REPLICA);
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
        try (ScenarioTenant tenant = new ScenarioTenant(platform.dev(), "recovered")) {
            Scenario scenario = new Scenario(tenant, Seed.get());
            if (scenario.root.group != 1) {
                scenario.take(ScenarioStep.MOVE);
            }
            ServerSteps.wakeUntilCut(scenario, scenario.root, platform.objects());
            scenario.take(ScenarioStep.PRELOAD);
            scenario.take(ScenarioStep.SCHEDULE_JOB);
            CopySteps.recover(scenario, platform);
            scenario.take(ScenarioStep.SCALE);
            scenario.take(ScenarioStep.SCHEDULE_JOB);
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

    private DynamicTest test(long seed, List<ScenarioStep> opening, int length) {
        return dynamicTest("seed " + seed, () -> run(seed, choice.plan(seed, opening, length)));
    }

    private void run(long seed, List<ScenarioStep> plan) throws IOException {
        List<ScenarioStep> taken = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        try (ScenarioTenant tenant = new ScenarioTenant(platform.dev(), "seed_" + Long.toUnsignedString(seed))) {
            Scenario scenario = new Scenario(tenant, seed);
            for (ScenarioStep step : plan) {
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

    private static String repetition(long seed, List<ScenarioStep> steps) {
        return "Repeat this with -Dspg99.seed=%d -D%s=%s"
                .formatted(seed, STEPS, steps.stream().map(ScenarioStep::name).collect(Collectors.joining(",")));
    }
}
