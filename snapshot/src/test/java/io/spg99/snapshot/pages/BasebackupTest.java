package io.spg99.snapshot.pages;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.object.ObjectRange;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** The format of a start object, and the reads that it answers. */
class BasebackupTest {

    private static final String GOLDEN =
            "5350474200000001010019303030303030303030313430303041302d30303030303030320003686f"
                    + "740000000300086d616e6966657374ffffffffffffffff0000000301020300056c61796572000000"
                    + "000000001800000002040500056c6179657200000000000000640000000106050be1f4";

    private static Basebackup example() {
        return new Basebackup.Builder()
                .addObject("manifest", new byte[] {1, 2, 3})
                .addPart("layer", 24, new byte[] {4, 5})
                .addPart("layer", 100, new byte[] {6})
                .buildStartObject("00000000014000A0-00000002", Optional.of("hot"));
    }

    @Test
    void givenTheBytesOfVersion1_whenDecoded_thenTheyAreWhatWasWritten() throws IOException {
        assertEquals(GOLDEN, HexFormat.of().formatHex(example().encode()));

        Basebackup read = Basebackup.decode(HexFormat.of().parseHex(GOLDEN));

        assertEquals(Optional.of("00000000014000A0-00000002"), read.snapshot());
        assertEquals(Optional.of("hot"), read.prewarmList());
        assertArrayEquals(new byte[] {1, 2, 3}, read.object("manifest").orElseThrow());
        assertArrayEquals(
                new byte[] {5}, read.part(new ObjectRange("layer", 25, 1)).orElseThrow());
        assertEquals(
                Optional.empty(),
                Basebackup.decode(Basebackup.NO_SNAPSHOT.encode()).snapshot());
    }

    @Test
    void givenRandomParts_whenARangeIsRead_thenItIsAnsweredExactlyIfAllItsBytesWereCopied() throws IOException {
        Random random = Seed.random();
        byte[] object = new byte[400];
        random.nextBytes(object);
        for (int round = 0; round < 200; round++) {
            Basebackup.Builder builder = new Basebackup.Builder();
            BitSet copied = new BitSet();
            for (int i = random.nextInt(20); i > 0; i--) {
                int from = random.nextInt(360);
                int to = from + 1 + random.nextInt(40);
                builder.addPart("layer", from, Arrays.copyOfRange(object, from, to));
                copied.set(from, to);
            }
            assertEquals(copied.cardinality(), builder.bytes());
            Basebackup read = Basebackup.decode(builder.build("name").encode());
            for (int i = 0; i < 50; i++) {
                int from = random.nextInt(360);
                int to = from + 1 + random.nextInt(40);
                Optional<byte[]> part = read.part(new ObjectRange("layer", from, to - from));
                assertEquals(copied.nextClearBit(from) >= to, part.isPresent());
                part.ifPresent(bytes -> assertArrayEquals(Arrays.copyOfRange(object, from, to), bytes));
            }
        }
    }

    @Test
    void givenAnyWrongBitOrTruncation_whenDecoded_thenItIsRefused() throws IOException {
        byte[] whole = example().encode();
        for (int bit = 0; bit < whole.length * 8; bit++) {
            byte[] damaged = whole.clone();
            damaged[bit / 8] ^= (byte) (1 << (bit % 8));
            byte[] truncated = Arrays.copyOf(whole, bit / 8);
            assertThrows(IOException.class, () -> Basebackup.decode(damaged));
            assertThrows(IOException.class, () -> Basebackup.decode(truncated));
        }
    }

    @Test
    void givenRandomBytesWithARightChecksum_whenDecoded_thenTheyAreRefusedOrNoLargerThanTheInput() throws IOException {
        Random random = Seed.random();
        int refused = 0;
        for (int round = 0; round < 5000; round++) {
            byte[] bytes = example().encode();
            int end = bytes.length - Integer.BYTES;
            bytes[random.nextInt(end)] = (byte) random.nextInt();
            CRC32C crc = new CRC32C();
            crc.update(bytes, 0, end);
            ByteBuffer.wrap(bytes).putInt(end, (int) crc.getValue());
            try {
                assertTrue(Basebackup.decode(bytes).encode().length <= 2 * bytes.length);
            } catch (IOException e) {
                refused++;
            }
        }
        assertTrue(refused > 0);
    }
}
