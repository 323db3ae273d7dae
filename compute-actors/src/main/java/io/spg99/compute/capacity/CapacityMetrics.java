package io.spg99.compute.capacity;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;

/** Publishes the figures of a {@link MemoryLedger}. */
public final class CapacityMetrics {

    private CapacityMetrics() {}

    public static void register(MemoryLedger ledger, MeterRegistry meters) {
        Gauge.builder("spg99.compute.memory.size.bytes", () -> ledger.room().size())
                .description("The memory that this node may give to PostgreSQL servers")
                .register(meters);
        Gauge.builder("spg99.compute.memory.used.bytes", () -> ledger.room().used())
                .description("The memory that the servers of this node are charged")
                .register(meters);
        Gauge.builder("spg99.compute.memory.idle.bytes", () -> ledger.room().idle())
                .description("The part of the charged memory that this node can free by stopping idle databases")
                .register(meters);
        Gauge.builder("spg99.compute.memory.waiting", () -> ledger.room().waiting())
                .description("The wakes that wait for memory on this node")
                .register(meters);
        FunctionCounter.builder("spg99.compute.memory.refusals", ledger, MemoryLedger::refusals)
                .description("The wakes of this node's databases that were refused for lack of memory")
                .register(meters);
        FunctionCounter.builder("spg99.compute.memory.early.sleeps", ledger, MemoryLedger::earlySleeps)
                .description("The idle databases that this node has asked to stop, to free memory")
                .register(meters);
    }
}
