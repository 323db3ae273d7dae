package io.spg99.operations.recovery;

import io.spg99.base.file.FileTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A private directory below {@code TMPDIR}, which is also deleted at Ctrl-C. */
record TemporaryDirectory(Path path, Thread hook) implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TemporaryDirectory.class);

    static Path parent() {
        return Path.of(Optional.ofNullable(System.getenv("TMPDIR"))
                .filter(name -> !name.isEmpty())
                .orElse(System.getProperty("java.io.tmpdir")));
    }

    static TemporaryDirectory create() throws IOException {
        Path path = Files.createTempDirectory(parent().toAbsolutePath(), "spg99-");
        return new TemporaryDirectory(path, atExit(() -> delete(path)));
    }

    /** Returns the thread for {@link #cancel}, which a process that runs for months must call. */
    static Thread atExit(Runnable task) {
        Thread hook = Thread.ofPlatform().unstarted(task);
        Runtime.getRuntime().addShutdownHook(hook);
        return hook;
    }

    static void cancel(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            LOG.debug("the process is already ending", e);
        }
    }

    private static void delete(Path path) {
        try {
            FileTree.delete(path);
        } catch (IOException e) {
            LOG.warn("cannot delete a temporary directory: directory={}", path, e);
        }
    }

    @Override
    public void close() {
        delete(path);
        cancel(hook);
    }
}
