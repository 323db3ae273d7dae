package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.thread.Delay;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Says how long an operation waits, and waits until a change of the catalog has taken effect.
 *
 * @param onlyNode tells whether this node is the whole platform
 * @param requestTimeout how long the caller of the API waits for an answer
 */
record OperationWaits(DatabaseRows rows, BooleanSupplier onlyNode, Duration requestTimeout) {

    /** PostgreSQL waits as long for the other sessions of a database to end. */
    static final Duration CLIENTS_LIMIT = Duration.ofSeconds(5);

    /** Most steps that a statement waits for take a few milliseconds. */
    static final Delay POLLS = Delay.growing(Duration.ofMillis(5), Duration.ofMillis(200));

    /** A request of the API that takes longer gets an answer about what is known so far. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);

    /** A deletion takes longer only while a Safekeeper or the bucket is unavailable. */
    private static final Duration DELETION_LIMIT = Duration.ofMinutes(2);

    long forAnswerMillis() {
        return Math.min(LONGEST_WAIT.toMillis(), requestTimeout.toMillis() / 2);
    }

    /** The Gateway of this node sees a change of the catalog at once, and the others after their cache time. */
    CompletionStage<?> seenByAllGateways() {
        return onlyNode.getAsBoolean() ? completedStage(true) : rows.knownToAllGateways();
    }

    /** Completes when the database's name is free. */
    CompletionStage<Void> awaitDeleted(DatabaseSpec database) {
        return rows.awaitUnlisted(database.databaseId(), POLLS, DELETION_LIMIT).thenAccept(unlisted -> {
            if (!unlisted) {
                throw new Refused(
                        Refused.Kind.UNAVAILABLE,
                        "database \"" + database.name() + "\" is still being deleted",
                        Map.of(),
                        new Refused.Words("", "", "The deletion goes on. 'spg99 status' shows what delays it."));
            }
        });
    }
}
