package io.spg99.cluster.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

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

    /** Makes a directory, and its parents, that its owner alone may enter (mode 0700). */
    public static void createPrivateDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            Files.createDirectories(parent);
        }
        Files.createDirectory(
                directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    private static void write(Path file, byte[] content, String mode) throws IOException {
        io.spg99.storage.file.DurableFiles.replace(
                file, ByteBuffer.wrap(content), PosixFilePermissions.fromString(mode));
    }
}
