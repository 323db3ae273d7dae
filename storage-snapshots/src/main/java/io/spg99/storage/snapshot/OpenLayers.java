package io.spg99.storage.snapshot;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The layers of one manifest, by their number: their indexes, and the groups that were read last. Thread-safe. */
final class OpenLayers {

    /** Groups that are kept decompressed, 64 kB each. */
    static final int CACHED_GROUPS = 64;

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

    synchronized byte @Nullable [] cachedGroup(int layer, int group) {
        return groups.get(key(layer, group));
    }

    synchronized void keepGroup(int layer, int group, byte[] blocks) {
        groups.put(key(layer, group), blocks);
        if (groups.size() > CACHED_GROUPS) {
            groups.pollFirstEntry();
        }
    }

    private static long key(int layer, int group) {
        return ((long) layer << 32) | group;
    }
}
