package io.spg99.base.file;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Operations on whole directory trees. Other processes may be removing files from them at the same time. */
public final class FileTree {

    private static final Set<PosixFilePermission> OPEN = PosixFilePermissions.fromString("rwxr-xr-x");

    private FileTree() {}

    /**
     * Writes a file that a running PostgreSQL can read from the moment it exists, whatever the umask. Only its
     * directory keeps other users out.
     */
    public static Path writeReadable(Path file, byte[] content) throws IOException {
        Path unfinished = Files.write(file.resolveSibling("new-" + file.getFileName()), content);
        Files.setPosixFilePermissions(unfinished, PosixFilePermissions.fromString("rw-r--r--"));
        return Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
    }

    /**
     * Makes a directory, with its parents, that PostgreSQL's user may enter, whatever the umask. Existing directories
     * keep their mode.
     *
     * @return {@code directory}
     */
    public static Path makeOpen(Path directory) throws IOException {
        makeParentOpen(directory);
        if (!Files.isDirectory(directory)) {
            try {
                Files.createDirectory(directory);
                Files.setPosixFilePermissions(directory, OPEN);
            } catch (FileAlreadyExistsException e) {
                if (!Files.isDirectory(directory)) {
                    throw e;
                }
            }
        }
        return directory;
    }

    /** Calls {@link #makeOpen} for the parent directory of {@code path}. */
    public static void makeParentOpen(Path path) throws IOException {
        Path parent = path.getParent();
        if (parent != null && !Files.isDirectory(parent)) {
            makeOpen(parent);
        }
    }

    /**
     * Removes a directory with its contents, without following links. A missing directory is no error.
     *
     * @throws IllegalArgumentException if the path is the root of the file system, or is empty and so names the working
     *     directory
     */
    public static void delete(Path root) throws IOException {
        Path plain = root.normalize();
        if (plain.getNameCount() == 0 || plain.toString().isEmpty()) {
            throw new IllegalArgumentException("not a directory to be removed: path='" + root + "'");
        }
        if (!Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.deleteIfExists(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
                if (e instanceof NoSuchFileException) {
                    return FileVisitResult.CONTINUE;
                }
                throw e;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException e) throws IOException {
                if (e != null) {
                    throw e;
                }
                Files.deleteIfExists(directory);
                return FileVisitResult.CONTINUE;
            }
        });
    }

    /**
     * Copies a file or a directory tree, with hard links where the file system allows them. The files must therefore
     * never be written. Everybody may read the directories.
     *
     * @param copy must not exist, or be an empty directory
     */
    public static void link(Path original, Path copy) throws IOException {
        try (Stream<Path> files = Files.walk(original)) {
            for (Path file : files.toList()) {
                Path target = copy.resolve(original.relativize(file).toString());
                if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
                    Files.createDirectories(target);
                    Files.setPosixFilePermissions(target, OPEN);
                } else {
                    linkFile(file, target);
                }
            }
        }
    }

    private static void linkFile(Path original, Path copy) throws IOException {
        try {
            Files.createLink(copy, original);
        } catch (IOException | UnsupportedOperationException e) {
            // The file is on another file system, or belongs to another user.
            Files.copy(original, copy, LinkOption.NOFOLLOW_LINKS, StandardCopyOption.COPY_ATTRIBUTES);
        }
    }

    /**
     * Copies a directory tree with its modes and times, and with its owners if this process may set them.
     *
     * @param copy must not exist
     */
    public static void copy(Path original, Path copy) throws IOException {
        try (Stream<Path> files = Files.walk(original)) {
            for (Path file : files.toList()) {
                Path target = copy.resolve(original.relativize(file).toString());
                Files.copy(file, target, LinkOption.NOFOLLOW_LINKS, StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    /** Renames a directory. If another process has put one there first, that one stays. */
    public static void moveUnlessExists(Path from, Path to) throws IOException {
        try {
            Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException e) {
            if (!isDirectory(to)) {
                throw e;
            }
        }
    }

    private static boolean isDirectory(Path path) {
        return Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS);
    }

    /** Returns the entries of a directory, in no particular order. */
    public static List<Path> children(Path directory) throws IOException {
        try (Stream<Path> children = Files.list(directory)) {
            return children.toList();
        }
    }
}
