package io.spg99.lifecycle.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Map;

/** Measures handoffs: {@code spg99_handoff_seconds} by phase, {@code spg99_handoffs_total} by outcome. */
public record HandoffMetrics(MeterRegistry meters, StandbyMetrics standbys) {

    public HandoffMetrics(MeterRegistry meters) {
        this(meters, new StandbyMetrics(meters));
    }

    static final String PHASES = "spg99.handoff";
    static final String OUTCOMES = "spg99.handoffs";

    public void completed(Map<String, Duration> phases) {
        phases.forEach((phase, duration) -> Timer.builder(PHASES)
                .description("duration of each phase of a completed handoff; clients wait during the phase frozen")
                .tag("phase", phase)
                .publishPercentileHistogram()
                .register(meters)
                .record(duration));
        ended("completed");
    }

    /** @param outcome completed, postponed, abandoned, failed or lost */
    public void ended(String outcome) {
        meters.counter(OUTCOMES, "outcome", outcome).increment();
    }
}
