package io.spg99.base.thread;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Threads for blocking work of many owners, where no owner waits for another. Each owner has a queue with a few threads
 * that are always available to it. It borrows more from a number that all owners share.
 */
public final class FairThreads implements AutoCloseable {

    private final ThreadPoolExecutor threads;
    private final int guaranteed;
    private final int most;
    private final Semaphore shared;

    /**
     * @param guaranteed the threads that a queue gets however busy the others are
     * @param most       the limit of one queue's threads
     * @param shared     the limit of all borrowed threads together
     */
    public FairThreads(String name, int guaranteed, int most, int shared) {
        this.threads = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                30,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                Thread.ofPlatform().name(name).daemon().factory(),
                new ThreadPoolExecutor.DiscardPolicy());
        this.guaranteed = guaranteed;
        this.most = most;
        this.shared = new Semaphore(shared);
    }

    /** Returns a queue for one more owner, who must limit its length. It needs no closing. */
    public Executor newQueue() {
        return new Queue();
    }

    /** Interrupts the running tasks. Later tasks do not run. */
    @Override
    public void close() {
        threads.shutdownNow();
    }

    private final class Queue implements Executor {
        private final Deque<Runnable> waiting = new ArrayDeque<>();
        private int running;

        @Override
        public void execute(Runnable task) {
            synchronized (this) {
                if (running >= guaranteed && (running >= most || !shared.tryAcquire())) {
                    waiting.add(task);
                    return;
                }
                running++;
            }
            threads.execute(() -> work(task));
        }

        private void work(Runnable first) {
            for (Runnable task = first; task != null; task = next()) {
                try {
                    task.run();
                } catch (RuntimeException | Error e) {
                    // The queue would lose this thread for good if it ended here.
                    Thread thread = Thread.currentThread();
                    thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
                }
            }
        }

        /** Returns null, and gives up the thread, if no task waits. */
        private synchronized @Nullable Runnable next() {
            Runnable task = threads.isShutdown() ? null : waiting.poll();
            if (task == null) {
                if (running > guaranteed) {
                    shared.release();
                }
                running--;
            }
            return task;
        }
    }
}
