package io.spg99.simulation.world;

import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Object storage in memory. Other tasks run, and faults happen, before and after the effect of each request. */
final class SimObjects implements ObjectStore {

    private final NavigableMap<String, byte[]> objects = new TreeMap<>();
    private final SimBucket.Faults faults;
    private final Consumer<String> added;
    private final Consumer<String> removed;

    /** The two consumers are told of each change at the moment of its effect. */
    SimObjects(SimBucket.Faults faults, Consumer<String> added, Consumer<String> removed) {
        this.faults = faults;
        this.added = added;
        this.removed = removed;
    }

    /** The simulation itself calls this, so it has no faults. */
    boolean has(String key) {
        return objects.containsKey(key);
    }

    /** Stores an empty object of which nobody is told. */
    void begin(String key) {
        objects.put(key, new byte[0]);
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        return putIfAbsent(key, Files.readAllBytes(content));
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        faults.before("put", key);
        boolean isNew = objects.putIfAbsent(key, content) == null;
        if (isNew) {
            added.accept(key);
        }
        faults.after("put", key);
        return isNew;
    }

    @Override
    public InputStream open(String key) throws IOException {
        return new ByteArrayInputStream(get(key));
    }

    @Override
    public byte[] read(String key, long offset, int length) throws IOException {
        byte[] content = get(key);
        if (offset + length > content.length) {
            throw new EOFException("object is too short: key=" + key);
        }
        return Arrays.copyOfRange(content, (int) offset, (int) offset + length);
    }

    private byte[] get(String key) throws IOException {
        faults.before("get", key);
        byte[] content = objects.get(key);
        if (content == null) {
            throw new FileNotFoundException("no such object: key=" + key);
        }
        return content;
    }

    @Override
    public boolean exists(String key) throws IOException {
        faults.before("head", key);
        return has(key);
    }

    /** A listing of pins, holds or manifests has only the keys that existed at both its beginning and its end. */
    @Override
    public List<String> list(String prefix) throws IOException {
        faults.before("list", prefix);
        List<String> keys = List.copyOf(below(prefix).keySet());
        if (keys.isEmpty()
                || !(prefix.contains("/pins/") || prefix.endsWith("/readers/") || prefix.endsWith("/snapshots/"))) {
            return keys;
        }
        faults.before("list on", prefix);
        return keys.stream().filter(this::has).toList();
    }

    @Override
    public List<ListedObject> describe(String prefix) throws IOException {
        faults.before("size", prefix);
        return below(prefix).entrySet().stream()
                .map(object -> new ListedObject(object.getKey(), object.getValue().length, Instant.EPOCH))
                .toList();
    }

    @Override
    public long size(String prefix) throws IOException {
        return describe(prefix).stream().mapToLong(ListedObject::bytes).sum();
    }

    private SortedMap<String, byte[]> below(String prefix) {
        return objects.subMap(prefix, prefix + Character.MAX_VALUE);
    }

    @Override
    public void delete(String key) throws IOException {
        faults.before("delete", key);
        if (objects.remove(key) != null) {
            removed.accept(key);
        }
        faults.after("delete", key);
    }
}
