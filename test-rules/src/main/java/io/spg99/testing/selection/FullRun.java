package io.spg99.testing.selection;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The integration tests of {@code .ci/run}. That script always runs all unit tests. */
final class FullRun {

    /** Why a test runs. The first reason that applies counts. */
    enum Reason {
        ALWAYS("Always, because a guarantee, the security page or 'mvn verify' has them"),
        THIRD("Because they are in this third"),
        TOUCHED("Because the change touches them"),
        SHARE("Because they are in this share of the long tests");

        private final String heading;

        Reason(String heading) {
            this.heading = heading;
        }
    }

    /**
     * The sum of budgets that a change may add to a run. Without a limit, a change of a common fixture would add every
     * class, and the run would pass CI's time limit on a slow machine.
     */
    static final int TOUCHED_SECONDS = 900;

    private final Project project;
    private final Change change;
    private final Rotation rotation;
    private final int share;

    /** The classes that only the change selects, the changed ones first, and then the cheapest. */
    private final List<TestSource> touched;

    private final List<TestSource> touchedInTime;

    FullRun(Project project, Change change, Rotation rotation) {
        this.project = project;
        this.change = change;
        this.rotation = rotation;
        this.share = rotation.shareAmong(project.shares());
        this.touched = project.integrationTests().stream()
                .filter(test -> !isInThird(test) && change.touches(test))
                .filter(test -> test.methods().stream().anyMatch(method -> !method.isLong() && !alwaysRuns(method)))
                .sorted(Comparator.comparing((TestSource test) -> !change.edits(test))
                        .thenComparingInt(project::budgetOf))
                .toList();
        this.touchedInTime = project.fitting(touched, TOUCHED_SECONDS);
    }

    private boolean isInThird(TestSource test) {
        return project.subjectOf(test).third() == rotation.third();
    }

    private boolean alwaysRuns(TestMethod method) {
        return method.isQuick() || project.isPromised(method);
    }

    private Optional<Reason> reason(TestSource test, TestMethod method) {
        if (method.isLong()) {
            return method.shares().contains(share) ? Optional.of(Reason.SHARE) : Optional.empty();
        } else if (alwaysRuns(method)) {
            return Optional.of(Reason.ALWAYS);
        } else if (isInThird(test)) {
            return Optional.of(Reason.THIRD);
        }
        return touchedInTime.contains(test) ? Optional.of(Reason.TOUCHED) : Optional.empty();
    }

    private List<TestMethod> methodsOf(TestSource test) {
        return test.methods().stream()
                .filter(method -> reason(test, method).isPresent())
                .toList();
    }

    /** Returns the classes of which at least one test must run. */
    List<TestSource> chosen() {
        return project.sources().stream()
                .filter(test ->
                        test.isIntegrationTest() ? !methodsOf(test).isEmpty() : test.isUnitTest() && !test.isLong())
                .toList();
    }

    boolean needsOlderReleases() {
        return project.integrationTests().stream()
                .flatMap(test -> methodsOf(test).stream())
                .anyMatch(TestMethod::needsOlderReleases);
    }

    List<String> mavenOptions() {
        List<String> options = BuildOptions.of(project, change, rotation::checksAgain);
        options.add("-Dspg99.share=" + share);
        options.add(BuildOptions.tests(
                "it.test",
                chosen().stream()
                        .filter(TestSource::isIntegrationTest)
                        .map(this::pattern)
                        .toList()));
        return options;
    }

    /** Maven itself leaves out the long tests of the other shares. */
    private String pattern(TestSource test) {
        List<TestMethod> chosen = methodsOf(test);
        boolean whole = test.methods().stream().allMatch(method -> method.isLong() || chosen.contains(method));
        return test.file().testPattern()
                + (whole ? "" : chosen.stream().map(TestMethod::name).collect(Collectors.joining("+", "#", "")));
    }

    List<String> description() {
        List<String> lines = new ArrayList<>();
        lines.add("Number %d selects third %d and share %d. All unit tests run, and these integration tests:"
                .formatted(rotation.number(), rotation.third(), share));
        for (Reason reason : Reason.values()) {
            lines.add(reason.heading + ": " + classesWith(Optional.of(reason)));
        }
        lines.add("Touched, but left out for lack of time, so run them yourself: "
                + TestSource.names(touched.stream().filter(test -> !touchedInTime.contains(test))));
        lines.add(change.describeLongTests());
        lines.add("Left out: " + classesWith(Optional.empty()));
        return lines;
    }

    /** Lists the classes, each with the number of its methods if the reason applies only to some. */
    private String classesWith(Optional<Reason> reason) {
        List<String> names = new ArrayList<>();
        for (TestSource test : project.integrationTests()) {
            List<TestMethod> methods = test.methods().stream()
                    .filter(method -> !method.isLong() || method.shares().contains(share))
                    .toList();
            long count = methods.stream()
                    .filter(method -> reason(test, method).equals(reason))
                    .count();
            if (count > 0) {
                names.add(test + (count == methods.size() ? "" : "(%d/%d)".formatted(count, methods.size())));
            }
        }
        return names.isEmpty() ? "none" : String.join(" ", names);
    }
}
