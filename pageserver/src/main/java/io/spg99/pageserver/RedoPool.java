package io.spg99.pageserver;

import io.spg99.base.fair.FairPool;
import io.spg99.base.fair.Requester;
import io.spg99.pageserver.replay.RedoThreads;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a Pageserver's work in turns by tenant, and watches the progress of snapshots. Thread-safe. */
final class RedoPool {

    private static final Logger LOG = LoggerFactory.getLogger(RedoPool.class);

    /** Timelines that wait for a worker; each of them at most once. */
    private static final int MOST_WAITING = 100_000;

    private final FairPool threads;
    private final Set<Watch> running = ConcurrentHashMap.newKeySet();

    RedoPool(int workers) {
        this.threads = new FairPool(workers, workers, MOST_WAITING, RedoThreads.named("redo"));
    }

    /** A run for which the queue has no room fails, and its timeline tries again later. */
    void execute(Requester requester, RedoRun<?> run) {
        var _ = threads.submit(requester, Executors.callable(run)).exceptionally(refused -> {
            run.cancel();
            return refused;
        });
    }

    /** Runs a cleanup, whose end nobody awaits. */
    void execute(Requester requester, Runnable work) {
        var _ = threads.submit(requester, Executors.callable(work)).exceptionally(failure -> {
            LOG.warn("a worker could not clean up after a timeline", failure);
            return failure;
        });
    }

    boolean hasIdleWorker() {
        return threads.hasIdleThread();
    }

    void shutDown() {
        threads.shutDown();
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
