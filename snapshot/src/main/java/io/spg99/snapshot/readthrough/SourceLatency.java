package io.spg99.snapshot.readthrough;

import java.time.Duration;

/**
 * Decides from the latest requests whether the source is far, which means that most of a request's time is waiting. It
 * is measured and not configured, because the same server may read from a Pageserver now and from the bucket a moment
 * later. For one thread.
 */
final class SourceLatency {

    /** A local disk or a Pageserver's cache answers sooner than this, and a bucket later. */
    private static final long SLOW_NANOS = Duration.ofMillis(5).toNanos();

    /** Requests to a near source wait for each other's CPU time, and must not make it look far. */
    private static final long NANOS_PER_OTHER_REQUEST = Duration.ofMillis(1).toNanos() / 4;

    private static final int LEAST_SAMPLES = 4;
    private static final int MOST_SAMPLES = 16;

    /** One bit for each of the latest requests, set if it was slow. */
    private int slowBits;

    private int samples;
    private boolean far;

    /** @param others how many other requests were in flight when this one began */
    void record(long nanos, int others) {
        int bit = nanos >= SLOW_NANOS + others * NANOS_PER_OTHER_REQUEST ? 1 : 0;
        slowBits = ((slowBits << 1) | bit) & ((1 << MOST_SAMPLES) - 1);
        samples = Math.min(samples + 1, MOST_SAMPLES);
        // The source becomes far when three quarters are slow, and stays far while a quarter is.
        far = samples >= LEAST_SAMPLES && 4 * Integer.bitCount(slowBits) >= (far ? 1 : 3) * samples;
    }

    boolean isFar() {
        return far;
    }
}
