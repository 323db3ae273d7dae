package io.spg99.client.each;

import io.spg99.client.each.EachResult.Status;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Decides whether a branch has got the change of a program from its parent, so that no database gets it twice. */
final class EachInheritance {

    /** The time of the parent's clock at which its run has ended. */
    static final String ENDED_AT = "ended_at";

    /** Marks the result of a branch that has never had a run of its own. */
    private static final String INHERITED = "inherited";

    private EachInheritance() {}

    /** Returns empty if the branch needs a run, as its parent did. */
    static Optional<EachResult> of(Selected branch, EachResult parent, EachHistory history) {
        Json run = parent.details();
        boolean wasSkipped = run.get(EachProgram.LOGGED_IN).equals(Json.of(false));
        if ((!parent.isApplied() && parent.status() != Status.UNKNOWN) || wasSkipped) {
            return Optional.empty();
        }
        // The history of a parent that has inherited the change has it at every moment.
        if (!run.isTrue(INHERITED) && (!run.has("started_at") || isBefore(branch, run))) {
            return Optional.empty();
        }
        EachResult result = EachResult.of(branch, Status.SUCCEEDED).with(INHERITED, true);
        return Optional.of(
                parent.isApplied()
                                && (run.isTrue(INHERITED) || isAfter(branch, run))
                                && history.continuesItsParent(branch)
                        ? history.mark(result, branch)
                                .with(
                                        "notes",
                                        Json.list(
                                                List.of(
                                                        Json.of(
                                                                "It was branched after its parent's run, so it has the change without a run."))))
                        : result.ended(Status.UNKNOWN, "it may have got all or a part of the change from its parent"));
    }

    /** A branch at an LSN may lack a time, but its moment is before its creation. */
    private static boolean isBefore(Selected branch, Json run) {
        return branch.branchedAt()
                .or(branch::createdAt)
                .filter(started(run)::isBefore)
                .isEmpty();
    }

    /** The state file of release 0.6.0 has only the length of a run. */
    private static boolean isAfter(Selected branch, Json run) {
        Instant ended = run.has(ENDED_AT)
                ? Instant.parse(run.text(ENDED_AT))
                : started(run).plusMillis(Math.round(1000 * run.number("seconds")));
        return branch.branchedAt().filter(ended::isBefore).isPresent();
    }

    private static Instant started(Json run) {
        return Instant.parse(run.text("started_at"));
    }
}
