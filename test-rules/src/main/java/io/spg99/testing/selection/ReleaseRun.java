package io.spg99.testing.selection;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The steps of {@code .ci/release}, and the calls of Maven that run them. Each test class is a step. */
record ReleaseRun(Project project) {

    /** The script runs these itself. */
    static final List<String> OTHER_STEPS = List.of("static-checks", "image");

    // An interruption loses the running call, so the calls are small. But each costs a start of Maven.
    static final int UNIT_CLASSES_IN_A_CALL = 120;
    static final int INTEGRATION_CLASSES_IN_A_CALL = 9;

    /** @param names of classes or of other steps. No name stands for all steps. */
    List<String> steps(List<String> names) {
        List<String> all = Stream.concat(
                        OTHER_STEPS.stream(), project.tests().stream().map(TestSource::qualifiedName))
                .toList();
        for (String name : names) {
            if (all.stream().noneMatch(step -> isNamed(step, name))) {
                throw new IllegalArgumentException("There is no test class and no step named " + name + ".");
            }
        }
        return all.stream()
                .filter(step -> names.isEmpty() || names.stream().anyMatch(name -> isNamed(step, name)))
                .toList();
    }

    private static boolean isNamed(String step, String name) {
        return step.equals(name) || step.endsWith("." + name);
    }

    /** The part depends only on the name, so a new class moves no other class to another machine. */
    static boolean isInPart(String step, int part, int parts) {
        return Math.floorMod(step.hashCode(), parts) + 1 == part;
    }

    /** The unit tests come first, because they find a fault soonest. An isolated class would run alone in any call. */
    List<MavenCall> calls(List<String> steps) {
        List<TestSource> tests = project.tests().stream()
                .filter(test -> steps.contains(test.qualifiedName()))
                .toList();
        Predicate<TestSource> isolated = test -> test.has(method -> method.isMarked("@Isolated"));
        List<MavenCall> calls = new ArrayList<>();
        addCalls(calls, tests.stream().filter(TestSource::isUnitTest), UNIT_CLASSES_IN_A_CALL);
        addCalls(
                calls,
                tests.stream().filter(TestSource::isIntegrationTest).filter(isolated.negate()),
                INTEGRATION_CLASSES_IN_A_CALL);
        addCalls(calls, tests.stream().filter(TestSource::isIntegrationTest).filter(isolated), 1);
        return calls;
    }

    private static void addCalls(List<MavenCall> calls, Stream<TestSource> stream, int size) {
        List<TestSource> tests = stream.toList();
        for (int first = 0; first < tests.size(); first += size) {
            List<TestSource> classes = tests.subList(first, Math.min(first + size, tests.size()));
            List<String> modules = classes.stream()
                    .map(test -> test.file().module())
                    .distinct()
                    .toList();
            calls.add(MavenCall.of(classes).with(List.of("--also-make", "--projects", String.join(",", modules))));
        }
    }
}
