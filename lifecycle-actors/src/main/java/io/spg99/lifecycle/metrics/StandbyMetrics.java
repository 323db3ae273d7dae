package io.spg99.lifecycle.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Measures the standbys of one node's Database actors, wherever they run. It is thread-safe. */
public final class StandbyMetrics {

    /** The lag of each awake database that should have a standby. It is empty while none follows. */
    private final Map<Object, Optional<Duration>> lags = new ConcurrentHashMap<>();

    private final Counter completed;
    private final Counter failed;

    StandbyMetrics(MeterRegistry meters) {
        Gauge.builder(
                        "spg99.standbys.missing",
                        () -> lags.values().stream().filter(Optional::isEmpty).count())
                .description("awake databases with the setting standby that no standby follows")
                .register(meters);
        Gauge.builder("spg99.standby.lag.seconds", this::largestLag)
                .description("age of the oldest commit that a standby has not replayed")
                .register(meters);
        completed = takeovers(meters, "completed");
        failed = takeovers(meters, "failed");
    }

    private static Counter takeovers(MeterRegistry meters, String outcome) {
        return Counter.builder("spg99.takeovers")
                .description("takeovers by a standby; an ordinary start follows one that has failed")
                .tag("outcome", outcome)
                .register(meters);
    }

    private double largestLag() {
        return lags.values().stream()
                        .flatMap(Optional::stream)
                        .mapToLong(Duration::toMillis)
                        .max()
                        .orElse(0)
                / 1000.0;
    }

    /** @param reporter identifies the caller, because a database's next actor may start before the last has ended */
    public void report(Object reporter, Optional<Duration> lag) {
        lags.put(reporter, lag);
    }

    public void forget(Object reporter) {
        lags.remove(reporter);
    }

    public void takeoverEnded(boolean isCompleted) {
        (isCompleted ? completed : failed).increment();
    }
}
