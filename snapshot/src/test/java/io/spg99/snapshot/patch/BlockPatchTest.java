package io.spg99.snapshot.patch;

import static io.spg99.snapshot.patch.BlockPatch.BLOCK;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BlockPatchTest {

    private final Random random = Seed.random();
    private final PatchEncoder encoder = new PatchEncoder();

    /** Random bytes, with stretches that repeat as the padding of rows does. */
    private byte[] block() {
        byte[] block = new byte[BLOCK];
        random.nextBytes(block);
        for (int i = random.nextInt(60); i > 0; i--) {
            int from = random.nextInt(BLOCK);
            Arrays.fill(block, from, Math.min(BLOCK, from + random.nextInt(200)), (byte) (random.nextInt(2) * ' '));
        }
        return block;
    }

    private byte[] changed(byte[] base, int edits) {
        byte[] block = base.clone();
        for (int i = 0; i < edits; i++) {
            int length = 1 + random.nextInt(random.nextBoolean() ? 8 : 3000);
            int to = List.of(0, BLOCK - length, random.nextInt(BLOCK - length)).get(random.nextInt(3));
            if (random.nextBoolean()) {
                System.arraycopy(block, random.nextInt(BLOCK - length), block, to, length);
            } else {
                System.arraycopy(block(), 0, block, to, length);
            }
        }
        return block;
    }

    private static byte[] applied(byte[] patch, byte[] base) {
        byte[] result = new byte[BLOCK];
        byte[] stored = Arrays.copyOf(patch, BLOCK);
        BlockPatch.apply(stored, 0, base, result, 0);
        byte[] fromTrimmed = new byte[BLOCK];
        BlockPatch.apply(Arrays.copyOf(stored, BlockPatch.length(stored, 0)), 0, base, fromTrimmed, 0);
        assertArrayEquals(result, fromTrimmed);
        return result;
    }

    @Test
    void givenAnyChange_whenItsPatchIsApplied_thenTheBlockComesBack_andTheLimitIsExact() {
        int patched = 0;
        for (int round = 0; round < Rounds.of(1000, 100_000); round++) {
            byte[] base = block();
            byte[] block = changed(base, random.nextInt(6));
            Optional<byte[]> patch = encoder.encode(base, block, BLOCK);
            if (patch.isPresent()) {
                patched++;
                int length = patch.get().length;
                assertArrayEquals(block, applied(patch.get(), base));
                assertEquals(length, BlockPatch.length(Arrays.copyOf(patch.get(), BLOCK), 0));
                assertArrayEquals(
                        patch.get(),
                        new PatchEncoder().encode(base, block, length).orElseThrow());
                assertEquals(Optional.empty(), encoder.encode(base, block, length - 1));
            }
        }
        assertTrue(patched > 900, "patched=" + patched);
    }

    @Test
    void givenAPageWhoseRowsHaveMoved_thenItsPatchIsShort() {
        byte[] base = new byte[BLOCK];
        random.nextBytes(base);
        byte[] pruned = base.clone();
        System.arraycopy(base, 400, pruned, 400 + 128, 6000);

        assertTrue(encoder.encode(base, pruned, 30).isPresent());
    }

    @Test
    void givenAnotherBlockAltogether_thenThereIsNoPatch() {
        byte[] block = new byte[BLOCK];
        random.nextBytes(block);

        assertEquals(Optional.empty(), encoder.encode(new byte[BLOCK], block, Integer.MAX_VALUE));
    }

    @Test
    void givenAnotherBase_thenThePatchIsRefused() {
        byte[] base = block();
        byte[] patch =
                Arrays.copyOf(encoder.encode(base, changed(base, 1), BLOCK).orElseThrow(), BLOCK);
        assertTrue(BlockPatch.isFor(patch, 0, base));
        base[random.nextInt(BLOCK)] ^= 1;

        assertFalse(BlockPatch.isFor(patch, 0, base));
        assertThrows(IllegalArgumentException.class, () -> applied(patch, base));
    }

    @Test
    void givenAMalformedPatch_thenItIsRefusedOrStaysInsideItsBlock() {
        int refused = 0;
        for (int round = 0; round < 2000; round++) {
            byte[] base = block();
            byte[] patch = encoder.encode(base, changed(base, 1), BLOCK).orElseThrow();
            patch[Integer.BYTES + random.nextInt(BlockPatch.STEP)] = (byte) random.nextInt();
            try {
                applied(patch, base);
            } catch (IllegalArgumentException e) {
                refused++;
            }
        }
        assertTrue(refused > 1000, "refused=" + refused);
    }
}
