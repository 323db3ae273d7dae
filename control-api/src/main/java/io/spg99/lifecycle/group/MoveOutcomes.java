package io.spg99.lifecycle.group;

import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.OperationRows;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.model.LongOperation;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Waits for the end of a move. A slow move is answered while it runs, and only its record then has the outcome. */
final class MoveOutcomes {

    private static final Executor LOOK_AGAIN = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);
    private static final Duration LIMIT = Duration.ofMinutes(30);

    private final Catalog catalog;

    MoveOutcomes(Catalog catalog) {
        this.catalog = catalog;
    }

    /** Completes with the reply that the actor would have given at the end of the move. */
    CompletionStage<DatabaseReply> await(DatabaseReply reply) {
        if (!(reply instanceof DatabaseReply.Accepted accepted)
                || accepted.operation().isEmpty()) {
            return CompletableFuture.completedStage(reply);
        }
        CompletableFuture<DatabaseReply> outcome = new CompletableFuture<>();
        outcome.completeOnTimeout(
                new DatabaseReply.Unavailable("its move is still running"), LIMIT.toMinutes(), TimeUnit.MINUTES);
        catalog.databases()
                .project(accepted)
                .whenComplete(
                        (done, failure) -> watch(accepted.operation().get().id(), reply, outcome));
        return outcome;
    }

    private void watch(String operationId, DatabaseReply accepted, CompletableFuture<DatabaseReply> outcome) {
        catalog.operations().find(operationId).whenComplete((row, failure) -> {
            if (row == null) {
                outcome.completeExceptionally(failure);
                return;
            }
            Optional<LongOperation> move = row.map(OperationRows.Row::operation);
            switch (move.map(LongOperation::state).orElse(LongOperation.State.CANCELLED)) {
                case RUNNING -> {
                    if (!outcome.isDone()) {
                        LOOK_AGAIN.execute(() -> watch(operationId, accepted, outcome));
                    }
                }
                case FAILED ->
                    outcome.complete(new DatabaseReply.Conflict(
                            move.flatMap(LongOperation::error).orElse("the move has failed")));
                // Only the deletion of the database cancels a move, and that empties the group too.
                case SUCCEEDED, CANCELLED -> outcome.complete(accepted);
            }
        });
    }
}
