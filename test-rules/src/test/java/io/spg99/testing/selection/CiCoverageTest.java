package io.spg99.testing.selection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** CI runs the tests of each guarantee every time, and every other test in its rotation. */
class CiCoverageTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Path GUARANTEES = ROOT.resolve(Project.GUARANTEES);

    /** The label of an item of a list, such as 7 or F2. It is empty if the item has none. */
    private static final Pattern ITEM = Pattern.compile("(?m)^(?:\\* (?:\\*\\*)?|(?=\\d+\\. ))(F?\\d*)");

    private static final Pattern ROW_WITH_TEST =
            Pattern.compile("(?m)^\\| (F?\\d+) \\| " + Project.NAMED_TEST.pattern());

    /** The seconds that the first part of a run takes, on the machine of the budgets and on one without time for more. */
    private static final int FAST = 40 * 60;

    private static final int SLOW = FullRun.PLANNED_SECONDS;

    private static Project project;
    private static List<TestMethod> tests;

    @BeforeAll
    static void readTests() throws IOException {
        project = Project.read(ROOT);
        tests = project.methods();
    }

    private static List<String> found(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(result -> result.group(1)).toList();
    }

    private static String section(String heading) throws IOException {
        String[] parts = Files.readString(GUARANTEES).split("(?m)^## " + heading + "$", 2);
        assertEquals(2, parts.length, "the page has no section " + heading);
        return parts[1].split("(?m)^## ", 2)[0];
    }

    @Test
    void everyLongTestIsInOneShareAndNoOtherTestIs() {
        assertTrue(tests.stream().anyMatch(TestMethod::isLong));
        assertEquals(
                List.of(),
                tests.stream()
                        .filter(test -> test.shares().size() != (test.isLong() ? 1 : 0))
                        .toList(),
                "@LongRunning needs one @Tag(\"share-N\") beside it; see CONTRIBUTING.md");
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

    @Test
    void everyTestOfAGuaranteeExistsAndAlwaysRuns() throws IOException {
        List<String> wrong = new ArrayList<>();
        for (String selector : project.promised()) {
            List<TestMethod> named =
                    tests.stream().filter(test -> test.matches(selector)).toList();
            if (named.isEmpty()) {
                wrong.add(selector + " does not exist");
            }
            named.stream().filter(TestMethod::isLong).forEach(test -> wrong.add(test + " is @LongRunning"));
        }
        assertEquals(List.of(), wrong);

        for (int number = 1; number <= 3; number++) {
            assertEquals(List.of(), leftOutBy(number, 1, project::isPromised, SLOW), "number " + number);
        }
    }

    @Test
    void anyThreeConsecutiveNumbersRunEveryTestThatIsNotLong() {
        for (int first = 0; first <= 3; first++) {
            assertEquals(List.of(), leftOutBy(first, 3, test -> !test.isLong(), FAST), "from number " + first);
            assertNotEquals(List.of(), leftOutBy(first, 2, test -> !test.isLong(), FAST), "from number " + first);
        }
    }

    @Test
    void asManyConsecutiveNumbersAsThereAreSharesRunEveryTest() {
        assertEquals(List.of(), leftOutBy(7, project.shares().size(), test -> true, FAST));
    }

    /** Returns the integration tests of a kind that none of these runs gives to Maven, if nothing has changed. */
    private static List<TestMethod> leftOutBy(int first, int count, Predicate<TestMethod> kind, int firstPartSeconds) {
        List<TestMethod> left = new ArrayList<>();
        project.integrationTests().forEach(test -> left.addAll(test.methods()));
        left.removeIf(kind.negate());
        for (int number = first; number < first + count; number++) {
            FullRun run = new FullRun(project, new Change(project, List.of()), new Rotation(number));
            for (Plan part : List.of(run.firstPart(), run.secondPart(firstPartSeconds))) {
                int share = Integer.parseInt(SelectionTest.value(part.mavenOptions(), "spg99.share"));
                for (String selector : SelectionTest.selectors(part.mavenOptions(), "it.test")) {
                    left.removeIf(test -> test.matches(selector)
                            && (!test.isLong() || test.shares().contains(share)));
                }
            }
        }
        return left;
    }

    /** A test that the parser misses would be left out of every run that takes only a part of its class. */
    @Test
    void everyTestOfAnIntegrationClassIsFound() throws IOException {
        Pattern mark = Pattern.compile("(?m)^ *@(\\w*Test|TestFactory|TestTemplate|Property|Example|Nested)\\b");
        for (TestSource test : project.integrationTests()) {
            int marks = found(mark, Files.readString(ROOT.resolve(test.file().path())))
                    .size();
            assertTrue(marks > 0 && marks == test.methods().size(), test::name);
        }
    }

    @Test
    void everyIntegrationClassHasASubjectAndABudget_andNoDeletedClassHas() {
        Set<String> classes = project.sources().stream().map(TestSource::name).collect(Collectors.toSet());
        List<String> wrong = new ArrayList<>();
        for (TestSource test : project.integrationTests()) {
            if (!project.subjects().containsKey(test.name())) {
                wrong.add(test + " has no row in .ci/subjects");
            }
            if (!test.isLong() && !project.budgets().containsKey(test.name())) {
                wrong.add(test + " has no row in .ci/budgets");
            }
        }
        Stream.concat(project.subjects().keySet().stream(), project.budgets().keySet().stream())
                .filter(name -> !classes.contains(name))
                .forEach(name -> wrong.add(name + " has a row in .ci/subjects or .ci/budgets, but does not exist"));
        assertEquals(List.of(), wrong);
    }

    @Test
    void everyPathOfASubjectExists() throws IOException {
        List<ProjectFile> files = Project.files(ROOT);
        assertEquals(
                List.of(),
                project.subjects().values().stream()
                        .flatMap(subject -> subject.paths().stream())
                        .filter(path -> files.stream().noneMatch(new Subject("", 1, List.of(path))::includes))
                        .toList(),
                "no file has these parts of paths in .ci/subjects");
    }

    @Test
    void aMarkOnAClassOrOnOneMethodIsFound() {
        String longClass = "@LongRunning\n@Tag(\"share-2\")\nclass AIT {\n  @Test\n  void a() {}\n  void helper() {}";
        String longMethod = "class BIT {\n  @Test\n  @LongRunning\n  void a() {}\n  @Test\n  void b() {}";

        assertEquals(
                List.of("AIT#a true 1", "BIT#a true 0", "BIT#b false 0"),
                TestMethod.parse((longClass + "\n" + longMethod).lines().toList()).stream()
                        .map(test ->
                                test + " " + test.isLong() + " " + test.shares().size())
                        .toList());
    }
}
