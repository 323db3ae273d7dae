package io.spg99.cluster.rotation;

import io.spg99.storage.wal.TimelineId;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** IDs that are computed and not random, so that everyone with the same input finds the same objects. */
public final class DerivedId {

    private static final int BYTES = 16;

    private DerivedId() {}

    /** Returns the ID of the platform that was created with this master key. */
    public static TimelineId ofPlatform(byte[] masterKey) {
        return of("spg99 system database", masterKey);
    }

    public static TimelineId of(String purpose, byte[] input) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(purpose.getBytes(StandardCharsets.US_ASCII));
            return new TimelineId(HexFormat.of().formatHex(digest.digest(input), 0, BYTES));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
