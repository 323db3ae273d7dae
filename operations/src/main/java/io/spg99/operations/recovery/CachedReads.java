package io.spg99.operations.recovery;

import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A view of a store that nobody changes meanwhile. It lists each of the given prefixes once, and reads each small
 * object below them once. The parts of a database's check would otherwise repeat the same requests. Thread-safe.
 */
final class CachedReads extends ForwardingObjectStore {

    private static final int LARGEST_OBJECT = 1 << 20;
    private static final long CAPACITY = 8 << 20;

    private final List<String> prefixes;

    /** Guarded by this. */
    private final Map<String, NavigableSet<String>> listings = new HashMap<>();

    private final Map<String, byte[]> contents = new ConcurrentHashMap<>();

    /** A check reads the last byte of an object to prove its length. */
    private final Map<ObjectRange, byte[]> singleBytes = new ConcurrentHashMap<>();

    private final AtomicLong cachedBytes = new AtomicLong();

    CachedReads(ObjectStore store, List<String> prefixes) {
        super(store);
        this.prefixes = prefixes;
    }

    /** Returns the keys below the cached prefix with which the text begins. */
    private Optional<NavigableSet<String>> listingOf(String text) throws IOException {
        Optional<String> prefix = prefixes.stream().filter(text::startsWith).findFirst();
        return prefix.isPresent() ? Optional.of(listOnce(prefix.get())) : Optional.empty();
    }

    private synchronized NavigableSet<String> listOnce(String prefix) throws IOException {
        NavigableSet<String> keys = listings.get(prefix);
        if (keys == null) {
            keys = new TreeSet<>(super.list(prefix));
            listings.put(prefix, keys);
        }
        return keys;
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        Optional<NavigableSet<String>> keys = listingOf(prefix);
        return keys.isPresent()
                ? List.copyOf(keys.get().subSet(prefix, prefix + Character.MAX_VALUE))
                : super.list(prefix);
    }

    @Override
    public List<String> listAfter(String prefix, String after) throws IOException {
        return list(prefix).stream().filter(key -> key.compareTo(after) > 0).toList();
    }

    @Override
    public boolean exists(String key) throws IOException {
        Optional<NavigableSet<String>> keys = listingOf(key);
        return keys.isPresent() ? keys.get().contains(key) : super.exists(key);
    }

    @Override
    public InputStream open(String key) throws IOException {
        Optional<NavigableSet<String>> keys = listingOf(key);
        if (keys.isEmpty()) {
            return super.open(key);
        }
        if (!keys.get().contains(key)) {
            throw new FileNotFoundException("no such object: key=" + key);
        }
        byte[] known = contents.get(key);
        return known == null ? openAndKeep(key) : new ByteArrayInputStream(known);
    }

    private InputStream openAndKeep(String key) throws IOException {
        InputStream in = super.open(key);
        byte[] head;
        try {
            head = in.readNBytes(LARGEST_OBJECT);
        } catch (IOException e) {
            in.close();
            throw e;
        }
        if (head.length == LARGEST_OBJECT) {
            return new SequenceInputStream(new ByteArrayInputStream(head), in);
        }
        in.close();
        if (cachedBytes.addAndGet(head.length) <= CAPACITY) {
            contents.put(key, head);
        }
        return new ByteArrayInputStream(head);
    }

    @Override
    public byte[] read(String key, long offset, int length) throws IOException {
        byte[] bytes = super.read(key, offset, length);
        if (length == 1 && listingOf(key).isPresent()) {
            singleBytes.put(new ObjectRange(key, offset, length), bytes.clone());
        }
        return bytes;
    }

    @Override
    public byte[] readAtMost(ObjectRange range) throws IOException {
        byte[] known = singleBytes.get(range);
        return known == null ? super.readAtMost(range) : known.clone();
    }
}
