package io.spg99.base.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Set;

/**
 * Writes files and directories that survive a power loss. After a crash at any moment, a file has either its old or its
 * new content. All methods block.
 */
public final class DurableFiles {

    public static final FileAttribute<Set<PosixFilePermission>> PRIVATE_FILE = mode("rw-------");
    public static final FileAttribute<Set<PosixFilePermission>> PRIVATE_DIRECTORY = mode("rwx------");

    private DurableFiles() {}

    private static FileAttribute<Set<PosixFilePermission>> mode(String mode) {
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode));
    }

    /** Makes the content of a file durable, or the names in a directory. */
    public static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Creates a directory and the missing ones above it. */
    public static void createDirectories(Path directory) throws IOException {
        create(directory);
    }

    /** Creates a directory that only its owner may enter, and the missing ones above it. An existing one keeps its mode. */
    public static void createPrivateDirectory(Path directory) throws IOException {
        create(directory, PRIVATE_DIRECTORY);
    }

    private static void create(Path directory, FileAttribute<?>... mode) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = parent(directory);
        create(parent);
        try {
            Files.createDirectory(directory, mode);
        } catch (FileAlreadyExistsException e) {
            if (!Files.isDirectory(directory)) {
                throw e;
            }
        }
        sync(parent);
    }

    /** Writes a file that no other process writes. Everybody whom the umask allows may read it. */
    public static void write(Path file, byte[] content) throws IOException {
        replace(file, content, mode("rw-r--r--"));
    }

    /** Writes a file that no other process writes. Only its owner may read it. */
    public static void writePrivate(Path file, byte[] content) throws IOException {
        replace(file, content, PRIVATE_FILE);
    }

    /** The temporary file has a fixed name, so the next write removes what a crash has left. */
    private static void replace(Path file, byte[] content, FileAttribute<?> mode) throws IOException {
        Path draft = file.resolveSibling(file.getFileName() + ".tmp");
        Files.deleteIfExists(draft);
        try (FileChannel channel =
                FileChannel.open(draft, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), mode)) {
            ByteBuffer rest = ByteBuffer.wrap(content);
            while (rest.hasRemaining()) {
                channel.write(rest);
            }
            channel.force(true);
        }
        rename(draft, file);
    }

    /**
     * Writes a file that several processes may write at the same time.
     *
     * @param mode such as {@code rw-r--r--}; the umask does not change it
     */
    public static void writeShared(Path file, byte[] content, String mode) throws IOException {
        Path draft = Files.createTempFile(parent(file), ".", ".tmp");
        try {
            Files.write(draft, content);
            Files.setPosixFilePermissions(draft, PosixFilePermissions.fromString(mode));
            sync(draft);
            rename(draft, file);
        } finally {
            Files.deleteIfExists(draft);
        }
    }

    /** Puts a file in the place of another one in the same directory. */
    public static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        sync(parent(to));
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.toAbsolutePath().getParent());
    }
}
