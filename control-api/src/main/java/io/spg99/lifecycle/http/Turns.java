package io.spg99.lifecycle.http;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Lets what changes the same thing happen one after the other, where each first reads what the last one wrote. */
final class Turns {

    /** The end of each queue, by what it is about; none if nobody is at work. */
    private final Map<String, CompletableFuture<?>> last = new HashMap<>();

    <T> CompletionStage<T> take(String about, Supplier<CompletionStage<T>> work) {
        synchronized (last) {
            CompletableFuture<?> before = last.getOrDefault(about, CompletableFuture.completedFuture(null));
            CompletableFuture<T> mine =
                    before.handle((done, failure) -> work.get()).thenCompose(stage -> stage);
            last.put(about, mine);
            mine.whenComplete((done, failure) -> {
                synchronized (last) {
                    last.remove(about, mine);
                }
            });
            return mine;
        }
    }
}
