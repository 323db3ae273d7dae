package io.spg99.snapshot;

import com.github.luben.zstd.Zstd;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.SnapshotBytes;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * A layer: blocks in the order they were written, numbered from 0. Little endian.
 *
 * <pre>
 * header   magic u32 "SPGL", version u32, timeline 16 bytes
 * group    {@link #GROUP} blocks (the last one fewer), compressed with zstd as one frame, and its trailer:
 *          a skippable frame with the CRC-32C of the group's number u32 and the first frame, and any number of zeros
 * …
 * index    per group: compressed length u32, CRC-32C of the compressed bytes u32
 * footer   blocks u32, groups u32, CRC-32C of header, index and the footer so far u32, magic u32
 * </pre>
 *
 * A manifest has a layer's length and its number of blocks, from which a reader computes where the index begins.
 *
 * <p>The trailers prove the groups of a layer that has lost its index. Programs before format 10 wrote none. A repair
 * lengthens or omits them, so that the layer keeps its length.
 *
 * <p>No snapshot stores a block of zeros, because a manifest says that by itself. In a layer, such a block is
 * <b>absent</b>: a repair has not restored it.
 */
public final class LayerFormat {

    /**
     * The number of blocks that are compressed together. More blocks compress better, but a read of one block
     * decompresses them all.
     */
    public static final int GROUP = 8;

    public static final int MAGIC = 0x4C475053;
    static final int VERSION = 1;
    public static final int HEADER = 24;
    public static final int INDEX_ENTRY = 8;
    public static final int FOOTER = 16;

    /** zstd ignores a frame that begins with this number and the length of its content, both u32. */
    static final int SKIPPABLE_MAGIC = 0x184D2A50;

    public static final int SKIPPABLE_HEADER = 8;
    public static final int TRAILER = SKIPPABLE_HEADER + Integer.BYTES;

    /**
     * The index has these bits of a group's checksum inverted if the group has an absent block. Programs before format
     * 10 would serve the zeros, and this makes them take the group for damaged.
     */
    public static final int INCOMPLETE = 0x53424153;

    private static final byte[] ZEROS = new byte[Blocks.SIZE];

    /** The most bytes that a stored group can have. */
    public static final int LONGEST_GROUP = (int) Zstd.compressBound(GROUP * Blocks.SIZE);

    /** A block number is a positive int, with room for the sum of two. */
    public static final int MOST_BLOCKS = 1 << 29;

    private LayerFormat() {}

    public static int groups(int blocks) {
        return (blocks + GROUP - 1) / GROUP;
    }

    /** Blocks in group number {@code group} of a layer with {@code blocks} blocks. */
    public static int blocksIn(int group, int blocks) {
        return Math.min(GROUP, blocks - group * GROUP);
    }

    /** Bytes at the end of a layer that hold index and footer. */
    public static int tail(int blocks) {
        return Math.addExact(Math.multiplyExact(groups(blocks), INDEX_ENTRY), FOOTER);
    }

    public static byte[] header(UUID timeline) {
        // These calls keep the ID's digits in their written order.
        return SnapshotBytes.buffer(HEADER)
                .putInt(MAGIC)
                .putInt(VERSION)
                .putLong(Long.reverseBytes(timeline.getMostSignificantBits()))
                .putLong(Long.reverseBytes(timeline.getLeastSignificantBits()))
                .array();
    }

    /** Returns the footer of a layer with this header and this index. */
    public static byte[] footer(byte[] header, byte[] index, int blocks) {
        byte[] counts = SnapshotBytes.buffer(2 * Integer.BYTES)
                .putInt(blocks)
                .putInt(groups(blocks))
                .array();
        CRC32C crc = new CRC32C();
        crc.update(header);
        crc.update(index);
        crc.update(counts);
        return SnapshotBytes.buffer(FOOTER)
                .put(counts)
                .putInt((int) crc.getValue())
                .putInt(MAGIC)
                .array();
    }

    /** Returns a group as it is stored, with a skippable frame of {@code extra} bytes if that is not zero. */
    public static byte[] stored(int group, byte[] frame, int extra) {
        ByteBuffer stored = ByteBuffer.allocate(frame.length + extra).order(ByteOrder.LITTLE_ENDIAN);
        stored.put(frame);
        if (extra > 0) {
            stored.putInt(SKIPPABLE_MAGIC).putInt(extra - SKIPPABLE_HEADER);
        }
        if (extra >= TRAILER) {
            CRC32C crc = new CRC32C();
            crc.update(SnapshotBytes.buffer(Integer.BYTES).putInt(group).array());
            crc.update(frame);
            stored.putInt((int) crc.getValue());
        }
        return stored.array();
    }

    /** Returns whether a group's checksum agrees with its entry in an index. */
    static boolean agree(int checksum, int entry) {
        return entry == checksum || entry == (checksum ^ INCOMPLETE);
    }

    public static boolean isZeros(byte[] blocks, int offset) {
        return Arrays.equals(blocks, offset, offset + Blocks.SIZE, ZEROS, 0, Blocks.SIZE);
    }
}
