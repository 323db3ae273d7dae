package io.spg99.lifecycle.database;

import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.postgres.wal.Lsn;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Port: the histories of the databases, by database id. A stage fails if the actor cannot be reached in time. */
public interface Histories {

    /** Finds a moment, and archives the WAL up to it. It does not wake the database. */
    CompletionStage<HistoryReply> locate(String databaseId, Moment moment);

    /**
     * Returns the window, the restores and the notable commits. It does not wake the database.
     *
     * @param before lists only commits whose {@code before_lsn} is lower
     * @param limit the most commits to list
     */
    CompletionStage<HistoryReply> show(String databaseId, Optional<Lsn> before, int limit);

    /**
     * Replaces the database's contents. It is answered when clients can no longer see the old contents, or, if that
     * takes long, with a view that says {@code restoring}. A restore that fails is a conflict, and changes nothing.
     *
     * @param extensions a change of build is refused at once if the new build lacks one of them
     */
    CompletionStage<DatabaseReply> restore(String databaseId, Copy from, List<String> extensions);

    /** Moves the database to another Safekeeper group. It is answered like {@link #restore}. */
    default CompletionStage<DatabaseReply> move(String databaseId, GroupMove move) {
        return CompletableFuture.completedStage(new DatabaseReply.Conflict("this platform cannot move databases"));
    }

    /**
     * Answers with the restore points that the request concerns. It does not wake the database. A creation is answered
     * when the point is ready or, if that takes long, with a point that is still being created.
     */
    CompletionStage<HistoryReply> points(String databaseId, PointRequest request);

    /**
     * Returns the state of a check's trial, without waiting for its end.
     *
     * @param build if present, and if no trial has this ID, the database begins to try a move of its archive to it
     */
    CompletionStage<HistoryReply> trial(String databaseId, String trialId, Optional<String> build);

    /**
     * Cancels a long operation of the database's actor. One that runs and cannot be cancelled is a conflict. Otherwise
     * the operation has ended, and its record says how.
     */
    default CompletionStage<DatabaseReply> cancel(String databaseId, String operationId) {
        return CompletableFuture.completedStage(new DatabaseReply.Conflict("this platform cannot cancel operations"));
    }
}
