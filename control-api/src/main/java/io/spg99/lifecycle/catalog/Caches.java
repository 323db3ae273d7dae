package io.spg99.lifecycle.catalog;

import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.Map;

/** Makes the maps in which a node remembers the catalog's answers. */
final class Caches {

    private Caches() {}

    /** Returns a thread-safe map that drops any of its entries to keep its size. The caller's thread does that work. */
    static <K, V> Map<K, V> bounded(int size) {
        return Caffeine.newBuilder()
                .maximumSize(size)
                .executor(Runnable::run)
                .<K, V>build()
                .asMap();
    }
}
