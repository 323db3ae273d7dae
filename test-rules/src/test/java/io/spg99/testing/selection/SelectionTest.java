package io.spg99.testing.selection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules of both runs, on a small project. {@link CiCoverageTest} checks the real one. */
class SelectionTest {

    private static final String PLATFORM = "platform/src/test/java/app/";
    private static final String POOL = "gateway/src/main/java/app/pool/Pool.java";
    private static final String CSV = "api/src/main/java/app/csv/Csv.java";

    private static final List<String> ALWAYS = List.of("FaultsIT#promised", "MainIT");

    private static final Project PROJECT = new Project(
            List.of("Agent", "Csv", "CsvRoutes", "Node", "Pool", "package-info"),
            List.of(
                    source(PLATFORM + "CsvIT", "@Slow", "exports"),
                    source(PLATFORM + "FaultsIT", "@Slow", "promised", "other"),
                    source(PLATFORM + "MainIT", "", "wakes"),
                    source(PLATFORM + "PoolIT", "@Slow", "pools", "Clients.start();"),
                    source(PLATFORM + "SoakIT", "@LongRunning\n@Tag(\"share-4\")", "soaks"),
                    source(PLATFORM + "StormIT", "@LongRunning\n@Tag(\"share-9\")", "storms"),
                    source(PLATFORM + "UpgradeIT", "@Slow", "@OlderRelease", "upgrades", "// Clients do not matter."),
                    source(PLATFORM + "Clients", "", "new Ledger();"),
                    source(PLATFORM + "Ledger", ""),
                    source(PLATFORM + "ManualTest", "", "links"),
                    source("api/src/test/java/app/sql/SqlTest", "", "queries", "Pool.open();"),
                    source("api/src/test/java/app/key/KeyTest", "", "revokes", "new Ledger();"),
                    source("gateway/src/test/java/app/login/LoginTest", "", "logsIn"),
                    source("gateway/src/test/java/app/login/TlsTest", "", "encrypts"),
                    source("gateway/src/test/java/app/pool/LeakTest", "", "leaks")),
            Map.of(
                    "CsvIT", subject("CsvIT 1 app/csv/"),
                    "FaultsIT", subject("FaultsIT 2 app/pool/"),
                    "MainIT", subject("MainIT 2 app/node/"),
                    "PoolIT", subject("PoolIT 2 app/pool/ docs/pooling.md"),
                    "SoakIT", subject("SoakIT 2 app/pool/"),
                    "StormIT", subject("StormIT 2 app/node/"),
                    "UpgradeIT", subject("UpgradeIT 3 app/event/")),
            Map.of("FaultsIT", FullRun.TOUCHED_SECONDS - 40, "LeakTest", QuickRun.UNIT_SECONDS - 5, "TlsTest", 400),
            List.of("FaultsIT#prom*"));

    /** @param members the names of test methods, and other lines */
    private static TestSource source(String path, String annotations, String... members) {
        List<String> lines = new ArrayList<>(annotations.lines().toList());
        lines.add("class " + path.substring(path.lastIndexOf('/') + 1) + " {");
        for (String member : members) {
            lines.addAll(member.matches("\\w+") ? List.of("  @Test", "  void " + member + "() {}") : List.of(member));
        }
        return TestSource.parse(path + ".java", lines);
    }

    private static Subject subject(String row) {
        return Subject.parse(List.of(row.split(" ", -1)));
    }

    static String value(List<String> options, String property) {
        String prefix = "-D" + property + "=";
        return options.stream()
                .filter(option -> option.startsWith(prefix))
                .map(option -> option.substring(prefix.length()))
                .findFirst()
                .orElse("");
    }

    /** Returns what Maven runs for that property: classes, and methods as {@code Class#method}. */
    static List<String> selectors(List<String> options, String property) {
        return Stream.of(value(options, property).split(",", -1))
                .map(pattern -> pattern.substring(pattern.lastIndexOf('/') + 1).split("#", -1))
                .flatMap(parts -> parts.length == 1
                        ? Stream.of(parts[0])
                        : Stream.of(parts[1].split("\\+", -1)).map(method -> parts[0] + "#" + method))
                .toList();
    }

    private static FullRun full(int number, String... changed) {
        return new FullRun(PROJECT, new Change(PROJECT, List.of(changed)), new Rotation(number));
    }

    private static QuickRun quick(String... changed) {
        return new QuickRun(PROJECT, new Change(PROJECT, List.of(changed)));
    }

    /** Returns the second part on a machine that has time for all of it. */
    private static List<String> beyondAlways(FullRun run) {
        return selectors(run.secondPart(1).mavenOptions(), "it.test");
    }

    @Test
    void givenNoChange_thenPromisedAndQuickTestsRunWithAThirdAndAShare() {
        assertEquals(ALWAYS, selectors(full(1).firstPart().mavenOptions(), "it.test"));
        assertEquals(List.of("CsvIT", "SoakIT"), beyondAlways(full(1)));
        assertEquals(List.of("FaultsIT#other", "PoolIT", "StormIT"), beyondAlways(full(2)));
        assertEquals(List.of("SoakIT", "UpgradeIT"), beyondAlways(full(3)));
        assertEquals("9", value(full(2).firstPart().mavenOptions(), "spg99.share"));
        assertEquals("", value(full(2).firstPart().mavenOptions(), "test"));
        assertEquals(
                "Left out: FaultsIT(1/2) PoolIT UpgradeIT",
                full(1).firstPart().description().getLast());
    }

    @Test
    void givenAChangedSubject_thenItsWholeClassesRun_butNoLongTestOfAnotherShare() {
        assertEquals(List.of("CsvIT", "FaultsIT#other", "PoolIT", "StormIT"), beyondAlways(full(4, POOL)));
        assertTrue(
                full(4, POOL).firstPart().description().contains("Touched, with long tests that need -Plong: SoakIT"));
        assertEquals(List.of("CsvIT", "PoolIT", "StormIT"), beyondAlways(full(4, "docs/pooling.md")));
    }

    @Test
    void givenAChangeThatTouchesTooMuch_thenChangedAndCheapClassesRun_andTheOthersAreNamed() {
        FullRun run = full(3, POOL, CSV);
        assertEquals(List.of("CsvIT", "PoolIT", "SoakIT", "UpgradeIT"), beyondAlways(run));
        assertTrue(run.firstPart().description().stream().anyMatch(line -> line.endsWith("yourself: FaultsIT")));

        assertEquals(
                List.of("CsvIT", "FaultsIT#other", "SoakIT", "UpgradeIT"),
                beyondAlways(full(3, POOL, CSV, PLATFORM + "FaultsIT.java")));
    }

    /** The first part has budgets of 1,163 s, and the second has 30 s for CsvIT and PoolIT, 360 s and 430 s. */
    @Test
    void givenASlowMachine_thenTheSecondPartTakesChangedAndCheapClasses_andNamesTheOthers() {
        int half = FullRun.PLANNED_SECONDS / 2;
        int threeQuarters = FullRun.PLANNED_SECONDS * 3 / 4;
        assertEquals("CsvIT FaultsIT PoolIT StormIT", names(full(2, CSV).secondPart(half)));

        Plan slow = full(2, CSV).secondPart(threeQuarters);
        assertEquals("CsvIT PoolIT", names(slow));
        assertEquals(List.of("NoTest"), selectors(slow.mavenOptions(), "test"));
        assertTrue(slow.description().getLast().endsWith("yourself: StormIT FaultsIT"));

        assertEquals("StormIT", names(full(2, CSV, PLATFORM + "StormIT.java").secondPart(threeQuarters)));
        assertEquals("none", names(full(2, CSV).secondPart(FullRun.PLANNED_SECONDS + 600)));
    }

    private static String names(Plan plan) {
        return TestSource.names(plan.chosen().stream());
    }

    @Test
    void givenAChangedTestOrFixture_thenItsUsersRun_alsoThroughAnotherFixture() {
        assertEquals(List.of("CsvIT", "PoolIT", "SoakIT"), beyondAlways(full(1, PLATFORM + "PoolIT.java")));
        assertEquals(List.of("CsvIT", "PoolIT", "SoakIT"), beyondAlways(full(1, PLATFORM + "Ledger.java")));
        assertEquals(List.of("CsvIT", "SoakIT"), beyondAlways(full(1, "gateway/src/test/java/app/pool/Ledger.java")));
    }

    @Test
    void olderReleasesAreBuiltOnlyForAChosenTest() {
        String event = "api/src/main/java/app/event/Created.java";
        assertFalse(full(1).secondPart(1).needsOlderReleases() || quick(CSV).needsOlderReleases());
        assertTrue(full(3).secondPart(1).needsOlderReleases());
        assertTrue(full(1, event).secondPart(1).needsOlderReleases());
        assertTrue(quick(event).needsOlderReleases());
        assertFalse(full(3).firstPart().needsOlderReleases());
        assertFalse(full(3).secondPart(FullRun.PLANNED_SECONDS).needsOlderReleases());
    }

    @Test
    void errorProneChecksChangedFiles_andEveryOtherFileInOneOfThreeRuns() {
        for (String name : List.of("Agent", "CsvRoutes", "Node", "package-info")) {
            String path = "/home/Alice/api/src/main/java/app/" + name + ".java";
            assertEquals(
                    1,
                    Stream.of(1, 2, 3)
                            .filter(number ->
                                    isChecked(full(number, CSV).firstPart().mavenOptions(), path))
                            .count(),
                    name);
            assertFalse(isChecked(quick(CSV).mavenOptions(List.of()), path));
            assertTrue(isChecked(quick("pom.xml").mavenOptions(List.of()), path));
        }
        assertTrue(isChecked(full(2, CSV).firstPart().mavenOptions(), "/" + CSV));
        assertTrue(isChecked(quick(POOL, CSV).mavenOptions(List.of()), "/" + CSV));
    }

    private static boolean isChecked(List<String> options, String path) {
        return !path.matches(value(options, "error-prone.files").replace("-XepExcludedPaths:", ""));
    }

    @Test
    void theWalSimulationRunsAllItsSeedsOnlyAfterAChangeOfStorage() {
        assertEquals("1000", value(full(1, CSV).firstPart().mavenOptions(), "spg99.wal.seeds"));
        assertEquals(
                "",
                value(
                        full(1, "storage-nodes/src/main/java/Log.java")
                                .firstPart()
                                .mavenOptions(),
                        "spg99.wal.seeds"));
    }

    @Test
    void givenLittleTime_whenAQuickRunChooses_thenNearTestsComeFirst_andTheRestIsNamed() {
        QuickRun run = quick(POOL);

        List<String> options = run.mavenOptions(run.chosen());
        assertEquals(List.of("ManualTest", "SqlTest", "LeakTest", "LoginTest"), selectors(options, "test"));
        assertEquals(List.of("PoolIT"), selectors(options, "it.test"));
        assertEquals(List.of(), run.repeated());
        String description = String.join("\n", run.description());
        assertTrue(description.contains("near the change: FaultsIT TlsTest\n"), description);
        assertTrue(description.contains("-Plong: SoakIT\n"), description);
    }

    @Test
    void givenChangedTests_whenAQuickRunChooses_thenTheCheapOnesAreRepeated() {
        QuickRun run = quick("gateway/src/test/java/app/pool/LeakTest.java", PLATFORM + "CsvIT.java");

        List<String> options = run.mavenOptions(run.repeated());
        assertEquals(List.of("NoTest"), selectors(options, "test"));
        assertEquals(List.of("CsvIT"), selectors(options, "it.test"));
        assertTrue(run.description().contains("Changed, but too slow to repeat: LeakTest"));
    }

    @Test
    void givenAChangeOfTheBuild_whenAQuickRunChooses_thenTheUnitTestsOfAllModulesAreNear() {
        assertEquals(
                "ManualTest SqlTest KeyTest LoginTest LeakTest", TestSource.names(quick("pom.xml").chosen().stream()));
    }

    @Test
    void aPathThatBeginsAtTheRootMatchesNoOtherFile() {
        Subject launcher = subject("PackageIT 1 ^spg99");
        assertTrue(launcher.includes(new ProjectFile("spg99")));
        assertFalse(launcher.includes(new ProjectFile("client/src/main/java/io/spg99/Client.java")));
    }

    @Test
    void aRowWithoutAThirdOrAPathIsRefused() {
        assertThrows(IllegalArgumentException.class, () -> subject("CsvIT 4 app/csv/"));
        assertThrows(IllegalArgumentException.class, () -> subject("CsvIT 1"));
    }
}
