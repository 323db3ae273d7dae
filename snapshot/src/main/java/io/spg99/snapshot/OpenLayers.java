package io.spg99.snapshot;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The layers of one manifest, by their number: their indexes, and the groups that were read last. Thread-safe. */
final class OpenLayers {

    /** Groups that are kept decompressed, 64 kB each. */
    static final int CACHED_GROUPS = 64;

    private static final long HEAP = Runtime.getRuntime().maxMemory();

    /**
     * All scans of the process share these chunks, so their memory does not grow with the number of awake databases.
     */
    private static final LayerChunks CHUNKS = new LayerChunks(Math.min(HEAP / 16, 64 << 20));

    /** Groups of patches, and the groups that a scan has used in part. */
    private static final RecentlyUsed<KeptGroup, byte[][]> KEPT =
            new RecentlyUsed<>(Math.min(HEAP / 64, 16 << 20), OpenLayers::heapBytes, System::nanoTime);

    /** The heap that a group of {@link #KEPT} needs beside its bytes. */
    private static final int OVERHEAD = 400;

    private record KeptGroup(Object reader, int layer, int group, boolean hasPatches) {}

    /** Stands for this object in the caches of the process, which must not keep its groups alive. */
    private final Object identity = new Object();

    private final SnapshotStore store;
    private final List<Layer> layers;

    /** Older programs wrote layers of any size. The node's cache cannot be relied on to keep such an index. */
    private final Map<Integer, LayerIndex> oversized = new ConcurrentHashMap<>();

    private final LinkedHashMap<Long, byte[]> groups = new LinkedHashMap<>(16, 0.75f, true);

    OpenLayers(SnapshotStore store, List<Layer> layers) {
        this.store = store;
        this.layers = layers;
    }

    /** Blocks for at most one read of object storage. */
    Map<Integer, LayerIndex> indexes(Collection<Integer> numbers) throws IOException {
        Map<Integer, LayerIndex> found = new HashMap<>();
        List<Integer> missing = new ArrayList<>();
        for (int number : numbers) {
            LayerIndex index = oversized.get(number);
            if (index == null) {
                missing.add(number);
            } else {
                found.put(number, index);
            }
        }
        List<LayerIndex.Source> sources = missing.stream()
                .map(number -> store.indexOf(layers.get(number)))
                .toList();
        List<LayerIndex> loaded = store.indexes().get(store.objects(), sources);
        for (int i = 0; i < missing.size(); i++) {
            found.put(missing.get(i), loaded.get(i));
            if (store.indexes().isOversized(loaded.get(i))) {
                oversized.put(missing.get(i), loaded.get(i));
            }
        }
        return found;
    }

    /** Reads an index past all caches, and keeps it instead of the known one. Blocks. */
    LayerIndex reloadIndex(int number) throws IOException {
        LayerIndex.Source source = store.indexOf(layers.get(number));
        LayerIndex index = source.decode(store.objects().reread(source.range()));
        store.indexes().replace(source, index);
        oversized.replace(number, index);
        return index;
    }

    /** See {@link LayerChunks#read}. */
    List<LayerChunks.Bytes> read(List<LayerChunks.Request> requests) throws IOException {
        return CHUNKS.read(identity, store.objects(), requests);
    }

    void forget(LayerChunks.Request request) {
        CHUNKS.forget(identity, request);
    }

    byte @Nullable [][] kept(int layer, int group, boolean hasPatches) {
        return KEPT.get(new KeptGroup(identity, layer, group, hasPatches)).orElse(null);
    }

    /** @param blocks the verified blocks or patches of the group, and no bytes for an absent one */
    void keep(int layer, int group, boolean hasPatches, byte[][] blocks) {
        KEPT.putIfAbsent(new KeptGroup(identity, layer, group, hasPatches), blocks);
    }

    private static long heapBytes(byte[][] blocks) {
        long bytes = OVERHEAD;
        for (byte[] block : blocks) {
            bytes += block.length;
        }
        return bytes;
    }

    /** Returns false if the group is not cached, and otherwise the answer of {@code reader}, which must not keep it. */
    synchronized boolean readCached(int layer, int group, Predicate<byte[]> reader) {
        byte[] blocks = groups.get(key(layer, group));
        return blocks != null && reader.test(blocks);
    }

    /** Takes the array, and returns an unused one of its size. New memory would cost as much as decompression. */
    synchronized byte[] cache(int layer, int group, byte[] blocks) {
        byte[] unused = groups.put(key(layer, group), blocks);
        if (groups.size() > CACHED_GROUPS) {
            unused = groups.pollFirstEntry().getValue();
        }
        return unused == null ? new byte[blocks.length] : unused;
    }

    private static long key(int layer, int group) {
        return ((long) layer << 32) | group;
    }
}
