package io.spg99.client.postgres;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Work on a thread of its own. Closing interrupts it. */
public final class BackgroundWork<T> implements AutoCloseable {

    private final String doing;
    private final FutureTask<T> task;
    private final Thread thread;

    /** @param doing the beginning of the message if it fails, such as "cannot count the rows" */
    public BackgroundWork(String doing, Callable<T> work) {
        this.doing = doing;
        task = new FutureTask<>(work);
        thread = Thread.ofPlatform().daemon().start(task);
    }

    /** Waits for the result, and throws the failure of the work. */
    public T join() {
        try {
            return task.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TransferFailure(doing + ": interrupted");
        } catch (ExecutionException e) {
            throw switch (Objects.requireNonNullElse(e.getCause(), e)) {
                case RuntimeException unchecked -> unchecked;
                case SQLException sql -> TransferFailure.of(doing, sql);
                case IOException io -> new TransferFailure(doing + ": " + io.getMessage());
                default -> new IllegalStateException(doing, e.getCause());
            };
        }
    }

    /** Throws the failure of the work if it has ended with one. */
    public void joinIfDone() {
        if (task.isDone()) {
            join();
        }
    }

    /** Waits a little for the thread, so that a program that it runs has ended before its files are removed. */
    @Override
    public void close() {
        task.cancel(true);
        try {
            thread.join(5_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
