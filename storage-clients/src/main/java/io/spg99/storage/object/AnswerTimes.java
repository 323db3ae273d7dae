package io.spg99.storage.object;

import java.time.Duration;
import java.util.Arrays;

/**
 * How long a bucket has recently taken to answer one kind of request, and so when a request counts as unanswered. Lost
 * requests add no time, so they do not make the next wait longer. A bucket that is always slow does.
 */
final class AnswerTimes {

    private static final int REMEMBERED = 32;

    /** One in this many answers may be slow without making the wait longer. */
    private static final int OUTLIERS = 8;

    /**
     * This factor lengthens the wait for the first request, which also loads classes and connects. It also lengthens
     * the wait for a body, because a stalled body ends its request.
     */
    private static final int CAUTION = 5;

    private final long leastNanos;
    private final long[] nanos = new long[REMEMBERED];
    private long count;

    AnswerTimes(Duration leastWait) {
        this.leastNanos = leastWait.toNanos();
    }

    synchronized void add(Duration time) {
        nanos[(int) (count++ % REMEMBERED)] = time.toNanos();
    }

    /** Returns twice the time within which nearly all recent answers came. */
    synchronized Duration waitForAnswer() {
        if (count == 0) {
            return Duration.ofNanos(CAUTION * leastNanos);
        }
        long[] sorted = Arrays.copyOf(nanos, (int) Math.min(count, REMEMBERED));
        Arrays.sort(sorted);
        long usual = sorted[sorted.length - 1 - sorted.length / OUTLIERS];
        // Two slow answers in a row count at once, so that a bucket that has just slowed down gets few copies.
        long lastTwo =
                Math.min(nanos[Math.floorMod(count - 1, REMEMBERED)], nanos[Math.floorMod(count - 2, REMEMBERED)]);
        return Duration.ofNanos(Math.max(leastNanos, 2 * Math.max(usual, lastTwo)));
    }

    /** Returns how long a body may bring no byte. */
    Duration waitForBody() {
        return Duration.ofNanos(Math.max(CAUTION * leastNanos, waitForAnswer().toNanos()));
    }
}
