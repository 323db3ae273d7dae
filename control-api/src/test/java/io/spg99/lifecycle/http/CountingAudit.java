package io.spg99.lifecycle.http;

import io.spg99.lifecycle.operation.Audit;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Counts the operations that it was asked to record. */
final class CountingAudit implements Audit {

    final AtomicInteger recorded = new AtomicInteger();

    @Override
    public <T> CompletionStage<T> record(Supplier<CompletionStage<T>> operation) {
        recorded.incrementAndGet();
        return operation.get();
    }
}
