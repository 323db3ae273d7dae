package io.spg99.cluster.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/**
 * Writes a node's own small files, such as keys and certificates, with the right permissions.
 * {@link io.spg99.storage.file.DurableFiles} makes each write atomic and durable.
 */
public final class DurableFiles {

    private DurableFiles() {}

    /** Writes a file that its owner alone may read (mode 0600). */
    public static void writePrivate(Path file, byte[] content) throws IOException {
        write(file, content, "rw-------");
    }

    /** Writes a file that everybody may read (mode 0644). */
    public static void write(Path file, byte[] content) throws IOException {
        write(file, content, "rw-r--r--");
    }

    /** Puts a file in the place of another one in the same directory, atomically and durably. */
    public static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        io.spg99.storage.file.DurableFiles.syncDirectory(
                Objects.requireNonNull(to.toAbsolutePath().getParent()));
    }

    /** Durably makes a directory that its owner alone may enter (mode 0700), and its missing parents. */
    public static void createPrivateDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            io.spg99.storage.file.DurableFiles.createDirectories(parent);
        }
        Files.createDirectory(
                directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        if (parent != null) {
            // Otherwise a power loss can take the directory away, with the keys that were synced into it.
            io.spg99.storage.file.DurableFiles.syncDirectory(parent);
        }
    }

    private static void write(Path file, byte[] content, String mode) throws IOException {
        io.spg99.storage.file.DurableFiles.replace(
                file, ByteBuffer.wrap(content), PosixFilePermissions.fromString(mode));
    }
}
