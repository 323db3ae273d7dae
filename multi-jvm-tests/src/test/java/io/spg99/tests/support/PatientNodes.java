package io.spg99.tests.support;

import io.spg99.testrules.Rounds;

/** Settings for nodes that run beside other tests, which delay their heartbeats. */
public final class PatientNodes {

    /** Only {@code -Plong} gives them the shipped failure detector. {@code ThreeMachinesIT} always tests that one. */
    public static final String FAILURE_DETECTOR = Rounds.all() ? "" : """
            pekko.cluster.failure-detector {
              heartbeat-interval = 1s
              acceptable-heartbeat-pause = 4s
            }
            """;

    private PatientNodes() {}
}
