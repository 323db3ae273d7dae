package io.spg99.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PinTest {

    private static final Pin PIN = new Pin(
            Set.of("timelines/" + "a".repeat(32) + "/layers/0000000003E8-000000000000004D"),
            Optional.of(new Lsn(0x1000000)));

    /** Version 1. Never change these bytes. */
    private static final String GOLDEN = "5350475001000000ed76d065010000000100000000014f74696d656c696e65732f6161"
            + "6161616161616161616161616161616161616161616161616161616161612f6c617965"
            + "72732f3030303030303030303345382d30303030303030303030303030303444";

    @Test
    void givenTheBytesOfVersionOne_whenDecoded_thenTheyAreThePinThatIsStillWritten() throws Exception {
        assertEquals(PIN, Pin.decode("pin", HexFormat.of().parseHex(GOLDEN)));
        assertEquals(GOLDEN, HexFormat.of().formatHex(PIN.encode()));
        assertEquals(Pin.NOTHING, Pin.decode("pin", Pin.NOTHING.encode()));
    }

    @Test
    void givenAPin_whenAnyBitIsFlippedOrItsEndIsMissing_thenItIsRefused() {
        byte[] bytes = PIN.encode();
        for (int bit = 0; bit < bytes.length * Byte.SIZE; bit++) {
            byte[] flipped = bytes.clone();
            flipped[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
            byte[] cut = Arrays.copyOf(bytes, bit / Byte.SIZE);
            assertThrows(CorruptSnapshotException.class, () -> Pin.decode("pin", flipped));
            assertThrows(CorruptSnapshotException.class, () -> Pin.decode("pin", cut));
        }
    }
}
