package io.spg99.snapshot.patch;

import io.spg99.snapshot.readthrough.RelationFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * A block of 8 kB as its difference from an earlier version, its base. A patch is stored as a block of its own, and the
 * zeros that fill it up compress to almost nothing. Little endian.
 *
 * <pre>
 * CRC-32C of the base u32, then steps until the block is complete:
 *   number of new bytes u16, number of copied bytes u16, shift i16, the new bytes
 * </pre>
 *
 * A step appends its new bytes, and then copies bytes of the base from the current offset plus the shift. PostgreSQL
 * moves rows within a page when it prunes, so a comparison at equal offsets would not be enough.
 */
public final class BlockPatch {

    static final int BLOCK = RelationFile.BLOCK;
    static final int STEP = 3 * Short.BYTES;

    private BlockPatch() {}

    /** Returns whether the patch at {@code offset} was made for this base. */
    public static boolean isFor(byte[] patches, int offset, byte[] base) {
        return view(patches, offset).getInt() == checksum(base, 0);
    }

    /**
     * Writes the block that the patch at {@code offset} describes to {@code into}, from byte {@code at} on. The
     * array may end with the patch, without the zeros that fill it up.
     *
     * @throws IllegalArgumentException if the patch is malformed, or was made for another base
     */
    public static void apply(byte[] patches, int offset, byte[] base, byte[] into, int at) {
        ByteBuffer patch = view(patches, offset);
        require(patch.getInt() == checksum(base, 0), "it was made for another version of its block");
        int done = 0;
        while (done < BLOCK) {
            require(patch.remaining() >= STEP, "it has no end");
            int added = Short.toUnsignedInt(patch.getShort());
            int copied = Short.toUnsignedInt(patch.getShort());
            int from = done + added + patch.getShort();
            require(added + copied > 0 && added + copied <= BLOCK - done, "a step has a wrong length");
            require(added <= patch.remaining() && from >= 0 && from + copied <= BLOCK, "a step is out of bounds");
            patch.get(into, at + done, added);
            System.arraycopy(base, from, into, at + done + added, copied);
            done += added + copied;
        }
    }

    /** Returns how many bytes the patch at {@code offset} has without the zeros that fill it up. */
    public static int length(byte[] patches, int offset) {
        ByteBuffer patch = view(patches, offset);
        int end = patch.remaining();
        int length = Integer.BYTES;
        int done = 0;
        while (done < BLOCK && length + STEP <= end) {
            int added = Short.toUnsignedInt(patch.getShort(offset + length));
            done += added + Short.toUnsignedInt(patch.getShort(offset + length + Short.BYTES));
            length += STEP + added;
        }
        return Math.min(length, end);
    }

    /** Returns the CRC-32C of the block at {@code offset}. */
    public static int checksum(byte[] blocks, int offset) {
        CRC32C crc = new CRC32C();
        crc.update(blocks, offset, BLOCK);
        return (int) crc.getValue();
    }

    private static ByteBuffer view(byte[] patches, int offset) {
        return ByteBuffer.wrap(patches, offset, Math.min(BLOCK, patches.length - offset))
                .order(ByteOrder.LITTLE_ENDIAN);
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
