package io.spg99.client.postgres;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.Map;
import java.util.stream.Stream;

/** A private directory for a dump. One that a killed process has left is removed by the next import. */
public final class WorkDirectory implements AutoCloseable {

    private static final String PREFIX = "spg99-import-";
    private static final String LOCK = "lock";

    private final Path path;
    private final FileChannel lock;
    private final AtExit atExit;

    private WorkDirectory(Path path) throws IOException {
        this.path = path;
        // The file gets its name when it is locked, so that no other import treats this directory as abandoned.
        Path fresh = path.resolve(LOCK + ".new");
        lock = FileChannel.open(fresh, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        lock.lock();
        Files.move(fresh, path.resolve(LOCK));
        atExit = new AtExit(() -> delete(path));
    }

    /** The default is /var/tmp, because /tmp is often in memory. */
    public static WorkDirectory create(Map<String, String> environment) {
        String chosen = environment.getOrDefault("TMPDIR", "");
        Path parent = Path.of(!chosen.isEmpty() ? chosen : Files.isWritable(Path.of("/var/tmp")) ? "/var/tmp" : "/tmp");
        try {
            String own = PREFIX + ProcessHandle.current().pid() + "-";
            Path path = Files.createTempDirectory(parent, own);
            removeAbandoned(parent, path, own);
            return new WorkDirectory(path);
        } catch (IOException e) {
            throw new TransferFailure(
                    "cannot create a directory in %s: name another place in TMPDIR".formatted(parent));
        }
    }

    /** Skips this process's directories, because closing any channel of a file releases the process's lock on it. */
    private static void removeAbandoned(Path parent, Path created, String own) throws IOException {
        try (DirectoryStream<Path> others = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path other : others) {
                if (!other.getFileName().toString().startsWith(own) && isAbandoned(other, created)) {
                    delete(other);
                }
            }
        }
    }

    private static boolean isAbandoned(Path directory, Path created) {
        try {
            if (!Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)
                    || !Files.getOwner(directory).equals(Files.getOwner(created))) {
                return false;
            }
            try (FileChannel file = FileChannel.open(directory.resolve(LOCK), StandardOpenOption.WRITE)) {
                return file.tryLock() != null;
            }
        } catch (IOException | OverlappingFileLockException e) {
            return false;
        }
    }

    public Path path() {
        return path;
    }

    private static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            // The lock file is deleted last, so that the next import finishes an interrupted removal.
            for (Path file : files.sorted(Comparator.comparing(
                                    (Path file) -> file.equals(directory) || file.equals(directory.resolve(LOCK)))
                            .thenComparing(Comparator.<Path>reverseOrder()))
                    .toList()) {
                Files.deleteIfExists(file);
            }
        } catch (IOException | UncheckedIOException e) {
            // The next import tries again.
        }
    }

    @Override
    public void close() {
        delete(path);
        try {
            lock.close();
        } catch (IOException e) {
            // The file is gone, and nothing was written to it.
        }
        atExit.close();
    }
}
