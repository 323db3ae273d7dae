package io.spg99.operations.files;

import io.spg99.base.file.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;

/**
 * The file in a data directory with the oldest moment that a database has reached in the copy, as of the last good pass
 * of {@code spg99 backup copy}. Through it health learns of copies, although the command may not write to the bucket
 * and the nodes may not read the copy.
 */
public final class LastCopyFile {

    public static final String NAME = "last-backup-copy";

    /** This is a file of its own, because a node of release 0.6.0 takes any further text in the first for damage. */
    private static final String KEEP_DELETED = "backup-copy-keep-deleted";

    private LastCopyFile() {}

    /**
     * Returns false, and writes nothing, if no node has run in this directory.
     *
     * @param keepDeleted how long the copy keeps what the platform has deleted
     */
    public static boolean write(Path data, Instant moment, Duration keepDeleted) throws IOException {
        if (!Files.isDirectory(KeyPaths.pki(data))) {
            return false;
        }
        writeLine(data.resolve(KEEP_DELETED), keepDeleted.toString());
        writeLine(data.resolve(NAME), moment.toString());
        return true;
    }

    private static void writeLine(Path file, String line) throws IOException {
        // The command may run as root, with any umask.
        DurableFiles.writeShared(file, (line + "\n").getBytes(StandardCharsets.US_ASCII), "rw-r--r--");
    }

    /** Returns how long the copy keeps what the platform has deleted; empty if there is no copy, or that is unknown. */
    public static Optional<Duration> keepDeleted(Path data) {
        try {
            return Files.exists(data.resolve(NAME))
                    ? Optional.of(Duration.parse(
                            Files.readString(data.resolve(KEEP_DELETED)).strip()))
                    : Optional.empty();
        } catch (IOException | DateTimeParseException e) {
            return Optional.empty();
        }
    }

    /** A file that cannot be read counts as very old, because copies were made and nothing shows that they go on. */
    public static Optional<Instant> read(Path data) {
        Path file = data.resolve(NAME);
        try {
            return Files.exists(file)
                    ? Optional.of(Instant.parse(Files.readString(file).strip()))
                    : Optional.empty();
        } catch (IOException | DateTimeParseException e) {
            return Optional.of(Instant.EPOCH);
        }
    }
}
