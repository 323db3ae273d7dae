package io.spg99.storage.encryption;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Decrypts the segments that one call reads from one object. One thread at a time may use it.
 *
 * <p>A damaged segment becomes random bytes, so that the checksums of the formats report it like any other damage, and a
 * repair can use the rest of the object. Callers take an exception for an outage. Constant bytes would make two damaged
 * copies of an object look equal.
 */
final class Decryption {

    private final KeyMarkers markers;
    private final String object;
    private final boolean strict;
    private BucketKeys keys;
    private boolean hasChecked;
    private boolean hasDecrypted;

    /** @param strict a damaged segment is an exception instead */
    Decryption(KeyMarkers markers, String object, boolean strict) throws IOException {
        this.markers = markers;
        this.object = object;
        this.strict = strict;
        this.keys = markers.keys();
    }

    /** @param stored is empty for a last segment that is missing */
    byte[] segment(long number, byte[] stored) throws IOException {
        byte[] associatedData = EncryptedSegments.associatedData(object, number);
        Optional<byte[]> plain = keys.decrypt(stored, associatedData);
        if (plain.isEmpty() && !hasChecked) {
            // The marker of a key is older than its objects, so one check is enough to rule out a missing key.
            keys = markers.check().keys();
            hasChecked = true;
            plain = keys.decrypt(stored, associatedData);
        }
        if (plain.isEmpty()) {
            return damaged(number, stored);
        }
        if (!hasDecrypted) {
            hasDecrypted = true;
            markers.onDecrypted(keys.keyOf(stored));
        }
        return plain.get();
    }

    private byte[] damaged(long number, byte[] stored) throws IOException {
        if (strict) {
            throw new IOException(
                    "the object is damaged: key=" + object + " offset=" + number * EncryptedSegments.PLAIN);
        }
        byte[] noise = new byte[Math.max(1, stored.length - EncryptedSegments.OVERHEAD)];
        ThreadLocalRandom.current().nextBytes(noise);
        return noise;
    }
}
