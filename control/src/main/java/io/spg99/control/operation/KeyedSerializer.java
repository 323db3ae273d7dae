package io.spg99.control.operation;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Runs asynchronous tasks with the same key one after the other, so that each reads what the previous one wrote. */
public final class KeyedSerializer {

    /** The last task of each key. A key without unfinished tasks has no entry. */
    private final Map<String, CompletableFuture<?>> last = new HashMap<>();

    public <T> CompletionStage<T> submit(String key, Supplier<CompletionStage<T>> work) {
        synchronized (last) {
            CompletableFuture<?> before = last.getOrDefault(key, CompletableFuture.completedFuture(null));
            CompletableFuture<T> mine =
                    before.handle((done, failure) -> work.get()).thenCompose(stage -> stage);
            last.put(key, mine);
            mine.whenComplete((done, failure) -> {
                synchronized (last) {
                    last.remove(key, mine);
                }
            });
            return mine;
        }
    }
}
