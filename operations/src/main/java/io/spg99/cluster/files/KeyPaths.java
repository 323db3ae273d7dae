package io.spg99.cluster.files;

import java.nio.file.Path;

/** Where a data directory has its keys. */
public final class KeyPaths {

    /** The file in {@link #secrets} with the first API key's random bytes. */
    public static final String API_KEY = "api.key";

    private KeyPaths() {}

    public static Path pki(Path data) {
        return data.resolve("pki");
    }

    public static Path secrets(Path data) {
        return data.resolve("secrets");
    }
}
