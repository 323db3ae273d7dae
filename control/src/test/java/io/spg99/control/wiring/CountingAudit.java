package io.spg99.control.wiring;

import io.spg99.control.rule.AuditTrail;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Counts the operations that it was asked to record. */
public final class CountingAudit implements AuditTrail {

    public final AtomicInteger recorded = new AtomicInteger();

    @Override
    public <T> CompletionStage<T> record(Supplier<CompletionStage<T>> operation) {
        recorded.incrementAndGet();
        return operation.get();
    }
}
