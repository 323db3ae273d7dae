package io.spg99.base.thread;

import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Puts work off until nobody has asked for it for a while. For stocks that make a start quicker and that it can do without: to fill them up
 * while hundreds start would only take the machine from those. For any thread.
 */
public final class Lull {

    private final ScheduledExecutorService executor;
    private final Duration length;
    private final AtomicLong asked = new AtomicLong();

    public Lull(ScheduledExecutorService executor, Duration length) {
        this.executor = executor;
        this.length = length;
    }

    /** Runs {@code work} after the next lull, instead of what was asked for before; never if the executor is shut down. */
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
            // Its owner has ended, and needs no stock.
        }
    }
}
