package io.spg99.lifecycle.preflight;

import io.spg99.compute.image.ImageKeys;
import io.spg99.lifecycle.model.Copy;
import io.spg99.postgres.PostgresMajor;

/** A step that reads a database's history or replaces its timeline. */
public enum HistoryAction {
    /** A branch is created. An export and a copy by {@code CREATE DATABASE} count as branches too. */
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
    RECOVERY,
    /** A rename keeps the timeline, but it ends the writer. */
    RENAME,
    /** The next writer has no replication slots. */
    LOGICAL_REPLICATION_OFF,
    /** The database moves to a build of a higher major version. */
    UPGRADE;

    boolean replacesTimeline() {
        return this == RESTORE
                || this == RESET
                || this == BUILD_CHANGE
                || this == MOVE
                || this == RECOVERY
                || this == UPGRADE;
    }

    /** Returns whether the database's next times of jobs may be older than runs that have happened. */
    public boolean stopsJobs() {
        return this == RESTORE || this == RESET || this == RECOVERY;
    }

    /** Returns the action that gives the database with this ID a timeline from this copy. */
    public static HistoryAction of(Copy from, String databaseId) {
        if (from.build().isPresent()) {
            int has = ImageKeys.majorOf(from.source().base().image()).number();
            return from.build()
                            .flatMap(PostgresMajor::ofBuild)
                            .filter(to -> to.number() > has)
                            .isPresent()
                    ? UPGRADE
                    : BUILD_CHANGE;
        }
        if (from.groupMove().isPresent()) {
            return from.groupMove().get().lost() ? RECOVERY : MOVE;
        }
        return from.source().databaseId().equals(databaseId) ? RESTORE : RESET;
    }
}
