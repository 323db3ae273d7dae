package io.spg99.base.thread;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking calls side by side, and waits for them. Each caller has its own limit and there is no shared queue, so
 * one caller's many calls never delay another's.
 */
public final class Parallel {

    /**
     * These are platform threads, because a virtual thread keeps its carrier during file I/O. An idle thread ends after
     * a minute.
     */
    private static final ExecutorService THREADS = Executors.newCachedThreadPool(
            Thread.ofPlatform().name("parallel-", 0).daemon().factory());

    private Parallel() {}

    /** A blocking call with a result. */
    @FunctionalInterface
    public interface Call<T, R> {
        R apply(T item) throws IOException;
    }

    /** A blocking call without an argument. */
    @FunctionalInterface
    public interface Task<R> {
        R call() throws IOException;
    }

    /** The results of two tasks. */
    public record Both<A, B>(A first, B second) {}

    /** Runs two tasks at once. Failures are handled as by {@link #map}. */
    @SuppressWarnings("unchecked") // the results are in the order of the tasks
    public static <A, B> Both<A, B> both(Task<A> first, Task<B> second) throws IOException {
        List<Object> results = map(List.<Task<?>>of(first, second), 2, Task::call);
        return new Both<>((A) results.get(0), (B) results.get(1));
    }

    /**
     * Makes one call for each item, beginning with the first. The caller's thread makes calls too. After a failure no
     * more calls begin, and the first failure is thrown when the running ones have ended.
     *
     * @param most the largest number of calls that run at once
     * @return the results in the order of the items
     * @throws InterruptedIOException if the caller is interrupted while it waits; the running calls are interrupted too
     */
    public static <T, R> List<R> map(List<T> items, int most, Call<T, R> call) throws IOException {
        AtomicReferenceArray<R> results = new AtomicReferenceArray<>(items.size());
        AtomicInteger next = new AtomicInteger();
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        Runnable lane = () -> {
            try {
                for (int i = next.getAndIncrement();
                        i < items.size() && failure.get() == null;
                        i = next.getAndIncrement()) {
                    results.set(i, call.apply(items.get(i)));
                }
            } catch (IOException | RuntimeException | Error e) {
                failure.compareAndSet(null, e);
            }
        };
        List<Future<?>> others = new ArrayList<>();
        for (int i = 1; i < Math.min(most, items.size()); i++) {
            others.add(THREADS.submit(lane));
        }
        lane.run();
        try {
            for (Future<?> other : others) {
                other.get();
            }
        } catch (ExecutionException e) {
            failure.compareAndSet(null, e);
        } catch (InterruptedException e) {
            failure.compareAndSet(null, new InterruptedIOException("interrupted while waiting for parallel calls"));
            others.forEach(other -> other.cancel(true));
            Thread.currentThread().interrupt();
        }
        return switch (failure.get()) {
            case null ->
                IntStream.range(0, items.size())
                        .mapToObj(i -> Objects.requireNonNull(results.get(i)))
                        .toList();
            case IOException e -> throw e;
            case RuntimeException e -> throw e;
            case Error e -> throw e;
            case Throwable e -> throw new IOException(e);
        };
    }
}
