package io.spg99.storage.encryption;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The stored form of an object: one Tink message for each {@link #PLAIN} bytes. The last segment is always shorter, if
 * necessary empty, so an object that ends with a full segment was cut short.
 *
 * <pre>
 * segment:          1  key ID (4)  nonce (24)  ciphertext  tag (16)
 * associated data:  version (1)  number of the segment (8)  the object's key
 * </pre>
 */
final class EncryptedSegments {

    static final int PLAIN = 4096;
    static final int OVERHEAD = 45;
    static final int STORED = PLAIN + OVERHEAD;

    private static final byte VERSION = 1;

    private EncryptedSegments() {}

    static byte[] associatedData(String object, long segment) {
        byte[] name = object.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(1 + Long.BYTES + name.length)
                .put(VERSION)
                .putLong(segment)
                .put(name)
                .array();
    }

    static void encrypt(BucketKeys keys, String object, InputStream content, OutputStream stored) throws IOException {
        long number = 0;
        byte[] plain;
        do {
            plain = content.readNBytes(PLAIN);
            stored.write(keys.encrypt(plain, associatedData(object, number++)));
        } while (plain.length == PLAIN);
    }

    static long storedLength(long plainLength) {
        return plainLength + (plainLength / PLAIN + 1) * OVERHEAD;
    }

    /** A last segment that is too short to be a message counts as one byte, which is what a reader gets for it. */
    static long plainLength(long storedLength) {
        long last = storedLength % STORED;
        return storedLength / STORED * PLAIN + (last < OVERHEAD ? 1 : last - OVERHEAD);
    }
}
