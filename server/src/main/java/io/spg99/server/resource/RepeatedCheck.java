package io.spg99.server.resource;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A check that a timer repeats. It starts no second attempt while one runs, so a check that hangs takes one thread at
 * most. It counts ticks and not seconds, because a pause of this machine says nothing about what is checked.
 */
public final class RepeatedCheck implements Runnable {

    /** An attempt has failed if it still runs at this many further ticks. */
    private static final int MOST_TICKS = 2;

    private final Supplier<CompletionStage<?>> attempt;
    private final Consumer<Boolean> passed;

    private CompletableFuture<?> latest = CompletableFuture.completedFuture(true);
    private int ticks;

    /** @param passed gets each result; it must not block */
    public RepeatedCheck(Supplier<CompletionStage<?>> attempt, Consumer<Boolean> passed) {
        this.attempt = attempt;
        this.passed = passed;
    }

    @Override
    public synchronized void run() {
        if (latest.isDone()) {
            ticks = 0;
            latest = attempt.get()
                    .whenComplete((result, failure) -> passed.accept(failure == null))
                    .toCompletableFuture();
        } else if (++ticks >= MOST_TICKS) {
            passed.accept(false);
        }
    }
}
