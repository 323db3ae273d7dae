package io.spg99.lifecycle.database.history;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.lifecycle.database.timeline.PointPlan.Wanted;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineHistories;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Finds out whether a new scheduled point would have the same commits as the newest one. Every wake writes WAL, so the
 * end of the WAL alone would give a point to each database that was only read. In doubt, the answer is false.
 */
final class SameCommits {

    private SameCommits() {}

    static CompletionStage<Boolean> check(
            TimelineHistories histories, Optional<RestorePoint> newest, Wanted wanted, Instant now) {
        LocatedMoment source = wanted.source();
        Optional<RestorePoint> comparable = newest.filter(point -> precedes(point, source, wanted.first()));
        if (comparable.isEmpty()) {
            return completedStage(false);
        }
        RestorePoint point = comparable.get();
        Lsn kept = point.kept().orElseThrow().lsn();
        if (!source.limit().isAfter(kept)) {
            return completedStage(true);
        }
        return histories
                .commits(source.base().toBase().timeline(), source.time().orElse(now), Optional.empty(), 0)
                .thenApply(listed -> hasNoLaterCommit(point, kept, listed, now));
    }

    /** The history may have lost the newest point's WAL, and have later commits. Then only the seal can tell. */
    static boolean afterSeal(Optional<RestorePoint> newest, RestorePoint made, Sealed sealed) {
        Instant first = made.scheduled().orElseThrow().first();
        return newest.filter(point -> precedes(point, made.from(), first))
                .flatMap(point -> point.scheduled()
                        .orElseThrow()
                        .lastCommitAt()
                        .filter(point.from().at().orElseThrow()::isAfter))
                .filter(time -> sealed.lastCommitAt().equals(Optional.of(time)))
                .isPresent();
    }

    /** After a restore, the positions and commits of two timelines say nothing about each other. */
    private static boolean precedes(RestorePoint point, LocatedMoment source, Instant first) {
        return point.from().base().timelineId().equals(source.base().timelineId())
                && !point.from().at().orElseThrow().isAfter(first);
    }

    private static boolean hasNoLaterCommit(RestorePoint point, Lsn kept, HistoryAnswer.Listed listed, Instant now) {
        Commits commits = listed.commits();
        if (commits.setBackTo().isPresent()
                || commits.lastCommitAt().filter(now::isBefore).isPresent()) {
            return false;
        }
        // Once the WAL of the last commit has left the history, only its time is known.
        return listed.earliest().filter(lsn -> !lsn.isAfter(kept)).isPresent()
                || (commits.lastCommitAt().isPresent()
                        && commits.lastCommitAt()
                                .equals(point.scheduled().orElseThrow().lastCommitAt()));
    }
}
