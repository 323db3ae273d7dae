package io.spg99.storage.object;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.file.FileTree;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Object storage in a local directory. An object is written and synced under a temporary name, and then linked to its
 * own name, which fails if that name exists. So no reader sees a partial object, and only a repair replaces one. A
 * writer locks its temporary file, so the next process recognizes and removes the files of a killed one.
 */
public final class LocalObjectStore implements ObjectStore {

    private static final int ATTEMPTS = 100;
    private static final String TEMPORARY = ".tmp";

    private final Path root;
    private final Path temporary;
    private final boolean mayBeMissing;

    /** @throws IOException if the directory cannot be created or written */
    public LocalObjectStore(Path root) throws IOException {
        this(root, false);
        DurableFiles.createDirectories(temporary);
        Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));
        removeAbandoned();
    }

    private LocalObjectStore(Path root, boolean mayBeMissing) {
        this.root = root.toAbsolutePath().normalize();
        this.temporary = this.root.resolve(TEMPORARY);
        this.mayBeMissing = mayBeMissing;
    }

    /** Opens a directory without creating or cleaning anything in it. One that does not exist has no objects. */
    public static LocalObjectStore forReading(Path root) {
        return new LocalObjectStore(root, true);
    }

    /** Whether the directory is still in its place and may be written. It writes nothing. */
    public boolean isUsable() {
        return Files.isDirectory(temporary) && Files.isWritable(temporary);
    }

    /** A directory that was moved or unmounted is an outage, and says nothing about the objects in it. */
    private void requireInPlace() throws IOException {
        if (!mayBeMissing && !Files.isDirectory(temporary)) {
            throw new IOException("the directory of object storage is missing or not mounted");
        }
    }

    /** Unlike {@link Files#isDirectory} and its like, this does not take an error for a missing file. */
    private boolean is(Path file, Predicate<BasicFileAttributes> kind) throws IOException {
        try {
            return kind.test(Files.readAttributes(file, BasicFileAttributes.class));
        } catch (NoSuchFileException e) {
            requireInPlace();
            return false;
        }
    }

    private void removeAbandoned() throws IOException {
        List<Path> found;
        try (Stream<Path> files = Files.list(temporary)) {
            found = files.toList();
        }
        for (Path file : found) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE);
                    @Nullable FileLock lock = channel.tryLock()) {
                if (lock != null) {
                    Files.delete(file);
                }
            } catch (NoSuchFileException | OverlappingFileLockException e) {
                // The file is being written, or has just been finished.
            }
        }
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        return put(key, content, false);
    }

    @Override
    public void replace(String key, Path content) throws IOException {
        put(key, content, true);
    }

    private boolean put(String key, Path content, boolean replaces) throws IOException {
        try (FileChannel from = FileChannel.open(content, StandardOpenOption.READ)) {
            return put(key, replaces, to -> {
                long copied = 0;
                while (copied < from.size()) {
                    copied += from.transferTo(copied, from.size() - copied, to);
                }
            });
        }
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        return put(key, false, to -> {
            ByteBuffer bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                to.write(bytes);
            }
        });
    }

    private boolean put(String key, boolean replaces, TemporaryWriter writer) throws IOException {
        Path target = path(key);
        Path directory = parent(target);
        if (!replaces && Files.exists(target)) {
            syncUnlessRemoved(directory);
            return false;
        }
        Path file = temporary.resolve(UUID.randomUUID().toString());
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            channel.lock();
            writer.write(channel);
            channel.force(true);
            return publish(target, directory, file, replaces);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /** Tries again if an empty directory is removed between its creation and its use. */
    private static boolean publish(Path target, Path directory, Path file, boolean replaces) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                DurableFiles.createDirectories(directory);
                if (replaces) {
                    Files.move(file, target, StandardCopyOption.ATOMIC_MOVE);
                }
                boolean created = replaces || link(target, file);
                // Sync even if another caller has stored the object first, because an object that is reported to exist
                // must be durable.
                DurableFiles.sync(directory);
                return created;
            } catch (NoSuchFileException | FileAlreadyExistsException e) {
                // FileAlreadyExistsException means that another caller has created a directory, which is gone again.
                if (attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static boolean link(Path target, Path file) throws IOException {
        try {
            Files.createLink(target, file);
            return true;
        } catch (FileAlreadyExistsException e) {
            return false;
        }
    }

    @Override
    public InputStream open(String key) throws IOException {
        try {
            return Files.newInputStream(path(key));
        } catch (NoSuchFileException e) {
            throw missing(key, e);
        }
    }

    private FileNotFoundException missing(String key, NoSuchFileException cause) throws IOException {
        requireInPlace();
        FileNotFoundException missing = new FileNotFoundException("no such object: key=" + key);
        missing.initCause(cause);
        return missing;
    }

    @Override
    public byte[] read(String key, long offset, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        try (FileChannel channel = FileChannel.open(path(key), StandardOpenOption.READ)) {
            while (bytes.hasRemaining()) {
                if (channel.read(bytes, offset + bytes.position()) < 0) {
                    throw new EOFException("object is too short: key=" + key + " expectedBytes=" + (offset + length)
                            + " actual=" + channel.size());
                }
            }
        } catch (NoSuchFileException e) {
            throw missing(key, e);
        }
        return bytes.array();
    }

    @Override
    public byte[] readAtMost(ObjectRange range) throws IOException {
        try {
            long left = Files.size(path(range.key())) - range.offset();
            return read(range.key(), range.offset(), Math.clamp(left, 0, range.length()));
        } catch (NoSuchFileException e) {
            throw missing(range.key(), e);
        }
    }

    @Override
    public boolean exists(String key) throws IOException {
        return is(path(key), BasicFileAttributes::isRegularFile);
    }

    @Override
    public List<String> list(String prefix) throws IOException {
        return files(prefix).stream().map(ListedObject::key).toList();
    }

    @Override
    public List<ListedObject> describe(String prefix) throws IOException {
        return files(prefix).stream()
                .filter(object -> ObjectKey.isValid(object.key()))
                .toList();
    }

    /** Reads only the names of the earlier entries, which costs far less than their attributes. */
    @Override
    public List<String> listAfter(String prefix, String after) throws IOException {
        Optional<Path> directory = directoryOf(prefix);
        if (directory.isEmpty()) {
            return List.of();
        }
        String above = prefix.substring(0, prefix.lastIndexOf('/') + 1);
        List<ListedObject> found = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory.get())) {
            for (Path entry : entries) {
                String key = above + entry.getFileName();
                if (key.compareTo(after) > 0 || after.startsWith(key)) {
                    found.addAll(walk(entry, prefix));
                }
            }
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (DirectoryIteratorException e) {
            throw new IOException("cannot list objects: prefix=" + prefix, e);
        }
        return found.stream()
                .map(ListedObject::key)
                .filter(key -> key.compareTo(after) > 0)
                .sorted()
                .toList();
    }

    private List<ListedObject> files(String prefix) throws IOException {
        Optional<Path> directory = directoryOf(prefix);
        return directory.isPresent() ? walk(directory.get(), prefix) : List.of();
    }

    /** Returns the directory that has all objects with this prefix, if it exists. */
    private Optional<Path> directoryOf(String prefix) throws IOException {
        int slash = prefix.lastIndexOf('/');
        Path directory = slash < 0 ? root : path(prefix.substring(0, slash));
        requireInPlace();
        return is(directory, BasicFileAttributes::isDirectory) ? Optional.of(directory) : Optional.empty();
    }

    private List<ListedObject> walk(Path start, String prefix) throws IOException {
        List<ListedObject> objects = new ArrayList<>();
        Files.walkFileTree(start, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path found, BasicFileAttributes attributes) {
                return found.equals(temporary) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                String key = root.relativize(file).toString();
                if (attributes.isRegularFile() && key.startsWith(prefix)) {
                    Instant written = attributes.lastModifiedTime().toInstant();
                    objects.add(new ListedObject(key, attributes.size(), written));
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
                if (e instanceof NoSuchFileException) {
                    return FileVisitResult.CONTINUE; // deleted meanwhile
                }
                throw e;
            }
        });
        return objects.stream().sorted(Comparator.comparing(ListedObject::key)).toList();
    }

    @Override
    public List<String> listDirectories(String prefix) throws IOException {
        Path directory = prefix.isEmpty() ? root : path(prefix.substring(0, prefix.length() - 1));
        requireInPlace();
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry -> Files.isDirectory(entry) && !entry.equals(temporary))
                    .map(entry -> String.valueOf(entry.getFileName()))
                    .sorted()
                    .toList();
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    @Override
    public long size(String prefix) throws IOException {
        long bytes = 0;
        for (String key : list(prefix)) {
            try {
                bytes += Files.size(path(key));
            } catch (NoSuchFileException e) {
                // Deleted meanwhile.
            }
        }
        return bytes;
    }

    @Override
    public void delete(String key) throws IOException {
        Path file = path(key);
        requireInPlace();
        if (Files.deleteIfExists(file)) {
            syncUnlessRemoved(parent(file));
            removeIfEmpty(parent(file));
        }
    }

    private static void syncUnlessRemoved(Path directory) throws IOException {
        try {
            DurableFiles.sync(directory);
        } catch (NoSuchFileException e) {
            // Another caller has deleted its last object, and synced it before it removed it.
        }
    }

    /** Also deletes directories without objects, which a killed process may have created. */
    @Override
    public void deleteAll(String prefix) throws IOException {
        if (!prefix.endsWith("/")) {
            throw new IllegalArgumentException("not a prefix of whole names: prefix=" + prefix);
        }
        Path directory = path(prefix.substring(0, prefix.length() - 1));
        if (is(directory, BasicFileAttributes::isDirectory)) {
            deleteTree(directory);
            syncUnlessRemoved(parent(directory));
            removeIfEmpty(parent(directory));
        }
    }

    /** Another caller may store an object meanwhile, which does not fail a deletion in S3 either. */
    private static void deleteTree(Path directory) throws IOException {
        try {
            FileTree.delete(directory);
        } catch (DirectoryNotEmptyException e) {
            FileTree.delete(directory);
        }
    }

    /** Removes empty directories, because object storage has no directories. */
    private void removeIfEmpty(Path directory) throws IOException {
        try {
            for (Path empty = directory; !empty.equals(root); empty = parent(empty)) {
                Files.deleteIfExists(empty);
            }
        } catch (DirectoryNotEmptyException e) {
            return; // The directory still has other objects.
        }
    }

    private Path path(String key) {
        return root.resolve(ObjectKey.require(key));
    }

    private Path parent(Path file) {
        Path parent = file.getParent();
        return parent == null ? root : parent;
    }

    private interface TemporaryWriter {
        void write(FileChannel to) throws IOException;
    }
}
