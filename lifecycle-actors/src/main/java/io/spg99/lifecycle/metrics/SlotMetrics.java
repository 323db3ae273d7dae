package io.spg99.lifecycle.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.compute.slot.SlotReport;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** The metrics of the logical slots of one node's databases. The number of series is fixed. It is thread-safe. */
public final class SlotMetrics {

    private final Map<Object, List<SlotReport.Slot>> databases = new ConcurrentHashMap<>();
    private final LongAdder dropped = new LongAdder();

    public void bindTo(MeterRegistry meters) {
        Gauge.builder("spg99.slots", () -> slots().count())
                .description("logical replication slots")
                .register(meters);
        Gauge.builder("spg99.slot.lag.bytes", () -> largest(SlotReport.Slot::lagBytes))
                .description("the most WAL that the consumer of a slot has not confirmed")
                .register(meters);
        Gauge.builder(
                        "spg99.slot.limit.ratio",
                        () -> largest(slot -> slot.usage().ratio()))
                .description("the largest part of its limit that a slot uses")
                .register(meters);
        FunctionCounter.builder("spg99.slots.dropped", dropped, LongAdder::sum)
                .description("slots that the platform has dropped")
                .register(meters);
    }

    /** Returns the consumer of one database's reports. A report without slots removes it from the gauges. */
    public Consumer<SlotReport> reporter() {
        Object key = new Object();
        return report -> {
            databases.compute(key, (same, before) -> report.slots().isEmpty() ? null : report.slots());
            dropped.add(report.dropped().size());
        };
    }

    private Stream<SlotReport.Slot> slots() {
        return databases.values().stream().flatMap(List::stream);
    }

    private double largest(ToDoubleFunction<SlotReport.Slot> value) {
        return slots().mapToDouble(value).max().orElse(0);
    }
}
