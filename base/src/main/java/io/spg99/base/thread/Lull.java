package io.spg99.base.thread;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Postpones work until it has not been requested for a while. It is used to refill stocks that speed up a start but
 * that no start needs. Refilling them while hundreds of databases start would only slow those down. Thread-safe.
 */
public final class Lull {

    private final ScheduledExecutorService executor;
    private final Duration length;
    private final AtomicLong asked = new AtomicLong();

    public Lull(ScheduledExecutorService executor, Duration length) {
        this.executor = executor;
        this.length = length;
    }

    /**
     * Runs {@code work} after the next lull, in place of the work that was requested before. The work never runs if the
     * executor is shut down.
     */
    public void then(Runnable work) {
        long mine = asked.incrementAndGet();
        Runnable ifLast = () -> {
            if (asked.get() == mine) {
                work.run();
            }
        };
        try {
            executor.schedule(ifLast, length.toNanos(), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            // The executor's owner has ended, and needs no stock.
        }
    }
}
