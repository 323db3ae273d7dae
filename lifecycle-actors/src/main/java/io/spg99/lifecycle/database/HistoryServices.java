package io.spg99.lifecycle.database;

import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.metrics.RoutineCommits;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.history.TimelineHistories;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What Database actors need to archive, branch, restore and undelete.
 *
 * @param recovery how often the platform was recovered from its bucket
 * @param lags shows how far snapshots and the archive are behind
 * @param isRunning tells whether this node has heard from a Safekeeper of a group lately
 * @param routineCommits is present only for the system database
 * @param deletionTime adds the gaps that are in doubt to a reading of the clock
 */
public record HistoryServices(
        TimelineHistories timelines,
        int recovery,
        StorageLags lags,
        Predicate<SafekeeperGroup> isRunning,
        DeletionPolicy deletions,
        Optional<RoutineCommits> routineCommits,
        Function<Instant, DeletionTime> deletionTime) {

    public HistoryServices with(DeletionPolicy policy) {
        return new HistoryServices(timelines, recovery, lags, isRunning, policy, routineCommits, deletionTime);
    }

    public HistoryServices withRoutine(RoutineCommits commits) {
        return new HistoryServices(timelines, recovery, lags, isRunning, deletions, Optional.of(commits), deletionTime);
    }

    public HistoryServices withDeletionTime(Function<Instant, DeletionTime> time) {
        return new HistoryServices(timelines, recovery, lags, isRunning, deletions, routineCommits, time);
    }
}
