package io.spg99.testing.selection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testing.selection.CallEvents.Verdict;
import io.spg99.testing.selection.StepResult.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The steps of {@code .ci/release}, their results, and what a later call makes of them. */
class ReleaseRunTest {

    private static final ReleaseRun RUN = new ReleaseRun(SelectionTest.PROJECT);

    /** @param results such as {@code "AIT failed c1"}, the oldest first */
    private static ReleaseRecord recordOf(String... results) {
        List<StepResult> parsed = new ArrayList<>();
        for (String result : results) {
            String[] words = result.split(" ", -1);
            Outcome outcome = Outcome.valueOf(words[1].toUpperCase(Locale.ROOT));
            parsed.add(
                    new StepResult(Instant.ofEpochSecond(parsed.size()), words[2], outcome, words[0], "logs", "why"));
        }
        return new ReleaseRecord(parsed);
    }

    @Test
    void theCallsHaveWholeClasses_andAnIsolatedClassHasItsOwn() {
        List<MavenCall> calls = RUN.calls(RUN.steps(List.of()));

        assertEquals(
                List.of(
                        List.of("NoTest"),
                        List.of("CsvIT", "FaultsIT", "MainIT", "PoolIT", "SoakIT", "UpgradeIT", "WithoutRowIT"),
                        List.of("StormIT")),
                calls.stream()
                        .map(call -> SelectionTest.selectors(call, "it.test"))
                        .toList());
        assertEquals("platform,api,gateway", calls.getFirst().options().getLast());
    }

    @Test
    void givenNames_thenOnlyThoseStepsCount_andAnUnknownNameIsRefused() {
        assertEquals(List.of("image", "app.CsvIT"), RUN.steps(List.of("CsvIT", "image")));
        assertThrows(IllegalArgumentException.class, () -> RUN.steps(List.of("CsvIT", "svIT")));
    }

    @Test
    void eachStepIsInExactlyOnePart() {
        for (String step : RUN.steps(List.of())) {
            assertEquals(
                    1,
                    IntStream.rangeClosed(1, 3)
                            .filter(part -> ReleaseRun.isInPart(step, part, 3))
                            .count(),
                    step);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "TlsTest, started ended, PASSED",
        "TlsTest, started failed ended, FAILED",
        "TlsTest, started skipped ended, SKIPPED",
        "TlsTest, skipped, SKIPPED",
        "TlsTest, started skipped failed ended, FAILED",
        "TlsTest, started, FAILED",
        "TlsTest, started ended started, FAILED",
        "TlsTest, none, NONE",
        "LeakTest, started ended, NONE",
        "LeakTest, started:18 ended:18, NONE",
        "LeakTest, started ended started:18 ended:18, PASSED"
    })
    void aClassPassesOnlyIfAllItsRunsEndWithoutAFailureOrASkip(String name, String events, String expected) {
        TestSource test = SelectionTest.PROJECT.tests().stream()
                .filter(source -> source.name().equals(name))
                .findFirst()
                .orElseThrow();
        List<String> lines = new ArrayList<>(List.of("failed\tother." + name + "\t\t\t"));
        Stream.of(events.split(" ", -1))
                .map(event -> (event + ":").split(":", -1))
                .forEach(event -> lines.add(event[0] + "\t" + test.qualifiedName() + "\t\t\t" + event[1]));

        Optional<Verdict> verdict = new CallEvents(lines).verdictOn(test);

        assertEquals(expected, verdict.map(found -> found.outcome().name()).orElse("NONE"));
    }

    @ParameterizedTest
    @CsvSource({
        "other passed c2, false, true",
        "A passed c1, true, false",
        "A failed c1, false, true",
        "A failed c2, false, false",
        "A skipped c2, false, true",
        "A skipped c2;A passed c2, true, false",
        "A failed c1;A passed c2, true, false",
        "A passed c1;A failed c2, false, false",
        "A failed c2;A passed c2, false, false",
        "A failed c1;A passed c1, false, true",
        "A failed c1;A passed c1;A passed c2, true, false"
    })
    void aStepRunsAgainUntilItPassesAtACommitAtWhichItHasNotFailed(String results, boolean passed, boolean due) {
        ReleaseRecord record = recordOf(results.split(";", -1));

        assertEquals(passed, record.hasPassed("A"));
        assertEquals(due, record.isDue("A", "c2"));
    }

    @Test
    void givenOnlyTheResultsOfOneCommit_thenAnEarlierPassDoesNotCount() {
        ReleaseRecord record = recordOf("A passed c1").at("c2");

        assertFalse(record.hasPassed("A"));
        assertTrue(record.isDue("A", "c2"));
    }

    @Test
    void givenAClassThatHasChangedSinceItsPass_thenItRunsAgain_andItsFailuresStay() {
        String changed = "app.login.TlsTest";
        Set<String> changes = Set.of("c1\tgateway/src/test/java/app/login/TlsTest.java");

        ReleaseRecord record = recordOf(changed + " passed c1", "app.CsvIT passed c1", "image passed c1")
                .withoutOutdatedPasses(SelectionTest.PROJECT, changes);

        assertFalse(record.hasPassed(changed));
        assertTrue(record.isDue(changed, "c2"));
        assertTrue(record.hasPassed("app.CsvIT"));
        assertTrue(record.hasPassed("image"));
        ReleaseRecord mended = recordOf(changed + " failed c1", changed + " passed c2");
        assertEquals(mended, mended.withoutOutdatedPasses(SelectionTest.PROJECT, changes));
    }

    @Test
    void theReportKeepsEachFailureBesideTheLaterResults() {
        ReleaseRecord record = recordOf(
                "A passed c1",
                "B failed c1",
                "C failed c1",
                "C passed c1",
                "D skipped c1",
                "B passed c2",
                "X failed c2");

        assertEquals(
                List.of(
                        "Passed at c1: 1",
                        "Passed at c2: 1",
                        "Failed or were skipped first, and have passed since:",
                        "  B",
                        "    failed at c1 (logs): why",
                        "    passed at c2",
                        "Passed only when repeated, which is a fault:",
                        "  C",
                        "    failed at c1 (logs): why",
                        "    passed at c1, but not every time",
                        "Failed or were skipped:",
                        "  D",
                        "    skipped at c1 (logs): why",
                        "Not run yet: E",
                        "Steps: 5, passed: 2, with a fault: 2, not run yet: 1."),
                record.report(List.of("A", "B", "C", "D", "app.E")));
    }

    @Test
    void givenFilesOfTwoMachinesAndALineThatWasCut_thenTheWholeLinesAreReadInTheirOrder(@TempDir Path directory)
            throws IOException {
        List<StepResult> results =
                recordOf("A failed c1", "B passed c1", "A passed c2").results();
        ReleaseRecord.append(directory.resolve("one.tsv"), List.of(results.get(1)));
        ReleaseRecord.append(directory.resolve("two.tsv"), List.of(results.get(0), results.get(2)));
        Files.writeString(directory.resolve("three.tsv"), "2030-01-01T10:00:00Z\tc2\tpassed\tC");

        assertEquals(results, ReleaseRecord.read(directory).results());
    }
}
