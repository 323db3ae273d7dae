package io.spg99.pageserver;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Samples the {@link RedoProgress} of the thread that starts it, on another thread, until it is stopped. */
final class ProgressSampler {

    private static final long SAMPLE_MILLIS = 1000;

    private final long worker = Thread.currentThread().threadId();
    private final CountDownLatch stopped = new CountDownLatch(1);

    private ProgressSampler() {}

    /** The observer gets the first sample before this method returns. */
    static ProgressSampler start(Supplier<RedoProgress.Server> server, Consumer<RedoProgress> observer) {
        ProgressSampler sampler = new ProgressSampler();
        RedoProgress first = RedoProgress.begin(System.nanoTime(), sampler.workerCpu());
        observer.accept(first);
        Thread.ofVirtual().name("redo-watch").start(() -> sampler.run(first, server, observer));
        return sampler;
    }

    void stop() {
        stopped.countDown();
    }

    private void run(RedoProgress first, Supplier<RedoProgress.Server> server, Consumer<RedoProgress> observer) {
        RedoProgress known = first;
        try {
            while (!stopped.await(SAMPLE_MILLIS, TimeUnit.MILLISECONDS)) {
                known = known.after(System.nanoTime(), workerCpu(), server.get());
                observer.accept(known);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private Duration workerCpu() {
        return Duration.ofNanos(ManagementFactory.getThreadMXBean().getThreadCpuTime(worker));
    }
}
