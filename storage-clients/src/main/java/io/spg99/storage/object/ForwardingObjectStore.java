package io.spg99.storage.object;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;

/** Passes every call to another store. A subclass changes some of them. */
public abstract class ForwardingObjectStore implements ObjectStore {

    private final ObjectStore next;

    protected ForwardingObjectStore(ObjectStore next) {
        this.next = next;
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        return next.putIfAbsent(key, content);
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        return next.putIfAbsent(key, content);
    }

    @Override
    public void replace(String key, Path content) throws IOException {
        next.replace(key, content);
    }

    @Override
    public InputStream open(String key) throws IOException {
        return next.open(key);
    }

    /** Calls {@link #read(List)}, so that a subclass needs to change only that. */
    @Override
    public byte[] read(String key, long offset, int length) throws IOException {
        return read(List.of(new ObjectRange(key, offset, length))).getFirst();
    }

    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        return next.read(ranges);
    }

    @Override
    public boolean isInMemory(ObjectRange range) {
        return next.isInMemory(range);
    }

    @Override
    public byte[] reread(ObjectRange range) throws IOException {
        return next.reread(range);
    }

    @Override
    public byte[] readAtMost(ObjectRange range) throws IOException {
        return next.readAtMost(range);
    }

    @Override
    public boolean exists(String key) throws IOException {
        return next.exists(key);
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        return next.list(prefix);
    }

    @Override
    public List<ListedObject> describe(String prefix) throws IOException {
        return next.describe(prefix);
    }

    @Override
    public List<String> listAfter(String prefix, String after) throws IOException {
        return next.listAfter(prefix, after);
    }

    @Override
    public List<String> listDirectories(String prefix) throws IOException {
        return next.listDirectories(prefix);
    }

    @Override
    public long size(String prefix) throws IOException {
        return next.size(prefix);
    }

    @Override
    public void delete(String key) throws IOException {
        next.delete(key);
    }

    @Override
    public void deleteAll(String prefix) throws IOException {
        next.deleteAll(prefix);
    }
}
