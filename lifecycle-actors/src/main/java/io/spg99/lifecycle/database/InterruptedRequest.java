package io.spg99.lifecycle.database;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Sends a request again if its Database actor stopped before it could answer. Sharding moves actors whenever a compute
 * node joins or leaves, and it keeps the repeated request until the next actor runs, so no pause is needed.
 */
final class InterruptedRequest {

    /** One move can follow another, but an actor that stops more often is failing. */
    private static final int ATTEMPTS = 3;

    private InterruptedRequest() {}

    /**
     * @param ask sends the request, and waits for its answer for the given time
     * @param limit the time for all attempts together
     */
    static <R> CompletionStage<R> repeat(
            Function<Duration, CompletionStage<R>> ask, Predicate<R> isInterrupted, Duration limit) {
        return attempt(ask, isInterrupted, limit, ATTEMPTS);
    }

    private static <R> CompletionStage<R> attempt(
            Function<Duration, CompletionStage<R>> ask, Predicate<R> isInterrupted, Duration limit, int attempts) {
        long start = System.nanoTime();
        return ask.apply(limit).thenCompose(reply -> {
            Duration left = limit.minusNanos(System.nanoTime() - start);
            return isInterrupted.test(reply) && attempts > 1 && left.isPositive()
                    ? attempt(ask, isInterrupted, left, attempts - 1)
                    : CompletableFuture.completedStage(reply);
        });
    }
}
