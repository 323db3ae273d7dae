package io.spg99.snapshot;

import com.github.luben.zstd.ZstdDecompressCtx;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.SnapshotBytes;
import io.spg99.storage.object.ObjectRange;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;

/** Where the groups of one layer are, and their checksums. Immutable. */
public final class LayerIndex implements IndexCache.Entry {

    private final String key;
    private final int blocks;

    /** Where each group begins, and where the last one ends. */
    private final long[] offsets;

    private final int[] checksums;

    /** How to find and verify the index of a layer that {@code owner} wrote. */
    public record Source(String key, TimelineId owner, int blocks, long bytes)
            implements IndexCache.Source<LayerIndex> {

        @Override
        public ObjectRange range() {
            int tail = LayerFormat.tail(blocks);
            return new ObjectRange(key, bytes - tail, tail);
        }

        @Override
        public Class<LayerIndex> type() {
            return LayerIndex.class;
        }

        @Override
        public LayerIndex decode(byte[] tail) throws CorruptSnapshotException {
            return new LayerIndex(this, tail);
        }
    }

    private LayerIndex(Source layer, byte[] tail) throws CorruptSnapshotException {
        key = layer.key();
        blocks = layer.blocks();
        ByteBuffer in = ByteBuffer.wrap(tail).order(ByteOrder.LITTLE_ENDIAN);
        int groups = LayerFormat.groups(blocks);
        int footer = tail.length - LayerFormat.FOOTER;
        CRC32C crc = new CRC32C();
        crc.update(LayerFormat.header(layer.owner().uuid()));
        crc.update(tail, 0, footer + 8);
        if (in.getInt(footer + 12) != LayerFormat.MAGIC
                || in.getInt(footer + 8) != (int) crc.getValue()
                || in.getInt(footer) != blocks
                || in.getInt(footer + 4) != groups) {
            throw new CorruptSnapshotException(key, "its index is not that of a layer with blocks=" + blocks);
        }
        offsets = new long[groups + 1];
        checksums = new int[groups];
        offsets[0] = LayerFormat.HEADER;

        for (int i = 0; i < groups; i++) {
            int length = in.getInt();
            if (length < 0 || length > LayerFormat.LONGEST_GROUP) {
                throw new CorruptSnapshotException(key, "group=" + i + " length=" + length);
            }
            offsets[i + 1] = offsets[i] + length;
            checksums[i] = in.getInt();
        }
        if (offsets[groups] != layer.bytes() - tail.length) {
            throw new CorruptSnapshotException(
                    key, "its groups end at " + offsets[groups] + " instead of " + (layer.bytes() - tail.length));
        }
    }

    @Override
    public long heapBytes() {
        return (long) checksums.length * (Long.BYTES + Integer.BYTES);
    }

    /** The stored bytes of the groups {@code first} to {@code last}, both included. */
    public ObjectRange range(int first, int last) {
        return new ObjectRange(key, offsets[first], Math.toIntExact(offsets[last + 1] - offsets[first]));
    }

    /** Returns the stored bytes of all groups that begin between the same multiples of {@code bytes} as this one. */
    ObjectRange chunkWith(int group, int bytes) {
        long start = offsets[group] / bytes * bytes;
        return range(Math.min(group, firstFrom(start)), Math.max(group, firstFrom(start + bytes) - 1));
    }

    /** Returns the first group that begins at or after an offset, or the number of groups. */
    private int firstFrom(long offset) {
        int found = Arrays.binarySearch(offsets, 0, checksums.length, offset);
        return found < 0 ? -found - 1 : found;
    }

    int blocksIn(int group) {
        return LayerFormat.blocksIn(group, blocks);
    }

    /** Returns whether these are the stored bytes of a group. */
    boolean matches(int group, byte[] stored) {
        return stored.length == range(group, group).length()
                && LayerFormat.agree(SnapshotBytes.crc(stored, 0, stored.length), checksums[group]);
    }

    /**
     * Verifies one group, and writes its blocks to {@code into}, from byte {@code at} on.
     *
     * @param stored bytes of the layer that include the group
     * @param start  the offset of {@code stored} in the layer
     */
    void decompress(ZstdDecompressCtx context, int group, byte[] stored, long start, byte[] into, int at)
            throws CorruptSnapshotException {
        int offset = (int) (offsets[group] - start);
        int length = (int) (offsets[group + 1] - offsets[group]);
        if (!LayerFormat.agree(SnapshotBytes.crc(stored, offset, length), checksums[group])) {
            throw new CorruptSnapshotException(key, "group=" + group + " has a wrong checksum");
        }
        int expected = blocksIn(group) * Blocks.SIZE;
        long size = context.decompressByteArray(into, at, expected, stored, offset, length);
        if (size != expected) {
            throw new CorruptSnapshotException(
                    key, "group=" + group + " expectedBytes=" + expected + " actual=" + size);
        }
    }
}
