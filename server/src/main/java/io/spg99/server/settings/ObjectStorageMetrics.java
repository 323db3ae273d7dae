package io.spg99.server.settings;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.spg99.storage.object.RequestObserver;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.LongStream;

/** The metrics {@code spg99_object_storage_…}. All series exist from the start, so that a first error has a rate. */
public final class ObjectStorageMetrics implements RequestObserver {

    private static final Duration[] BUCKETS = LongStream.of(5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 10_000)
            .mapToObj(Duration::ofMillis)
            .toArray(Duration[]::new);

    /** @param requests in the order of the outcomes */
    private record Meters(List<Counter> requests, Counter bytes, Timer latency) {}

    /** The entries have the order of the operations. */
    private final List<Meters> meters;

    public ObjectStorageMetrics(MeterRegistry registry) {
        meters = Arrays.stream(Operation.values())
                .map(operation -> register(label(operation), registry))
                .toList();
    }

    private static Meters register(String operation, MeterRegistry registry) {
        return new Meters(
                Arrays.stream(Outcome.values())
                        .map(outcome -> Counter.builder("spg99.object.storage.requests")
                                .description("HTTP requests to the bucket, including retries")
                                .tags("operation", operation, "outcome", label(outcome))
                                .register(registry))
                        .toList(),
                Counter.builder("spg99.object.storage.bytes")
                        .description("bytes that puts sent to the bucket, and that other requests received")
                        .tag("operation", operation)
                        .register(registry),
                Timer.builder("spg99.object.storage.latency")
                        .description("time from a request to the beginning of the bucket's response")
                        .tag("operation", operation)
                        .serviceLevelObjectives(BUCKETS)
                        .register(registry));
    }

    private static String label(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    @Override
    @SuppressWarnings("EnumOrdinal") // The lists are made from values() in this process.
    public void ended(Operation operation, Outcome outcome, long bytes, Duration latency) {
        Meters of = meters.get(operation.ordinal());
        of.requests().get(outcome.ordinal()).increment();
        of.bytes().increment((double) bytes);
        of.latency().record(latency);
    }
}
