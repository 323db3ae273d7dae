package io.spg99.pageserver.redo;

import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the bytes that one collection deletes. Its listings tell their sizes, so that takes no request. Thread-safe. */
final class DeletionMeter extends ForwardingObjectStore {

    private final Map<String, Long> sizes = new ConcurrentHashMap<>();
    private final AtomicLong deletedBytes = new AtomicLong();

    DeletionMeter(ObjectStore objects) {
        super(objects);
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        List<ListedObject> listed;
        try {
            listed = describe(prefix);
        } catch (UnsupportedOperationException e) {
            // Nothing is counted then, also not as remaining.
            return super.list(prefix);
        }
        listed.forEach(object -> sizes.put(object.key(), object.bytes()));
        return listed.stream().map(ListedObject::key).toList();
    }

    @Override
    public void delete(String key) throws IOException {
        super.delete(key);
        Long bytes = sizes.remove(key);
        deletedBytes.addAndGet(bytes == null ? 0 : bytes);
    }

    long deletedBytes() {
        return deletedBytes.get();
    }

    /** Returns the number of objects that were listed and not deleted. */
    int remaining() {
        return sizes.size();
    }
}
