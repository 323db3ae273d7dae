package io.spg99.gateway.session;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A map of values that can be learned again. It starts over when it is full, and does not keep large entries. */
final class BoundedCache<K, V> {

    /** This is enough for a few hundred entries of the usual size. */
    static final int MAX_BYTES = 512 << 10;

    private static final int MAX_ENTRY_BYTES = MAX_BYTES / 16;

    private final Map<K, V> entries = new HashMap<>();
    private long bytes;

    @Nullable
    V get(K key) {
        return entries.get(key);
    }

    void put(K key, V value, long entryBytes) {
        if (entryBytes > MAX_ENTRY_BYTES) {
            return;
        }
        if (bytes + entryBytes > MAX_BYTES) {
            clear();
        }
        if (entries.put(key, value) == null) {
            bytes += entryBytes;
        }
    }

    void clear() {
        entries.clear();
        bytes = 0;
    }
}
