package io.spg99.base.thread;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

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

    /**
     * Waits for a stage whose completion is optional, and returns the exception if it fails or times out. An interrupt
     * ends the wait.
     */
    public static Optional<Exception> awaitEnd(CompletionStage<?> end, Duration limit) {
        try {
            end.toCompletableFuture().get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            return Optional.of(e);
        }
        return Optional.empty();
    }

    /** Shuts the threads down, and waits for their tasks. An interrupt ends the wait. */
    public static void shutDown(ExecutorService threads, Duration limit, Runnable onTimeout) {
        threads.shutdown();
        try {
            if (!threads.awaitTermination(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                onTimeout.run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns a pool that keeps no thread while it is idle, and rejects a task if {@code mostWaiting} wait already. */
    public static ThreadPoolExecutor pool(int threads, Duration idleLimit, int mostWaiting, ThreadFactory factory) {
        BlockingQueue<Runnable> queue = new LinkedBlockingQueue<>(mostWaiting);
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(threads, threads, idleLimit.toMillis(), TimeUnit.MILLISECONDS, queue, factory);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private static <T> T call(Callable<T> work) {
        try {
            return work.call();
        } catch (Exception e) {
            throw new CompletionException(e);
        }
    }
}
