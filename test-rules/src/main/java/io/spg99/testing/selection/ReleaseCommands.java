package io.spg99.testing.selection;

import io.spg99.testing.selection.CallEvents.Verdict;
import io.spg99.testing.selection.StepResult.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The program of {@code .ci/release}: {@code ReleaseCommands COMMAND WORK RECORD COMMIT ARGUMENT...}, in the root of the
 * project. {@code WORK} and {@code RECORD} are directories.
 *
 * <ul>
 *   <li>{@code plan ... any|this PART PARTS NAME...} writes each {@link MavenCall} into {@code WORK}, and the names of
 *       the calls and other steps into its file {@code plan}. With {@code this}, only results of the commit count.
 *       It reads the file {@code changes} in {@code WORK}, as {@link ReleaseRecord#withoutOutdatedPasses} describes it.
 *   <li>{@code report}, with the same arguments, prints the state of those steps, and ends with 1 unless all have passed.
 *   <li>{@code record ... CALL NAME} adds the results of a call or another step to {@code NAME.tsv}, from the events of
 *       the tests and the file {@code faults} in {@code WORK}. It ends with 1 after a fault, and with 3 if the call has
 *       given no result.
 * </ul>
 */
public final class ReleaseCommands {

    private final Project project;
    private final Path work;
    private final Path recordDirectory;
    private final String commit;

    private ReleaseCommands(Project project, Path work, Path recordDirectory, String commit) {
        this.project = project;
        this.work = work;
        this.recordDirectory = recordDirectory;
        this.commit = commit;
    }

    public static void main(String[] arguments) throws IOException {
        ReleaseCommands commands = new ReleaseCommands(
                Project.read(Path.of("").toAbsolutePath()), Path.of(arguments[1]), Path.of(arguments[2]), arguments[3]);
        List<String> rest = List.of(arguments).subList(4, arguments.length);
        try {
            System.exit(
                    arguments[0].equals("record")
                            ? commands.addResults(rest.getFirst(), rest.get(1))
                            : commands.planOrReport(arguments[0], rest));
        } catch (IllegalArgumentException refusal) {
            System.err.println(refusal.getMessage());
            System.exit(2);
        }
    }

    private int planOrReport(String command, List<String> arguments) throws IOException {
        ReleaseRecord all = ReleaseRecord.read(recordDirectory)
                .withoutOutdatedPasses(project, Set.copyOf(Files.readAllLines(work.resolve("changes"))));
        ReleaseRecord counted = arguments.getFirst().equals("this") ? all.at(commit) : all;
        int part = Integer.parseInt(arguments.get(1));
        int parts = Integer.parseInt(arguments.get(2));
        List<String> names = arguments.subList(3, arguments.size());
        List<String> steps = new ReleaseRun(project)
                .steps(names).stream()
                        .filter(step -> ReleaseRun.isInPart(step, part, parts))
                        .toList();
        if (command.equals("plan")) {
            writePlan(steps.stream()
                    .filter(step -> !names.isEmpty() || counted.isDue(step, commit))
                    .toList());
            return 0;
        }
        counted.report(steps).forEach(System.out::println);
        return steps.stream().allMatch(counted::hasPassed) ? 0 : 1;
    }

    private void writePlan(List<String> steps) throws IOException {
        List<String> plan = new ArrayList<>(ReleaseRun.OTHER_STEPS);
        plan.retainAll(steps);
        for (MavenCall call : new ReleaseRun(project).calls(steps)) {
            String name = "tests-" + (plan.size() + 1);
            call.write(work, name);
            plan.add(name);
        }
        Files.write(work.resolve("plan"), plan);
    }

    private int addResults(String call, String name) throws IOException {
        Optional<Verdict> fault = Files.readAllLines(work.resolve("faults")).stream()
                .findFirst()
                .map(line -> new Verdict(Outcome.FAILED, line));
        Map<String, Verdict> verdicts = ReleaseRun.OTHER_STEPS.contains(call)
                ? Map.of(call, fault.orElse(new Verdict(Outcome.PASSED, "")))
                : verdictsOnClasses(call, fault);
        if (verdicts.isEmpty()) {
            return 3;
        }
        List<StepResult> results = new ArrayList<>();
        verdicts.forEach((step, verdict) -> results.add(new StepResult(
                Instant.now(),
                commit,
                verdict.outcome(),
                step,
                verdict.outcome() == Outcome.PASSED ? "" : name,
                verdict.cause())));
        ReleaseRecord.append(recordDirectory.resolve(name + ".tsv"), results);
        return fault.isEmpty() && results.stream().allMatch(StepResult::passed) ? 0 : 1;
    }

    private Map<String, Verdict> verdictsOnClasses(String call, Optional<Verdict> fault) throws IOException {
        List<String> classes = Files.readAllLines(work.resolve(call + ".classes"));
        CallEvents events = new CallEvents(Files.readAllLines(Path.of("target", "test-events.tsv")));
        Map<String, Verdict> verdicts = new TreeMap<>();
        for (TestSource test : project.tests()) {
            if (classes.contains(test.qualifiedName())) {
                events.verdictOn(test).ifPresent(verdict -> verdicts.put(test.qualifiedName(), verdict));
            }
        }
        // A fault that no class explains, such as that of a shared fixture that closes, counts for all of them.
        if (fault.isPresent()
                && verdicts.size() == classes.size()
                && verdicts.values().stream().allMatch(verdict -> verdict.outcome() == Outcome.PASSED)) {
            verdicts.replaceAll((step, verdict) -> fault.orElseThrow());
        }
        return verdicts;
    }
}
