package io.spg99.snapshot.retention;

import io.spg99.postgres.wal.TimelineId;

/** A way in which object storage breaks one of the rules of history. */
public record RuleViolation(Rule rule, TimelineId timeline, String what) {

    public enum Rule {
        /** Every manifest, pin and hold has its layers and its WAL. */
        H1,
        /** Every moment inside the retention window can be branched. */
        H2,
        /** A branch holds a prefix of its parent's commits. */
        H3,
        /** After a quiet period and a sweep, nothing is stored that H1 and H2 do not need. */
        H4
    }

    @Override
    public String toString() {
        return rule + ": " + what + ": timeline=" + timeline;
    }
}
