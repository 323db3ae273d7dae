package io.spg99.compute.server;

import io.spg99.base.file.FileTree;
import io.spg99.compute.disk.DiskShares;
import io.spg99.compute.image.StartFiles;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PostgresProcess;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes the processes and files that generations leave on a node. It is thread-safe, and its methods block. */
public final class GenerationCleanup {

    private static final Logger LOG = LoggerFactory.getLogger(GenerationCleanup.class);

    private final RunDirectory run;
    private final StartFiles images;
    private final PostgresLauncher launcher;
    private final ServerLogs logs;
    private final DiskShares disk;
    private final Trash trash;

    /** The data directories of generations that may have processes. */
    private final Set<Path> inUse = ConcurrentHashMap.newKeySet();

    GenerationCleanup(RunDirectory run, StartFiles images, PostgresLauncher launcher, ServerLogs logs, DiskShares disk)
            throws IOException {
        this.run = run;
        this.images = images;
        this.launcher = launcher;
        this.logs = logs;
        this.disk = disk;
        this.trash = new Trash(run.trash());
    }

    /** Records that the generation may have processes and take space on the disk until it is removed. */
    void track(GenerationSpec spec) {
        Path pgdata = run.pgdata(spec);
        inUse.add(pgdata);
        String databaseId = GenerationSpec.databaseOf(spec);
        Optional<String> tenant =
                databaseId.equals(GenerationSpec.SYSTEM_DATABASE_ID) ? Optional.empty() : Optional.of(spec.tenant());
        disk.add(pgdata, databaseId, tenant);
    }

    /**
     * Ends a generation's processes, and moves its data directory to the {@link Trash}.
     *
     * @param saveShutdownState whether to save the state of a clean shutdown for the next generation
     * @param mayHaveProcesses whether to search for processes, which reads two files for each process of the machine
     * @return true if PostgreSQL had shut down cleanly, or was never started
     */
    public boolean remove(GenerationSpec spec, boolean saveShutdownState, boolean mayHaveProcesses) throws IOException {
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
        if (saveShutdownState && clean && Files.exists(PgControl.file(pgdata))) {
            saveShutdownState(spec, pgdata);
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
        trash.close();
    }

    /** Removes the processes and files that an earlier run of the program left in the run directory. */
    void removeEarlierRun() throws IOException {
        trash.resume();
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
