package io.spg99.lifecycle.database;

import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Port: the Database actors of the cluster, by id. A stage fails if the actor cannot be reached in time. */
public interface Databases {

    /** Creates a database. The answer comes when the database is complete, which can take long. */
    CompletionStage<DatabaseReply> create(DatabaseSpec spec);

    CompletionStage<DatabaseReply> describe(String databaseId);

    /**
     * Lists the statements that the database is running, without waking it.
     *
     * @param cancel id of a statement that is to end
     */
    CompletionStage<StatementsSeen> look(String databaseId, Optional<String> cancel);

    CompletionStage<DatabaseReply> start(String databaseId);

    /** Starts a database because it has an enabled subscription. */
    default CompletionStage<DatabaseReply> startSubscriber(String databaseId) {
        return start(databaseId);
    }

    /** Lets a database run its scheduled jobs, and wakes it for them. */
    default CompletionStage<DatabaseReply> runJobs(String databaseId, Instant dueSince) {
        return start(databaseId);
    }

    CompletionStage<DatabaseReply> stop(String databaseId);

    /**
     * Replaces the writer, or starts one. It is answered when a later generation serves or starts. Only a node of format
     * 14 knows this request.
     *
     * @param generation the one to replace, so that a repeated request does not replace its successor
     */
    CompletionStage<DatabaseReply> restart(String databaseId, int generation);

    /** Lets the database sleep before its idle timeout if it has no client in a few seconds. It may do nothing. */
    default CompletionStage<DatabaseReply> sleepIfUnused(String databaseId) {
        return describe(databaseId);
    }

    /** Like {@link #stop}, but also ends the pooled sessions. */
    default CompletionStage<DatabaseReply> disconnect(String databaseId) {
        return stop(databaseId);
    }

    /**
     * @param size the new size, or empty to keep the current one
     */
    default CompletionStage<DatabaseReply> change(String databaseId, Tunables tunables, Optional<Profile> size) {
        return change(databaseId, tunables, size, Optional.empty());
    }

    /** Changes nothing, and answers {@link Database.Change#OUTDATED}, if the settings are no longer those seen. */
    CompletionStage<DatabaseReply> change(
            String databaseId, Tunables tunables, Optional<Profile> size, Optional<Tunables> seen);

    /**
     * Stops the writer and the replicas, and persists the name {@code to}, which the catalog must have already.
     * Repeating it is harmless.
     *
     * @param from the current name, so that a late request does not undo a later rename
     */
    CompletionStage<DatabaseReply> rename(String databaseId, String from, String to);

    CompletionStage<DatabaseReply> scale(String databaseId, Profile profile);

    /** Keeps the data if the {@link DeletionPolicy} says so. The view in the answer then has the time of the purge. */
    CompletionStage<DatabaseReply> delete(String databaseId, boolean force);

    /** Like {@link #delete}, for {@code DROP DATABASE}, after which the data is kept for a shorter time. */
    default CompletionStage<DatabaseReply> drop(String databaseId, boolean force) {
        return delete(databaseId, force);
    }

    /** Deletes a database for good, also one that is hidden. */
    CompletionStage<DatabaseReply> purge(String databaseId, boolean force);

    /**
     * Ends the deletion of a hidden database, which the catalog must list again already. Repeating it is harmless.
     *
     * @param spec has the names that the catalog has for the database and its tenant
     * @param deletedAt names the deletion, so that a late request does not undo a later one
     */
    CompletionStage<DatabaseReply> undelete(DatabaseSpec spec, Instant deletedAt);
}
