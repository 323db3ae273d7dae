package io.spg99.compute.server;

import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Blocking;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.ThreadPoolExecutor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes data directories in the background. A directory with thousands of tables takes many seconds to delete, and
 * the next generation must not wait for that. The class is thread-safe.
 */
public final class Trash implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Trash.class);

    /** Beyond this many waiting directories the caller deletes its own, so that the trash cannot fill the disk. */
    private static final int MAX_WAITING = 1000;

    /** How long the end of the program waits. The next run deletes what is left. */
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

    @FunctionalInterface
    public interface Deletion {
        void delete(Path directory) throws IOException;
    }

    private final Path root;

    /** One thread leaves most of the disk's time to the servers. */
    private final ThreadPoolExecutor deleter;

    Trash(Path root) throws IOException {
        this(root, MAX_WAITING);
    }

    /**
     * @param root a directory on the same file system as those that are deleted; it is created if missing
     * @param maxWaiting beyond this many waiting directories the caller deletes its own
     */
    public Trash(Path root, int maxWaiting) throws IOException {
        this.root = FileTree.makeOpen(root);
        deleter = Blocking.pool(
                1,
                Duration.ofMinutes(1),
                maxWaiting,
                Thread.ofPlatform().name("trash").daemon().factory());
        deleter.setRejectedExecutionHandler((task, executor) -> task.run());
    }

    /** Renames {@code directory} now, so that its path is free, and runs {@code deletion} on it later. */
    public void add(Path directory, Deletion deletion) throws IOException {
        Path moved = root.resolve(UUID.randomUUID().toString());
        try {
            Files.move(directory, moved, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException e) {
            // The directory was never created, or the disk is too full even for a rename.
            deletion.delete(directory);
            return;
        }
        deleteLater(moved, deletion);
    }

    /** Deletes, in the background, what an earlier run of the program left in the trash. */
    public void resume() throws IOException {
        FileTree.children(root).forEach(directory -> deleteLater(directory, FileTree::delete));
    }

    private void deleteLater(Path directory, Deletion deletion) {
        deleter.execute(() -> {
            try {
                deletion.delete(directory);
            } catch (IOException | RuntimeException e) {
                LOG.warn(
                        "a data directory could not be deleted, and stays until the next start: directory={} reason={}",
                        directory,
                        e.toString());
            }
        });
    }

    @Override
    public void close() {
        Blocking.shutDown(
                deleter,
                CLOSE_LIMIT,
                () -> LOG.info("the next start deletes the remaining data directories: directory={}", root));
    }
}
