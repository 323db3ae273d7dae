package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.database.DatabaseRows;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/** Turns the replies of the Database actors into the results of operations. */
record DatabaseReplies(Databases databases, DatabaseRows rows) {

    /** See {@link AppliedChange#of(DatabaseRows, DatabaseReply)}. */
    CompletionStage<AppliedChange> applied(DatabaseReply reply) {
        return AppliedChange.of(rows, reply);
    }

    /** Asks the actor for its view, because the catalog's copy may lag. */
    CompletionStage<AppliedChange> current(String databaseId) {
        return databases.describe(databaseId).thenCompose(this::applied);
    }

    CompletionStage<Boolean> hasClients(String databaseId) {
        return databases
                .describe(databaseId)
                .thenApply(reply -> reply instanceof DatabaseReply.Described described
                        && described.view().activeConnections() > 0);
    }

    /** Returns the other reply if the actor does not answer in time. */
    static CompletionStage<DatabaseReply> orIfLate(CompletionStage<DatabaseReply> asked, DatabaseReply instead) {
        return asked.exceptionallyCompose(failure -> Refused.cause(failure) instanceof TimeoutException
                ? completedStage(instead)
                : CompletableFuture.failedStage(failure));
    }
}
