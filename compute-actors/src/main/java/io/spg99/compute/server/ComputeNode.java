package io.spg99.compute.server;

import io.spg99.base.machine.OwnAddresses;
import io.spg99.base.socket.FreePort;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.cpu.CpuSharing;
import io.spg99.compute.disk.DiskShare;
import io.spg99.compute.disk.DiskShares;
import io.spg99.compute.image.StartFiles;
import io.spg99.compute.role.ServerRoles;
import io.spg99.compute.role.SharedRoles;
import io.spg99.compute.sibling.RequestFiles;
import io.spg99.compute.sibling.SiblingService;
import io.spg99.compute.source.SourcePolicy;
import io.spg99.compute.source.SourceService;
import io.spg99.compute.spec.ComputeSettings;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.WalProvider;
import io.spg99.compute.sql.AgentQueries;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.confinement.Confinement;
import io.spg99.snapshot.readthrough.WholeFileBudget;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The objects that the generations of one node share: two queues, and the classes that do the generations' blocking
 * work. A node has one instance, which owns everything in its run directory.
 */
public class ComputeNode implements AutoCloseable {

    private final Executor blocking;
    private final Clock clock;
    private final ComputeSettings settings;
    private final Optional<Cgroups> limits = Cgroups.ofThisProcess();

    private final StartQueue startQueue;
    private final StartQueue deferredTasks =
            new StartQueue(Math.max(1, Runtime.getRuntime().availableProcessors() / 4));

    private final MemoryLedger ledger;
    private final CpuSharing cpu = new CpuSharing();
    private final DiskShares disk;
    private final TlsFiles tlsFiles;
    private final ServerLogs logs;
    private final PostgresLauncher launcher;
    private final StandbyLauncher standbyLauncher;
    private final AgentQueries queries;
    private final GenerationCleanup cleanup;
    private final GenerationFiles files;
    private final ServerProvisioner provisioner;
    private final SourceService sources;
    private final RequestFiles siblingRequests;
    private final SharedRoles roles;
    private final RunDirectory runDirectory;
    private final Predicate<InetSocketAddress> isOwnServer;

    /**
     * @param run      directory for the generations, created if missing; the PostgreSQL user must be able to reach it
     * @param tls      the identity {@link TlsIdentity#COMPUTE}
     * @param blocking runs steps that block for some seconds each, several at once
     * @throws IOException if the PostgreSQL user cannot reach the binaries or the run directory
     */
    public ComputeNode(
            PostgresBinaries binaries,
            OsUser user,
            StartFiles images,
            Path run,
            TlsIdentity tls,
            WalProvider wal,
            Executor blocking,
            Clock clock,
            ComputeSettings settings,
            Confinement confinement)
            throws IOException {
        this.runDirectory = new RunDirectory(run, user);
        this.blocking = blocking;
        this.clock = clock;
        this.settings = settings;
        this.startQueue = new StartQueue(settings.startsAtOnce(), clock);
        this.ledger = new MemoryLedger(clock);
        requireReachable(user, binaries.home());
        requireReachable(user, runDirectory.root());
        if (!Files.isDirectory(runDirectory.tls())) {
            user.createPrivateDirectory(runDirectory.tls());
        }
        ServerPrograms programs = new ServerPrograms(binaries, images, settings.extensions());
        Function<String, ServerLibraries> libraries = ServerLibraries.byImage(programs, settings.limitsMemory());
        this.tlsFiles = new TlsFiles(tls, runDirectory.tls(), user);
        ServerConfiguration configuration = new ServerConfiguration(settings, user, libraries, tlsFiles);

        this.siblingRequests = new RequestFiles(user, blocking);
        this.roles = new SharedRoles(user, blocking);
        this.logs = new ServerLogs(runDirectory, programs.directories(), clock, siblingRequests);
        this.launcher = new PostgresLauncher(
                programs,
                user,
                images,
                runDirectory,
                logs,
                settings,
                limits,
                cpu,
                libraries,
                tlsFiles,
                confinement,
                new ConcurrentHashMap<>());
        this.standbyLauncher = new StandbyLauncher(launcher, wal, user, runDirectory, logs, settings);
        this.queries =
                new AgentQueries(runDirectory::pgdata, programs.statistics().isPresent());
        this.disk = new DiskShares(runDirectory.root(), images::cache);
        this.cleanup = new GenerationCleanup(runDirectory, images, launcher, logs, disk, clock);
        this.files = new GenerationFiles(runDirectory, images, wal, user, blocking);
        this.provisioner = new ServerProvisioner(
                runDirectory,
                images,
                configuration,
                launcher,
                logs,
                cleanup,
                blocking,
                settings.spareProfile(),
                this::chargeSpare);
        this.sources = new SourceService(runDirectory.sources(), user);
        this.isOwnServer =
                address -> OwnAddresses.isOwn(address.getAddress()) && runDirectory.hasServerAt(address.getPort());
        tlsFiles.follow();
        disk.start();
        chargeSpare();
    }

    private void chargeSpare() {
        ledger.request(Optional.empty(), settings.spareProfile().need(), Urgency.ALWAYS, clock.instant())
                .rests();
    }

    private static void requireReachable(OsUser user, Path directory) throws IOException {
        if (!user.canReach(directory)) {
            throw new IOException("PostgreSQL's user cannot reach a directory it needs: user=" + user.name()
                    + " directory=" + directory + "; make all its parents accessible (mode 755) or use another place");
        }
    }

    /**
     * Removes the processes and files that an earlier run of the program left in the run directory. Blocks. Call it
     * once, before the first generation.
     */
    public void sweep() throws IOException {
        cleanup.removeEarlierRun();
    }

    /**
     * Starts a spare server, and waits until it has read its configuration and loaded its libraries.
     *
     * @throws IOException with PostgreSQL's reason, if it cannot
     */
    public void requireServerStarts(String image) throws IOException {
        provisioner.spares().makeNow(image);
    }

    /** Starts a spare server. The result fails with PostgreSQL's reason if the server does not start. */
    public CompletableFuture<?> tryServer(String image) {
        return provisioner.spares().makeSoon(image);
    }

    /** Gives a parameter another default in the tenants' servers that start from now on. The value must be valid. */
    public void setDefault(String parameter, String value) {
        launcher.defaults().put(parameter, value);
    }

    /**
     * Until this is called, servers connect to nothing for the policy's purpose. They never connect to their
     * neighbours.
     */
    public void allowSources(SourcePolicy policy) {
        sources.use(policy.andPlatform(isOwnServer));
    }

    /** Before this is called, each server behaves as if its tenant had no other database. */
    public void reachSiblingsThrough(SiblingService service) {
        siblingRequests.use(service);
    }

    public SharedRoles roles() {
        return roles;
    }

    /** The system database must start without the catalog, which it holds. */
    public ServerRoles openRoles(GenerationSpec spec, Runnable loginsChanged) {
        SharedRoles.Server server = new SharedRoles.Server(
                spec.databaseId(),
                spec.roleName(),
                spec.base().timeline().value(),
                runDirectory.pgdata(spec),
                loginsChanged);
        return spec.databaseId().equals(GenerationSpec.SYSTEM_DATABASE_ID) ? roles.none(server) : roles.open(server);
    }

    /** Returns true if cgroups enforce a profile's CPU and memory here. {@link MemoryLimit} applies either way. */
    public boolean enforcesLimits() {
        return limits.isPresent();
    }

    /**
     * Ends the spare server and the processes that the generations' actors had no time to end. A frozen process would
     * otherwise outlive its postmaster.
     */
    @Override
    public void close() {
        // A stop may have little time left, and a frozen process does not end with this JVM.
        cleanup.endAllProcesses();
        cpu.close();
        sources.close();
        disk.close();
        tlsFiles.close();
        provisioner.close();
        cleanup.close();
    }

    /** Returns a port that is free now. Another process can take it before the server does. */
    public int freePort() throws IOException {
        return FreePort.on(InetAddress.getByName(settings.listenHost()), settings.ports());
    }

    /** Admits every server until it is given settings. */
    public MemoryLedger memory() {
        return ledger;
    }

    /** Limits no server until it is started. */
    public CpuSharing cpu() {
        return cpu;
    }

    /** @param validAmong returns those IDs of temporary logins that have not ended */
    public EndedLogins endedLogins(Function<Set<String>, CompletionStage<Set<String>>> validAmong) {
        // The kernel dates the files, so the cluster's time would not do.
        return new EndedLogins(files().run()::dataDirectories, validAmong, Clock.systemUTC());
    }

    public DiskShares disk() {
        return disk;
    }

    /** Returns empty before the generation has its data directory, and after that was removed. */
    public Optional<DiskShare> diskShare(GenerationSpec spec) {
        return disk.of(runDirectory.pgdata(spec));
    }

    public Executor blocking() {
        return blocking;
    }

    public Clock clock() {
        return clock;
    }

    public ComputeSettings settings() {
        return settings;
    }

    /** Returns true if customers' wakes or the replacements of lost writers wait for their turn to start. */
    public boolean hasWaitingStarts() {
        return startQueue.hasUrgentWaiters();
    }

    /** Tells the caches how much they must leave to others while they fetch whole files. Does not block. */
    public WholeFileBudget.Use use() {
        if (startQueue.hasEntries()) {
            return WholeFileBudget.Use.STARTING;
        }
        return cpu().isShared() ? WholeFileBudget.Use.SHARED : WholeFileBudget.Use.ALONE;
    }

    /** Limits how many generations start at once. */
    public StartQueue startQueue() {
        return startQueue;
    }

    /** Limits how many generations run the tasks that they have deferred until after their start. */
    public StartQueue deferredTasks() {
        return deferredTasks;
    }

    public ServerLogs logs() {
        return logs;
    }

    public PostgresLauncher launcher() {
        return launcher;
    }

    public StandbyLauncher standbyLauncher() {
        return standbyLauncher;
    }

    public CleanStops cleanStops() {
        return kept().cleanStops();
    }

    public AgentQueries queries() {
        return queries;
    }

    public GenerationCleanup cleanup() {
        return cleanup;
    }

    /** Keeps nothing until it is opened. */
    public WarmDirectories kept() {
        return cleanup.kept();
    }

    public GenerationFiles files() {
        return files;
    }

    public ServerProvisioner provisioner() {
        return provisioner;
    }
}
