package io.spg99.server.resource;

import com.typesafe.config.Config;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.base.input.UserError;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.capacity.CapacityMetrics;
import io.spg99.compute.capacity.CapacitySettings;
import io.spg99.compute.capacity.MachineMemory;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.image.ImageBuildException;
import io.spg99.compute.image.PlatformArchitecture;
import io.spg99.compute.image.ReadThroughCaches;
import io.spg99.compute.image.SnapshotFiles;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.spec.ComputeSettings;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.operations.health.HealthSettings;
import io.spg99.operations.pki.Identities;
import io.spg99.pageserver.Pageserver;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.InstalledPostgres;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.confinement.Confinement;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.SettingsFile;
import io.spg99.settings.LibraryNames;
import io.spg99.snapshot.pages.PageSource;
import io.spg99.snapshot.readthrough.ReadThroughSettings;
import io.spg99.snapshot.readthrough.WholeFileBudget;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Prepares PostgreSQL's programs and the {@link ComputeNode} with which a node runs generations. */
public final class ComputeSetup {

    /** Unpacks the bundled programs when they are needed. */
    @FunctionalInterface
    public interface Unpacked {
        PostgresBinaries get() throws IOException;
    }

    /** Only {@code dev} sets this list of {@code NAME=VALUE}, with checked defaults for the tenants' servers. */
    public static final String PARAMETERS = "spg99.member-parameters";

    private static final Logger LOG = LoggerFactory.getLogger(ComputeSetup.class);

    private ComputeSetup() {}

    /**
     * Returns the PostgreSQL installation that the settings name, or else the bundled one.
     *
     * @param directory for the platform's own copy of the programs
     * @throws UserError if the named installation cannot be used
     */
    public static PostgresBinaries postgres(Config config, Unpacked own, Path directory, OsUser user)
            throws IOException {
        String home = config.getString(SettingsFile.POSTGRES_HOME);
        if (home.isEmpty()) {
            return own.get();
        }
        try {
            return InstalledPostgres.open(Path.of(home), PostgresMajor.BUNDLED, directory, user);
        } catch (IOException | InvalidPathException e) {
            throw unusable(e);
        }
    }

    /**
     * Returns all builds of this machine.
     *
     * @param directory for the platform's own copies of the programs
     */
    public static PostgresBuilds builds(Config config, Unpacked own, Path directory, OsUser user) throws IOException {
        return new PostgresBuilds(
                postgres(config, own, directory, user),
                own::get,
                BuildDirectories.ofThisProcess(),
                directory.resolve("added"),
                user);
    }

    /**
     * Returns the Landlock ABI that confines this machine's servers, or 0. Blocks.
     *
     * @throws UserError if the settings require a newer one
     */
    static int requireConfinement(Config config, PostgresBinaries binaries) throws IOException {
        Confinement confinement = Confinement.of(config);
        try {
            int abi = confinement.abi(binaries.platformLibraries());
            LOG.info("PostgreSQL {}", confinement.describe(abi));
            return abi;
        } catch (Confinement.TooOldException e) {
            throw new UserError(e.getMessage() + ": use a newer kernel, or change that setting");
        }
    }

    private static UserError unusable(Exception cause) {
        String reason = cause instanceof FileSystemException ? cause.toString() : String.valueOf(cause.getMessage());
        return new UserError(SettingsFile.POSTGRES_HOME + ": " + reason.strip().replaceAll("\\s*\\R\\s*", " "));
    }

    /** Without this trial the node would wait for ever for a system database that cannot start. */
    private static void requireWorking(BaseImages images, ComputeNode compute) {
        String image;
        try {
            image = images.ensure();
        } catch (ImageBuildException e) {
            throw unusable(e);
        } catch (IOException e) {
            LOG.warn("cannot check the installed PostgreSQL, because object storage is unavailable: {}", e.toString());
            return;
        }
        try {
            compute.requireServerStarts(image);
        } catch (IOException e) {
            throw unusable(e);
        }
    }

    /**
     * Opens the compute node, and removes all that an earlier run of the program left. Blocks.
     *
     * @param postgres the directory for PostgreSQL's files
     * @param resources the list of things to close, to whose front this method adds
     */
    static ComputeNode open(
            Config config,
            PostgresBinaries binaries,
            OsUser user,
            ObjectStore objects,
            PageSource pages,
            BaseImages images,
            PlatformArchitecture architecture,
            Path postgres,
            MemberSettings member,
            Identities pki,
            Executor blocking,
            MeterRegistry meters,
            List<AutoCloseable> resources)
            throws IOException {
        Path run = runDirectory(postgres);
        ReadThroughCaches caches = ReadThroughCaches.open(
                binaries.platformLibraries(), run.resolve(".readthrough"), user, ReadThroughSettings.DEFAULT, meters);
        resources.addFirst(caches);
        HealthSettings.FreeSpace nearlyFull = HealthSettings.from(config).diskNearlyFull();
        caches.shareDisk(config, run, nearlyFull::onDiskOf);
        ComputeNode compute = new ComputeNode(
                binaries,
                user,
                new SnapshotFiles(images, pages, user, caches, architecture),
                run,
                pki.internal(TlsIdentity.COMPUTE),
                // Every server can read the key above, so the Safekeepers do not accept it.
                new SafekeeperWal(pki.internal(TlsIdentity.MEMBER), objects),
                blocking,
                ClusterClock.CLOCK,
                ComputeSettings.at(member.bind(), member.host(), ServerProfile.named("L1", config))
                        .withProfiles(config)
                        .withStartsAtOnce(startsAtOnce(config))
                        .withPorts(SettingsFile.computePorts(config))
                        .withMemoryLimit(config.getBoolean("spg99.compute.limit-memory"))
                        .withExtensions(config.getStringList("spg99.compute.extensions"))
                        .withLibraries(config.getStringList(LibraryNames.ALLOWED)),
                Confinement.of(config));
        resources.addFirst(compute);
        if (member.roles().contains(NodeRole.PAGESERVER) || member.roles().contains(NodeRole.SAFEKEEPER)) {
            compute.disk().shareWithStorage();
        }
        for (String parameter : config.hasPath(PARAMETERS) ? config.getStringList(PARAMETERS) : List.<String>of()) {
            String[] parts = parameter.split("=", 2);
            compute.setDefault(parts[0], parts[1]);
        }
        long machine = MachineMemory.ofThisProcess();
        long replays = member.roles().contains(NodeRole.PAGESERVER)
                ? Pageserver.replayMemory(PageserverSettings.defaults())
                : 0;
        CapacitySettings capacity = CapacitySettings.from(config, machine, replays);
        if (capacity.size() < CapacitySettings.LEAST_SIZE) {
            throw new UserError(
                    "PostgreSQL servers would get only %d bytes of memory, and need at least %d MiB: set spg99.compute.memory with a unit, as in 8GiB, or use a larger machine"
                            .formatted(capacity.size(), CapacitySettings.LEAST_SIZE >> 20));
        }
        LOG.info("PostgreSQL servers may use {} MiB of memory on this node", capacity.size() >> 20);
        if (capacity.size() > machine) {
            LOG.warn("spg99.compute.memory is more than this machine or cgroup has, so the node can run out of memory");
        }
        compute.memory().use(capacity);
        CapacityMetrics.register(compute.memory(), meters);
        compute.kept().measure(meters);
        Gauge.builder(
                        "spg99.compute.cpu.load",
                        () -> compute.cpu().load().map(CpuLoad::share).orElse(0.0))
                .description("The recent demand for this node's CPUs, as a share of them")
                .register(meters);
        compute.cpu().start(config.getBoolean("spg99.compute.share-cpu"));
        if (config.getBoolean("spg99.compute.fetch-whole-files")) {
            WholeFileBudget budget = new WholeFileBudget(Runtime.getRuntime().availableProcessors(), compute::use);
            caches.fetchWholeFiles(budget);
        }
        compute.sweep();
        if (binaries.isInstalled()) {
            requireWorking(images, compute);
        }
        return compute;
    }

    static Path runDirectory(Path postgres) {
        return postgres.resolve("run");
    }

    private static int startsAtOnce(Config config) {
        int chosen = config.getInt("spg99.compute.starts-at-once");
        return chosen > 0
                ? chosen
                : ComputeSettings.startsFor(Runtime.getRuntime().availableProcessors());
    }
}
