package io.spg99.storage.thread;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;

/** Runs blocking work on another thread, and waits for such work. */
public final class Blocking {

    private Blocking() {}

    /**
     * The result fails if {@code executor} rejects the work, or with a {@link CompletionException} whose cause is what
     * {@code work} throws.
     */
    public static <T> CompletableFuture<T> run(Executor executor, Callable<T> work) {
        try {
            return CompletableFuture.supplyAsync(() -> call(work), executor);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Waits for work that has a time limit of its own, and throws its {@link IOException} as it is. */
    public static <T> T await(Future<T> work) throws IOException {
        try {
            return work.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for another thread");
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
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
