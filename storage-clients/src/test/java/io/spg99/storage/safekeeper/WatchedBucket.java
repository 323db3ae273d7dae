package io.spg99.storage.safekeeper;

import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** Object storage in memory that calls a watcher before each request. The watcher may fail it, or do other work. */
final class WatchedBucket implements ObjectStore {

    @FunctionalInterface
    interface Watcher {
        /** @param request {@code put}, {@code get}, {@code list} or {@code delete} */
        void before(String request, String key) throws IOException;
    }

    final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
    volatile Watcher watcher = (request, key) -> {};

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        return putIfAbsent(key, Files.readAllBytes(content));
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        watcher.before("put", key);
        return objects.putIfAbsent(key, content) == null;
    }

    @Override
    public InputStream open(String key) throws IOException {
        return new ByteArrayInputStream(get(key));
    }

    @Override
    public byte[] read(String key, long offset, int length) throws IOException {
        return Arrays.copyOfRange(get(key), (int) offset, (int) offset + length);
    }

    private byte[] get(String key) throws IOException {
        watcher.before("get", key);
        byte[] content = objects.get(key);
        if (content == null) {
            throw new FileNotFoundException(key);
        }
        return content;
    }

    @Override
    public boolean exists(String key) throws IOException {
        watcher.before("get", key);
        return objects.containsKey(key);
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        watcher.before("list", prefix);
        return List.copyOf(below(prefix).keySet());
    }

    @Override
    public long size(String prefix) throws IOException {
        watcher.before("list", prefix);
        return below(prefix).values().stream().mapToLong(bytes -> bytes.length).sum();
    }

    @Override
    public void delete(String key) throws IOException {
        watcher.before("delete", key);
        objects.remove(key);
    }

    NavigableMap<String, byte[]> below(String prefix) {
        return objects.subMap(prefix, true, prefix + "~", false);
    }
}
