package io.spg99.lifecycle.catalog;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** What an API key may do with what it sees. One without any only looks. The words are part of the public contract. */
public enum Permission {
    CAN_CREATE_TENANT,
    /** Also read and rotate the credentials that a database is used with. */
    CAN_CREATE_DB,
    /** Start, stop, choose a profile, change settings. */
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
