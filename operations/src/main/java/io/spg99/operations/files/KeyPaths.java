package io.spg99.operations.files;

import java.nio.file.Path;

/** Where a data directory has its keys. */
public final class KeyPaths {

    /** The file in {@link #secrets} with the first API key's random bytes. */
    public static final String API_KEY = "api.key";

    public static final int API_KEY_BYTES = 32;

    /** The file in {@link #secrets} with the ID of the platform that the node has joined. */
    public static final String SYSTEM_TIMELINE = "system.timeline";

    /** The file in {@link #secrets} for the journal of a {@code dev} that had no system database. */
    public static final String JOURNAL_PASSWORD = "journal.password";

    /** The file that says what the data directory is. */
    public static final String MARKER = "spg99.json";

    private KeyPaths() {}

    public static Path pki(Path data) {
        return data.resolve("pki");
    }

    public static Path secrets(Path data) {
        return data.resolve("secrets");
    }
}
