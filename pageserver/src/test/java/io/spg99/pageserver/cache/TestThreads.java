package io.spg99.pageserver.cache;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;

/** Runs each task on a new thread, and can wait until all tasks, and those that they have started, have ended. */
public final class TestThreads implements Executor {

    private final AtomicInteger running = new AtomicInteger();

    @Override
    public void execute(Runnable task) {
        running.incrementAndGet();
        Thread.ofPlatform().daemon().start(() -> {
            try {
                task.run();
            } finally {
                running.decrementAndGet();
            }
        });
    }

    public void awaitIdle() {
        Awaitility.await("background tasks have ended")
                .pollInterval(Duration.ofMillis(1))
                .until(() -> running.get() == 0);
    }
}
