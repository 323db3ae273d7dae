package io.spg99.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.base.thread.Blocking;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class IndexCacheTest {

    private final MemoryStore objects = new MemoryStore();
    private final CountingStore counting = new CountingStore(objects);
    private final IndexCache cache = new IndexCache();
    private final CompletableFuture<Boolean> reading = new CompletableFuture<>();
    private final CompletableFuture<Boolean> answer = new CompletableFuture<>();

    /** Answers when the test lets it. */
    private final ObjectStore slow = new ForwardingObjectStore(counting) {
        @Override
        public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
            reading.complete(true);
            Blocking.await(answer);
            return super.read(ranges);
        }
    };

    private LayerIndex.Source layer(String key) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        LayerWriter writer = new LayerWriter(ManifestCodecTest.TIMELINE, out);
        writer.add(new byte[Blocks.SIZE], 0);
        writer.finish();
        objects.putIfAbsent(key, out.toByteArray());
        return new LayerIndex.Source(key, ManifestCodecTest.TIMELINE, 1, out.size());
    }

    private CompletableFuture<LayerIndex> get(ObjectStore store, LayerIndex.Source layer) {
        return Blocking.run(
                Thread::startVirtualThread,
                () -> cache.get(store, List.of(layer)).getFirst());
    }

    @Test
    void givenASlowReadOfAnIndex_whenOthersAsk_thenAnotherIndexDoesNotWaitAndTheSameIsNotReadAgain() throws Exception {
        LayerIndex.Source layer = layer("a");
        CompletableFuture<LayerIndex> first = get(slow, layer);
        reading.get();
        CompletableFuture<LayerIndex> second = get(counting, layer);

        get(counting, layer("b")).get();
        answer.complete(true);

        assertSame(first.get(), second.get());
        assertEquals(2, counting.calls.get());
    }

    @Test
    void givenAReadOfAnIndexThatFails_whenAnotherThreadWantsIt_thenThatOneReadsItItself() throws Exception {
        LayerIndex.Source layer = layer("a");
        CompletableFuture<LayerIndex> first = get(slow, layer);
        reading.get();
        CompletableFuture<LayerIndex> second = get(counting, layer);

        answer.completeExceptionally(new IOException("the connection was lost"));

        assertThrows(IOException.class, () -> Blocking.await(first));
        assertSame(second.get(), cache.peek(layer).orElseThrow());
    }
}
