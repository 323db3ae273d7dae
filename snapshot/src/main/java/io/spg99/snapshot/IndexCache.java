package io.spg99.snapshot;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;

/**
 * The decoded layer indexes and run tables of a node, for all its timelines and snapshots. Only a repair
 * replaces an object, and a reader notices that by a checksum. The least recently used entries are dropped first. The class is thread-safe, and
 * holds no lock while it reads object storage.
 */
public final class IndexCache {

    /** The heap that an entry needs beside its arrays: its key, its object and its place in the map. */
    private static final int OVERHEAD = 400;

    /** The timelines whose newest manifest is remembered. Each takes about 250 bytes. */
    private static final int MOST_TIMELINES = 10_000;

    /** A decoded part of an object. */
    interface Entry {
        long heapBytes();
    }

    /** The key of an entry, which knows where the entry is stored and how to verify it. */
    interface Source<E extends Entry> {
        ObjectRange range();

        Class<E> type();

        E decode(byte[] stored) throws CorruptSnapshotException;
    }

    private final long capacity;
    private final RecentlyUsed<Source<?>, Entry> entries;

    private final RecentlyUsed<TimelineId, String> newestManifests =
            new RecentlyUsed<>(MOST_TIMELINES, name -> 1, System::nanoTime);

    /** The entries that some thread is reading now. Other threads wait for it instead of reading them too. */
    private final Map<Source<?>, CountDownLatch> loading = new HashMap<>();

    /** A cache that uses up to a tenth of the heap. */
    public IndexCache() {
        this(Runtime.getRuntime().maxMemory() / 10);
    }

    /** @param capacity in bytes of heap */
    public IndexCache(long capacity) {
        this.capacity = capacity;
        this.entries = new RecentlyUsed<>(capacity, entry -> entry.heapBytes() + OVERHEAD, System::nanoTime);
    }

    /** The heap that the entries use now, in bytes. */
    public synchronized long bytes() {
        return entries.weight();
    }

    /** Returns the name of the manifest that was the newest at the last look. It only says where a listing can begin. */
    Optional<String> lastNewest(TimelineId timeline) {
        return newestManifests.get(timeline);
    }

    void noteNewest(Manifest manifest) {
        newestManifests.remove(manifest.timeline());
        newestManifests.putIfAbsent(manifest.timeline(), SnapshotStore.name(manifest));
    }

    /** Drops what is known about a deleted timeline and its layers. */
    public void forget(TimelineId timeline) {
        newestManifests.remove(timeline);
        entries.removeAll(source ->
                source instanceof LayerIndex.Source layer && layer.owner().equals(timeline));
    }

    /** Whether an entry is so large that other entries would soon push it out, or it them. */
    boolean isOversized(Entry entry) {
        return entry.heapBytes() > capacity / 4;
    }

    /** Returns the entry if it is cached. Does not block. */
    public synchronized <E extends Entry> Optional<E> peek(Source<E> source) {
        return entries.get(source).map(source.type()::cast);
    }

    /** Returns the entries in the order of {@code sources}. It reads all missing ones with one call. */
    <E extends Entry> List<E> get(ObjectStore objects, List<? extends Source<E>> sources) throws IOException {
        Map<Source<E>, E> found = new HashMap<>();
        List<Source<E>> mine = new ArrayList<>();
        Map<Source<E>, CountDownLatch> others = new LinkedHashMap<>();
        CountDownLatch done = new CountDownLatch(1);
        synchronized (this) {
            for (Source<E> source : sources) {
                Optional<E> cached = peek(source);
                if (cached.isPresent()) {
                    found.put(source, cached.get());
                } else if (loading.putIfAbsent(source, done) == null) {
                    mine.add(source);
                } else {
                    others.put(source, loading.get(source));
                }
            }
        }
        try {
            load(objects, mine, found);
        } finally {
            synchronized (this) {
                mine.forEach(loading::remove);
            }
            done.countDown();
        }
        await(others.values());
        others.keySet().forEach(source -> peek(source).ifPresent(entry -> found.put(source, entry)));
        // The other thread may have failed for a reason that does not concern this one.
        List<Source<E>> missing = others.keySet().stream()
                .filter(source -> !found.containsKey(source))
                .toList();
        load(objects, missing, found);
        return sources.stream()
                .map(source -> Objects.requireNonNull(found.get(source)))
                .toList();
    }

    private static void await(Collection<CountDownLatch> reads) throws InterruptedIOException {
        try {
            for (CountDownLatch read : reads) {
                read.await();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for an index of a snapshot");
        }
    }

    private <E extends Entry> void load(ObjectStore objects, List<Source<E>> sources, Map<Source<E>, E> found)
            throws IOException {
        if (sources.isEmpty()) {
            return;
        }
        List<byte[]> stored = objects.read(sources.stream().map(Source::range).toList());
        for (int i = 0; i < sources.size(); i++) {
            Source<E> source = sources.get(i);
            E entry;
            try {
                entry = source.decode(stored.get(i));
            } catch (CorruptSnapshotException e) {
                // The damage may be in a cache or on the way, and not in the object.
                entry = source.decode(objects.reread(source.range()));
            }
            found.put(source, entry);
            put(source, entry);
        }
    }

    synchronized void replace(Source<?> source, Entry entry) {
        entries.remove(source);
        put(source, entry);
    }

    public synchronized void put(Source<?> source, Entry entry) {
        entries.putIfAbsent(source, entry);
    }
}
