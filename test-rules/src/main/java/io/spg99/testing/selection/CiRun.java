package io.spg99.testing.selection;

import java.util.List;
import java.util.function.Predicate;

/** The tests of {@code .ci/run}: a fixed set, and a few changed integration classes. */
final class CiRun {

    /** CI is cut off after 90 minutes, and the fixed set takes about an hour on a slow machine. */
    static final int ADDED_CLASSES = 3;

    private final Project project;
    private final List<TestSource> changed;

    /** @param changedPaths the most recently changed file first */
    CiRun(Project project, List<String> changedPaths) {
        this.project = project;
        this.changed = changedPaths.stream()
                .distinct()
                .flatMap(path -> project.integrationTests().stream()
                        .filter(test -> test.file().path().equals(path)))
                .filter(test -> test.has(this::isAddable))
                .toList();
    }

    private boolean isFixed(TestMethod method) {
        return method.isQuick() || project.isPromised(method);
    }

    private boolean isAddable(TestMethod method) {
        return !isFixed(method) && !method.isForReleaseOnly();
    }

    /** Maven finds the unit tests itself, so none depends on how this package reads sources. */
    MavenCall fixed() {
        MavenCall call = MavenCall.of(
                project.tests().stream()
                        .filter(test -> test.isUnitTest() ? !test.isLong() : test.has(this::isFixed))
                        .toList(),
                this::isFixed);
        return new MavenCall(
                call.classes(),
                call.options().stream()
                        .filter(Predicate.not(option -> option.startsWith("-Dtest=")))
                        .toList());
    }

    MavenCall added() {
        return MavenCall.of(changed.stream().limit(ADDED_CLASSES).toList(), this::isAddable);
    }

    List<String> description() {
        return List.of(
                "The fixed set has all unit tests, and tests of these classes: "
                        + TestSource.names(fixed().classes().stream().filter(TestSource::isIntegrationTest)),
                "These changed classes are added: " + TestSource.names(added().classes().stream()),
                "These changed classes exceed the limit of %d, so run them yourself: %s"
                        .formatted(
                                ADDED_CLASSES, TestSource.names(changed.stream().skip(ADDED_CLASSES))));
    }
}
