package io.spg99.testrules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** CI runs a test of each guarantee, and a release runs every test. */
class CiCoverageTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final String GUARANTEES = "docs/operations/guarantees-and-limits.md";

    /** The label of an item of a list, such as 7 or F2. It is empty if the item has none. */
    private static final Pattern ITEM = Pattern.compile("(?m)^(?:\\* (?:\\*\\*)?|(?=\\d+\\. ))(F?\\d*)");

    private static final Pattern NAMED_TEST = Pattern.compile("`([A-Z]\\w*(?:Test|IT)(?:#[\\w*]+)?)`");
    private static final Pattern ROW_WITH_TEST = Pattern.compile("(?m)^\\| (F?\\d+) \\| " + NAMED_TEST.pattern());

    private static final Map<Path, List<TestMethod>> FILES = new TreeMap<>();
    private static List<TestMethod> tests;

    @BeforeAll
    static void readTests() throws IOException {
        try (Stream<Path> modules = Files.list(ROOT)) {
            for (Path sources : modules.map(module -> module.resolve("src/test/java"))
                    .filter(Files::isDirectory)
                    .toList()) {
                try (Stream<Path> files = Files.walk(sources)) {
                    for (Path file : files.filter(path -> path.toString().endsWith(".java"))
                            .toList()) {
                        FILES.put(file, TestMethod.parse(Files.readAllLines(file)));
                    }
                }
            }
        }
        tests = FILES.values().stream().flatMap(List::stream).toList();
    }

    private static List<String> found(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(result -> result.group(1)).toList();
    }

    private static String section(String heading) throws IOException {
        String[] parts = Files.readString(ROOT.resolve(GUARANTEES)).split("(?m)^## " + heading + "$", 2);
        assertEquals(2, parts.length, "the page has no section " + heading);
        return parts[1].split("(?m)^## ", 2)[0];
    }

    @Test
    void everyGuaranteeAndEverySurvivedFailureNamesATest() throws IOException {
        List<String> labels = new ArrayList<>();
        for (String heading : List.of("Guarantees", "Availability")) {
            List<String> items = found(ITEM, section(heading));
            assertFalse(items.isEmpty(), heading);
            labels.addAll(items);
        }
        assertEquals(labels, found(ROW_WITH_TEST, section("Tests")));
    }

    @ParameterizedTest
    @ValueSource(strings = {GUARANTEES, "docs/operations/security.md"})
    void everyNamedTestExists_andCiRunsTheFirstOneOfEachRow(String page) throws IOException {
        List<String> wrong = new ArrayList<>();
        for (String line : Files.readAllLines(ROOT.resolve(page))) {
            List<String> selectors = found(NAMED_TEST, line);
            for (String selector : selectors) {
                List<TestMethod> named =
                        tests.stream().filter(test -> test.matches(selector)).toList();
                if (named.isEmpty()) {
                    wrong.add(selector + " does not exist");
                }
                if (selector.equals(selectors.getFirst())) {
                    named.stream().filter(test -> !test.runsInCi()).forEach(test -> wrong.add(test + " is not in CI"));
                }
            }
        }
        assertEquals(List.of(), wrong);
    }

    @Test
    void aSlowTestHasOneSuite_andALongTestIsSlow() {
        assertTrue(tests.stream().anyMatch(TestMethod::isLong));
        assertEquals(
                List.of(),
                tests.stream()
                        .filter(test -> test.suites().size() > 1
                                || (test.isLong() && test.suites().isEmpty()))
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {".ci/release", "run-test"})
    void aScriptKnowsEverySuite(String script) throws IOException {
        List<String> words = List.of(Files.readAllLines(ROOT.resolve(script)).stream()
                .filter(line -> line.matches("(all_steps|suites)=.*"))
                .findFirst()
                .orElseThrow()
                .split("\\W+", -1));
        assertEquals(
                List.of(),
                Arrays.stream(Slow.class.getClasses())
                        .map(suite -> suite.getSimpleName().toLowerCase(Locale.ROOT))
                        .filter(suite -> !words.contains(suite))
                        .toList());
    }

    @Test
    void mavenFindsEveryTestClass() {
        assertEquals(
                List.of(),
                tests.stream()
                        // The tests of an abstract class have no class name, and run in its subclasses.
                        // Freezer is a tool, which only a person starts.
                        .filter(test -> !test.className().matches("|Freezer|.*(Test|IT)"))
                        .toList(),
                "the name of a test class must end with Test or IT");
    }

    /** The checks above would pass over a test that the parser misses. */
    @Test
    void everyTestOfAnIntegrationClassIsFound() throws IOException {
        Pattern mark = Pattern.compile("(?m)^ *@(\\w*Test|TestFactory|TestTemplate|Property|Example|Nested)\\b");
        for (Map.Entry<Path, List<TestMethod>> file : FILES.entrySet()) {
            if (file.getKey().toString().endsWith("IT.java")) {
                int marks = found(mark, Files.readString(file.getKey())).size();
                assertTrue(marks > 0 && marks == file.getValue().size(), file.getKey()::toString);
            }
        }
    }

    @Test
    void aMarkOnAClassOrOnOneMethodIsFound() {
        String longClass = "@LongRunning\nclass AIT {\n  @Test\n  void a() {}\n  void helper() {}";
        String longMethod = "class BIT {\n  @Test\n  @LongRunning\n  void a() {}\n  @Test\n  void b() {}";

        assertEquals(
                List.of("AIT#a true", "BIT#a true", "BIT#b false"),
                TestMethod.parse((longClass + "\n" + longMethod).lines().toList()).stream()
                        .map(test -> test + " " + test.isLong())
                        .toList());
    }
}
