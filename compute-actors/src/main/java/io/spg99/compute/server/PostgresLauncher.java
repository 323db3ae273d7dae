package io.spg99.compute.server;

import io.spg99.compute.cpu.CpuSharing;
import io.spg99.compute.image.StartFiles;
import io.spg99.compute.spec.ComputeSettings;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresLog;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.confinement.AllowedPaths;
import io.spg99.postgres.confinement.Confinement;
import io.spg99.postgres.confinement.SocketLogin;
import io.spg99.storage.safekeeper.WriterAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the PostgreSQL servers of a node and applies their resource limits.
 *
 * <p>A writer is launched before its files are complete, and the guard <em>holds</em> it: it pauses once before it
 * listens, until {@link #proceed}, and once before it recovers, until {@link #recover}.
 *
 * @param libraries returns those for the key of a base image
 * @param defaults parameters for the servers of tenants
 */
public record PostgresLauncher(
        ServerPrograms programs,
        OsUser user,
        StartFiles images,
        RunDirectory run,
        ServerLogs logs,
        ComputeSettings settings,
        Optional<Cgroups> limits,
        CpuSharing cpu,
        Function<String, ServerLibraries> libraries,
        TlsFiles tls,
        Confinement confinement,
        Map<String, String> defaults) {

    private static final Logger LOG = LoggerFactory.getLogger(PostgresLauncher.class);

    private static final String TARGET = "recovery_target_timeline";

    /** Returns the build that runs the timelines of this base image. May block. */
    PostgresBinaries programs(String image) throws IOException {
        return programs.of(image);
    }

    /** Returns where the generation's server accepts connections. */
    public WriterAddress address(GenerationSpec spec, int port) throws IOException {
        return new WriterAddress(
                settings.publicHost(),
                port,
                run.ensureSocketDirectory(spec).toString(),
                spec.databaseId().equals(GenerationSpec.SYSTEM_DATABASE_ID));
    }

    /** Starts a server whose files and WAL are complete. It recovers and is promoted. Blocks. */
    public PostgresProcess launch(GenerationSpec spec, Recovery recovery, int port) throws IOException {
        PostgresProcess server = launchHeld(spec);
        proceed(server, spec, port);
        recover(server, spec, recovery);
        return server;
    }

    /** Starts a server that begins to recover at once. Blocks. */
    PostgresProcess launchUnheld(GenerationSpec spec, Map<String, String> parameters, Consumer<String> log)
            throws IOException {
        return start(spec.image(), run.pgdata(spec), parameters, false, log);
    }

    /** Starts a server that the guard holds before it listens. Blocks. */
    PostgresProcess launchHeld(GenerationSpec spec) throws IOException {
        run.ensureSocketDirectory(spec);
        return start(spec.image(), run.pgdata(spec), Map.of(), true, logs.sink(spec));
    }

    /** Does the same as {@link #launchHeld}, for a server whose generation is not known yet. */
    PostgresProcess launchSpare(String image, Path directory) throws IOException {
        run.reserveSocketDirectory(directory);
        return start(image, directory, Map.of(), true, PostgresLog.sink(Map.of()));
    }

    private PostgresProcess start(
            String image, Path directory, Map<String, String> parameters, boolean held, Consumer<String> log)
            throws IOException {
        PostgresProcess.Launch launch = new PostgresProcess.Launch(
                programs(image),
                user,
                directory,
                libraries.apply(image).addTo(images.environment(directory), directory),
                parameters,
                held,
                log);
        AllowedPaths access =
                run.access(directory).and(images.access(image, directory)).reading(programs.libraries());
        PostgresProcess server = tls.start(confinement.apply(launch, access));
        OomScore.ofNewServer(server.pid());
        return server;
    }

    /** Lets a held server listen and start its first processes, in the generation's directory. */
    void proceed(PostgresProcess server, GenerationSpec spec, int port) throws IOException {
        Path pgdata = run.pgdata(spec);
        Map<String, String> parameters = generationParameters(spec, port);
        parameters.put("data_directory", pgdata.toString());
        parameters.put("config_file", pgdata.resolve("postgresql.conf").toString());
        parameters.put("hba_file", pgdata.resolve("pg_hba.conf").toString());
        parameters.put("ident_file", pgdata.resolve("pg_ident.conf").toString());
        // See read_settings in spg99_guard.c.
        defaults(spec).forEach((name, value) -> parameters.put("?" + name, value));
        applyLimits(spec, server);
        try {
            server.proceed(parameters);
        } catch (IOException e) {
            ignoreEnded(server, e);
        }
    }

    /** Lets a held server whose files are complete recover; the guard then promotes it. Does not block. */
    public void recover(PostgresProcess server, GenerationSpec spec, Recovery recovery) {
        try {
            // The guard changes the target when redo begins.
            server.recover(Map.of(
                    TARGET,
                    Integer.toString(recovery.parent()),
                    "last_used_timeline",
                    Integer.toString(recovery.targetOf(spec))));
        } catch (IOException e) {
            ignoreEnded(server, e);
        }
    }

    /** The generation reports the exit with the server's own error, which says more than a broken pipe. */
    private static void ignoreEnded(PostgresProcess server, IOException brokenPipe) {
        LOG.debug("a held server has ended, its exit tells why: pid={}", server.pid(), brokenPipe);
    }

    /** The configuration parameters for {@link #launchUnheld}, in a new map to which the caller may add. */
    Map<String, String> parameters(GenerationSpec spec, Recovery recovery, int port) throws IOException {
        Map<String, String> parameters = generationParameters(spec, port);
        parameters.put(TARGET, Integer.toString(recovery.targetOf(spec)));
        parameters.putAll(defaults(spec));
        return parameters;
    }

    private Map<String, String> defaults(GenerationSpec spec) {
        return spec.databaseId().equals(GenerationSpec.SYSTEM_DATABASE_ID) ? Map.of() : defaults;
    }

    /** Moves the server into its cgroup, and lets it share the CPUs. Call this before the server has more than its first child process. */
    void applyLimits(GenerationSpec spec, PostgresProcess server) {
        boolean isSystem = spec.databaseId().equals(GenerationSpec.SYSTEM_DATABASE_ID);
        limits.ifPresent(groups -> groups.limit(groupName(spec), spec.profile(), isSystem, server.pid()));
        // Every wake and every request of the API would wait for a limited system database.
        if (!isSystem) {
            cpu.add(run.pgdata(spec), cpuOwnerOf(spec));
        }
    }

    public static CpuSharing.Owner cpuOwnerOf(GenerationSpec spec) {
        return new CpuSharing.Owner(
                spec.tenant(), GenerationSpec.databaseOf(spec), spec.profile().cpus());
    }

    void removeLimits(GenerationSpec spec) {
        limits.ifPresent(groups -> groups.remove(groupName(spec)));
        cpu.remove(run.pgdata(spec));
    }

    private Map<String, String> generationParameters(GenerationSpec spec, int port) throws IOException {
        Map<String, String> parameters = new HashMap<>();
        parameters.put("port", Integer.toString(port));
        Path sockets = run.ensureSocketDirectory(spec);
        SocketLogin.writeSecret(sockets, user);
        parameters.put("unix_socket_directories", ServerConfiguration.listItem(sockets));
        // Operators see this name in the list of processes.
        parameters.put("cluster_name", spec.databaseId() + "/" + spec.generation());
        if (spec.databaseId().equals(GenerationSpec.SYSTEM_DATABASE_ID)) {
            // It writes little and never sleeps, so the usual amount would only fill the disk over hours.
            parameters.put("wal_keep_size", "16MB");
        }
        return parameters;
    }

    private static String groupName(GenerationSpec spec) {
        return "spg99-" + RunDirectory.fileName(spec.databaseId()) + "-" + spec.generation();
    }
}
