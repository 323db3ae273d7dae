package io.spg99.snapshot;

import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** Object storage without a disk, for tests that store thousands of objects. */
public final class MemoryStore implements ObjectStore {

    private final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();

    /** The stored bytes themselves, so that a test can damage them. */
    public byte[] content(String key) throws FileNotFoundException {
        byte[] content = objects.get(key);
        if (content == null) {
            throw new FileNotFoundException(key);
        }
        return content;
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        return putIfAbsent(key, Files.readAllBytes(content));
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) {
        return objects.putIfAbsent(key, content.clone()) == null;
    }

    @Override
    public InputStream open(String key) throws IOException {
        return new ByteArrayInputStream(content(key));
    }

    @Override
    public byte[] read(String key, long offset, int length) throws IOException {
        byte[] content = content(key);
        if (offset + length > content.length) {
            throw new EOFException(key);
        }
        return Arrays.copyOfRange(content, (int) offset, (int) offset + length);
    }

    @Override
    public boolean exists(String key) {
        return objects.containsKey(key);
    }

    @Override
    public List<String> list(String prefix) {
        return List.copyOf(objects.subMap(prefix, prefix + "~").keySet());
    }

    @Override
    public long size(String prefix) {
        return objects.subMap(prefix, prefix + "~").values().stream()
                .mapToLong(content -> content.length)
                .sum();
    }

    @Override
    public void delete(String key) {
        objects.remove(key);
    }
}
