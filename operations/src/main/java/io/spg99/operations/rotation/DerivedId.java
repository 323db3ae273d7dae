package io.spg99.operations.rotation;

import io.spg99.base.text.Digests;
import io.spg99.postgres.wal.TimelineId;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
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
        MessageDigest digest = Digests.sha256();
        digest.update(purpose.getBytes(StandardCharsets.US_ASCII));
        return new TimelineId(HexFormat.of().formatHex(digest.digest(input), 0, BYTES));
    }
}
