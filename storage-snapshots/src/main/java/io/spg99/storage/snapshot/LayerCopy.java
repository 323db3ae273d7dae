package io.spg99.storage.snapshot;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import io.spg99.storage.object.ObjectRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;

/** One copy of a layer, and which of its groups are intact. For one thread; methods block. */
final class LayerCopy {

    private static final int READ_AHEAD = 4 << 20;

    private final LayerIndex.Source layer;
    private final ObjectBytes place;
    private final int groups;
    /** Where each group begins, and where the last one ends. Without an index, only a prefix is known. */
    private final long[] offsets;
    /** The checksums of the bytes that were found. */
    private final int[] checksums;
    /** The groups that match a stored checksum. */
    private final BitSet verified = new BitSet();
    /** The groups that can be decompressed, but whose checksum was lost with the index. */
    private final BitSet plausible = new BitSet();

    private final boolean hasHeader;
    private final boolean hasIndex;

    private byte[] window = new byte[0];
    private long windowStart;

    /** Reads the whole copy. */
    LayerCopy(LayerIndex.Source layer, ObjectBytes place) throws IOException {
        this.layer = layer;
        this.place = place;
        this.groups = LayerFormat.groups(layer.blocks());
        this.offsets = new long[groups + 1];
        this.checksums = new int[groups];
        this.hasHeader = Arrays.equals(
                read(0, LayerFormat.HEADER), LayerFormat.header(layer.owner().uuid()));
        byte[] tail = layer.bytes() <= window.length
                ? read(layer.range().offset(), layer.range().length())
                : place.read(layer.range());
        Optional<LayerIndex> index = decode(tail);
        this.hasIndex = index.isPresent();
        if (index.isPresent()) {
            compareWith(index.get());
        } else {
            findFrames(ByteBuffer.wrap(tail).order(ByteOrder.LITTLE_ENDIAN));
        }
    }

    private Optional<LayerIndex> decode(byte[] tail) {
        try {
            return tail.length == layer.range().length() ? Optional.of(layer.decode(tail)) : Optional.empty();
        } catch (CorruptSnapshotException e) {
            return Optional.empty();
        }
    }

    private void compareWith(LayerIndex index) throws IOException {
        for (int group = 0; group < groups; group++) {
            ObjectRange range = index.range(group, group);
            offsets[group] = range.offset();
            offsets[group + 1] = range.end();
            byte[] stored = stored(group);
            checksums[group] = LayerFormat.crc(stored, 0, stored.length);
            verified.set(group, index.matches(group, stored));
        }
    }

    /** A zstd frame tells its own length, so the groups can be found up to the first one that is damaged. */
    private void findFrames(ByteBuffer entries) throws IOException {
        offsets[0] = LayerFormat.HEADER;
        for (int group = 0; group < groups; group++) {
            byte[] bytes = read(offsets[group], LayerFormat.LONGEST_GROUP);
            if (bytes.length == 0) {
                return;
            }
            int length;
            try {
                length = groupLength(bytes);
                if (decompress(group, Arrays.copyOf(bytes, length)).length
                        != LayerFormat.blocksIn(group, layer.blocks()) * Blocks.SIZE) {
                    return;
                }
            } catch (ZstdException e) {
                return;
            }
            offsets[group + 1] = offsets[group] + length;
            int entryEnd = (group + 1) * LayerFormat.INDEX_ENTRY;
            checksums[group] = LayerFormat.crc(bytes, 0, length);
            boolean matches =
                    entryEnd <= entries.limit() && entries.getInt(entryEnd - Integer.BYTES) == checksums[group];
            (matches ? verified : plausible).set(group);
        }
    }

    /** Returns the length of the first frame, and of the padding that an earlier repair has added to it. */
    private static int groupLength(byte[] bytes) {
        int length = (int) Zstd.findFrameCompressedSize(bytes);
        ByteBuffer rest = ByteBuffer.wrap(bytes, length, bytes.length - length).order(ByteOrder.LITTLE_ENDIAN);
        return rest.remaining() >= LayerFormat.SKIPPABLE_HEADER && rest.getInt() == LayerFormat.SKIPPABLE_MAGIC
                ? length + (int) Zstd.findFrameCompressedSize(bytes, length)
                : length;
    }

    private byte[] decompress(int group, byte[] stored) {
        return Zstd.decompress(stored, LayerFormat.blocksIn(group, layer.blocks()) * Blocks.SIZE);
    }

    private byte[] read(long offset, int length) throws IOException {
        long end = Math.min(offset + length, layer.bytes());
        if (offset < windowStart || end > windowStart + window.length) {
            windowStart = offset;
            window = place.read(new ObjectRange(
                    layer.key(), offset, Math.clamp(layer.bytes() - offset, 0, Math.max(length, READ_AHEAD))));
        }
        int from = (int) (offset - windowStart);
        return Arrays.copyOfRange(window, from, Math.clamp(end - windowStart, from, window.length));
    }

    private byte[] stored(int group) throws IOException {
        return read(offsets[group], (int) (offsets[group + 1] - offsets[group]));
    }

    /** Returns the blocks of a group that is verified or plausible. */
    byte[] blocks(int group) throws IOException {
        byte[] stored = stored(group);
        // A cache may have dropped or replaced a chunk since the group was checked.
        if (stored.length == 0 || LayerFormat.crc(stored, 0, stored.length) != checksums[group]) {
            throw new IOException("a copy of a layer has changed while it was read: object=" + layer.key());
        }
        return decompress(group, stored);
    }

    boolean isVerified(int group) {
        return verified.get(group);
    }

    boolean isPlausible(int group) {
        return plausible.get(group);
    }

    /** Returns the groups that a reader cannot use. */
    BitSet unreadable() {
        BitSet unreadable = new BitSet();
        unreadable.set(0, groups);
        if (hasIndex) {
            unreadable.andNot(verified);
        }
        return unreadable;
    }

    Optional<String> problem() {
        if (!hasIndex) {
            return Optional.of("its index is damaged");
        }
        int damaged = unreadable().cardinality();
        if (damaged > 0) {
            return Optional.of("the checksum is wrong in %d of its %d groups of blocks".formatted(damaged, groups));
        }
        return hasHeader ? Optional.empty() : Optional.of("its header is damaged");
    }
}
