package io.spg99.snapshot.patch;

import static io.spg99.snapshot.patch.BlockPatch.BLOCK;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Optional;

/**
 * Makes {@link BlockPatch}es. The same two blocks always give the same bytes, which a repair needs to make a layer of
 * the old length. For one thread.
 */
public final class PatchEncoder {

    /** A shorter copy would take more room than its bytes. */
    private static final int SHORTEST_COPY = 8;

    /** Rows and line pointers move by multiples of this. */
    private static final int ALIGNMENT = 4;

    /** The encoder looks up this many bytes in the base. Fewer would often be the same in every row. */
    private static final int KEY = 2 * Long.BYTES;

    private static final int HASH_BITS = 12;
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    /** The first offset of each key in the base, by the key's hash. */
    private final short[] offsets = new short[1 << HASH_BITS];

    private final ByteBuffer patch = ByteBuffer.allocate(BLOCK).order(ByteOrder.LITTLE_ENDIAN);

    /** Returns the patch without its zeros at the end, or nothing if it would have more than {@code limit} bytes. */
    public Optional<byte[]> encode(byte[] base, byte[] block, int limit) {
        index(base);
        patch.clear().putInt(BlockPatch.checksum(base, 0));
        int done = 0;
        int shift = 0;
        int at = 0;
        while (done < BLOCK) {
            if (patch.position() + BlockPatch.STEP + at - done > Math.min(limit, BLOCK)) {
                return Optional.empty();
            }
            int best = at == BLOCK ? 0 : bestShift(base, block, at, shift);
            int copied = matching(base, block, at, best);
            if (copied < SHORTEST_COPY && at < BLOCK) {
                at++;
                continue;
            }
            patch.putShort((short) (at - done)).putShort((short) copied).putShort((short) best);
            patch.put(block, done, at - done);
            shift = best;
            at += copied;
            done = at;
        }
        return Optional.of(Arrays.copyOf(patch.array(), patch.position()));
    }

    private void index(byte[] base) {
        Arrays.fill(offsets, (short) 0);
        for (int at = BLOCK - KEY; at >= 0; at -= ALIGNMENT) {
            offsets[hash(base, at)] = (short) at;
        }
    }

    /** Chooses among the last shift, no shift, and the place where the base has the next bytes. */
    private int bestShift(byte[] base, byte[] block, int at, int last) {
        int best = last != 0 && matching(base, block, at, last) > matching(base, block, at, 0) ? last : 0;
        if (at % ALIGNMENT != 0 || at > BLOCK - KEY) {
            return best;
        }
        int found = offsets[hash(block, at)] - at;
        return matching(base, block, at, found) > matching(base, block, at, best) ? found : best;
    }

    /** Returns how many bytes from {@code at} on the base has at that shift. */
    private static int matching(byte[] base, byte[] block, int at, int shift) {
        int from = at + shift;
        if (from < 0 || from >= BLOCK) {
            return 0;
        }
        int most = BLOCK - Math.max(at, from);
        int mismatch = Arrays.mismatch(base, from, from + most, block, at, at + most);
        return mismatch < 0 ? most : mismatch;
    }

    private static int hash(byte[] bytes, int at) {
        long mixed =
                ((long) LONG.get(bytes, at) * GOLDEN_RATIO + (long) LONG.get(bytes, at + Long.BYTES)) * GOLDEN_RATIO;
        return (int) (mixed >>> (Long.SIZE - HASH_BITS));
    }
}
