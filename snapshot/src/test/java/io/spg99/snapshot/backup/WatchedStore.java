package io.spg99.snapshot.backup;

import io.spg99.snapshot.MemoryStore;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ListedObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A store in memory that keeps times, and lets a test act before each request. */
final class WatchedStore extends ForwardingObjectStore {

    interface Watcher {
        Watcher NONE = key -> {};

        void before(String key) throws IOException;
    }

    private static final AtomicLong TIME = new AtomicLong();

    private final MemoryStore objects;
    private final Map<String, Instant> times = new ConcurrentHashMap<>();

    volatile Watcher writes = Watcher.NONE;
    volatile Watcher reads = Watcher.NONE;
    volatile InstantSource clock = InstantSource.fixed(Instant.EPOCH);

    WatchedStore() {
        this(new MemoryStore());
    }

    private WatchedStore(MemoryStore objects) {
        super(objects);
        this.objects = objects;
    }

    WatchedStore duplicate() throws IOException {
        WatchedStore other = new WatchedStore();
        for (String key : objects.list("")) {
            other.objects.putIfAbsent(key, objects.content(key));
        }
        other.times.putAll(times);
        return other;
    }

    byte[] content(String key) throws IOException {
        return objects.content(key);
    }

    void overwrite(String key, byte[] content) throws IOException {
        writes.before(key);
        objects.delete(key);
        objects.putIfAbsent(key, content);
        times.put(key, clock.instant().plusNanos(TIME.incrementAndGet()));
    }

    /** Changes an object, but not its time. */
    void rot(String key, byte[] content) {
        objects.delete(key);
        objects.putIfAbsent(key, content);
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        return putIfAbsent(key, Files.readAllBytes(content));
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        boolean absent = !objects.exists(key);
        if (absent) {
            overwrite(key, content);
        }
        return absent;
    }

    @Override
    public void replace(String key, Path content) throws IOException {
        overwrite(key, Files.readAllBytes(content));
    }

    @Override
    public void delete(String key) throws IOException {
        writes.before(key);
        objects.delete(key);
    }

    @Override
    public void deleteAll(String prefix) throws IOException {
        for (String key : objects.list(prefix)) {
            delete(key);
        }
    }

    @Override
    public InputStream open(String key) throws IOException {
        reads.before(key);
        return objects.open(key);
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        reads.before(prefix);
        return objects.list(prefix);
    }

    @Override
    public List<ListedObject> describe(String prefix) throws IOException {
        List<ListedObject> listed = new ArrayList<>();
        for (String key : list(prefix)) {
            listed.add(new ListedObject(key, objects.content(key).length, times.getOrDefault(key, Instant.EPOCH)));
        }
        return listed;
    }
}
