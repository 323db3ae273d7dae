package io.spg99.lifecycle.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Measures the read replicas of one node's Database actors, wherever they run. It is thread-safe. */
public final class ReplicaMetrics {

    private record Share(int running, Duration lag) {}

    private final Map<Object, Share> shares = new ConcurrentHashMap<>();
    private final Timer starts;
    private final Counter failures;

    public ReplicaMetrics(MeterRegistry meters) {
        Gauge.builder(
                        "spg99.replicas.running",
                        () -> shares.values().stream().mapToInt(Share::running).sum())
                .description("read replicas that are running")
                .register(meters);
        Gauge.builder("spg99.replica.lag.seconds", this::largestLag)
                .description("age of the oldest commit that a read replica has not replayed")
                .register(meters);
        starts = Timer.builder("spg99.replica.start")
                .description("time from the start of a read replica until it has caught up")
                .register(meters);
        failures = Counter.builder("spg99.replica.failures")
                .description("read replicas that could not start or were lost")
                .register(meters);
    }

    private double largestLag() {
        return shares.values().stream()
                        .mapToLong(share -> share.lag().toMillis())
                        .max()
                        .orElse(0)
                / 1000.0;
    }

    /** @param reporter identifies the caller, because a database's next actor may start before the last has ended */
    public void report(Object reporter, int running, Duration lag) {
        shares.put(reporter, new Share(running, lag));
    }

    public void forget(Object reporter) {
        shares.remove(reporter);
    }

    public void started(Duration took) {
        starts.record(took);
    }

    public void failed() {
        failures.increment();
    }
}
