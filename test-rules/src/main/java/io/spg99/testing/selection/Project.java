package io.spg99.testing.selection;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the choice of tests knows about the project.
 *
 * @param classNames those of all Java files
 * @param subjects by the name of the integration class
 * @param promised the tests that the guarantees and the security page name, as {@link TestMethod#matches} takes them
 */
record Project(
        List<String> classNames, List<TestSource> sources, Map<String, Subject> subjects, List<String> promised) {

    static final String GUARANTEES = "docs/operations/guarantees-and-limits.md";
    static final Pattern NAMED_TEST = Pattern.compile("`([A-Z]\\w*(?:Test|IT)(?:#[\\w*]+)?)`");

    private static final List<String> PAGES_WITH_PROMISES = List.of(GUARANTEES, "docs/operations/security.md");

    private static final List<String> HIDDEN_SOURCES = List.of(".ci", ".mvn");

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

    /** Returns the test classes, without their fixtures. */
    List<TestSource> tests() {
        return sources.stream()
                .filter(source -> source.isUnitTest() || source.isIntegrationTest())
                .toList();
    }

    List<TestSource> integrationTests() {
        return sources.stream().filter(TestSource::isIntegrationTest).toList();
    }

    List<TestMethod> methods() {
        return sources.stream().flatMap(source -> source.methods().stream()).toList();
    }

    /** A class needs no row. Only a change of itself or of its fixtures then touches it. */
    Subject subjectOf(TestSource integrationTest) {
        return subjects.getOrDefault(integrationTest.name(), new Subject(integrationTest.name(), List.of()));
    }

    boolean isPromised(TestMethod method) {
        return promised.stream().anyMatch(method::matches);
    }
}
