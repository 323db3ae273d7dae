package io.spg99.storage.thread;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** Work that blocks, for those who must not. */
public final class Blocking {

    private Blocking() {}

    /** Fails with what {@code work} throws, as the cause of a {@link CompletionException}, or if {@code executor} takes no more. */
    public static <T> CompletableFuture<T> run(Executor executor, Callable<T> work) {
        try {
            return CompletableFuture.supplyAsync(() -> call(work), executor);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static <T> T call(Callable<T> work) {
        try {
            return work.call();
        } catch (Exception e) {
            throw new CompletionException(e);
        }
    }
}
