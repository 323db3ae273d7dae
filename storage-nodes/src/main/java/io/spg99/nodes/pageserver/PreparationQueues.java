package io.spg99.nodes.pageserver;

import io.spg99.storage.thread.FairThreads;
import java.io.InterruptedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * Runs the seals of masked and schema-only branches. A script can take minutes, so no other seal waits here, and one
 * tenant gets at most half of the places. Only the thread of the {@link HistoryService} calls these methods.
 */
final class PreparationQueues implements AutoCloseable {

    private static final int PER_TENANT = Math.max(2, Runtime.getRuntime().availableProcessors() / 4);

    private final FairThreads threads = new FairThreads("prepare", PER_TENANT, PER_TENANT, 0);
    private final Semaphore places = new Semaphore(2 * PER_TENANT, true);
    private final Map<String, Executor> queues = new HashMap<>();

    Executor of(String tenant) {
        return queues.computeIfAbsent(tenant, name -> threads.newQueue());
    }

    /** Returns a task that first waits for one of the node's places. */
    <T> Callable<T> inTurn(Callable<T> seal) {
        return () -> {
            try {
                places.acquire();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the Pageserver is stopping");
            }
            try {
                return seal.call();
            } finally {
                places.release();
            }
        };
    }

    @Override
    public void close() {
        threads.close();
    }
}
