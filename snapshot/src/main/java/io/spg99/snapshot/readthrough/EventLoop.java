package io.spg99.snapshot.readthrough;

import io.spg99.base.thread.Delay;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent's thread. It runs submitted tasks and the handlers of ready channels, one at a time, so the state that only
 * they use needs no lock. Any thread may submit a task or close the loop.
 */
final class EventLoop {

    /** All parts of the agent log under one name. */
    private static final Logger LOG = LoggerFactory.getLogger(ReadThrough.class);

    /** Serves a channel that is ready. An exception ends the loop. */
    @FunctionalInterface
    interface Handler {
        void ready(SelectionKey key) throws IOException;
    }

    private final Path pgdata;
    private final Selector selector;
    private final Duration retryPause;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile boolean closed;

    /** @param selector belongs to the loop once it has been started */
    EventLoop(Path pgdata, Selector selector, Duration retryPause) {
        this.pgdata = pgdata;
        this.selector = selector;
        this.retryPause = retryPause;
    }

    /** Starts the thread. When it ends, it closes the registered channels, the selector and then {@code last}. */
    void start(Closeable last) {
        Thread.ofPlatform().name("readthrough-" + pgdata.getFileName()).daemon().start(() -> run(last));
    }

    /** Must be called on the loop's thread, or before it starts. */
    void register(SelectableChannel channel, int operations, Handler handler) throws IOException {
        channel.configureBlocking(false);
        channel.register(selector, operations, handler);
    }

    void submit(Runnable task) {
        tasks.add(task);
        selector.wakeup();
    }

    /** Submits a task after the pause between two attempts. */
    void retryLater(Runnable task) {
        submitAfter(retryPause, task);
    }

    void submitAfter(Duration pause, Runnable task) {
        // The common pool is avoided: it has one thread on a small machine, and other code may block that thread.
        Delay.of(pause).on(Runnable::run).run(() -> submit(task));
    }

    boolean isClosed() {
        return closed;
    }

    /** Asks the thread to end, and does not wait for it. */
    void close() {
        closed = true;
        selector.wakeup();
    }

    /** Returns false if the thread has not ended in time. */
    boolean awaitEnd(Duration limit) {
        try {
            return ended.await(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void run(Closeable last) {
        try {
            while (!closed) {
                selector.select();
                for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                    task.run();
                }
                Iterator<SelectionKey> keys = selector.selectedKeys().iterator();
                while (keys.hasNext()) {
                    SelectionKey key = keys.next();
                    keys.remove();
                    if (key.isValid()) {
                        ((Handler) key.attachment()).ready(key);
                    }
                }
            }
        } catch (IOException | RuntimeException e) {
            LOG.error("read-through agent failed: pgdata={}", pgdata, e);
        } finally {
            closed = true;
            closeAll(last);
            ended.countDown();
        }
    }

    private void closeAll(Closeable last) {
        try {
            for (SelectionKey key : selector.keys()) {
                key.channel().close();
            }
            selector.close();
            last.close();
        } catch (IOException e) {
            LOG.warn("read-through agent could not close everything: pgdata={}", pgdata, e);
        }
    }
}
