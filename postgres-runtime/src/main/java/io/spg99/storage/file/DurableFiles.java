package io.spg99.storage.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** The few steps that make a file, or its name, durable. All of them block. */
public final class DurableFiles {

    private DurableFiles() {}

    /** Makes the names in a directory durable. */
    public static void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Creates a directory and the missing ones above it, each of them durable. */
    public static void createDirectories(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            createDirectories(parent);
        }
        try {
            Files.createDirectory(directory);
        } catch (FileAlreadyExistsException e) {
            if (!Files.isDirectory(directory)) {
                throw e;
            }
        }
        if (parent != null) {
            syncDirectory(parent);
        }
    }

    /** Writes a new file and makes its content durable; its name is durable only after {@link #syncDirectory}. */
    public static void write(Path file, ByteBuffer content) throws IOException {
        writeNew(file, content);
    }

    private static void writeNew(Path file, ByteBuffer content, FileAttribute<?>... attributes) throws IOException {
        try (FileChannel channel =
                FileChannel.open(file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), attributes)) {
            while (content.hasRemaining()) {
                channel.write(content);
            }
            channel.force(true);
        }
    }

    /**
     * Replaces a file's content: after a crash at any moment either the old or the new content is there, whole.
     *
     * @throws AtomicMoveNotSupportedException on a file system that cannot rename atomically
     */
    public static void replace(Path file, ByteBuffer content) throws IOException {
        writeAndRename(file, content);
    }

    /** Like {@link #replace(Path, ByteBuffer)}; the new file is created with these permissions, less the umask. */
    public static void replace(Path file, ByteBuffer content, Set<PosixFilePermission> permissions) throws IOException {
        writeAndRename(file, content, PosixFilePermissions.asFileAttribute(permissions));
    }

    private static void writeAndRename(Path file, ByteBuffer content, FileAttribute<?>... attributes)
            throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
        Files.deleteIfExists(temporary);
        writeNew(temporary, content, attributes);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        Path parent = file.toAbsolutePath().getParent();
        if (parent != null) {
            syncDirectory(parent);
        }
    }
}
