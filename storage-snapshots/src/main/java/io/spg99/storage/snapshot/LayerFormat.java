package io.spg99.storage.snapshot;

import com.github.luben.zstd.Zstd;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * A layer: blocks in the order they were written, numbered from 0. Little endian.
 *
 * <pre>
 * header   magic u32 "SPGL", version u32, timeline 16 bytes
 * group    {@link #GROUP} blocks (the last one fewer), compressed with zstd as one frame;
 *          a repair may append a skippable frame, so that the layer keeps its length
 * …
 * index    per group: compressed length u32, CRC-32C of the compressed bytes u32
 * footer   blocks u32, groups u32, CRC-32C of header, index and the footer so far u32, magic u32
 * </pre>
 *
 * A manifest has a layer's length and its number of blocks, from which a reader computes where the index begins.
 */
final class LayerFormat {

    /** Blocks compressed together: more of them compress better, and a read of one block decompresses them all. */
    static final int GROUP = 8;

    static final int MAGIC = 0x4C475053;
    static final int VERSION = 1;
    static final int HEADER = 24;
    static final int INDEX_ENTRY = 8;
    static final int FOOTER = 16;

    /** zstd ignores a frame that begins with this number and the length of its content, both u32. */
    static final int SKIPPABLE_MAGIC = 0x184D2A50;

    static final int SKIPPABLE_HEADER = 8;

    /** The most bytes that a stored group can have. */
    static final int LONGEST_GROUP = (int) Zstd.compressBound(GROUP * Blocks.SIZE);

    /** A block number is a positive int, with room for the sum of two. */
    static final int MOST_BLOCKS = 1 << 29;

    private LayerFormat() {}

    static int groups(int blocks) {
        return (blocks + GROUP - 1) / GROUP;
    }

    /** Blocks in group number {@code group} of a layer with {@code blocks} blocks. */
    static int blocksIn(int group, int blocks) {
        return Math.min(GROUP, blocks - group * GROUP);
    }

    /** Bytes at the end of a layer that hold index and footer. */
    static int tail(int blocks) {
        return Math.addExact(Math.multiplyExact(groups(blocks), INDEX_ENTRY), FOOTER);
    }

    static ByteBuffer buffer(int size) {
        return ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
    }

    static byte[] header(UUID timeline) {
        // The id's digits in their own order.
        return buffer(HEADER)
                .putInt(MAGIC)
                .putInt(VERSION)
                .putLong(Long.reverseBytes(timeline.getMostSignificantBits()))
                .putLong(Long.reverseBytes(timeline.getLeastSignificantBits()))
                .array();
    }

    /** Returns the footer of a layer with this header and this index. */
    static byte[] footer(byte[] header, byte[] index, int blocks) {
        byte[] counts =
                buffer(2 * Integer.BYTES).putInt(blocks).putInt(groups(blocks)).array();
        CRC32C crc = new CRC32C();
        crc.update(header);
        crc.update(index);
        crc.update(counts);
        return buffer(FOOTER)
                .put(counts)
                .putInt((int) crc.getValue())
                .putInt(MAGIC)
                .array();
    }

    static int crc(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }
}
