package io.spg99.catalog.sql;

import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.Map;

/** Makes the maps in which a node remembers the catalog's answers. */
public final class BoundedCaches {

    private BoundedCaches() {}

    /** Returns a thread-safe map that drops any of its entries to keep its size. The caller's thread does that work. */
    public static <K, V> Map<K, V> bounded(int size) {
        return Caffeine.newBuilder()
                .maximumSize(size)
                .executor(Runnable::run)
                .<K, V>build()
                .asMap();
    }
}
