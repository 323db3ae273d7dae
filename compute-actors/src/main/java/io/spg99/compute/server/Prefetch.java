package io.spg99.compute.server;

import io.spg99.base.thread.Blocking;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;

/** A read that mostly waits for storage, and so runs in parallel with the step that will need its result. */
public record Prefetch<T>(FutureTask<T> task) {

    /** @param read must not write anything, because it is not interrupted when its generation ends */
    public static <T> Prefetch<T> start(Executor executor, Callable<T> read) {
        FutureTask<T> task = new FutureTask<>(read);
        executor.execute(task);
        return new Prefetch<>(task);
    }

    /** Returns one whose result is known already. */
    public static <T> Prefetch<T> of(T result) {
        return start(Runnable::run, () -> result);
    }

    boolean isDone() {
        return task.isDone();
    }

    /** Blocks. The caller's thread does the read if it has not begun, since all other threads may be waiting, too. */
    T result() throws IOException {
        task.run();
        return Blocking.await(task);
    }
}
