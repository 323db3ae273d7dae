package io.spg99.lifecycle.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/** Measures how long databases take to wake, phase by phase: metric {@code spg99_cold_start_seconds}. */
public record ColdStarts(MeterRegistry meters) {

    static final String METRIC = "spg99.cold.start";

    public void record(Map<String, Duration> phases) {
        phases.forEach((phase, duration) -> Timer.builder(METRIC)
                .description("time from a wake request until the writer is ready, by phase")
                .tag("phase", phase)
                .publishPercentileHistogram()
                .register(meters)
                .record(duration));
    }

    /** One wake. The phases are those of the successful attempt, and {@code total} starts at the wake request. */
    public static final class Wake {
        private final Clock clock;
        private final Instant wished;
        private final Map<String, Duration> phases = new LinkedHashMap<>();
        private Instant mark;

        public Wake(Clock clock) {
            this.clock = clock;
            this.wished = clock.instant();
            this.mark = wished;
        }

        public Instant wished() {
            return wished;
        }

        /** Begins a new attempt, and discards the phases of the previous one. */
        public void attempt() {
            phases.clear();
            mark = clock.instant();
        }

        /** {@code phase} ends now, and the next one begins. */
        public void ended(String phase) {
            Instant now = clock.instant();
            phases.put(phase, Duration.between(mark, now));
            mark = now;
        }

        /** The next phase that {@link #ended} measures begins now. */
        public void mark() {
            mark = clock.instant();
        }

        public void measured(Map<String, Duration> reported) {
            phases.putAll(reported);
        }

        public Map<String, Duration> finish() {
            phases.put("total", Duration.between(wished, clock.instant()));
            return Map.copyOf(phases);
        }

        @Override
        public String toString() {
            return phases.entrySet().stream()
                    .map(phase -> "%s=%.1fms"
                            .formatted(phase.getKey(), phase.getValue().toNanos() / 1e6))
                    .collect(Collectors.joining(" "));
        }
    }
}
