package io.spg99.testing.selection;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The tests of {@code .ci/run}, in two parts. The first part has what always runs, which includes all unit tests. Its time
 * shows how fast the machine is, and the second part takes as many of the other chosen tests as fit into the rest.
 */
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

    /** The sum of budgets that a change may add to a run. A change of a common fixture would otherwise add every class. */
    static final int TOUCHED_SECONDS = 900;

    /** A run plans to end by then. CI cuts it off at 90 minutes, and a plan can be wrong. */
    static final int PLANNED_SECONDS = 72 * 60;

    /** Long tests have no budgets. This is the budget of all those of one share. */
    static final int SHARE_SECONDS = 360;

    private final Project project;
    private final Change change;
    private final Rotation rotation;
    private final int share;
    private final long testsInShare;
    private final Set<TestMethod> promised;

    /** The classes that only the change selects, the changed ones first, and then the cheapest. */
    private final List<TestSource> touched;

    private final List<TestSource> touchedInTime;

    FullRun(Project project, Change change, Rotation rotation) {
        this.project = project;
        this.change = change;
        this.rotation = rotation;
        this.share = rotation.shareAmong(project.shares());
        this.testsInShare = project.methods().stream()
                .filter(method -> method.shares().contains(share))
                .count();
        this.promised = project.integrationTests().stream()
                .flatMap(test -> test.methods().stream())
                .filter(project::isPromised)
                .collect(Collectors.toUnmodifiableSet());
        this.touched = project.integrationTests().stream()
                .filter(test -> !isInThird(test) && change.touches(test))
                .filter(test -> test.methods().stream().anyMatch(method -> !method.isLong() && !alwaysRuns(method)))
                .sorted(Comparator.comparing((TestSource test) -> !change.edits(test))
                        .thenComparingInt(project::budgetOf))
                .toList();
        this.touchedInTime = Project.fitting(touched, project::budgetOf, TOUCHED_SECONDS);
    }

    private boolean isInThird(TestSource test) {
        return project.subjectOf(test).third() == rotation.third();
    }

    private boolean alwaysRuns(TestMethod method) {
        return method.isQuick() || promised.contains(method);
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

    /** Maven itself leaves out the long tests of the other shares. */
    private List<TestMethod> runnable(TestSource test) {
        return test.methods().stream()
                .filter(method -> !method.isLong() || method.shares().contains(share))
                .toList();
    }

    private List<TestMethod> methodsOf(TestSource test, boolean first) {
        return test.methods().stream()
                .filter(method -> reason(test, method)
                        .filter(reason -> (reason == Reason.ALWAYS) == first)
                        .isPresent())
                .toList();
    }

    private List<TestSource> classesOf(boolean first) {
        return project.integrationTests().stream()
                .filter(test -> !methodsOf(test, first).isEmpty())
                .toList();
    }

    private List<TestSource> unitTests() {
        return project.sources().stream()
                .filter(test -> test.isUnitTest() && !test.isLong())
                .toList();
    }

    /** Each method counts for an equal part of the budget of its class, or of its share. */
    private int budgetOf(TestSource test, boolean first) {
        long inClass =
                test.methods().stream().filter(method -> !method.isLong()).count();
        return (int) Math.ceil(methodsOf(test, first).stream()
                .mapToDouble(method -> method.isLong()
                        ? (double) SHARE_SECONDS / testsInShare
                        : (double) project.budgetOf(test) / inClass)
                .sum());
    }

    Plan firstPart() {
        List<TestSource> chosen = new ArrayList<>(unitTests());
        chosen.addAll(classesOf(true));
        return plan(description(), chosen, true, List.of());
    }

    /** @param elapsedSeconds the time from the start of the run to the end of its first part */
    Plan secondPart(int elapsedSeconds) {
        long done = project.budgetOf(unitTests())
                + classesOf(true).stream()
                        .mapToLong(test -> budgetOf(test, true))
                        .sum();
        long left = done * Math.max(0, PLANNED_SECONDS - elapsedSeconds) / Math.max(1, elapsedSeconds);
        List<TestSource> wanted = classesOf(false).stream()
                .sorted(Comparator.comparing((TestSource test) -> !change.edits(test))
                        .thenComparing(test -> touchedInTime.contains(test))
                        .thenComparingInt(test -> budgetOf(test, false)))
                .toList();
        List<TestSource> fitting = Project.fitting(wanted, test -> budgetOf(test, false), left);
        return plan(
                List.of(
                        "The tests that always run have ended after %d minutes, so budgets of %d s fit into the rest."
                                .formatted(elapsedSeconds / 60, left),
                        "Chosen, but left out because this machine is slow, so run them yourself: "
                                + TestSource.names(wanted.stream().filter(test -> !fitting.contains(test)))),
                classesOf(false).stream().filter(fitting::contains).toList(),
                false,
                List.of(BuildOptions.tests("test", List.of())));
    }

    private Plan plan(List<String> description, List<TestSource> chosen, boolean first, List<String> moreOptions) {
        List<TestSource> classes =
                chosen.stream().filter(TestSource::isIntegrationTest).toList();
        List<String> options = BuildOptions.of(project, change, rotation::checksAgain);
        options.add("-Dspg99.share=" + share);
        options.add(BuildOptions.tests(
                "it.test", classes.stream().map(test -> pattern(test, first)).toList()));
        options.addAll(moreOptions);
        boolean olderReleases = classes.stream()
                .flatMap(test -> methodsOf(test, first).stream())
                .anyMatch(TestMethod::needsOlderReleases);
        return new Plan(description, chosen, olderReleases, options);
    }

    private String pattern(TestSource test, boolean first) {
        List<TestMethod> chosen = methodsOf(test, first);
        return test.file().testPattern()
                + (chosen.equals(runnable(test))
                        ? ""
                        : chosen.stream().map(TestMethod::name).collect(Collectors.joining("+", "#", "")));
    }

    private List<String> description() {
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
            List<TestMethod> methods = runnable(test);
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
