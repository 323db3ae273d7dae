package io.spg99.testing.selection;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A line of the record of {@code .ci/release}.
 *
 * @param step the qualified name of a test class, or one of {@link ReleaseRun#OTHER_STEPS}
 * @param logs the directory with the logs, relative to the record. It is empty if the step has passed.
 * @param cause the first failure, on one line
 */
record StepResult(Instant time, String commit, Outcome outcome, String step, String logs, String cause) {

    enum Outcome {
        PASSED,
        FAILED,
        SKIPPED;

        String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns nothing for a line that a crash has cut short, so its step runs again. */
    static Optional<StepResult> parse(String line) {
        String[] fields = line.split("\t", -1);
        if (fields.length != 6) {
            return Optional.empty();
        }
        Outcome outcome = Outcome.valueOf(fields[2].toUpperCase(Locale.ROOT));
        return Optional.of(
                new StepResult(Instant.parse(fields[0]), fields[1], outcome, fields[3], fields[4], fields[5]));
    }

    String line() {
        return String.join(
                "\t", List.of(time.toString(), commit, outcome.word(), step, logs, cause.replaceAll("\\s+", " ")));
    }

    boolean passed() {
        return outcome == Outcome.PASSED;
    }
}
