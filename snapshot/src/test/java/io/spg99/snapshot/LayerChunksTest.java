package io.spg99.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LayerChunksTest {

    private static final String KEY = "layer";
    private static final int CHUNK = 10_000;
    private static final long CAPACITY = 35_000;

    private final MemoryStore objects = new MemoryStore();
    private final CountingStore bucket = new CountingStore(objects);
    private final LayerChunks chunks = new LayerChunks(CAPACITY);

    @BeforeEach
    void store() {
        objects.putIfAbsent(KEY, new byte[10 * CHUNK]);
    }

    private static LayerChunks.Request request(int chunk) {
        long start = (long) chunk * CHUNK;
        return new LayerChunks.Request(new ObjectRange(KEY, start + 5, 10), new ObjectRange(KEY, start, CHUNK));
    }

    /** Returns how many bytes each request has got. */
    private List<Integer> read(ObjectStore store, int... numbers) throws IOException {
        List<LayerChunks.Request> requests =
                IntStream.of(numbers).mapToObj(LayerChunksTest::request).toList();
        return chunks.read(this, store, requests).stream()
                .map(found -> found.bytes().length)
                .toList();
    }

    @Test
    void givenAReadThatFillsTheCache_thenItsOtherRequestsFetchOnlyTheirRanges_andLaterReadsMakeRoom() throws Exception {
        assertEquals(List.of(CHUNK, CHUNK, CHUNK, 10, 10), read(bucket, 0, 1, 2, 3, 4));
        assertEquals(List.of(CHUNK, CHUNK), read(bucket, 0, 5));
        assertEquals(List.of(CHUNK, CHUNK, CHUNK), read(bucket, 0, 2, 5));

        assertEquals(6, bucket.ranges.size());
        assertTrue(chunks.weight() <= CAPACITY);
    }

    @Test
    void givenAChunkInFlight_thenAnotherReadWaitsForIt() throws Exception {
        FutureTask<List<Integer>> second = new FutureTask<>(() -> read(bucket, 0));

        read(meanwhile(second, bucket), 0);

        assertEquals(List.of(CHUNK), second.get());
        assertEquals(1, bucket.ranges.size());
    }

    @Test
    void givenAChunkWhoseRequestFails_thenAReadThatWaitsAsksAlone_andNothingIsKept() throws Exception {
        FutureTask<List<Integer>> second = new FutureTask<>(() -> read(bucket, 0));

        assertThrows(IOException.class, () -> read(meanwhile(second, new MemoryStore()), 0));

        assertEquals(List.of(10), second.get());
        assertEquals(0, chunks.weight());
    }

    /** Returns a store that starts the task, and answers when that waits. */
    private static ObjectStore meanwhile(Runnable task, ObjectStore next) {
        return new ForwardingObjectStore(next) {
            @Override
            public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
                Thread thread = Thread.ofPlatform().daemon().start(task);
                Awaitility.await()
                        .pollInterval(Duration.ofMillis(2))
                        .until(() -> thread.getState() == Thread.State.TIMED_WAITING);
                return super.read(ranges);
            }
        };
    }
}
