package io.spg99.base.fair;

import io.spg99.base.thread.Blocking;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;

/**
 * Threads that take their tasks from a {@link FairQueue}. If that is full, the tenant with the most waiting tasks loses
 * one, so nobody's task is refused because of those of another. An idle pool has no thread. It is thread-safe.
 */
public final class FairPool {

    private static final Duration IDLE_LIMIT = Duration.ofSeconds(30);

    private record Task<T>(String tenant, Callable<T> work, CompletableFuture<T> result) {

        void run() {
            try {
                result.complete(work.call());
            } catch (Throwable e) {
                result.completeExceptionally(new CompletionException(e));
            }
        }

        void refuse(String reason) {
            result.completeExceptionally(new RejectedExecutionException(reason));
        }
    }

    private final FairQueue<Task<?>> queue = new FairQueue<>();
    private final ExecutorService threads;
    private final int size;
    private final int perTenant;
    private final int mostWaiting;

    /** @param perTenant how many of the threads one tenant may use, even if the others are idle */
    public FairPool(int size, int perTenant, int mostWaiting, ThreadFactory factory) {
        this.threads = Blocking.pool(size, IDLE_LIMIT, Integer.MAX_VALUE, factory);
        this.size = size;
        this.perTenant = perTenant;
        this.mostWaiting = mostWaiting;
    }

    /**
     * The result fails with a {@link CompletionException} whose cause is what {@code work} throws. It fails with a {@link
     * RejectedExecutionException}, now or later, if the work will never run.
     */
    public <T> CompletableFuture<T> submit(Requester requester, Callable<T> work) {
        Task<T> task = new Task<>(requester.tenant(), work, new CompletableFuture<>());
        add(requester, task)
                .ifPresent(lost -> lost.refuse(isShutDown() ? "the threads have ended" : "too many tasks wait"));
        return task.result();
    }

    /** Returns the task for which there is no room. Its caller's code must not run under the lock. */
    private synchronized Optional<Task<?>> add(Requester requester, Task<?> task) {
        if (isShutDown()) {
            return Optional.of(task);
        }
        queue.add(requester, task);
        startNext();
        return queue.waiting() > mostWaiting ? Optional.of(queue.removeFromLongest()) : Optional.empty();
    }

    private void startNext() {
        if (queue.running() < size && !isShutDown()) {
            queue.next(task -> queue.runningOf(task.tenant()) < perTenant)
                    .ifPresent(entry -> threads.execute(() -> {
                        entry.item().run();
                        onEnded(entry);
                    }));
        }
    }

    private synchronized void onEnded(FairQueue<Task<?>>.Entry entry) {
        entry.remove();
        startNext();
    }

    public synchronized boolean hasIdleThread() {
        return queue.running() < size;
    }

    public boolean isShutDown() {
        return threads.isShutdown();
    }

    /** Interrupts the running tasks. The waiting ones never run, and their results stay incomplete. */
    public synchronized void shutDown() {
        threads.shutdownNow();
    }
}
