package io.spg99.storage.snapshot;

import com.github.luben.zstd.ZstdDecompressCtx;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One read of blocks that are scattered over layers. It asks object storage once for the missing indexes and once for
 * the groups. Each group is decompressed once, and all of them into the same array: recovery wants a few blocks of each
 * of thousands of groups, and new memory for each would add half to the time. For one thread.
 *
 * <p>Every reader of a snapshot gets its blocks from here, so this is where an absent block becomes an error.
 */
final class ScatteredRead {

    /** The most groups in one range of an object, 4 MB decompressed. */
    static final int GROUPS_AT_ONCE = 64;

    /** The most stored bytes that one call to object storage returns. */
    static final int BYTES_AT_ONCE = 16 << 20;

    /** Groups this close to each other are one range: the bytes between them cost less than another request. */
    private static final int NEAR = 8;

    /** {@code count} blocks from number {@code inGroup} on, which belong at byte {@code offset} of {@code into}. */
    @SuppressWarnings("ArrayRecordComponent") // parts are never compared
    private record Part(SnapshotFile file, int inGroup, int count, byte[] into, int offset) {

        /** @param at where the group begins in {@code blocks} */
        boolean isIn(byte[] blocks, int at) {
            for (int i = inGroup; i < inGroup + count; i++) {
                if (LayerFormat.isZeros(blocks, at + i * Blocks.SIZE)) {
                    return file.isMap();
                }
            }
            return true;
        }
    }

    /** Wanted groups of one layer that one range covers. */
    private record Stretch(int layer, LayerIndex index, SortedMap<Integer, List<Part>> groups, ObjectRange range) {}

    /** By layer, and by group in that. */
    private final Map<Integer, NavigableMap<Integer, List<Part>>> wanted = new TreeMap<>();

    private final ObjectStore objects;
    private final OpenLayers layers;
    private final byte[] result;
    private int groups;

    /** @param result where {@link #read} puts the blocks */
    ScatteredRead(ObjectStore objects, OpenLayers layers, byte[] result) {
        this.objects = objects;
        this.layers = layers;
        this.result = result;
    }

    /**
     * @param run    of a layer
     * @param offset of its first byte in the result
     */
    void want(SnapshotFile file, SnapshotFile.Run run, int offset) {
        want(file, run, result, offset);
    }

    /** Does the same for blocks that belong in another array. */
    void want(SnapshotFile file, SnapshotFile.Run run, byte[] into, int offset) {
        int done = 0;
        while (done < run.count()) {
            int position = run.position() + done;
            int inGroup = position % LayerFormat.GROUP;
            int count = Math.min(LayerFormat.GROUP - inGroup, run.count() - done);
            want(
                    run.layer(),
                    position / LayerFormat.GROUP,
                    new Part(file, inGroup, count, into, offset + done * Blocks.SIZE));
            done += count;
        }
    }

    private void want(int layer, int group, Part part) {
        byte[] cached = layers.cachedGroup(layer, group);
        if (cached != null && part.isIn(cached, 0)) {
            copy(cached, part);
            return;
        }
        List<Part> parts =
                wanted.computeIfAbsent(layer, key -> new TreeMap<>()).computeIfAbsent(group, key -> new ArrayList<>());
        groups += parts.isEmpty() ? 1 : 0;
        parts.add(part);
    }

    /**
     * @param keepUpTo a read of at most this many groups leaves them in the cache of decompressed groups
     * @throws CorruptSnapshotException if a group that is wanted is not what was written
     */
    void read(int keepUpTo) throws IOException {
        boolean keep = groups <= keepUpTo;
        List<Stretch> batch = new ArrayList<>();
        long bytes = 0;
        for (Stretch stretch : stretches()) {
            if (bytes + stretch.range().length() > BYTES_AT_ONCE) {
                read(batch, keep);
                batch.clear();
                bytes = 0;
            }
            batch.add(stretch);
            bytes += stretch.range().length();
        }
        if (!batch.isEmpty()) {
            read(batch, keep);
        }
    }

    private List<Stretch> stretches() throws IOException {
        Map<Integer, LayerIndex> indexes = layers.indexes(wanted.keySet());
        List<Stretch> stretches = new ArrayList<>();
        wanted.forEach((layer, inLayer) -> {
            LayerIndex index = Objects.requireNonNull(indexes.get(layer));
            Integer first = inLayer.firstKey();
            while (first != null) {
                int last = lastNear(inLayer, first);
                stretches.add(new Stretch(layer, index, inLayer.subMap(first, last + 1), index.range(first, last)));
                first = inLayer.higherKey(last);
            }
        });
        return stretches;
    }

    /** The last group that is read in one range with {@code first}. */
    private static int lastNear(NavigableMap<Integer, List<Part>> groups, int first) {
        int last = first;
        for (int next : groups.subMap(first, first + GROUPS_AT_ONCE).keySet()) {
            if (next - last > NEAR) {
                break;
            }
            last = next;
        }
        return last;
    }

    private void read(List<Stretch> batch, boolean keep) throws IOException {
        List<byte[]> stored = objects.read(batch.stream().map(Stretch::range).toList());
        try (Decompressor decompressor = Decompressor.take()) {
            ZstdDecompressCtx context = decompressor.context;
            byte[] blocks = decompressor.group;
            for (int i = 0; i < batch.size(); i++) {
                Stretch stretch = batch.get(i);
                for (Map.Entry<Integer, List<Part>> group : stretch.groups().entrySet()) {
                    List<Part> parts = group.getValue();
                    if (!keep && parts.size() == 1 && parts.getFirst().count() == LayerFormat.GROUP) {
                        decompress(
                                context,
                                stretch,
                                stored.get(i),
                                group.getKey(),
                                parts.getFirst().into(),
                                parts.getFirst().offset());
                        continue;
                    }
                    decompress(context, stretch, stored.get(i), group.getKey(), blocks, 0);
                    parts.forEach(part -> copy(blocks, part));
                    if (keep) {
                        layers.keepGroup(stretch.layer(), group.getKey(), blocks.clone());
                    }
                }
            }
        }
    }

    private void decompress(ZstdDecompressCtx context, Stretch stretch, byte[] stored, int group, byte[] into, int at)
            throws IOException {
        try {
            stretch.index().decompress(context, group, stored, stretch.range().offset(), into, at);
            requirePresent(stretch, group, into, at);
        } catch (CorruptSnapshotException e) {
            // The damage may be in a cache or on the way, and not in the object.
            try {
                reread(context, stretch.index(), group, into, at);
                requirePresent(stretch, group, into, at);
            } catch (CorruptSnapshotException again) {
                // A repair may have replaced the layer by one with more blocks and another index.
                reread(context, layers.reloadIndex(stretch.layer()), group, into, at);
                requirePresent(stretch, group, into, at);
            }
        }
    }

    private static void requirePresent(Stretch stretch, int group, byte[] blocks, int at)
            throws CorruptSnapshotException {
        for (Part part : Objects.requireNonNull(stretch.groups().get(group))) {
            if (!part.isIn(blocks, at)) {
                throw new CorruptSnapshotException(
                        stretch.range().key(),
                        "group=%d lacks a block that a repair has not restored: path=%s"
                                .formatted(group, part.file().path()));
            }
        }
    }

    private void reread(ZstdDecompressCtx context, LayerIndex index, int group, byte[] into, int at)
            throws IOException {
        ObjectRange range = index.range(group, group);
        index.decompress(context, group, objects.reread(range), range.offset(), into, at);
    }

    private static void copy(byte[] group, Part part) {
        System.arraycopy(group, part.inGroup * Blocks.SIZE, part.into, part.offset, part.count * Blocks.SIZE);
    }
}
