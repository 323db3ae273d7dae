package io.spg99.compute.generation;

import java.time.Duration;

/**
 * The time between two samples of a server: short while the server uses CPU or has clients, long otherwise. Sampling
 * hundreds of idle servers every second would cost more than running them.
 */
final class PollInterval {

    static final Duration ACTIVE = Duration.ofSeconds(1);
    private static final Duration IDLE = Duration.ofSeconds(10);

    /** A server counts as idle after this many samples in a row with at most {@link #BACKGROUND_CPU}. */
    private static final int IDLE_AFTER = 3;

    /** A server's occasional background work takes less than this, which is the unit in which Linux counts. */
    private static final Duration BACKGROUND_CPU = Duration.ofMillis(10);

    private Duration cpu = Duration.ZERO;
    private int idleSamples;

    /**
     * @param now CPU time since the server's start
     * @return    the time until the next sample
     */
    Duration afterSample(Duration now) {
        idleSamples = now.minus(cpu).compareTo(BACKGROUND_CPU) <= 0 ? idleSamples + 1 : 0;
        cpu = now;
        return idleSamples < IDLE_AFTER ? ACTIVE : IDLE;
    }

    /**
     * Forgets the idle samples, because activity is expected.
     *
     * @return the time until the next sample
     */
    Duration reset() {
        idleSamples = 0;
        return ACTIVE;
    }
}
