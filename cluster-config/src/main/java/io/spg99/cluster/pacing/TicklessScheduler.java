package io.spg99.cluster.pacing;

import com.typesafe.config.Config;
import java.io.Closeable;
import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.pekko.actor.AbstractScheduler;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.Scheduler;
import org.apache.pekko.actor.SchedulerException;
import org.apache.pekko.actor.SchedulerTask;
import org.apache.pekko.event.LoggingAdapter;
import scala.concurrent.ExecutionContext;
import scala.concurrent.duration.FiniteDuration;

/**
 * The scheduler that {@code pekko.scheduler.implementation} names. Pekko's own scheduler wakes at every tick, and this
 * one sleeps until a timer is due. A single timer fires at the first tick after its delay. A periodic timer fires at
 * the first multiple of {@link #SLOT} after its delay, so that all periodic timers of a node share nine wake-ups a second.
 */
public final class TicklessScheduler extends AbstractScheduler implements Closeable {

    /** A periodic timer with a shorter delay is treated as a single one. */
    static final Duration SHORTEST_SHARED = Duration.ofMillis(100);

    /**
     * A timer's next delay begins only when its task has run. With a slot of 100 ms, a timer of 100 ms would therefore
     * just miss every second one.
     */
    static final Duration SLOT = Duration.ofMillis(110);

    /** A longer delay counts as this one, so that no sum overflows. */
    private static final long LONGEST_NANOS = Long.MAX_VALUE / 2;

    private final long origin = System.nanoTime();
    private final AtomicLong numbers = new AtomicLong();

    /** Whoever removes a timer from this set decides whether it has fired or is cancelled. */
    private final NavigableSet<Timer> timers = new ConcurrentSkipListSet<>(
            Comparator.<Timer>comparingLong(timer -> timer.due).thenComparingLong(timer -> timer.number));

    private final long tickNanos;
    private final LoggingAdapter log;
    private final Thread thread;
    private volatile boolean closed;

    /** Called by Pekko. */
    public TicklessScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
        this.tickNanos =
                Math.max(1, config.getDuration("pekko.scheduler.tick-duration").toNanos());
        this.log = log;
        this.thread = threads.newThread(this::run);
        thread.start();
    }

    @Override
    public double maxFrequency() {
        return 1e9 / tickNanos;
    }

    /** Pekko's timers with a fixed delay call this for each repetition, with a {@link SchedulerTask}. */
    @Override
    public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext executor) {
        requireOpen();
        if (delay.toNanos() <= 0) {
            executor.execute(task);
            return new Timer(0, task, executor);
        }
        long due = due(now(), Math.min(delay.toNanos(), LONGEST_NANOS), task instanceof SchedulerTask, tickNanos);
        Timer timer = new Timer(due, task, executor);
        timers.add(timer);
        if (closed && timer.cancel()) {
            requireOpen();
        }
        if (timers.lower(timer) == null) {
            LockSupport.unpark(thread);
        }
        return timer;
    }

    /** All times are in nanoseconds. */
    static long due(long now, long delay, boolean periodic, long tick) {
        long step = periodic && delay >= SHORTEST_SHARED.toNanos() ? SLOT.toNanos() : tick;
        return Math.ceilDiv(now + delay, step) * step;
    }

    @Override
    public Cancellable scheduleWithFixedDelay(
            FiniteDuration initialDelay, FiniteDuration delay, Runnable task, ExecutionContext executor) {
        requirePositive(delay);
        return super.scheduleWithFixedDelay(initialDelay, delay, () -> runPeriodic(task), executor);
    }

    /** Pekko's own scheduler never repeats a task that has thrown, and the node would run on without it. */
    private void runPeriodic(Runnable task) {
        try {
            task.run();
        } catch (SchedulerException receiverStopped) {
            throw receiverStopped;
        } catch (RuntimeException e) {
            if (!closed) {
                log.error(e, "a periodic task has failed, and it runs again at its next time");
            }
        }
    }

    private static void requirePositive(FiniteDuration interval) {
        if (interval.toNanos() <= 0) {
            throw new IllegalArgumentException("the interval of a timer must be positive: interval=" + interval);
        }
    }

    /** Pekko's timers with a fixed rate call this. */
    @Override
    @SuppressWarnings("deprecation") // Pekko deprecates calling this method, but a scheduler must implement it.
    public Cancellable schedule(
            FiniteDuration initialDelay, FiniteDuration interval, Runnable task, ExecutionContext executor) {
        requirePositive(interval);
        FixedRate repeated = new FixedRate(interval.toNanos(), task, executor);
        repeated.advance(initialDelay.toNanos());
        return repeated;
    }

    /** Pekko's periodic timers end quietly when they get this cause. */
    private void requireOpen() {
        if (closed) {
            SchedulerException cause = new SchedulerException("the scheduler is closed");
            throw new IllegalStateException(cause.msg(), cause);
        }
    }

    private long now() {
        return System.nanoTime() - origin;
    }

    private void run() {
        while (!closed) {
            Iterator<Timer> first = timers.iterator();
            if (!first.hasNext()) {
                LockSupport.park(this);
                continue;
            }
            Timer next = first.next();
            long wait = next.due - now();
            if (wait > 0) {
                LockSupport.parkNanos(this, wait);
            } else if (timers.remove(next)) {
                next.fire();
            }
        }
    }

    /** Pekko requires that some waiting tasks run now. They shut its dispatchers down. */
    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        for (Timer timer = timers.pollFirst(); timer != null; timer = timers.pollFirst()) {
            if (timer.task instanceof Scheduler.TaskRunOnClose) {
                try {
                    timer.task.run();
                } catch (RuntimeException e) {
                    log.error(e, "a task has failed while the scheduler was closed");
                }
            }
        }
    }

    private final class Timer implements Cancellable {

        private final long due;
        private final long number = numbers.incrementAndGet();
        private final Runnable task;
        private final ExecutionContext executor;
        private volatile boolean cancelled;

        Timer(long due, Runnable task, ExecutionContext executor) {
            this.due = due;
            this.task = task;
            this.executor = executor;
        }

        /** No failure may end the thread, because all other timers would end with it. */
        void fire() {
            try {
                executor.execute(task);
            } catch (Throwable e) {
                log.error(e, "cannot run the task of a timer");
            }
        }

        @Override
        public boolean cancel() {
            if (!timers.remove(this)) {
                return false;
            }
            cancelled = true;
            return true;
        }

        @Override
        public boolean isCancelled() {
            return cancelled;
        }
    }

    private final class FixedRate implements Cancellable, Runnable {

        private final long interval;
        private final Runnable task;
        private final ExecutionContext executor;
        private volatile boolean cancelled;
        private long due = now();
        private Cancellable next = Cancellable.alreadyCancelled();

        FixedRate(long interval, Runnable task, ExecutionContext executor) {
            this.interval = interval;
            this.task = task;
            this.executor = executor;
        }

        /** Schedules the next run for this long after the last one was due. */
        synchronized void advance(long nanos) {
            due += Math.min(nanos, LONGEST_NANOS);
            if (!cancelled) {
                next = scheduleOnce(
                        FiniteDuration.apply(Math.max(1, due - now()), TimeUnit.NANOSECONDS), this, executor);
            }
        }

        @Override
        public void run() {
            try {
                runPeriodic(task);
                advance(interval);
            } catch (SchedulerException e) {
                // The actor that gets the timer's messages has stopped.
            } catch (IllegalStateException e) {
                if (!closed) {
                    throw e;
                }
            }
        }

        @Override
        public synchronized boolean cancel() {
            boolean first = !cancelled;
            cancelled = true;
            next.cancel();
            return first;
        }

        @Override
        public boolean isCancelled() {
            return cancelled;
        }
    }
}
