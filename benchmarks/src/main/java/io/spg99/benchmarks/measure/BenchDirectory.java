package io.spg99.benchmarks.measure;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The directory and the processes of a benchmark. Closing it removes them, and so does a signal that ends this JVM. It
 * ends every child of this JVM, so the JVM must run nothing but the benchmark.
 */
record BenchDirectory(Path directory, Closeable outside) implements Closeable {

    /** A process that is killed leaves its shared memory behind, so each gets this long to end by itself. */
    private static final int STOP_SECONDS = 15;

    /** @param outside removes what the benchmark has made outside the directory; it may be called twice */
    static BenchDirectory open(Closeable outside) throws IOException {
        BenchDirectory workspace = new BenchDirectory(DevProcess.temporaryDirectory(), outside);
        Runtime.getRuntime().addShutdownHook(new Thread(workspace::closeAtExit, "end-benchmark"));
        return workspace;
    }

    private void closeAtExit() {
        try {
            close();
        } catch (IOException e) {
            System.err.println("spg99: cannot remove all files of the benchmark in " + directory + ": " + e);
        }
    }

    @Override
    public synchronized void close() throws IOException {
        // After a signal the benchmark's thread still runs, and may start another process.
        while (ProcessHandle.current().children().findAny().isPresent()) {
            endProcesses();
        }
        try (outside) {
            FileTree.delete(directory);
        }
    }

    private static void endProcesses() {
        // The list is made first, because a process is no longer a descendant when its parent has ended.
        List<ProcessHandle> all = ProcessHandle.current().descendants().toList();
        List<ProcessHandle> children = ProcessHandle.current().children().toList();
        children.forEach(ProcessHandle::destroy);
        awaitEnd(children);
        all.forEach(ProcessHandle::destroyForcibly);
        children.forEach(ProcessHandle::destroyForcibly);
        awaitEnd(children);
    }

    private static void awaitEnd(List<ProcessHandle> processes) {
        CompletableFuture.allOf(processes.stream().map(ProcessHandle::onExit).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, STOP_SECONDS, TimeUnit.SECONDS)
                .join();
    }
}
