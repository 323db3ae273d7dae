package io.spg99.control.operation;

import io.spg99.catalog.database.DatabaseRows;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.Operation;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A database after an operation.
 *
 * @param source the moment that a branch or a restore was made from
 * @param losses what the request has taken from the database at once, and not by a long operation
 */
public record AppliedChange(
        DatabaseView view, Optional<Begun> begun, Optional<Operation.From> source, List<Loss> losses) {

    public AppliedChange(DatabaseView view, Optional<Begun> begun, Optional<Operation.From> source) {
        this(view, begun, source, List.of());
    }

    /** A long operation that goes on after the answer. */
    public record Begun(String id, List<Loss> losses) {}

    /**
     * Writes what an actor has accepted to the catalog, so that the caller's next request sees it. Fails for a refusal.
     */
    public static CompletionStage<AppliedChange> of(DatabaseRows databases, DatabaseReply reply) {
        return switch (reply) {
            case DatabaseReply.Accepted accepted ->
                databases
                        .project(accepted)
                        .thenApply(done -> new AppliedChange(
                                accepted.view(),
                                accepted.operation().map(begun -> new Begun(begun.id(), begun.losses())),
                                Optional.empty()));
            case DatabaseReply.Described described -> CompletableFuture.completedStage(of(described.view()));
            case DatabaseReply.Conflict conflict -> CompletableFuture.failedStage(Refused.conflict(conflict.message()));
            case DatabaseReply.NotFound none -> CompletableFuture.failedStage(Refused.noDatabase());
            case DatabaseReply.Unavailable later -> CompletableFuture.failedStage(Refused.unavailable(later.message()));
        };
    }

    static AppliedChange of(DatabaseView view) {
        return new AppliedChange(view, Optional.empty(), Optional.empty());
    }

    AppliedChange from(Operation.From moment) {
        return new AppliedChange(view, begun, Optional.of(moment), losses);
    }

    AppliedChange losing(List<Loss> lost) {
        return new AppliedChange(view, begun, source, lost);
    }
}
