package io.spg99.snapshot;

import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The stored bytes that scans have read ahead. A chunk is fetched once, however many reads want it at the same time.
 * The least recently used one is dropped first. While running reads use the whole capacity, others fetch only what
 * they need. The caller verifies the bytes. Thread-safe; it holds no lock while it reads object storage.
 */
public final class LayerChunks {

    /** A chunk has the groups that begin within this many bytes of a layer, which is several hundred patches. */
    public static final int BYTES = 64 << 10;

    /** The heap that a chunk needs beside its bytes. */
    private static final int OVERHEAD = 400;

    /** After so long, a read no longer waits for the request of another one, which may hang. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(2);

    /** @param chunk includes the range; null to fetch only the range */
    record Request(ObjectRange range, @Nullable ObjectRange chunk) {

        int longest() {
            return (chunk == null ? range : chunk).length();
        }
    }

    /** Bytes of a layer from {@code offset} on, which must not be changed. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Bytes(byte[] bytes, long offset) {}

    private record Key(Object reader, ObjectRange range) {

        long weight() {
            return (long) range.length() + OVERHEAD;
        }
    }

    private static final class Chunk {
        final Key key;
        final CountDownLatch fetched = new CountDownLatch(1);

        /** Null until it is fetched, and for good if that has failed. */
        volatile @Nullable Bytes content;

        /** How many running reads use it. Guarded by the cache's lock. */
        int users;

        Chunk(Key key) {
            this.key = key;
        }
    }

    private final long capacity;
    private final Map<Key, Chunk> chunks = new LinkedHashMap<>(16, 0.75f, true);
    private long weight;

    /** @param capacity in bytes of heap */
    LayerChunks(long capacity) {
        this.capacity = capacity;
    }

    synchronized long weight() {
        return weight;
    }

    /**
     * Returns bytes that include each request's range, in the order of the requests. It blocks for one call to object
     * storage, and for another if the request of another read fails.
     *
     * @param reader only reads with the same one share chunks
     */
    List<Bytes> read(Object reader, ObjectStore objects, List<Request> requests) throws IOException {
        Bytes[] found = new Bytes[requests.size()];
        Map<Integer, Chunk> own = new HashMap<>();
        Map<Integer, Chunk> others = new HashMap<>();
        try {
            List<Integer> now = new ArrayList<>();
            List<ObjectRange> ranges = new ArrayList<>();
            for (int i = 0; i < requests.size(); i++) {
                ObjectRange chunk = requests.get(i).chunk();
                if (chunk != null) {
                    use(new Key(reader, chunk), i, own, others);
                }
                if (!others.containsKey(i)) {
                    now.add(i);
                    ranges.add(
                            chunk != null && own.containsKey(i)
                                    ? chunk
                                    : requests.get(i).range());
                }
            }
            fetch(objects, now, ranges, found);
            own.forEach((i, chunk) -> {
                chunk.content = found[i];
                chunk.fetched.countDown();
            });
            List<Integer> failed = await(others, found);
            fetch(
                    objects,
                    failed,
                    failed.stream().map(i -> requests.get(i).range()).toList(),
                    found);
            return List.of(found);
        } finally {
            own.values().forEach(this::endFetch);
            others.values().forEach(this::release);
        }
    }

    private static void fetch(ObjectStore objects, List<Integer> numbers, List<ObjectRange> ranges, Bytes[] found)
            throws IOException {
        List<byte[]> stored = ranges.isEmpty() ? List.of() : objects.read(ranges);
        for (int i = 0; i < ranges.size(); i++) {
            found[numbers.get(i)] = new Bytes(stored.get(i), ranges.get(i).offset());
        }
    }

    /** Returns the numbers of the requests whose chunks have not come. */
    private static List<Integer> await(Map<Integer, Chunk> chunks, Bytes[] found) throws InterruptedIOException {
        long deadline = System.nanoTime() + LONGEST_WAIT.toNanos();
        List<Integer> failed = new ArrayList<>();
        try {
            for (Map.Entry<Integer, Chunk> one : chunks.entrySet()) {
                Chunk chunk = one.getValue();
                boolean ended = chunk.fetched.await(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
                Bytes content = ended ? chunk.content : null;
                if (content == null) {
                    failed.add(one.getKey());
                } else {
                    found[one.getKey()] = content;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for a part of a layer");
        }
        return failed;
    }

    /** Adds the chunk to {@code own} if the caller must fetch it, and to neither map if there is no room for it. */
    private synchronized void use(Key key, int number, Map<Integer, Chunk> own, Map<Integer, Chunk> others) {
        Chunk chunk = chunks.get(key);
        if (chunk != null) {
            others.put(number, chunk);
        } else if (makeRoom(key.weight())) {
            chunk = new Chunk(key);
            chunks.put(key, chunk);
            weight += key.weight();
            own.put(number, chunk);
        } else {
            return;
        }
        chunk.users++;
    }

    private boolean makeRoom(long needed) {
        Iterator<Chunk> oldest = chunks.values().iterator();
        while (weight + needed > capacity && oldest.hasNext()) {
            Chunk chunk = oldest.next();
            if (chunk.users == 0) {
                oldest.remove();
                weight -= chunk.key.weight();
            }
        }
        return weight + needed <= capacity;
    }

    private synchronized void endFetch(Chunk chunk) {
        if (chunk.content == null && chunks.remove(chunk.key, chunk)) {
            weight -= chunk.key.weight();
        }
        chunk.fetched.countDown();
        release(chunk);
    }

    private synchronized void release(Chunk chunk) {
        chunk.users--;
    }

    /** Drops the chunk of a request whose bytes were wrong. */
    synchronized void forget(Object reader, Request request) {
        ObjectRange range = request.chunk();
        Chunk dropped = range == null ? null : chunks.remove(new Key(reader, range));
        if (dropped != null) {
            weight -= dropped.key.weight();
        }
    }
}
