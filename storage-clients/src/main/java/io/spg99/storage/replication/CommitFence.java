package io.spg99.storage.replication;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Holds back the acknowledgements of a node's Safekeepers unless it is renewed in time. It closes by the clock alone, so
 * it is already closed when a frozen process continues, whichever thread runs first. Thread-safe.
 */
public final class CommitFence {

    private final long validityNanos;

    /** A value of {@link System#nanoTime}. */
    private volatile long openUntil;

    /** @param validity how long the fence stays open from now, and after each renewal */
    public CommitFence(Duration validity) {
        this.validityNanos = validity.toNanos();
        this.openUntil = System.nanoTime() + validityNanos;
    }

    /** @param checkBegan the {@link System#nanoTime} at which the check began, because its answer can be much older than now */
    public synchronized void renew(long checkBegan) {
        if (checkBegan + validityNanos - openUntil > 0) {
            openUntil = checkBegan + validityNanos;
            notifyAll();
        }
    }

    public boolean isOpen() {
        return openUntil - System.nanoTime() > 0;
    }

    /** Returns when the fence is open, or after the limit. */
    synchronized void await(Duration limit) throws InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        for (long left = limit.toNanos(); left > 0 && !isOpen(); left = end - System.nanoTime()) {
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
    }
}
