package io.spg99.snapshot;

import com.github.luben.zstd.ZstdDecompressCtx;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.patch.BlockPatch;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;

/**
 * One read of blocks that are scattered over layers. It asks object storage once for the missing indexes and once for
 * the groups. Each group is decompressed once, and all of them into the same array: recovery wants a few blocks of each
 * of thousands of groups, and new memory for each would add half to the time. For one thread.
 *
 * <p>A read of a scan needs a few blocks or patches from each of many layers, and the next read needs those that follow
 * them. So it fetches whole {@link LayerChunks} of such layers, and keeps the groups that it has used in part.
 *
 * <p>Every reader of a snapshot gets its blocks from here, so this is where an absent block becomes an error.
 */
public final class ScatteredRead {

    /** The most groups in one range of an object, 4 MB decompressed. */
    public static final int GROUPS_AT_ONCE = 64;

    /** The most stored bytes that one call to object storage returns. */
    static final int BYTES_AT_ONCE = 16 << 20;

    /** Groups this close to each other are one range: the bytes between them cost less than another request. */
    private static final int NEAR = 8;

    private static final Comparator<Part> IN_LAYER_ORDER = Comparator.comparingLong(Part::place);

    /** {@code count} blocks of a group from number {@code inGroup} on, for byte {@code offset} of the result. */
    private record Part(
            SnapshotFile file, int layer, int group, int inGroup, int count, int offset, boolean arePatches) {

        long place() {
            return (long) layer << Integer.SIZE | group;
        }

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

    /**
     * The parts that one range of a layer covers.
     *
     * @param readsAhead the next reads of a scan will want what follows them
     */
    private record Stretch(LayerIndex index, List<Part> parts, LayerChunks.Request request, boolean readsAhead) {}

    private final List<Part> wanted = new ArrayList<>();
    private final ObjectStore objects;
    private final OpenLayers layers;
    private final byte[] result;
    private final boolean isOfScan;

    /** The patches by the number of their base in the result, without their padding of zeros. */
    private final byte[][] patches;

    /** @param result where {@link #read} puts the blocks */
    ScatteredRead(ObjectStore objects, OpenLayers layers, byte[] result, boolean isOfScan) {
        this.objects = objects;
        this.layers = layers;
        this.result = result;
        this.isOfScan = isOfScan;
        this.patches = new byte[result.length / Blocks.SIZE][];
    }

    /**
     * Adds a run in a layer to the read.
     *
     * @param offset the offset of its first byte in the result
     */
    public void want(SnapshotFile file, SnapshotFile.Run run, int offset) {
        want(file, run, offset, false);
    }

    /** Does the same for a run of a patch file, whose bases are at {@code offset}. See {@link #patchFor}. */
    void wantPatches(SnapshotFile file, SnapshotFile.Run run, int offset) {
        want(file, run, offset, true);
    }

    /** Returns, after the read, the patch that was wanted for the block at this byte of the result. */
    byte[] patchFor(int offset) {
        return patches[offset / Blocks.SIZE];
    }

    private void want(SnapshotFile file, SnapshotFile.Run run, int offset, boolean arePatches) {
        int done = 0;
        while (done < run.count()) {
            int position = run.position() + done;
            int inGroup = position % LayerFormat.GROUP;
            int count = Math.min(LayerFormat.GROUP - inGroup, run.count() - done);
            int at = offset + done * Blocks.SIZE;
            Part part = new Part(file, run.layer(), position / LayerFormat.GROUP, inGroup, count, at, arePatches);
            boolean found = ((isOfScan || arePatches) && copyKept(List.of(part)))
                    || (!arePatches && layers.readCached(part.layer(), part.group(), group -> copyIfIn(group, part)));
            if (!found) {
                wanted.add(part);
            }
            done += count;
        }
    }

    private boolean copyIfIn(byte[] group, Part part) {
        boolean present = part.isIn(group, 0);
        if (present) {
            copy(group, part);
        }
        return present;
    }

    /**
     * @param keepUpTo a read of at most this many groups leaves them in the cache of decompressed groups
     * @throws CorruptSnapshotException if a group that is wanted is not what was written
     */
    public void read(int keepUpTo) throws IOException {
        wanted.sort(IN_LAYER_ORDER);
        boolean keep = keepUpTo > 0 && split(wanted, Part::place).size() <= keepUpTo;
        List<Stretch> batch = new ArrayList<>();
        long bytes = 0;
        for (Stretch stretch : stretches()) {
            int length = stretch.request().longest();
            if (bytes + length > BYTES_AT_ONCE) {
                read(batch, keep);
                batch.clear();
                bytes = 0;
            }
            batch.add(stretch);
            bytes += length;
        }
        if (!batch.isEmpty()) {
            read(batch, keep);
        }
    }

    /** Divides the parts wherever the key changes. */
    private static List<List<Part>> split(List<Part> parts, ToLongFunction<Part> key) {
        List<List<Part>> lists = new ArrayList<>();
        int first = 0;
        for (int end = 1; end <= parts.size(); end++) {
            if (end == parts.size() || key.applyAsLong(parts.get(end)) != key.applyAsLong(parts.get(first))) {
                lists.add(parts.subList(first, end));
                first = end;
            }
        }
        return lists;
    }

    private List<Stretch> stretches() throws IOException {
        List<List<Part>> byLayer = split(wanted, Part::layer);
        Map<Integer, LayerIndex> indexes = layers.indexes(
                byLayer.stream().map(parts -> parts.getFirst().layer()).toList());
        List<Stretch> stretches = new ArrayList<>();
        for (List<Part> parts : byLayer) {
            LayerIndex index =
                    Objects.requireNonNull(indexes.get(parts.getFirst().layer()));
            boolean readsAhead = isOfScan && areFew(parts, index);
            for (int done = 0; done < parts.size(); ) {
                Stretch next = firstStretch(index, parts.subList(done, parts.size()), readsAhead);
                stretches.add(next);
                done += next.parts().size();
            }
        }
        return stretches;
    }

    /** Returns whether a layer gives too little of this read to be worth a request of its own. */
    private boolean areFew(List<Part> parts, LayerIndex index) {
        int blocks = 0;
        for (Part part : parts) {
            blocks += part.arePatches() ? 0 : part.count();
        }
        return 2 * blocks * Blocks.SIZE <= result.length
                && index.range(parts.getFirst().group(), parts.getLast().group())
                                .length()
                        < LayerChunks.BYTES;
    }

    private Stretch firstStretch(LayerIndex index, List<Part> parts, boolean readsAhead) {
        int first = parts.getFirst().group();
        // A start object has single groups, and would lack a longer range.
        boolean inMemory = objects.isInMemory(index.range(first, first));
        ObjectRange chunk = readsAhead && !inMemory ? index.chunkWith(first, LayerChunks.BYTES) : null;
        int last = first;
        int count = 1;
        for (; count < parts.size(); count++) {
            int next = parts.get(count).group();
            boolean joins = chunk == null
                    ? !inMemory && next - last <= NEAR && next - first < GROUPS_AT_ONCE
                    : index.range(next, next).end() <= chunk.end();
            if (next != last && !joins) {
                break;
            }
            last = next;
        }
        return new Stretch(
                index, parts.subList(0, count), new LayerChunks.Request(index.range(first, last), chunk), readsAhead);
    }

    private void read(List<Stretch> batch, boolean keep) throws IOException {
        List<LayerChunks.Bytes> stored =
                layers.read(batch.stream().map(Stretch::request).toList());
        try (GroupDecompressor decompressor = GroupDecompressor.take()) {
            for (int i = 0; i < batch.size(); i++) {
                Stretch stretch = batch.get(i);
                for (List<Part> parts : split(stretch.parts(), Part::group)) {
                    // Another read of the scan may have decompressed the group while this one has waited.
                    if (!stretch.readsAhead() || !copyKept(parts)) {
                        unpack(decompressor, stretch, stored.get(i), parts, keep);
                    }
                }
            }
        }
    }

    /** @param parts of one group */
    private void unpack(
            GroupDecompressor decompressor, Stretch stretch, LayerChunks.Bytes stored, List<Part> parts, boolean keep)
            throws IOException {
        Part first = parts.getFirst();
        boolean isWhole = parts.size() == 1 && first.count() == LayerFormat.GROUP;
        if (isWhole && !keep && !first.arePatches()) {
            decompress(decompressor.context, stretch, stored, parts, result, first.offset());
            return;
        }
        byte[] blocks = decompressor.group;
        decompress(decompressor.context, stretch, stored, parts, blocks, 0);
        for (Part part : parts) {
            copy(blocks, part);
        }
        if ((stretch.readsAhead() && !isWhole) || (keep && first.arePatches())) {
            byte[][] kept = new byte[stretch.index().blocksIn(first.group())][];
            Arrays.setAll(kept, i -> extract(blocks, i, first.arePatches()));
            layers.keep(first.layer(), first.group(), first.arePatches(), kept);
        } else if (keep) {
            decompressor.group = layers.cache(first.layer(), first.group(), blocks);
        }
    }

    private void decompress(
            ZstdDecompressCtx context, Stretch stretch, LayerChunks.Bytes stored, List<Part> parts, byte[] into, int at)
            throws IOException {
        int group = parts.getFirst().group();
        try {
            stretch.index().decompress(context, group, stored.bytes(), stored.offset(), into, at);
            requirePresent(stretch, parts, into, at);
        } catch (CorruptSnapshotException e) {
            // The damage may be in a cache or on the way, and not in the object.
            layers.forget(stretch.request());
            try {
                reread(context, stretch.index(), group, into, at);
                requirePresent(stretch, parts, into, at);
            } catch (CorruptSnapshotException again) {
                // A repair may have replaced the layer by one with more blocks and another index.
                reread(context, layers.reloadIndex(parts.getFirst().layer()), group, into, at);
                requirePresent(stretch, parts, into, at);
            }
        }
    }

    private static void requirePresent(Stretch stretch, List<Part> parts, byte[] blocks, int at)
            throws CorruptSnapshotException {
        for (Part part : parts) {
            if (!part.isIn(blocks, at)) {
                throw new CorruptSnapshotException(
                        stretch.request().range().key(),
                        "group=%d lacks a block that a repair has not restored: path=%s"
                                .formatted(part.group(), part.file().path()));
            }
        }
    }

    private void reread(ZstdDecompressCtx context, LayerIndex index, int group, byte[] into, int at)
            throws IOException {
        ObjectRange range = index.range(group, group);
        index.decompress(context, group, objects.reread(range), range.offset(), into, at);
    }

    private void copy(byte[] group, Part part) {
        if (part.arePatches()) {
            for (int i = 0; i < part.count(); i++) {
                patches[part.offset() / Blocks.SIZE + i] = extract(group, part.inGroup() + i, true);
            }
        } else {
            System.arraycopy(group, part.inGroup() * Blocks.SIZE, result, part.offset(), part.count() * Blocks.SIZE);
        }
    }

    /** Returns one block of a group, a patch without its zeros at the end, or no bytes for an absent block. */
    private static byte[] extract(byte[] group, int number, boolean isPatch) {
        int from = number * Blocks.SIZE;
        if (LayerFormat.isZeros(group, from)) {
            return new byte[0];
        }
        return Arrays.copyOfRange(group, from, from + (isPatch ? BlockPatch.length(group, from) : Blocks.SIZE));
    }

    /** Takes parts of one group from what earlier reads have kept, and returns false if that lacks any of them. */
    private boolean copyKept(List<Part> parts) {
        Part first = parts.getFirst();
        byte[][] kept = layers.kept(first.layer(), first.group(), first.arePatches());
        if (kept == null) {
            return false;
        }
        for (Part part : parts) {
            for (int i = 0; i < part.count(); i++) {
                byte[] block = kept[part.inGroup() + i];
                if (block.length == 0 || part.arePatches() != first.arePatches()) {
                    return false;
                }
                if (part.arePatches()) {
                    patches[part.offset() / Blocks.SIZE + i] = block;
                } else {
                    System.arraycopy(block, 0, result, part.offset() + i * Blocks.SIZE, Blocks.SIZE);
                }
            }
        }
        return true;
    }
}
