package io.spg99.tests;

import io.spg99.testing.rules.Rounds;
import java.time.Duration;

/** Limits of waits in tests. */
public final class Limits {

    /**
     * For an event that must happen: only a hang reaches it, also on a slow and busy machine. It stays below the five
     * minutes after which the product itself stops an idle database or cancels a statement, so that those timeouts
     * cannot satisfy a wait.
     */
    public static final Duration HANG = Duration.ofMinutes(2);

    public static final int HANG_SECONDS = Math.toIntExact(HANG.toSeconds());

    /**
     * Settings for nodes that run beside other tests, which delay their heartbeats. Only {@code -Plong} gives them the
     * shipped failure detector. {@code ThreeMachinesIT} always tests that one.
     */
    public static final String FAILURE_DETECTOR = Rounds.all() ? "" : """
            pekko.cluster.failure-detector {
              heartbeat-interval = 1s
              acceptable-heartbeat-pause = 4s
            }
            """;

    private Limits() {}
}
