package io.spg99.testing.selection;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the choice of tests knows about the project.
 *
 * @param classNames those of all Java files
 * @param subjects by the name of the integration class
 * @param budgets CPU seconds by the name of the class
 * @param promised the tests that the guarantees and the security page name, as {@link TestMethod#matches} takes them
 */
record Project(
        List<String> classNames,
        List<TestSource> sources,
        Map<String, Subject> subjects,
        Map<String, Integer> budgets,
        List<String> promised) {

    static final String GUARANTEES = "docs/operations/guarantees-and-limits.md";
    static final Pattern NAMED_TEST = Pattern.compile("`([A-Z]\\w*(?:Test|IT)(?:#[\\w*]+)?)`");

    private static final List<String> PAGES_WITH_PROMISES = List.of(GUARANTEES, "docs/operations/security.md");

    private static final List<String> HIDDEN_SOURCES = List.of(".ci", ".mvn");

    /** For a class that has not been measured yet. */
    private static final int UNIT_TEST_SECONDS = 2;

    private static final int INTEGRATION_TEST_SECONDS = 30;

    static Project read(Path root) throws IOException {
        List<ProjectFile> files = files(root);
        List<TestSource> sources = new ArrayList<>();
        for (ProjectFile file : files) {
            if (file.isTestSource()) {
                sources.add(TestSource.parse(file.path(), Files.readAllLines(root.resolve(file.path()))));
            }
        }
        List<String> promised = new ArrayList<>();
        for (String page : PAGES_WITH_PROMISES) {
            NAMED_TEST.matcher(Files.readString(root.resolve(page))).results().forEach(m -> promised.add(m.group(1)));
        }
        return new Project(
                files.stream()
                        .filter(ProjectFile::isJava)
                        .map(ProjectFile::name)
                        .distinct()
                        .toList(),
                List.copyOf(sources),
                rows(root.resolve(".ci/subjects"))
                        .map(Subject::parse)
                        .collect(Collectors.toUnmodifiableMap(Subject::className, subject -> subject)),
                rows(root.resolve(".ci/budgets"))
                        .collect(Collectors.toUnmodifiableMap(List::getFirst, row -> Integer.valueOf(row.get(1)))),
                List.copyOf(promised));
    }

    /** Returns the files of the project, without those of Git, of a build and of a {@code dev} platform. */
    static List<ProjectFile> files(Path root) throws IOException {
        List<ProjectFile> found = new ArrayList<>();
        collect(root, root, found);
        return found;
    }

    private static void collect(Path root, Path directory, List<ProjectFile> found) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path entry : entries.sorted().toList()) {
                String name = entry.getFileName().toString();
                if (!Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                    found.add(new ProjectFile(root.relativize(entry).toString()));
                } else if (name.startsWith(".") ? HIDDEN_SOURCES.contains(name) : !name.equals("target")) {
                    collect(root, entry, found);
                }
            }
        }
    }

    /** A row continues on the lines that begin with a space. */
    private static Stream<List<String>> rows(Path table) throws IOException {
        return Files.readString(table)
                .replaceAll("\n +", " ")
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(line -> List.of(line.strip().split("\\s+", -1)));
    }

    List<TestSource> integrationTests() {
        return sources.stream().filter(TestSource::isIntegrationTest).toList();
    }

    List<TestMethod> methods() {
        return sources.stream().flatMap(source -> source.methods().stream()).toList();
    }

    /** Returns the numbers of all shares of the long tests, in ascending order. */
    List<Integer> shares() {
        return methods().stream()
                .flatMap(method -> method.shares().stream())
                .distinct()
                .sorted()
                .toList();
    }

    Subject subjectOf(TestSource integrationTest) {
        Subject subject = subjects.get(integrationTest.name());
        if (subject == null) {
            throw new IllegalArgumentException(integrationTest + " needs a row in .ci/subjects.");
        }
        return subject;
    }

    int budgetOf(TestSource test) {
        return budgets.getOrDefault(
                test.name(), test.isIntegrationTest() ? INTEGRATION_TEST_SECONDS : UNIT_TEST_SECONDS);
    }

    int budgetOf(List<TestSource> tests) {
        return tests.stream().mapToInt(this::budgetOf).sum();
    }

    /** Takes the classes in their order, and passes over each one with which their budgets would exceed the limit. */
    static List<TestSource> fitting(List<TestSource> tests, ToIntFunction<TestSource> budget, long seconds) {
        List<TestSource> fitting = new ArrayList<>();
        long left = seconds;
        for (TestSource test : tests) {
            int needed = budget.applyAsInt(test);
            if (needed <= left) {
                fitting.add(test);
                left -= needed;
            }
        }
        return List.copyOf(fitting);
    }

    boolean isPromised(TestMethod method) {
        return promised.stream().anyMatch(method::matches);
    }
}
