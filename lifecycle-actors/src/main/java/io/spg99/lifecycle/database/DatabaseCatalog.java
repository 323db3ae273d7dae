package io.spg99.lifecycle.database;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.job.JobObstacle;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.sql.LoginScope;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.FeedReport;
import io.spg99.lifecycle.view.OperationReport;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.postgres.wal.TimelineId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Port: the catalog's list of databases. It is a projection of the journal, which is the source of truth. */
public interface DatabaseCatalog {

    /** Stores nothing. It is for a database that no catalog lists, such as the system database. */
    DatabaseCatalog NONE = new DatabaseCatalog() {
        @Override
        public CompletionStage<Done> project(
                DatabaseView view, long sequence, OperationReport operations, FeedReport feed) {
            return done();
        }

        @Override
        public CompletionStage<Done> announce(StateChange change) {
            return done();
        }

        @Override
        public CompletionStage<Done> logins(String databaseId, LoginScope scope, List<GenerationEvent.Login> logins) {
            return done();
        }

        @Override
        public void logged(String databaseId, List<LogLine> lines) {}

        @Override
        public CompletionStage<Done> executed(String databaseId, List<StatementFigures> statements) {
            return done();
        }

        @Override
        public CompletionStage<Done> remove(String databaseId, List<TimelineId> timelines) {
            return done();
        }

        private CompletionStage<Done> done() {
            return CompletableFuture.completedStage(Done.getInstance());
        }
    };

    /**
     * Stores the view of a database, unless the catalog has one with a higher sequence number. The records of its long
     * operations and the events of the feed are stored in the same transaction.
     */
    CompletionStage<Done> project(DatabaseView view, long sequence, OperationReport operations, FeedReport feed);

    /** Returns how long a change for which nobody waits may be held back, so that it shares a commit with the next. */
    default Duration batchingDelay() {
        return Duration.ofMillis(200);
    }

    /** Publishes a change of state to the followers of the event feed. */
    CompletionStage<Done> announce(StateChange change);

    /** Saves that, of the roles in {@code scope}, exactly these may log in to a database beside its owner. */
    CompletionStage<Done> logins(String databaseId, LoginScope scope, List<GenerationEvent.Login> logins);

    /**
     * Replaces all logins of a database, and completes when every Gateway checks passwords against them.
     *
     * @param sourceId the database from whose files they have come
     */
    default CompletionStage<Done> replaceLogins(
            String databaseId, String sourceId, List<GenerationEvent.Login> logins) {
        return logins(databaseId, LoginScope.ALL, logins);
    }

    /**
     * Keeps a database's logins through a restore, and completes when every Gateway checks passwords against them.
     *
     * @param restored those of the restored timeline. A role that is missing there loses its login until an undo. The
     *     first writer gives each other role its present password, or locks it
     */
    default CompletionStage<Done> keepLogins(String databaseId, List<GenerationEvent.Login> restored) {
        return CompletableFuture.completedStage(Done.getInstance());
    }

    /** Returns the logins that a restore can keep: the saved ones, and those that an earlier restore has removed. */
    default CompletionStage<List<GenerationEvent.Login>> keptLoginsOf(String databaseId) {
        return loginsOf(databaseId);
    }

    /** Saves whether a database must be awake because it has an enabled subscription. */
    default CompletionStage<Done> subscribed(String databaseId, boolean subscribed) {
        return CompletableFuture.completedStage(Done.getInstance());
    }

    /** Saves the time of a database's next scheduled job, unless the catalog has a later report of a writer. */
    default CompletionStage<Done> nextJob(String databaseId, int generation, long report, Optional<Instant> time) {
        return CompletableFuture.completedStage(Done.getInstance());
    }

    /** Like {@link #nextJob}, for a poll that has failed. The database is woken less often while polls fail. */
    default CompletionStage<Done> jobsUnreadable(String databaseId, int generation, long report) {
        return CompletableFuture.completedStage(Done.getInstance());
    }

    /** Stores why no job of the database can start, or that jobs can start again. */
    default CompletionStage<Done> jobObstacle(String databaseId, Optional<JobObstacle> obstacle) {
        return CompletableFuture.completedStage(Done.getInstance());
    }

    /** Counts a database's jobs as due, unless it has never had any, or a later generation has reported them. */
    default CompletionStage<Done> jobsInDoubt(String databaseId, int generation) {
        return CompletableFuture.completedStage(Done.getInstance());
    }

    /** Returns whether one of these databases is known to have an active job. */
    default CompletionStage<Boolean> hasJobs(List<String> databaseIds) {
        return CompletableFuture.completedStage(false);
    }

    /** Returns the logins that were saved for a database. */
    default CompletionStage<List<GenerationEvent.Login>> loginsOf(String databaseId) {
        return CompletableFuture.completedStage(List.of());
    }

    /** Returns the shared roles that can log in to a database. They are not among the saved logins. */
    default CompletionStage<List<GenerationEvent.Login>> sharedLoginsOf(String databaseId) {
        return CompletableFuture.completedStage(List.of());
    }

    /**
     * Returns the shared logins by their roles' IDs. It is empty for a branch with a password of its own, whose roles
     * are all its own.
     */
    default CompletionStage<Optional<Map<String, GenerationEvent.Login>>> sharedLoginsByIdOf(String databaseId) {
        return CompletableFuture.completedStage(Optional.empty());
    }

    /** Returns those of a database's logins whose passwords were set in it, and did not come from a parent. */
    default CompletionStage<List<GenerationEvent.Login>> ownLoginsOf(String databaseId) {
        return CompletableFuture.completedStage(List.of());
    }

    /**
     * Stores lines of a database's server log for its tenant. The caller does not wait. Lines that cannot be written
     * soon are dropped and counted.
     */
    void logged(String databaseId, List<LogLine> lines);

    /** Adds these figures to the statistics of a database's statements. */
    CompletionStage<Done> executed(String databaseId, List<StatementFigures> statements);

    /** Removes a purged database, which had these timelines. Repeating it is harmless. */
    CompletionStage<Done> remove(String databaseId, List<TimelineId> timelines);
}
