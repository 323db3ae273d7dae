package io.spg99.lifecycle.sharding;

import io.spg99.base.thread.Delay;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Sends a request again if its Database actor stopped before it could answer, or may have been lost with its node.
 *
 * <p>Sharding moves actors whenever a compute node joins or leaves, and it keeps the repeated request until the next
 * actor runs, so no pause is needed. A lost actor says nothing, and the sender does not know its node. So after the loss
 * of any compute node, the request is sent again at intervals, and the first answer counts.
 */
final class InterruptedRequest<R> {

    /** One move can follow another, but an actor that stops more often is failing. */
    private static final int MOST_INTERRUPTIONS = 3;

    /** One repetition is not enough, because sharding may send it to the lost node too. */
    private static final Delay CHECKS = Delay.of(Duration.ofSeconds(1));

    private final Function<Duration, CompletionStage<R>> ask;
    private final Predicate<R> isInterrupted;
    private final BooleanSupplier hostLost;
    private final long deadline;

    private final CompletableFuture<R> answer = new CompletableFuture<>();
    private final AtomicInteger attempts = new AtomicInteger();
    private final AtomicInteger interruptions = new AtomicInteger();

    private InterruptedRequest(
            Function<Duration, CompletionStage<R>> ask,
            Predicate<R> isInterrupted,
            BooleanSupplier hostLost,
            Duration limit) {
        this.ask = ask;
        this.isInterrupted = isInterrupted;
        this.hostLost = hostLost;
        this.deadline = System.nanoTime() + limit.toNanos();
    }

    /**
     * @param ask sends the request, and waits for its answer for the given time
     * @param hostLost tells whether a compute node was lost since the first attempt
     * @param limit the time for all attempts together
     */
    static <R> CompletionStage<R> repeat(
            Function<Duration, CompletionStage<R>> ask,
            Predicate<R> isInterrupted,
            BooleanSupplier hostLost,
            Duration limit) {
        InterruptedRequest<R> request = new InterruptedRequest<>(ask, isInterrupted, hostLost, limit);
        request.send(limit);
        CHECKS.run(request::check);
        return request.answer;
    }

    private void send(Duration left) {
        int attempt = attempts.incrementAndGet();
        ask.apply(left).whenComplete((reply, failure) -> {
            if (failure != null) {
                answer.completeExceptionally(failure);
            } else if (!isInterrupted.test(reply) || (attempt == attempts.get() && !repeatsAfterInterruption())) {
                answer.complete(reply);
            }
        });
    }

    private boolean repeatsAfterInterruption() {
        return interruptions.incrementAndGet() < MOST_INTERRUPTIONS && sendAgain();
    }

    /** The checks end at the deadline, because every attempt fails then. */
    private void check() {
        if (!answer.isDone() && (!hostLost.getAsBoolean() || sendAgain())) {
            CHECKS.run(this::check);
        }
    }

    /** Returns false if the request must not be sent again. */
    private boolean sendAgain() {
        Duration left = Duration.ofNanos(deadline - System.nanoTime());
        if (answer.isDone() || left.toMillis() <= 0) {
            return false;
        }
        send(left);
        return true;
    }
}
