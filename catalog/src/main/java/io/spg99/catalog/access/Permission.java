package io.spg99.catalog.access;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/**
 * A permission says what an API key may do with what it sees. A key without any can only read. The API has these
 * words, so they must not change.
 */
public enum Permission {
    CAN_CREATE_TENANT,
    /** The key may create databases, and read and rotate their credentials. */
    CAN_CREATE_DB,
    /** The key may start and stop databases, choose their profiles, and change their settings. */
    CAN_SCALE,
    CAN_DELETE;

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public static Optional<Permission> parse(String word) {
        return Arrays.stream(values())
                .filter(permission -> permission.word().equals(word))
                .findFirst();
    }
}
