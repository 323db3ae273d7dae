package io.spg99.operations.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class KeyFileTest {

    private static final PlatformKeys KEYS =
            new PlatformKeys("AQID", "BAUG", "certificate", "key", Map.of("a", "b"), null, null);

    private static final KeyFile.Cost CHEAP = new KeyFile.Cost(64, 2, 2);

    private static final String PASSPHRASE = "caf\u00e9 au lait";

    private static final String VERSION_1 = """
            -----BEGIN SPG99 KEYS-----
            AQAAAEACAnPVGrvYnLgZbw77aJL5TWj8zCw18LhGCeXxLFUvozPR0BhGOQegGltI
            k/XElTo2K2dvrHMt6zc/Yw8Jb5+Kk5LhKNT4zAE7wl06x5zNDDjAEG+OK9lSFGY4
            RnqslzFaj9PZd5iRbrgm80pqhZYR6I2uIlVujfTC8JtCEhYkOXVhJv2Ufz6WBGzf
            3If3fF7oQHr7zg==
            -----END SPG99 KEYS-----
            """;

    private static void assertRefused(String text, String passphrase, String hint) {
        String message = assertThrows(
                        UserError.class, () -> KeyFile.parse("f", text).decrypt(passphrase))
                .toString();
        assertTrue(message.contains(hint), message);
    }

    /** Returns the golden file with changed bytes and a matching checksum. */
    private static String forged(Consumer<ByteBuffer> change) {
        ByteBuffer bytes = ByteBuffer.wrap(Base64.getDecoder().decode(VERSION_1.replaceAll("-----.*|\\s", "")));
        change.accept(bytes);
        CRC32C crc = new CRC32C();
        crc.update(bytes.array(), 0, bytes.capacity() - Integer.BYTES);
        bytes.putInt(bytes.capacity() - Integer.BYTES, (int) crc.getValue());
        return "-----BEGIN SPG99 KEYS-----" + Base64.getEncoder().encodeToString(bytes.array())
                + "-----END SPG99 KEYS-----";
    }

    @Test
    void versionOneIsWrittenAndReadAsItsGoldenBytes() throws IOException {
        assertEquals(VERSION_1, KeyFile.encrypt(KEYS, PASSPHRASE, CHEAP, new Random(1)));
        assertEquals(KEYS, KeyFile.parse("f", VERSION_1).decrypt(PASSPHRASE));
    }

    @Test
    void versionTwoHasTheBucketKeys() throws IOException {
        String golden = Files.readString(Path.of("src/test/resources/golden/saved-keys-2.txt"));

        PlatformKeys read = KeyFile.parse("f", golden).decrypt(PASSPHRASE);

        assertEquals(
                List.of("0acc6926a25d88b3", "bf7eaad98d6fa107"),
                read.ofBucket().orElseThrow().fingerprints());
        assertEquals("8b9dc2b69de2e6a2", read.ofCopy().orElseThrow().primary());
        assertEquals(golden, KeyFile.encrypt(read, PASSPHRASE, CHEAP, new Random(1)));
    }

    @Test
    void givenAFileThatWasPastedAndAPassphraseFromAnotherKeyboard_thenItOpens() throws IOException {
        String pasted = "Keys of production\r\n" + VERSION_1.replace("\n", "\r\n  ") + "Keep this safe.";

        assertEquals(KEYS, KeyFile.parse("f", pasted).decrypt("cafe\u0301 au lait"));
    }

    @Test
    void eachMistakeHasItsOwnMessage() {
        assertRefused(VERSION_1, "another one", "wrong passphrase");
        assertRefused("spg99.node.roles = []", PASSPHRASE, "not a key file");
        assertRefused(forged(bytes -> bytes.put(0, (byte) 3)), PASSPHRASE, "newer version");
        assertRefused(forged(bytes -> bytes.putInt(1, Integer.MAX_VALUE)), PASSPHRASE, "out of range");
        assertRefused(forged(bytes -> bytes.put(5, (byte) 255)), PASSPHRASE, "out of range");
        assertRefused(forged(bytes -> bytes.put(6, (byte) 0)), PASSPHRASE, "out of range");
    }

    @Test
    void givenAForgedByteWithAMatchingChecksum_thenNothingIsDecrypted() {
        for (int position : new int[] {4, 10, 30, 50}) {
            assertRefused(forged(bytes -> bytes.put(position, (byte) (bytes.get(position) ^ 1))), PASSPHRASE, "wrong");
        }
    }

    @Test
    void givenAnyCutOrAnyChangedCharacter_thenTheFileIsCalledDamagedOrStillOpens() throws IOException {
        Random random = Seed.random();
        int body = VERSION_1.indexOf('\n') + 1;
        for (int at = body; at < VERSION_1.length() - 1; at++) {
            assertRefused(VERSION_1.substring(0, at), PASSPHRASE, "damaged");
            String changed = VERSION_1.substring(0, at) + (char) random.nextInt(256) + VERSION_1.substring(at + 1);
            try {
                assertEquals(KEYS, KeyFile.parse("f", changed).decrypt(PASSPHRASE));
            } catch (UserError e) {
                assertTrue(e.toString().contains("damaged"), e.getMessage());
            }
        }
    }

    @Test
    void theKeysAreNeverShown() {
        assertFalse(KEYS.toString().contains(KEYS.masterKey()));
    }
}
