package io.spg99.operations.rotation;

import io.spg99.catalog.secret.MasterKey;
import io.spg99.postgres.wal.TimelineId;
import java.util.Base64;

/**
 * A master key in the form in which {@code secrets/master.key}, the key file and the answer to a join store it. A
 * platform's ID is derived from its first master key, which is stored in Base64. A later key is stored as {@code
 * <ID>:<Base64>}. So the ID survives a rotation, and an earlier release fails on the text instead of deriving the ID of
 * another platform.
 *
 * @param platform the ID of the system database's first timeline
 */
@SuppressWarnings("ArrayRecordComponent") // a key, compared by its fingerprint
public record StoredMasterKey(TimelineId platform, byte[] key) {

    /** @throws IllegalArgumentException if the text has neither form */
    public static StoredMasterKey parse(String text) {
        String[] parts = text.strip().split(":", 2);
        byte[] key = Base64.getDecoder().decode(parts[parts.length - 1]);
        if (parts.length == 2 && !parts[0].matches("[0-9a-f]{32}")) {
            throw new IllegalArgumentException("the master key does not begin with a platform's ID");
        }
        return new StoredMasterKey(parts.length == 1 ? DerivedId.ofPlatform(key) : new TimelineId(parts[0]), key);
    }

    public String text() {
        return (isFirst() ? "" : platform.value() + ":") + Base64.getEncoder().encodeToString(key);
    }

    /** Whether the platform was created with this key. */
    public boolean isFirst() {
        return platform.equals(DerivedId.ofPlatform(key));
    }

    public String fingerprint() {
        return MasterKey.fingerprint(key);
    }

    @Override
    public String toString() {
        return "StoredMasterKey[]";
    }
}
