package io.spg99.storage.object;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Shows a store together with changes that never reach it: new objects go to a second store, and a deletion only hides
 * an object. Thread-safe.
 */
public final class OverlayStore implements ObjectStore {

    private final ObjectStore original;
    private final ObjectStore changes;
    private final Set<String> hidden = ConcurrentHashMap.newKeySet();

    /** @param changes an empty store that is fast to ask */
    public OverlayStore(ObjectStore original, ObjectStore changes) {
        this.original = original;
        this.changes = changes;
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        return !exists(key) && changes.putIfAbsent(key, content);
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        return !exists(key) && changes.putIfAbsent(key, content);
    }

    private ObjectStore storeOf(String key) throws IOException {
        return hidden.contains(key) || changes.exists(key) ? changes : original;
    }

    @Override
    public InputStream open(String key) throws IOException {
        return storeOf(key).open(key);
    }

    @Override
    public byte[] read(String key, long offset, int length) throws IOException {
        return storeOf(key).read(key, offset, length);
    }

    /** Ranges that are all in the original stay one call, which that store may run in parallel. */
    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        for (String key : ranges.stream().map(ObjectRange::key).distinct().toList()) {
            if (hidden.contains(key) || changes.exists(key)) {
                return ObjectStore.super.read(ranges);
            }
        }
        return original.read(ranges);
    }

    @Override
    public byte[] readAtMost(ObjectRange range) throws IOException {
        return storeOf(range.key()).readAtMost(range);
    }

    @Override
    public boolean exists(String key) throws IOException {
        return storeOf(key).exists(key);
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        return Stream.concat(
                        original.list(prefix).stream().filter(key -> !hidden.contains(key)),
                        changes.list(prefix).stream())
                .distinct()
                .sorted()
                .toList();
    }

    @Override
    public long size(String prefix) throws IOException {
        long bytes = original.size(prefix) + changes.size(prefix);
        for (String key : hidden) {
            bytes -= key.startsWith(prefix) ? originalSize(key) : 0;
        }
        return bytes;
    }

    private long originalSize(String key) throws IOException {
        try (InputStream in = original.open(key)) {
            return in.transferTo(OutputStream.nullOutputStream());
        } catch (FileNotFoundException e) {
            return 0;
        }
    }

    @Override
    public void delete(String key) throws IOException {
        hidden.add(key);
        changes.delete(key);
    }
}
