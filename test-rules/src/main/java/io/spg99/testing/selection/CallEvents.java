package io.spg99.testing.selection;

import io.spg99.testing.selection.StepResult.Outcome;
import java.util.List;
import java.util.Optional;

/** The lines that {@code TestEvents} has written during one call of Maven. */
record CallEvents(List<String> lines) {

    record Verdict(Outcome outcome, String cause) {}

    /** Returns nothing if the class still has to run, which happens when another class ends the JVM before it. */
    Optional<Verdict> verdictOn(TestSource test) {
        List<String> failed = details("failed", test);
        List<String> skipped = details("skipped", test);
        List<String> ended = details("ended", test);
        if (!failed.isEmpty()) {
            String more = failed.size() == 1 ? "" : " (and %d more)".formatted(failed.size() - 1);
            return Optional.of(new Verdict(Outcome.FAILED, failed.getFirst() + more));
        } else if (details("started", test).size() > ended.size()) {
            return Optional.of(new Verdict(Outcome.FAILED, "Its JVM ended first, after a crash or a test that hung."));
        } else if (!skipped.isEmpty()) {
            return Optional.of(new Verdict(Outcome.SKIPPED, skipped.getFirst()));
        }
        boolean complete = ended.contains("")
                && (ended.contains("18") || !test.has(method -> method.isMarked("@AlsoOnPostgres18")));
        return complete ? Optional.of(new Verdict(Outcome.PASSED, "")) : Optional.empty();
    }

    private List<String> details(String event, TestSource test) {
        return lines.stream()
                .map(line -> line.split("\t", -1))
                .filter(fields -> fields.length == 5 && fields[0].equals(event))
                .filter(fields -> fields[1].equals(test.qualifiedName()))
                .map(fields -> fields[4])
                .toList();
    }
}
