package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** CI runs the tests of each guarantee every time, and each long test in one of its shares. */
class CiCoverageTest {

    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Path GUARANTEES = ROOT.resolve("docs/operations/guarantees-and-limits.md");

    private static final Pattern NAMED_TEST = Pattern.compile("`([A-Z]\\w*(?:Test|IT)(?:#[\\w*]+)?)`");
    private static final Pattern NUMBERED_ITEM = Pattern.compile("(?m)^(\\d+)\\. ");
    private static final Pattern NUMBERED_ROW = Pattern.compile("(?m)^\\| (\\d+) \\|");

    /** A row of a table that is neither its heading nor the line below that. */
    private static final Pattern ROW = Pattern.compile("(?m)^(\\| .*)$(?!\n\\|-)");

    private static List<TestMethod> tests;

    @BeforeAll
    static void readTests() throws IOException {
        tests = TestMethod.readAll(ROOT);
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
                        .filter(test -> test.shares() != (test.isLong() ? 1 : 0))
                        .toList(),
                "@LongRunning needs one @Tag(\"share-N\") beside it; see CONTRIBUTING.md");
    }

    @Test
    void everyGuaranteeAndEverySurvivedFailureNamesATest() throws IOException {
        String guarantees = section("Guarantees");
        assertEquals(found(NUMBERED_ITEM, guarantees), found(NUMBERED_ROW, guarantees));
        for (String section : List.of(guarantees, section("Availability"))) {
            List<String> rows = found(ROW, section);
            assertFalse(rows.isEmpty(), section);
            assertEquals(
                    List.of(),
                    rows.stream().filter(NAMED_TEST.asPredicate().negate()).toList());
        }
    }

    @Test
    void everyTestOfAGuaranteeExistsAndAlwaysRuns() throws IOException {
        List<String> wrong = new ArrayList<>();
        for (String selector : found(NAMED_TEST, Files.readString(GUARANTEES))) {
            List<TestMethod> named =
                    tests.stream().filter(test -> test.matches(selector)).toList();
            if (named.isEmpty()) {
                wrong.add(selector + " does not exist");
            }
            named.stream().filter(TestMethod::isLong).forEach(test -> wrong.add(test + " is @LongRunning"));
        }
        assertEquals(List.of(), wrong);
    }

    @Test
    void aMarkOnAClassOrOnOneMethodIsFound() {
        String longClass = "@LongRunning\n@Tag(\"share-2\")\nclass AIT {\n  @Test\n  void a() {}\n  void helper() {}";
        String longMethod = "class BIT {\n  @Test\n  @LongRunning\n  void a() {}\n  @Test\n  void b() {}";

        assertEquals(
                List.of("AIT#a true 1", "BIT#a true 0", "BIT#b false 0"),
                TestMethod.parse((longClass + "\n" + longMethod).lines().toList()).stream()
                        .map(test -> test + " " + test.isLong() + " " + test.shares())
                        .toList());
    }
}
