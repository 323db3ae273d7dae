package io.spg99.testing.selection;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** The tests of {@code .ci/quick}: those nearest to a change, and among them the cheapest, until the time is used up. */
final class QuickRun {

    // These limits are sums of budgets. With the build, they take about 15 minutes on two cores.
    static final int UNIT_SECONDS = 300;
    static final int TOTAL_SECONDS = 660;
    static final int REPEATED_SECONDS = 40;

    /** These check the layers, the signatures, the manual, the metrics and the rules for tests, which any change can break. */
    static final Set<String> WHOLE_PROJECT = Set.of(
            "ArchitectureTest",
            "CiCoverageTest",
            "ManualTest",
            "MonitoringFilesTest",
            "PublicSignaturesTest",
            "ReferencePagesTest",
            "WaitLimitsTest");

    private final Project project;
    private final Change change;
    private final List<TestSource> wanted;
    private final List<TestSource> chosen = new ArrayList<>();
    private final List<TestSource> repeated;

    QuickRun(Project project, Change change) {
        this.project = project;
        this.change = change;
        this.wanted = project.sources().stream()
                .filter(this::isWanted)
                .sorted(Comparator.comparing((TestSource test) -> !WHOLE_PROJECT.contains(test.name()))
                        .thenComparing(test -> !change.edits(test))
                        .thenComparing(test -> !change.touches(test))
                        .thenComparingInt(project::budgetOf))
                .toList();
        chosen.addAll(fitting(TestSource::isUnitTest, UNIT_SECONDS));
        chosen.addAll(fitting(TestSource::isIntegrationTest, TOTAL_SECONDS - project.budgetOf(chosen)));
        chosen.addAll(fitting(test -> !chosen.contains(test), TOTAL_SECONDS - project.budgetOf(chosen)));
        this.repeated = fitting(test -> change.edits(test) && chosen.contains(test), REPEATED_SECONDS);
    }

    private boolean isWanted(TestSource test) {
        if (!test.isUnitTest()) {
            return test.isIntegrationTest() && change.touches(test);
        }
        return WHOLE_PROJECT.contains(test.name())
                || change.touches(test)
                || change.editsBuild()
                || change.editsAny(test.file().module() + "/");
    }

    private List<TestSource> fitting(Predicate<TestSource> kind, int seconds) {
        return Project.fitting(
                wanted.stream().filter(kind).filter(test -> !test.isLong()).toList(), project::budgetOf, seconds);
    }

    List<TestSource> chosen() {
        return List.copyOf(chosen);
    }

    List<TestSource> repeated() {
        return List.copyOf(repeated);
    }

    boolean needsOlderReleases() {
        return chosen.stream()
                .flatMap(test -> test.methods().stream())
                .anyMatch(method -> !method.isLong() && method.needsOlderReleases());
    }

    /** Returns the options with which Maven runs only these tests. */
    List<String> mavenOptions(List<TestSource> tests) {
        List<String> options = BuildOptions.of(project, change, name -> false);
        options.add(BuildOptions.tests("test", patterns(tests, TestSource::isUnitTest)));
        options.add(BuildOptions.tests("it.test", patterns(tests, TestSource::isIntegrationTest)));
        return options;
    }

    private static List<String> patterns(List<TestSource> tests, Predicate<TestSource> kind) {
        return tests.stream()
                .filter(kind)
                .map(test -> test.file().testPattern())
                .toList();
    }

    List<String> description() {
        return List.of(
                "Unit test classes: "
                        + chosen.stream().filter(TestSource::isUnitTest).count(),
                "Integration tests: " + names(test -> test.isIntegrationTest() && chosen.contains(test)),
                "Repeated beside a busy loop: " + names(repeated::contains),
                "Changed, but too slow to repeat: "
                        + names(test -> change.edits(test) && chosen.contains(test) && !repeated.contains(test)),
                "Left out for lack of time, although they are near the change: "
                        + names(test -> !chosen.contains(test) && !test.isLong()),
                change.describeLongTests(),
                "All other classes are left out, because the change is not near them.");
    }

    private String names(Predicate<TestSource> kind) {
        return TestSource.names(wanted.stream().filter(kind));
    }
}
