package io.spg99.pageserver.seal;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Runs requests beside a seal's own thread. Closing interrupts them and waits, so that none outlives its seal. */
final class SealThreads implements Executor, AutoCloseable {

    private final ExecutorService threads = Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().name("seal-", 0).daemon().factory());

    @Override
    public void execute(Runnable task) {
        threads.execute(task);
    }

    @Override
    public void close() {
        threads.shutdownNow();
        threads.close();
    }
}
