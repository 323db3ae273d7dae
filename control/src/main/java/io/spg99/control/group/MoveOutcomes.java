package io.spg99.control.group;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.thread.Delay;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.OperationRows;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.State;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Waits for the end of a move. A slow move is answered while it runs, and only its record then has the outcome. */
record MoveOutcomes(DatabaseRows rows, OperationRows operations) {

    private static final Delay LOOK_AGAIN = Delay.of(Duration.ofSeconds(1));
    private static final Duration LIMIT = Duration.ofMinutes(30);

    /** Completes with the reply that the actor would have given at the end of the move. */
    CompletionStage<DatabaseReply> await(DatabaseReply reply) {
        if (!(reply instanceof DatabaseReply.Accepted accepted)
                || accepted.operation().isEmpty()) {
            return completedStage(reply);
        }
        String id = accepted.operation().get().id();
        // The actor stores the record too, so a failure of this write does not matter.
        return rows.project(accepted)
                .exceptionally(failure -> Done.getInstance())
                .thenCompose(done -> LOOK_AGAIN.poll(() -> find(id), move -> state(move) != State.RUNNING, LIMIT))
                .thenApply(move -> switch (state(move)) {
                    case RUNNING -> new DatabaseReply.Unavailable("its move is still running");
                    case FAILED ->
                        new DatabaseReply.Conflict(
                                move.flatMap(LongOperation::error).orElse("the move has failed"));
                    case SUCCEEDED -> reply;
                    // The deletion of the database empties the group too.
                    case CANCELLED ->
                        move.flatMap(LongOperation::error)
                                .filter(error -> !error.equals(LongOperation.DELETED))
                                .<DatabaseReply>map(DatabaseReply.Conflict::new)
                                .orElse(reply);
                });
    }

    private CompletionStage<Optional<LongOperation>> find(String id) {
        return operations.find(id).thenApply(row -> row.map(OperationRows.Row::operation));
    }

    private static State state(Optional<LongOperation> move) {
        return move.map(LongOperation::state).orElse(State.CANCELLED);
    }
}
