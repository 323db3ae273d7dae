package io.spg99.storage.snapshot;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * One read of blocks that are scattered over layers. Each group is decompressed once, and all of them into the same array: recovery wants
 * a few blocks of each of thousands, and new memory for each would take half as long again as decompressing it. For one thread.
 */
final class ScatteredRead {

    /** Groups that lie no further from each other are read at once: what is between them costs less than another request. */
    private static final int NEAR = 8;

    /** The layers of a manifest, by their index. */
    @FunctionalInterface
    interface Layers {
        LayerReader open(int layer) throws IOException;
    }

    /** {@code count} blocks from number {@code inGroup} on, which belong at byte {@code offset} of the result. */
    private record Part(int inGroup, int count, int offset) {}

    /** By layer, and by group in that. */
    private final Map<Integer, NavigableMap<Integer, List<Part>>> wanted = new TreeMap<>();

    private final byte[] decompressed = new byte[LayerFormat.GROUP * Blocks.SIZE];
    private final byte[] result;

    /** @param result where {@link #read} puts the blocks */
    ScatteredRead(byte[] result) {
        this.result = result;
    }

    /**
     * @param run    of a layer
     * @param offset of its first byte in the result
     */
    void want(SnapshotFile.Run run, int offset) {
        NavigableMap<Integer, List<Part>> groups = wanted.computeIfAbsent(run.layer(), layer -> new TreeMap<>());
        int done = 0;
        while (done < run.count()) {
            int position = run.position() + done;
            int inGroup = position % LayerFormat.GROUP;
            int count = Math.min(LayerFormat.GROUP - inGroup, run.count() - done);
            groups.computeIfAbsent(position / LayerFormat.GROUP, group -> new ArrayList<>())
                    .add(new Part(inGroup, count, offset + done * Blocks.SIZE));
            done += count;
        }
    }

    /** @throws CorruptSnapshotException if a group that is wanted is not what was written */
    void read(Layers layers) throws IOException {
        for (Map.Entry<Integer, NavigableMap<Integer, List<Part>>> layer : wanted.entrySet()) {
            read(layers.open(layer.getKey()), layer.getValue());
        }
    }

    private void read(LayerReader layer, NavigableMap<Integer, List<Part>> groups) throws IOException {
        Integer first = groups.firstKey();
        while (first != null) {
            int last = lastNear(groups, first);
            LayerReader.Stretch stretch = layer.stretch(first, last - first + 1);
            for (Map.Entry<Integer, List<Part>> group :
                    groups.subMap(first, true, last, true).entrySet()) {
                stretch.decompress(group.getKey(), decompressed);
                group.getValue().forEach(this::copy);
            }
            first = groups.higherKey(last);
        }
    }

    /** The last group that is read in one request with {@code first}. */
    private static int lastNear(NavigableMap<Integer, List<Part>> groups, int first) {
        int last = first;
        for (int next : groups.subMap(first, first + LayerReader.GROUPS_AT_ONCE).keySet()) {
            if (next - last > NEAR) {
                break;
            }
            last = next;
        }
        return last;
    }

    private void copy(Part part) {
        System.arraycopy(decompressed, part.inGroup * Blocks.SIZE, result, part.offset, part.count * Blocks.SIZE);
    }
}
