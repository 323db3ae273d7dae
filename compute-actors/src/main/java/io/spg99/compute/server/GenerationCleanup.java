package io.spg99.compute.server;

import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Blocking;
import io.spg99.compute.disk.DiskShares;
import io.spg99.compute.image.StartFiles;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PostgresProcess;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes the processes and files that generations leave on a node. It is thread-safe, and its methods block. */
public final class GenerationCleanup {

    private static final Logger LOG = LoggerFactory.getLogger(GenerationCleanup.class);

    /** A stopping node waits this long for the deletion of its kept directories. The next run deletes the rest. */
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

    public enum Saved {
        NOTHING,
        SHUTDOWN_STATE,
        /** The node also keeps the data files. They must not differ from the WAL, as unsettled sequences do. */
        FILES
    }

    private final RunDirectory run;
    private final StartFiles images;
    private final PostgresLauncher launcher;
    private final ServerLogs logs;
    private final DiskShares disk;
    private final Trash trash;
    private final WarmDirectories kept;

    /** Kept directories have a thread of their own, so that they make room at once and their table never blocks. */
    private final ExecutorService keptDeleter = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("kept-directories").daemon().factory());

    /** The data directories of generations that may have processes. */
    private final Set<Path> inUse = ConcurrentHashMap.newKeySet();

    GenerationCleanup(
            RunDirectory run,
            StartFiles images,
            PostgresLauncher launcher,
            ServerLogs logs,
            DiskShares disk,
            InstantSource clock)
            throws IOException {
        this.run = run;
        this.images = images;
        this.launcher = launcher;
        this.logs = logs;
        this.disk = disk;
        this.trash = new Trash(run.trash());
        this.kept = new WarmDirectories(this::deleteKept, clock);
        images.limit(kept);
        disk.whenShort(() -> kept.shrinkTo(0));
    }

    WarmDirectories kept() {
        return kept;
    }

    /** Records that the generation may have processes and take space on the disk until it is removed. */
    void track(GenerationSpec spec) {
        Path pgdata = run.pgdata(spec);
        inUse.add(pgdata);
        kept.onStarting(spec);
        String databaseId = GenerationSpec.databaseOf(spec);
        Optional<String> tenant =
                databaseId.equals(GenerationSpec.SYSTEM_DATABASE_ID) ? Optional.empty() : Optional.of(spec.tenant());
        disk.add(pgdata, databaseId, tenant);
    }

    /**
     * Ends a generation's processes, and moves its data directory to the {@link Trash}.
     *
     * @param saved what the generation leaves for the next one, if its server has shut down cleanly
     * @param mayHaveProcesses whether to search for processes, which reads two files for each process of the machine
     * @return true if PostgreSQL had shut down cleanly, or was never started
     */
    public boolean remove(GenerationSpec spec, Saved saved, boolean mayHaveProcesses) throws IOException {
        try {
            return removeFiles(spec, saved, mayHaveProcesses);
        } finally {
            kept.onEnded(spec);
        }
    }

    private boolean removeFiles(GenerationSpec spec, Saved saved, boolean mayHaveProcesses) throws IOException {
        Path pgdata = run.pgdata(spec);
        disk.remove(pgdata);
        boolean clean = isShutDown(pgdata);
        if (mayHaveProcesses) {
            PostgresProcess.removeRemains(pgdata);
        }
        removeSockets(pgdata);
        inUse.remove(pgdata);
        logs.forget(spec);
        launcher.removeLimits(spec);
        if (saved != Saved.NOTHING && clean && Files.exists(PgControl.file(pgdata))) {
            saveShutdownState(spec, pgdata);
            if (saved == Saved.FILES && !mayHaveProcesses && kept.mayKeep(spec)) {
                keep(spec, pgdata);
            }
        }
        images.release(pgdata);
        trash.add(pgdata, images::remove);
        deleteIfEmpty(run.database(spec));
        return clean;
    }

    /** Ends the remaining processes of a server whose postmaster has died. Its files stay. */
    public void endProcesses(GenerationSpec spec) throws IOException {
        PostgresProcess.removeRemains(run.pgdata(spec));
    }

    /** Ends the processes of all generations that were not removed. */
    void endAllProcesses() {
        try {
            PostgresProcess.removeRemains(List.copyOf(inUse));
        } catch (IOException e) {
            LOG.warn("cannot end all processes of the generations: reason={}", e.toString());
        }
    }

    /** Gives the trash a moment to empty. */
    void close() {
        kept.close();
        Blocking.shutDown(keptDeleter, CLOSE_LIMIT, keptDeleter::shutdownNow);
        trash.close();
    }

    /** Removes the processes and files that an earlier run of the program left in the run directory. */
    void removeEarlierRun() throws IOException {
        trash.resume();
        removeEarlierKept();
        for (Path database : directories(run.root())) {
            if (database.equals(run.tls()) || database.equals(run.trash())) {
                continue;
            }
            for (Path directory : directories(database)) {
                LOG.info("removing a generation that an earlier run left: directory={}", directory);
                removeProcessesAndSockets(directory);
                images.release(directory);
                trash.add(directory, images::remove);
            }
            deleteIfEmpty(database);
        }
    }

    /** There can be thousands, and none has a process. A search for each would delay the node's start for a long time. */
    private void removeEarlierKept() throws IOException {
        if (Files.isDirectory(run.kept())) {
            for (Path directory : directories(run.kept())) {
                images.release(directory);
            }
            trash.add(run.kept(), FileTree::delete);
        }
    }

    /** Removes a data directory that no generation owns, with its processes. */
    void removeDirectory(Path directory) throws IOException {
        removeProcessesAndSockets(directory);
        images.remove(directory);
    }

    /** A failure loses no data: the next generation only begins without statistics and free space maps. */
    private void saveShutdownState(GenerationSpec spec, Path pgdata) {
        try {
            images.bequeath(spec.base(), pgdata);
        } catch (IOException e) {
            LOG.warn(
                    "statistics and free space map are lost: database={} generation={} reason={}",
                    spec.databaseId(),
                    spec.generation(),
                    e.toString());
        }
    }

    /** A failure only makes the next wake a cold one. */
    private void keep(GenerationSpec spec, Path pgdata) {
        Path directory = run.newKept(spec);
        try {
            images.keep(spec.base(), pgdata, directory)
                    .ifPresentOrElse(files -> kept.add(spec, files), () -> kept.delete(directory));
        } catch (IOException e) {
            LOG.info("cannot keep the files for the next wake: database={} reason={}", spec.databaseId(), e.toString());
            kept.delete(directory);
        }
    }

    private void deleteKept(Path directory, Runnable after) {
        try {
            keptDeleter.execute(() -> {
                try {
                    images.remove(directory);
                } catch (IOException e) {
                    LOG.warn("a kept directory stays until the next start: directory={}", directory, e);
                } finally {
                    after.run();
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("the node is stopping, so its next run deletes this: directory={}", directory, e);
        }
    }

    private static boolean isShutDown(Path pgdata) {
        // If one of these is missing, the generation ended while its files were still being written.
        if (!Files.exists(pgdata.resolve("postgresql.conf")) || !Files.exists(PgControl.file(pgdata))) {
            return true;
        }
        try {
            return PgControl.read(pgdata).isShutDown();
        } catch (IOException e) {
            LOG.debug("pg_control cannot be read: pgdata={}", pgdata, e);
            return false;
        }
    }

    private static void removeProcessesAndSockets(Path directory) throws IOException {
        PostgresProcess.removeRemains(directory);
        removeSockets(directory);
    }

    private static void removeSockets(Path directory) throws IOException {
        Optional<Path> sockets = RunDirectory.externalSocketDirectory(directory);
        if (sockets.isPresent()) {
            FileTree.delete(sockets.get());
        }
    }

    private static List<Path> directories(Path parent) throws IOException {
        return FileTree.children(parent).stream()
                .filter(Files::isDirectory)
                .sorted()
                .toList();
    }

    private static void deleteIfEmpty(Path directory) throws IOException {
        try {
            Files.deleteIfExists(directory);
        } catch (DirectoryNotEmptyException e) {
            LOG.debug("directory is still in use: directory={}", directory);
        }
    }
}
