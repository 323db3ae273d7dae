package io.spg99.tests;

import io.spg99.testing.rules.Rounds;
import java.time.Duration;

/** Limits of waits in tests. */
public final class Limits {

    public static final Duration HANG = io.spg99.testing.rules.Limits.HANG;

    public static final int HANG_SECONDS = io.spg99.testing.rules.Limits.HANG_SECONDS;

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
