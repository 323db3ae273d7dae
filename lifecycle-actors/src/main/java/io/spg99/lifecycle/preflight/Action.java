package io.spg99.lifecycle.preflight;

/** A step that reads a database's history or replaces its timeline. */
public enum Action {
    /** This is also an export and a copy by {@code CREATE DATABASE}, which both create a branch. */
    BRANCH,
    RESTORE_POINT,
    DIFF,
    TABLE_RESTORE,
    /** The database returns to a moment of its own history. */
    RESTORE,
    /** The database gets the contents of another one. */
    RESET,
    BUILD_CHANGE,
    /** The database moves to another Safekeeper group. */
    MOVE,
    /** The database continues from the bucket, because its Safekeepers are lost. */
    RECOVERY;

    boolean replacesTimeline() {
        return this == RESTORE || this == RESET || this == BUILD_CHANGE || this == MOVE || this == RECOVERY;
    }
}
