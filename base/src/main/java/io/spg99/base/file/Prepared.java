package io.spg99.base.file;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The cache of files that all platforms of one installation share. These files take seconds to make and hold no secret.
 * They are made once, in the directory that the system property {@code spg99.prepared} names. Without that property,
 * each platform makes its own.
 */
public final class Prepared {

    private static final String PROPERTY = "spg99.prepared";

    private Prepared() {}

    /** Returns the cache directory for one kind of file. It need not exist, and may belong to another user. */
    public static Optional<Path> directory(String kind) {
        return Optional.ofNullable(System.getProperty(PROPERTY))
                .map(directory -> Path.of(directory).toAbsolutePath().resolve(kind));
    }
}
