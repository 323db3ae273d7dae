package io.spg99.base.thread;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Runs work after a pause, or repeats it with pauses, without blocking a thread. An actor uses its own timers instead,
 * unless they are too coarse. The work runs in the default executor of futures, unless {@link #on} names another executor.
 */
public final class Delay {

    private final Duration first;
    private final Duration longest;
    private final Executor executor;

    private Delay(Duration first, Duration longest, Executor executor) {
        this.first = first;
        this.longest = longest;
        this.executor = executor;
    }

    public static Delay of(Duration pause) {
        return growing(pause, pause);
    }

    public static Delay ofMillis(long pause) {
        return of(Duration.ofMillis(pause));
    }

    /** Each pause of a repetition is longer than the previous one by {@code first}, up to {@code longest}. */
    public static Delay growing(Duration first, Duration longest) {
        return new Delay(first, longest, new CompletableFuture<Void>().defaultExecutor());
    }

    /** Returns the pause after this many failures in a row, counted from 1, if it doubles with each. */
    public static Duration doubled(Duration first, Duration longest, int failures) {
        Duration pause = first.multipliedBy(1L << Math.clamp(failures - 1L, 0, 30));
        return pause.compareTo(longest) < 0 ? pause : longest;
    }

    /** With {@code Runnable::run}, the work runs on the JVM's only timer thread, so it must be very short. */
    public Delay on(Executor other) {
        return new Delay(first, longest, other);
    }

    public void run(Runnable task) {
        after(first).execute(task);
    }

    /** Starts a step after the pause. The result fails if the step fails or throws. */
    public <T> CompletionStage<T> then(Supplier<? extends CompletionStage<T>> step) {
        return start(step, after(first));
    }

    /** Starts a step at once, and repeats it until its result is final or the time is up. Returns the last result. */
    public <T> CompletionStage<T> poll(
            Supplier<? extends CompletionStage<T>> step, Predicate<T> isFinal, Duration limit) {
        long start = System.nanoTime();
        return repeat(
                step,
                (result, failure) -> failure == null
                        && !isFinal.test(result)
                        && Duration.ofNanos(System.nanoTime() - start).compareTo(limit) < 0);
    }

    /**
     * Starts a step at once, and repeats it while it fails and {@code again} accepts the failure. That predicate gets
     * the failure as the cause of a {@code CompletionException}, and it also decides when the time is up.
     */
    public <T> CompletionStage<T> retry(Supplier<? extends CompletionStage<T>> step, Predicate<Throwable> again) {
        return repeat(step, (result, failure) -> failure != null && again.test(failure));
    }

    private <T> CompletionStage<T> repeat(
            Supplier<? extends CompletionStage<T>> step, BiPredicate<T, Throwable> again) {
        CompletableFuture<T> outcome = new CompletableFuture<>();
        attempt(start(step, Runnable::run), step, again, first, outcome);
        return outcome;
    }

    /** The attempts share one future, because a chain of futures would grow for as long as an outage lasts. */
    private <T> void attempt(
            CompletionStage<T> running,
            Supplier<? extends CompletionStage<T>> step,
            BiPredicate<T, Throwable> again,
            Duration pause,
            CompletableFuture<T> outcome) {
        running.whenComplete((result, failure) -> {
            try {
                if (again.test(result, failure)) {
                    Duration next = pause.plus(first);
                    Duration limited = next.compareTo(longest) < 0 ? next : longest;
                    attempt(start(step, after(pause)), step, again, limited, outcome);
                } else if (failure == null) {
                    outcome.complete(result);
                } else {
                    outcome.completeExceptionally(failure);
                }
            } catch (RuntimeException e) {
                outcome.completeExceptionally(e);
            }
        });
    }

    private static <T> CompletionStage<T> start(Supplier<? extends CompletionStage<T>> step, Executor when) {
        return CompletableFuture.<CompletionStage<T>>supplyAsync(step::get, when)
                .thenCompose(Function.identity());
    }

    private Executor after(Duration pause) {
        return CompletableFuture.delayedExecutor(pause.toNanos(), TimeUnit.NANOSECONDS, executor);
    }
}
