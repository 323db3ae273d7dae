package io.spg99.testing.selection;

import io.spg99.testing.selection.StepResult.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All results of {@code .ci/release}. Lines are only added, so a later pass never hides a failure.
 *
 * @param results the oldest first
 */
record ReleaseRecord(List<StepResult> results) {

    private static final int NAMED_STEPS = 40;

    /** Reads the files {@code *.tsv} of a directory, which may come from several machines. */
    static ReleaseRecord read(Path directory) throws IOException {
        List<StepResult> results = new ArrayList<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file :
                    files.filter(file -> file.toString().endsWith(".tsv")).toList()) {
                new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                        .lines()
                        .forEach(line -> StepResult.parse(line).ifPresent(results::add));
            }
        }
        return new ReleaseRecord(results.stream()
                .distinct()
                .sorted(Comparator.comparing(StepResult::time))
                .toList());
    }

    static void append(Path file, List<StepResult> results) throws IOException {
        Files.writeString(
                file,
                results.stream().map(result -> result.line() + "\n").collect(Collectors.joining()),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND,
                StandardOpenOption.SYNC);
    }

    ReleaseRecord at(String commit) {
        return new ReleaseRecord(results.stream()
                .filter(result -> result.commit().equals(commit))
                .toList());
    }

    /**
     * Leaves out the passes of a class whose source has changed since, because it may have a test that has never run.
     *
     * @param changes each is a commit, a tab, and the path of a file that differs from that commit
     */
    ReleaseRecord withoutOutdatedPasses(Project project, Set<String> changes) {
        Map<String, String> paths = new HashMap<>();
        project.tests()
                .forEach(test -> paths.put(test.qualifiedName(), test.file().path()));
        return new ReleaseRecord(results.stream()
                .filter(result -> !result.passed()
                        || !changes.contains(result.commit() + "\t" + paths.getOrDefault(result.step(), "")))
                .toList());
    }

    private List<StepResult> of(String step) {
        return results.stream().filter(result -> result.step().equals(step)).toList();
    }

    private Optional<StepResult> latest(String step) {
        return of(step).stream().reduce((earlier, later) -> later);
    }

    /** Whether the step has passed only at a commit at which it has also failed. That is still a fault. */
    private boolean isRepetition(StepResult result) {
        return result.passed()
                && at(result.commit()).of(result.step()).stream().anyMatch(other -> other.outcome() == Outcome.FAILED);
    }

    boolean hasPassed(String step) {
        return latest(step)
                .filter(result -> result.passed() && !isRepetition(result))
                .isPresent();
    }

    /** A failed step waits for another commit. A skipped one runs again, because an installation can mend it. */
    boolean isDue(String step, String commit) {
        return !hasPassed(step) && at(commit).of(step).stream().noneMatch(result -> result.outcome() == Outcome.FAILED);
    }

    /** Describes these steps, and ends with what keeps them from passing. */
    List<String> report(List<String> steps) {
        Map<String, Integer> passedAt = new LinkedHashMap<>();
        results.stream()
                .filter(result -> steps.contains(result.step()) && hasPassed(result.step()))
                .filter(result -> latest(result.step()).equals(Optional.of(result)))
                .forEach(result -> passedAt.merge(result.commit(), 1, Integer::sum));
        List<String> lines = new ArrayList<>();
        passedAt.forEach((commit, count) -> lines.add("Passed at %s: %d".formatted(commit, count)));

        List<String> passed = steps.stream().filter(this::hasPassed).toList();
        List<String> faulty = steps.stream()
                .filter(step -> !hasPassed(step) && latest(step).isPresent())
                .toList();
        addSection(
                lines,
                "Failed or were skipped first, and have passed since:",
                passed.stream().filter(step -> !of(step).stream().allMatch(StepResult::passed)));
        addSection(
                lines,
                "Passed only when repeated, which is a fault:",
                faulty.stream().filter(step -> latest(step).orElseThrow().passed()));
        addSection(
                lines,
                "Failed or were skipped:",
                faulty.stream().filter(step -> !latest(step).orElseThrow().passed()));

        List<String> open =
                steps.stream().filter(step -> latest(step).isEmpty()).toList();
        if (!open.isEmpty()) {
            lines.add(open.stream()
                    .limit(NAMED_STEPS)
                    .map(step -> step.substring(step.lastIndexOf('.') + 1))
                    .collect(Collectors.joining(" ", "Not run yet: ", open.size() > NAMED_STEPS ? " and more" : "")));
        }
        lines.add("Steps: %d, passed: %d, with a fault: %d, not run yet: %d."
                .formatted(steps.size(), passed.size(), faulty.size(), open.size()));
        return lines;
    }

    private void addSection(List<String> lines, String heading, Stream<String> stream) {
        List<String> steps = stream.toList();
        if (!steps.isEmpty()) {
            lines.add(heading);
        }
        for (String step : steps) {
            lines.add("  " + step);
            of(step).forEach(result -> lines.add("    " + describe(result)));
        }
    }

    private String describe(StepResult result) {
        String text = result.outcome().word() + " at " + result.commit();
        if (result.passed()) {
            return isRepetition(result) ? text + ", but not every time" : text;
        }
        return "%s (%s): %s".formatted(text, result.logs(), result.cause());
    }
}
