package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.preflight.HistoryAction;

/**
 * Facts about a move, which is a {@link Restoration} that must keep every commit. A database moves to another
 * PostgreSQL build, or to another Safekeeper group. An upgrade is a move to a build of a higher major version.
 */
final class Moves {

    private Moves() {}

    static boolean isMove(Copy copy) {
        return copy.build().isPresent() || copy.groupMove().isPresent();
    }

    static boolean isUpgrade(Existing database, Copy copy) {
        return HistoryAction.of(copy, database.spec().databaseId()) == HistoryAction.UPGRADE;
    }

    /** Names a restore or a move for users. */
    static String describe(Existing database, Copy copy) {
        return copy.build()
                .map(build -> (isUpgrade(database, copy) ? "upgrade" : "move") + " to the build " + build)
                .or(() -> copy.groupMove().map(move -> "move to Safekeeper group " + move.to()))
                .orElse(
                        HistoryAction.of(copy, database.spec().databaseId()) == HistoryAction.RESET
                                ? "reset"
                                : "restore");
    }

    /** Returns true if the request has nothing to add: the database is in that group, or on its way out of this one. */
    static boolean isUnderWay(Existing database, GroupMove move) {
        return database.timelines()
                .restoring()
                .map(restore -> restore.from()
                        .groupMove()
                        .filter(running -> running.from().equals(move.from()) && running.lost() == move.lost())
                        .isPresent())
                .orElseGet(() -> database.spec().timeline().group().equals(move.to()));
    }

    /** Returns true if the database waits for a lost group to create its timeline, which therefore has no commits. */
    static boolean isStranded(Existing database, GroupMove move) {
        return move.lost()
                && database.lifecycle() == Lifecycle.CREATING
                && database.base().isPresent()
                && database.timelines().restoring().isEmpty();
    }
}
