package io.spg99.lifecycle.model;

import java.util.Locale;

/** How near a database is to its storage limit. The names are wire format: do not rename. */
public enum StorageState {
    OK,
    NEARLY_FULL,
    /** The limit has refused a write. */
    FULL;

    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
