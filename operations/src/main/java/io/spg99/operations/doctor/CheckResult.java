package io.spg99.operations.doctor;

import com.fasterxml.jackson.annotation.JsonValue;
import io.spg99.compute.log.ShownText;
import java.util.List;
import java.util.Locale;

/**
 * One result of a check.
 *
 * @param fix what to change; empty if the status is {@link Status#OK}
 */
public record CheckResult(String check, Status status, String message, String fix) {

    public enum Status {
        OK,
        /** The node works, but with a risk, or the check could not tell. */
        WARNING,
        /** The node cannot start, cannot do its job, or can lose data. */
        PROBLEM;

        @JsonValue
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Messages quote files and other machines' answers, so control characters are removed. */
    public CheckResult {
        message = ShownText.harmless(message);
        fix = ShownText.harmless(fix);
    }

    public static boolean anyProblem(List<CheckResult> findings) {
        return findings.stream().anyMatch(finding -> finding.status == Status.PROBLEM);
    }
}
