package io.spg99.client.io;

import io.spg99.base.text.Sizes;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** Tells the user what a long command is doing. */
public final class Progress {

    private final Consumer<String> lines;
    private final Consumer<String> status;
    private final Duration interval;

    /**
     * @param lines gets the lines that stay
     * @param status gets the state of the current step after each {@code interval}; a terminal overwrites the last one
     */
    public Progress(Consumer<String> lines, Consumer<String> status, Duration interval) {
        this.lines = lines;
        this.status = status;
        this.interval = interval;
    }

    public synchronized void say(String line) {
        lines.accept(line);
    }

    /** Begins a step whose amount of work is unknown. */
    public Step step(String name) {
        return step(name, 0, () -> 0);
    }

    /**
     * @param totalBytes an estimate, or 0 if there is none
     * @param doneBytes is called on another thread
     */
    public Step step(String name, long totalBytes, LongSupplier doneBytes) {
        return step(name, elapsed -> state(doneBytes.getAsLong(), totalBytes, elapsed));
    }

    /** @param state describes the step after the time that has elapsed; it is called on another thread */
    public Step step(String name, Function<Duration, String> state) {
        return new Step(name, state);
    }

    public interface Work<E extends Exception> {
        void run() throws E;
    }

    public final class Step implements AutoCloseable {
        private final long began = System.nanoTime();
        private final CountDownLatch ended = new CountDownLatch(1);

        private Step(String name, Function<Duration, String> state) {
            synchronized (Progress.this) {
                status.accept(name);
            }
            Thread.ofPlatform().daemon().start(() -> report(name, state));
        }

        private void report(String name, Function<Duration, String> state) {
            try {
                while (!ended.await(interval.toMillis(), TimeUnit.MILLISECONDS)) {
                    String line = name + ": " + state.apply(Duration.ofNanos(System.nanoTime() - began));
                    synchronized (Progress.this) {
                        if (ended.getCount() > 0) {
                            status.accept(line);
                        }
                    }
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        /** Ends the step when the work ends. */
        public <E extends Exception> void during(Work<E> work) throws E {
            try {
                work.run();
            } finally {
                close();
            }
        }

        @Override
        public void close() {
            ended.countDown();
        }
    }

    static String state(long done, long total, Duration elapsed) {
        if (done <= 0) {
            return time(elapsed);
        }
        double rate = done * 1000.0 / Math.max(1, elapsed.toMillis());
        return done >= total
                ? "%s, %s/s".formatted(Sizes.format((double) done), Sizes.format(rate))
                : "%s of about %s, %s/s, about %s left"
                        .formatted(
                                Sizes.format((double) done),
                                Sizes.format((double) total),
                                Sizes.format(rate),
                                time(Duration.ofSeconds((long) Math.ceil((total - done) / rate))));
    }

    public static String time(Duration time) {
        if (time.toMinutes() == 0) {
            return time.toSeconds() + " s";
        }
        return time.toHours() == 0
                ? "%d min %d s".formatted(time.toMinutes(), time.toSecondsPart())
                : "%d h %d min".formatted(time.toHours(), time.toMinutesPart());
    }
}
