package io.spg99.lifecycle.view;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.lifecycle.model.BroughtBack;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The moments to which a database can go back, as {@code GET .../history} shows them. LSNs are written {@code %X/%X}.
 *
 * @param latest object storage has every commit that was acknowledged before this time
 * @param restores the newest first
 * @param notableCommits the newest first
 * @param moreCommits older notable commits exist in the window
 */
@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
public record History(
        Instant earliest,
        String earliestLsn,
        Instant latest,
        String latestLsn,
        Optional<Instant> lastCommitAt,
        String historyRetention,
        List<Restore> restores,
        List<Commit> notableCommits,
        boolean moreCommits) {

    public History {
        restores = List.copyOf(restores);
        notableCommits = List.copyOf(notableCommits);
    }

    /**
     * @param kind {@code restore}, {@code reset} or {@code recovery}
     * @param at when it happened
     * @param database the name of the database whose history it used
     * @param toTime the moment to which it went; for an LSN or a recovery, the time of the last commit that it kept
     * @param undoLsn a restore to this LSN brings back the state just before; empty for a recovery
     * @param preparedTransactions those that were still prepared afterwards
     * @param broughtBack empty if only data came back
     */
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    public record Restore(
            String kind,
            Instant at,
            String database,
            Optional<Instant> toTime,
            String toLsn,
            Optional<String> undoLsn,
            List<String> preparedTransactions,
            Optional<BroughtBack> broughtBack) {

        public Restore {
            preparedTransactions = List.copyOf(preparedTransactions);
        }
    }

    /**
     * @param beforeLsn a branch or a restore at this LSN has every earlier commit, and not this one
     * @param undone the database's present state lacks this commit, because of a restore or a reset
     */
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    public record Commit(
            Instant at, String beforeLsn, String role, List<Change> changes, int omittedChanges, boolean undone) {

        public Commit {
            changes = List.copyOf(changes);
        }
    }

    /** See {@code NotableCommit.Change}. */
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    public record Change(String kind, String objectType, String name, Optional<Long> rows) {}
}
