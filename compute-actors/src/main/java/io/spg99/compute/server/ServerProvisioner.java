package io.spg99.compute.server;

import io.spg99.base.file.FileTree;
import io.spg99.base.thread.IoSupplier;
import io.spg99.compute.image.Estate;
import io.spg99.compute.image.StartFiles;
import io.spg99.compute.image.WarmFiles;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;

/**
 * Gives a new generation its data directory and, where possible, a held server in it. It takes the node's spare server
 * if that fits, and otherwise creates both.
 */
public final class ServerProvisioner implements AutoCloseable {

    /**
     * A data directory that has its configuration and its control file.
     *
     * @param held  the server that waits there for the other files, if one can be held
     * @param port  the port on which that server listens
     * @param files the files that are still to be written
     * @param kept  present if the directory has the files that the last writer has left; it has that writer's last WAL
     */
    public record Directory(Optional<PostgresProcess> held, int port, StartFiles.Chosen files, Optional<Estate> kept) {}

    private final RunDirectory run;
    private final StartFiles images;
    private final ServerConfiguration configuration;
    private final PostgresLauncher launcher;
    private final ServerLogs logs;
    private final GenerationCleanup cleanup;
    private final Executor blocking;
    private final ServerProfile spareProfile;
    private final SpareServers spares;

    ServerProvisioner(
            RunDirectory run,
            StartFiles images,
            ServerConfiguration configuration,
            PostgresLauncher launcher,
            ServerLogs logs,
            GenerationCleanup cleanup,
            Executor blocking,
            ServerProfile spareProfile,
            Runnable chargeSpare) {
        this.run = run;
        this.images = images;
        this.configuration = configuration;
        this.launcher = launcher;
        this.logs = logs;
        this.cleanup = cleanup;
        this.blocking = blocking;
        this.spareProfile = spareProfile;
        this.spares = new SpareServers(run.spares(), this::launchSpare, cleanup::removeDirectory, chargeSpare);
    }

    SpareServers spares() {
        return spares;
    }

    /** Creates the directory, with the control file of the timeline's newest snapshot. Blocks. */
    public Directory provision(GenerationSpec spec, IoSupplier<Integer> freePort, boolean mayTakeSpare)
            throws IOException {
        long cacheLimit = spec.profile().cacheLimitBytes();
        return provision(
                spec,
                freePort,
                mayTakeSpare,
                () -> images.choose(spec.image(), spec.base(), spec.generation(), spec.previous(), cacheLimit));
    }

    /** Creates the directory from kept files if they are where the generation begins, and else as usual. Blocks. */
    public Directory provision(
            GenerationSpec spec, IoSupplier<Integer> freePort, boolean mayTakeSpare, Recovery recovery)
            throws IOException {
        Optional<WarmFiles> kept = cleanup.kept().take(spec, recovery);
        if (kept.isEmpty()) {
            return provision(spec, freePort, mayTakeSpare);
        }
        try {
            StartFiles.Chosen files = images.resume(
                    kept.get(),
                    spec.image(),
                    spec.base(),
                    spec.generation(),
                    spec.profile().cacheLimitBytes());
            return provision(spec, freePort, mayTakeSpare, Prefetch.of(files), kept.map(WarmFiles::checkpoint));
        } finally {
            cleanup.kept().delete(kept.get().directory());
        }
    }

    /** Creates the directory, with the control file of the snapshot that {@code choose} returns. Blocks. */
    public Directory provision(GenerationSpec spec, IoSupplier<Integer> freePort, Callable<StartFiles.Chosen> choose)
            throws IOException {
        return provision(spec, freePort, true, choose);
    }

    private Directory provision(
            GenerationSpec spec, IoSupplier<Integer> freePort, boolean mayTakeSpare, Callable<StartFiles.Chosen> choose)
            throws IOException {
        return provision(spec, freePort, mayTakeSpare, Prefetch.start(blocking, choose), Optional.empty());
    }

    private Directory provision(
            GenerationSpec spec,
            IoSupplier<Integer> freePort,
            boolean mayTakeSpare,
            Prefetch<StartFiles.Chosen> choice,
            Optional<Estate> kept)
            throws IOException {
        PostgresBinaries programs = launcher.programs(spec.image());
        Path pgdata = run.pgdata(spec);
        cleanup.track(spec);
        FileTree.makeOpen(run.database(spec));
        // A candidate cannot be held, because the guard promotes a held server as soon as it has replayed its WAL.
        boolean held = !spec.prepareOnly();
        // The spare server has allocated its shared memory already, so it fits one profile and one wal_level only,
        // and it can load no further library.
        boolean fits = spec.profile().equals(spareProfile)
                && !spec.logical()
                && spec.libraries().isEmpty();
        Optional<PostgresProcess> server = held && fits && mayTakeSpare && run.spareHasSocketDirectory(spec)
                ? spares.take(spec.image(), programs, pgdata)
                : Optional.empty();
        if (server.isEmpty()) {
            if (kept.isPresent()) {
                images.layOutForWarmFiles(spec.image(), pgdata);
            } else {
                images.layOut(spec.image(), pgdata);
            }
            configuration.write(pgdata, spec, programs);
        }
        try {
            configuration.writeAccess(spec, pgdata);
            int port = freePort.get();
            if (kept.isPresent()) {
                // A postmaster that proceeds reads the directories that this replaces.
                choice.result().begin(pgdata);
            }
            if (server.isPresent()) {
                server.get().logTo(logs.sink(spec));
                launcher.proceed(server.get(), spec, port);
            }
            StartFiles.Chosen files = choice.result();
            if (kept.isEmpty()) {
                files.begin(pgdata);
            }
            AgentStatus.of(spec, files.end(), Optional.empty()).write(pgdata);
            if (held && server.isEmpty()) {
                server = Optional.of(launcher.launchHeld(spec));
                launcher.proceed(server.get(), spec, port);
            }
            return new Directory(server, port, files, kept);
        } catch (IOException | RuntimeException e) {
            server.ifPresent(PostgresProcess::kill);
            throw e;
        }
    }

    private PostgresProcess launchSpare(String image, Path directory) throws IOException {
        images.layOut(image, directory);
        configuration.write(directory, image, spareProfile);
        return launcher.launchSpare(image, directory);
    }

    /** Ends the spare server. Blocks. */
    @Override
    public void close() {
        spares.close();
    }
}
