package io.spg99.nodes.pageserver;

import io.spg99.storage.thread.Blocking;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs a Pageserver's work in the order of its arrival, and watches the progress of snapshots. Thread-safe. */
final class RedoPool implements Executor {

    /** Timelines that wait for a worker; each of them at most once. */
    private static final int MOST_WAITING = 100_000;

    private final ThreadPoolExecutor threads;
    private final Set<Watch> running = ConcurrentHashMap.newKeySet();

    RedoPool(int workers) {
        this.threads = Blocking.pool(workers, Duration.ofSeconds(30), MOST_WAITING, Pageserver.background("redo"));
    }

    @Override
    public void execute(Runnable work) {
        threads.execute(work);
    }

    boolean hasIdleWorker() {
        return threads.getActiveCount() + threads.getQueue().size() < threads.getMaximumPoolSize();
    }

    void shutDown() {
        threads.shutdownNow();
    }

    /** @param server returns what the snapshot's PostgreSQL server has done so far; it may block briefly */
    Watch watch(Supplier<RedoProgress.Server> server) {
        return new Watch(server);
    }

    /** Follows one snapshot from the queue to its end. */
    final class Watch {

        private final Supplier<RedoProgress.Server> server;

        /** Null while the snapshot is in the queue. */
        private volatile @Nullable RedoProgress progress;

        private Watch(Supplier<RedoProgress.Server> server) {
            this.server = server;
        }

        /** Runs the snapshot's work on the calling thread, which must be one of the pool. */
        <T> T call(Callable<T> work) throws Exception {
            ProgressSampler sampler = ProgressSampler.start(server, sample -> progress = sample);
            running.add(this);
            try {
                return work.call();
            } finally {
                sampler.stop();
                running.remove(this);
            }
        }

        boolean hasBegun() {
            return progress != null;
        }

        /** A snapshot in the queue advances while any of those before it does. */
        boolean isAdvancing() {
            RedoProgress known = progress;
            return known == null ? running.stream().anyMatch(Watch::isAdvancing) : known.isAdvancing(System.nanoTime());
        }

        /** Leaves out the time in the queue, and the times without progress. */
        Duration worked() {
            RedoProgress known = progress;
            return known == null ? Duration.ZERO : known.workedUntil(System.nanoTime());
        }
    }
}
