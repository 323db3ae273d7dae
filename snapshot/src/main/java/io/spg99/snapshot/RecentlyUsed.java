package io.spg99.snapshot;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * A cache with a limited weight, which drops the least recently used entry first. A new entry also drops those that
 * nobody has used for a while, because nothing tells the cache when an object is deleted. Thread-safe.
 *
 * <p>Caffeine keeps the entries that were used most often. In a full cache, a database that has just woken would then
 * read its indexes from object storage up to four times, and scans would decompress their groups up to three times.
 */
public final class RecentlyUsed<K, V> {

    static final Duration UNUSED_LIMIT = Duration.ofMinutes(15);

    private record Entry<V>(V value, long usedAtNanos) {}

    private final long capacity;
    private final ToLongFunction<V> weigher;
    private final LongSupplier nanoTime;

    /** The least recently used entry is the first. */
    private final SequencedMap<K, Entry<V>> entries = new LinkedHashMap<>();

    private long weight;

    public RecentlyUsed(long capacity, ToLongFunction<V> weigher, LongSupplier nanoTime) {
        this.capacity = capacity;
        this.weigher = weigher;
        this.nanoTime = nanoTime;
    }

    synchronized long weight() {
        return weight;
    }

    public synchronized Optional<V> get(K key) {
        Optional<V> value = Optional.ofNullable(entries.get(key)).map(Entry::value);
        value.ifPresent(found -> entries.putLast(key, new Entry<>(found, nanoTime.getAsLong())));
        return value;
    }

    public synchronized void putIfAbsent(K key, V value) {
        if (weigher.applyAsLong(value) > capacity || get(key).isPresent()) {
            return;
        }
        long now = nanoTime.getAsLong();
        entries.put(key, new Entry<>(value, now));
        weight += weigher.applyAsLong(value);
        while (weight > capacity || now - entries.firstEntry().getValue().usedAtNanos() > UNUSED_LIMIT.toNanos()) {
            remove(entries.firstEntry().getKey());
        }
    }

    synchronized void remove(K key) {
        Entry<V> removed = entries.remove(key);
        if (removed != null) {
            weight -= weigher.applyAsLong(removed.value());
        }
    }

    synchronized void removeAll(Predicate<K> keys) {
        entries.keySet().stream().filter(keys).toList().forEach(this::remove);
    }
}
