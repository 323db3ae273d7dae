package io.spg99.cluster.pacing;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Runs a chain of short tasks on one thread of a pool. A message from another node passes about ten of Pekko's actors,
 * and a plain pool wakes another thread for most of them. Here, a further thread begins to work only if:
 *
 * <ul>
 *   <li>a task comes from another thread, such as that of a timer or a socket;
 *   <li>a task has waited for {@link #BACKLOG}, and more are waiting;
 *   <li>{@link #assist} finds a task, which may be waiting behind a slow one.
 * </ul>
 */
final class BatchingExecutor extends AbstractExecutorService {

    static final Duration BACKLOG = Duration.ofMillis(2);

    private record Waiting(Runnable task, long since) {}

    private final ExecutorService pool;
    private final LongSupplier nanoTime;

    /** It has at most one task for each actor, and the tasks of futures, as the queues of the pool would. */
    private final Queue<Waiting> queue = new ConcurrentLinkedQueue<>();

    /** The pool was asked for a thread, which has not begun to work yet. */
    private final AtomicBoolean starting = new AtomicBoolean();

    @SuppressWarnings("ThreadLocalUsage") // The workers of one executor are other threads for another executor.
    private final ThreadLocal<Boolean> working = ThreadLocal.withInitial(() -> false);

    BatchingExecutor(ExecutorService pool, LongSupplier nanoTime) {
        this.pool = pool;
        this.nanoTime = nanoTime;
    }

    @Override
    public void execute(Runnable task) {
        queue.add(new Waiting(task, nanoTime.getAsLong()));
        // A thread that works empties the queue before it rests, even after a shutdown.
        if (!working.get()
                && !startWorker()
                && queue.removeIf(waiting -> waiting.task().equals(task))) {
            throw new RejectedExecutionException("the executor is shut down");
        }
    }

    /** The interval between the calls limits how long a task waits behind one that blocks. */
    void assist() {
        if (!queue.isEmpty()) {
            startWorker();
        }
    }

    /** Returns false after a shutdown. */
    private boolean startWorker() {
        if (starting.compareAndSet(false, true)) {
            boolean started = false;
            try {
                pool.execute(this::work);
                started = true;
            } catch (RejectedExecutionException e) {
                return false;
            } finally {
                if (!started) {
                    starting.set(false);
                }
            }
        }
        return !pool.isShutdown();
    }

    private void work() {
        starting.set(false);
        working.set(true);
        try {
            for (Waiting next = queue.poll(); next != null; next = queue.poll()) {
                if (nanoTime.getAsLong() - next.since() > BACKLOG.toNanos()) {
                    assist();
                }
                next.task().run();
            }
        } finally {
            working.set(false);
            // A task that has thrown leaves the others behind.
            assist();
        }
    }

    @Override
    public void shutdown() {
        pool.shutdown();
    }

    @Override
    public List<Runnable> shutdownNow() {
        pool.shutdownNow();
        List<Runnable> left = queue.stream().map(Waiting::task).toList();
        queue.clear();
        return left;
    }

    @Override
    public boolean isShutdown() {
        return pool.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return pool.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return pool.awaitTermination(timeout, unit);
    }
}
