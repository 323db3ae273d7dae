package io.spg99.testing.selection;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What one call of Maven runs.
 *
 * @param classes at least one test of each must run
 */
record MavenCall(List<TestSource> classes, List<String> options) {

    static MavenCall of(List<TestSource> classes) {
        return new MavenCall(
                classes,
                List.of(
                        tests("test", classes, TestSource::isUnitTest, TestSource::pattern),
                        tests("it.test", classes, TestSource::isIntegrationTest, TestSource::pattern)));
    }

    /** @param methods accepts the methods of the integration classes that run. Unit test classes run whole. */
    static MavenCall of(List<TestSource> classes, Predicate<TestMethod> methods) {
        return new MavenCall(
                classes,
                List.of(
                        tests("test", classes, TestSource::isUnitTest, TestSource::pattern),
                        tests("it.test", classes, TestSource::isIntegrationTest, test -> test.pattern(methods))));
    }

    /** Maven takes an empty list of tests for all of them, so an empty list becomes a name that no class has. */
    private static String tests(
            String property,
            List<TestSource> classes,
            Predicate<TestSource> kind,
            Function<TestSource, String> pattern) {
        String patterns = classes.stream().filter(kind).map(pattern).collect(Collectors.joining(","));
        return "-D%s=%s".formatted(property, patterns.isEmpty() ? "NoTest" : patterns);
    }

    MavenCall with(List<String> moreOptions) {
        return new MavenCall(
                classes, Stream.concat(options.stream(), moreOptions.stream()).toList());
    }

    /** Whether a class runs on the machines of a {@code Lab}, whose file systems take minutes to install. */
    boolean needsLab() {
        return classes.stream()
                .anyMatch(test -> test.isIntegrationTest() && test.words().contains("Lab"));
    }

    /** Returns the options with which {@code .ci/install} leaves out what no class needs. */
    List<String> installOptions() {
        List<String> options = new ArrayList<>(List.of("--no-older-releases", "--no-keycloak"));
        if (!needsLab()) {
            options.add("--no-lab");
        }
        if (classes.stream()
                .noneMatch(test -> test.isIntegrationTest() && test.words().contains("MigrationTool"))) {
            options.add("--no-migration-tools");
        }
        return options;
    }

    /** Writes {@code NAME.options} and {@code NAME.classes}, with one entry on each line, unless the call has no class. */
    void write(Path directory, String name) throws IOException {
        if (!classes.isEmpty()) {
            Files.write(directory.resolve(name + ".options"), options);
            Files.write(
                    directory.resolve(name + ".classes"),
                    classes.stream().map(TestSource::qualifiedName).toList());
        }
    }
}
