package io.spg99.lifecycle.sibling;

import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.SiblingRows;
import io.spg99.lifecycle.catalog.SiblingRows.Entry;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * What the handlers of all statements work with.
 *
 * @param onlyNode tells whether this node is the whole platform
 * @param enabled  whether the operator lets SQL manage databases
 */
public record SiblingContext(
        Catalog catalog, Databases databases, TenantApi api, BooleanSupplier onlyNode, boolean enabled) {

    public static final String SETTING = "spg99.lifecycle.databases-by-sql";

    private static final Duration FIRST_PAUSE = Duration.ofMillis(5);
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(200);

    /** A deletion takes longer only while a Safekeeper or the bucket is unavailable. */
    private static final Duration DELETION_LIMIT = Duration.ofMinutes(2);

    SiblingRows rows() {
        return catalog.siblings();
    }

    /** The Gateway of this node sees a change of the catalog at once, and the others after their cache time. */
    CompletionStage<?> seenByAllGateways() {
        return onlyNode.getAsBoolean()
                ? CompletableFuture.completedStage(true)
                : catalog.databases().knownToAllGateways();
    }

    /** Completes when the database's name is free. */
    CompletionStage<?> awaitDeleted(Entry database) {
        return poll(() -> rows().withId(database.spec().databaseId()), Optional::isEmpty, DELETION_LIMIT)
                .thenAccept(left -> {
                    if (left.isPresent()) {
                        throw new Refusal(
                                Refusal.UNAVAILABLE,
                                "database \"" + database.spec().name() + "\" is still being deleted",
                                "The deletion goes on. 'spg99 status' shows what delays it.");
                    }
                });
    }

    /** Writes the actor's answer to the catalog, so that the next statement sees it. Fails unless it is an acceptance. */
    CompletionStage<?> accepted(String database, DatabaseReply reply) {
        return switch (reply) {
            case DatabaseReply.Accepted accepted -> catalog.databases().project(accepted.view(), accepted.sequence());
            case DatabaseReply.Described described -> CompletableFuture.completedStage(described);
            case DatabaseReply.NotFound none -> throw Refusal.unknown(database);
            case DatabaseReply.Conflict conflict -> throw new Refusal(Refusal.WRONG_STATE, conflict.message(), "");
            case DatabaseReply.Unavailable later -> throw new Refusal(Refusal.UNAVAILABLE, later.message(), "");
        };
    }

    /** Repeats a step until its result is final or the time is up, and returns the last result. */
    static <T> CompletionStage<T> poll(Supplier<CompletionStage<T>> step, Predicate<T> isFinal, Duration limit) {
        return poll(step, isFinal, Instant.now().plus(limit), FIRST_PAUSE);
    }

    private static <T> CompletionStage<T> poll(
            Supplier<CompletionStage<T>> step, Predicate<T> isFinal, Instant end, Duration pause) {
        return step.get().thenCompose(result -> {
            if (isFinal.test(result) || Instant.now().isAfter(end)) {
                return CompletableFuture.completedStage(result);
            }
            Duration next = pause.compareTo(LONGEST_PAUSE) < 0 ? pause.plus(FIRST_PAUSE) : pause;
            return after(pause, () -> poll(step, isFinal, end, next));
        });
    }

    static <T> CompletionStage<T> after(Duration pause, Supplier<CompletionStage<T>> step) {
        return CompletableFuture.supplyAsync(
                        step, CompletableFuture.delayedExecutor(pause.toMillis(), TimeUnit.MILLISECONDS))
                .thenCompose(Function.identity());
    }
}
