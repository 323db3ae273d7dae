package io.spg99.base.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A value that is read from some files, and read again when one of them has changed. Files that cannot be used, such as
 * a new key beside the old certificate, leave the previous value in place. It is thread-safe.
 */
public final class FollowedFiles<T> {

    private static final Logger LOG = LoggerFactory.getLogger(FollowedFiles.class);

    /** Files that are replaced one after the other do not match for a moment, which is not worth a warning. */
    private static final Duration WARN_AFTER = Duration.ofSeconds(5);

    @FunctionalInterface
    public interface Reader<T> {
        /** @param replacing false for the first value, which needs no costly check because there is no other to keep */
        T read(boolean replacing) throws IOException, GeneralSecurityException;
    }

    /** @param inode tells a file from one that was renamed over it within the resolution of the clock */
    private record Stamp(@Nullable Object inode, FileTime modified, long size) {}

    private record Loaded<T>(List<Optional<Stamp>> stamps, T value) {}

    private final List<Path> files;
    private final Reader<T> reader;
    private final ReentrantLock reading = new ReentrantLock();
    private volatile @Nullable Loaded<T> loaded;

    /** The files as they were when they last could not be used. Guarded by {@link #reading}, as are the next two. */
    private List<Optional<Stamp>> unusable = List.of();

    private long unusableSinceNanos;
    private boolean warned;

    /** @param files some may be missing, if the reader allows that */
    public FollowedFiles(List<Path> files, Reader<T> reader) {
        this.files = List.copyOf(files);
        this.reader = reader;
    }

    /**
     * Returns the same object until a file changes. Such a call costs one {@code stat} for each file.
     *
     * @throws IOException only if there has never been a value
     */
    public T get() throws IOException {
        Loaded<T> known = loaded;
        return known != null && known.stamps().equals(stamps()) ? known.value() : read();
    }

    private T read() throws IOException {
        reading.lock();
        try {
            return readAlone();
        } finally {
            reading.unlock();
        }
    }

    private T readAlone() throws IOException {
        Loaded<T> known = loaded;
        // Taken before the files are read, so that a change in between is noticed by the next call.
        List<Optional<Stamp>> stamps = stamps();
        try {
            if (known != null && known.stamps().equals(stamps)) {
                return known.value();
            }
            T value = reader.read(known != null);
            loaded = new Loaded<>(stamps, value);
            return value;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            if (known == null) {
                throw e instanceof IOException io ? io : new IOException("cannot use the files " + files + ": " + e, e);
            }
            warnIfLasting(stamps, e);
            return known.value();
        }
    }

    private void warnIfLasting(List<Optional<Stamp>> stamps, Exception cause) {
        if (!stamps.equals(unusable)) {
            unusable = stamps;
            unusableSinceNanos = System.nanoTime();
            warned = false;
        } else if (!warned && System.nanoTime() - unusableSinceNanos > WARN_AFTER.toNanos()) {
            warned = true;
            LOG.warn(
                    "changed files cannot be used, so their earlier content stays: files={} reason={}",
                    files,
                    cause.toString());
        }
    }

    private List<Optional<Stamp>> stamps() {
        List<Optional<Stamp>> stamps = new ArrayList<>(files.size());
        for (Path file : files) {
            stamps.add(stamp(file));
        }
        return stamps;
    }

    private static Optional<Stamp> stamp(Path file) {
        try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            return Optional.of(new Stamp(attributes.fileKey(), attributes.lastModifiedTime(), attributes.size()));
        } catch (IOException e) {
            // The reader reports it, if the file is required.
            return Optional.empty();
        }
    }
}
