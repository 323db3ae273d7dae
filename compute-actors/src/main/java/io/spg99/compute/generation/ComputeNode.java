package io.spg99.compute.generation;

import io.spg99.compute.image.Estate;
import io.spg99.compute.image.StartFiles;
import io.spg99.storage.file.FileTree;
import io.spg99.storage.postgres.NativeLibrary;
import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.postgres.PgControl;
import io.spg99.storage.postgres.PgWalDirectory;
import io.spg99.storage.postgres.PostgresBinaries;
import io.spg99.storage.postgres.PostgresLog;
import io.spg99.storage.postgres.PostgresProcess;
import io.spg99.storage.readthrough.ReadThroughFigures;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.storage.socket.FreePort;
import io.spg99.storage.tls.TlsIdentity;
import io.spg99.storage.wal.Lsn;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the generations of one node share, and the blocking steps they are made of. One per node: everything in its run
 * directory is its own.
 *
 * <pre>
 * &lt;run&gt;/&lt;databaseId&gt;/&lt;generation&gt;   PGDATA
 * &lt;run&gt;/.tls                        the node's identity, for PostgreSQL to read
 * </pre>
 */
public class ComputeNode implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ComputeNode.class);

    private final OsUser user;
    private final StartFiles images;

    private final RunDirectory run;
    private final WalProvider wal;
    private final Executor blocking;
    private final Clock clock;
    private final ComputeSettings settings;

    private final ServerConfiguration configuration;
    private final SpareServers spares;
    private final ServerLogs logs;
    private final PostgresLauncher launcher;
    private final StandbyLauncher standbyLauncher;
    private final AgentQueries queries;
    private final GenerationCleanup cleanup;
    private final StartQueue startQueue;
    private final StartQueue deferredTasks =
            new StartQueue(Math.max(1, Runtime.getRuntime().availableProcessors() / 4));
    private final Optional<Cgroups> limits = Cgroups.ofThisProcess();

    /**
     * @param run      directory for the generations, made if missing; the PostgreSQL user must be able to reach it
     * @param tls      the identity {@link TlsIdentity#COMPUTE}
     * @param blocking for steps that block, some seconds each; several run at once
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
            ComputeSettings settings)
            throws IOException {

        this.user = user;
        this.images = images;
        RunDirectory runDirectory = new RunDirectory(run, user);
        this.run = runDirectory;
        this.wal = wal;
        this.blocking = blocking;
        this.clock = clock;
        this.settings = settings;
        this.startQueue = new StartQueue(settings.startsAtOnce());
        for (Path directory : List.of(binaries.home(), runDirectory.root())) {
            if (!user.canReach(directory)) {
                throw new IOException(
                        "PostgreSQL's user cannot reach a directory it needs: user=" + user.name() + " directory="
                                + directory + "; make all its parents accessible (mode 755) or use another place");
            }
        }
        Path tlsDirectory = runDirectory.tls();
        if (!Files.isDirectory(tlsDirectory)) {
            user.createPrivateDirectory(tlsDirectory);
        }
        Path libraries = binaries.home().resolveSibling("native");
        Optional<Path> guard = NativeLibrary.install("spg99_guard", libraries);
        DatabaseCtype.installLibrary(binaries);
        List<String> preloaded = Stream.of(
                        guard.map(Path::toString),
                        // The Gateway's: it tells what a client's session holds.
                        NativeLibrary.install("spg99_session", libraries).map(Path::toString),
                        NativeLibrary.install(OwnerLibrary.NAME, libraries).map(Path::toString),
                        OwnerExtensions.allow(binaries, settings.extensions()))
                .flatMap(Optional::stream)
                .toList();
        this.configuration = new ServerConfiguration(settings, user, preloaded, TlsFiles.copy(tls, tlsDirectory, user));
        this.logs = new ServerLogs(runDirectory, binaries, clock);
        this.launcher =
                new PostgresLauncher(binaries, user, images, runDirectory, logs, settings, limits, guard.isPresent());
        this.standbyLauncher = new StandbyLauncher(launcher, wal, user, runDirectory, logs, settings);
        this.queries = new AgentQueries(runDirectory, images, configuration.countsStatements());
        this.cleanup = new GenerationCleanup(runDirectory, images, launcher, logs);
        this.spares = new SpareServers(runDirectory.spares(), this::launchSpare, cleanup::removeDirectory);
        if (guard.isEmpty()) {
            LOG.warn(
                    "running without the guard, for it was not built: a commit that is cancelled while it waits for the"
                            + " quorum becomes visible without it (W8); install a C compiler and build again");
        }
    }

    Executor blocking() {
        return blocking;
    }

    Clock clock() {
        return clock;
    }

    /** Where those wait that are to start here. */
    StartQueue startQueue() {
        return startQueue;
    }

    /** Where those wait that have started, with what they have left for later. */
    StartQueue deferredTasks() {
        return deferredTasks;
    }

    ComputeSettings settings() {
        return settings;
    }

    /**
     * Removes the processes and files that an earlier run of the program left in the run directory. Blocks. Call it
     * once, before the first generation.
     */
    public void sweep() throws IOException {
        cleanup.removeEarlierRun();
    }

    /**
     * A directory that is being made.
     *
     * @param held  a server that waits there for its files, where there can be one
     * @param port  where that listens
     * @param files not laid yet
     */
    record Directory(Optional<PostgresProcess> held, int port, StartFiles.Chosen files) {}

    /**
     * Step: a directory with the configuration and the control file of the newest state, and a server that waits for the rest, where one
     * can. To {@link #lay} the rest is a step of its own.
     */
    Directory prepare(GenerationSpec spec) throws IOException {
        FutureTask<StartFiles.Chosen> choice = beside(() -> images.choose(
                spec.image(), spec.base(), spec.generation(), spec.profile().cacheLimitBytes()));
        Path pgdata = run.pgdata(spec);
        cleanup.track(pgdata);
        FileTree.makeOpen(run.database(spec));
        // A held server is promoted by the guard as soon as it has replayed what is there, and its memory is made
        // already.
        boolean held = launcher.guarded() && !spec.prepareOnly();
        Optional<PostgresProcess> server = held && spec.profile().equals(settings.spareProfile())
                ? spares.take(spec.image(), pgdata)
                : Optional.empty();
        if (server.isEmpty()) {
            images.layOut(spec.image(), pgdata);
            configuration.write(pgdata, spec.profile());
        }
        try {
            configuration.writeAccess(spec, pgdata);
            int port = freePort();
            if (server.isPresent()) {
                server.get().logTo(logs.sink(spec));
                launcher.proceed(server.get(), spec, port);
            }
            StartFiles.Chosen files = finish(choice);
            files.begin(pgdata);
            AgentStatus.of(spec, files.end(), Optional.empty()).write(pgdata);
            if (held && server.isEmpty()) {
                server = Optional.of(launcher.launchHeld(pgdata, logs.sink(spec)));
                launcher.proceed(server.get(), spec, port);
            }
            return new Directory(server, port, files);
        } catch (IOException | RuntimeException e) {
            server.ifPresent(PostgresProcess::kill);
            throw e;
        }
    }

    /**
     * Tells the extension what is known of a generation; does not block for long.
     *
     * @return what its cache has done
     */
    ReadThroughFigures report(GenerationSpec spec, Lsn snapshot) throws IOException {
        Path pgdata = run.pgdata(spec);
        Optional<ReadThroughFigures> cache = images.cache(pgdata);
        AgentStatus.of(spec, snapshot, cache).write(pgdata);
        return cache.orElse(ReadThroughFigures.NONE);
    }

    /** Step: all files but the WAL. */
    void lay(GenerationSpec spec, StartFiles.Chosen files) throws IOException {
        files.lay(run.pgdata(spec));
    }

    /** Looks for what the last writer left to a generation that begins there. Does not block. */
    FutureTask<Estate> seekEstate(GenerationSpec spec, Recovery recovery) {
        return beside(() -> images.estate(spec.base(), recovery.parent(), recovery.end()));
    }

    /**
     * Step: WAL up to R, and what the last writer left.
     *
     * @param files completes when all is {@linkplain #lay laid}
     */
    void fetchWal(GenerationSpec spec, Recovery recovery, FutureTask<Estate> estate, Future<?> files)
            throws IOException {
        Path pgdata = run.pgdata(spec);
        // Where recovery begins on the files that are there.
        Lsn redo = PgControl.read(pgdata).redo();
        if (redo.isAfter(recovery.end())) {
            throw new IOException("the files are newer than the WAL is to be: redo=" + redo + " end=" + recovery.end());
        }
        PgWalDirectory pgWal = walDirectory(spec, recovery, redo);
        if (recovery.end().isBefore(spec.base().end())) {
            throw new IOException("WAL would end before the image does: end=" + recovery.end() + " image="
                    + spec.base().end());
        }
        Lsn from = PgWalDirectory.needed(redo);
        if (!(estate.isDone() && isLeft(spec, recovery, await(estate), from, pgWal.directory()))) {
            wal.fetch(spec, recovery, from, pgWal.directory());
        }
        pgWal.writeHead(from);
        pgWal.prepare();
        pgWal.writeHistories(spec.generation());
        user.ownTree(pgWal.directory());
        await(files);
        images.inherit(finish(estate), pgdata);
        images.foresee(pgWal, redo, pgdata);
    }

    /** Whether the last writer has left all WAL that is needed: after an orderly stop, if there is a snapshot of its end. */
    private static boolean isLeft(GenerationSpec spec, Recovery recovery, Estate estate, Lsn from, Path directory)
            throws IOException {
        try (WalSegmentFiles segments =
                new WalSegmentFiles(directory, recovery.history(), spec.base().segmentSize())) {
            return estate.give(from, recovery.end(), segments);
        }
    }

    /** For what waits for somebody else most of the time, as the step does that needs it; nothing is written by it. */
    private <T> FutureTask<T> beside(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        blocking.execute(task);
        return task;
    }

    /** Does the work here if no thread has come to it: they may all be waiting like this one. */
    private static <T> T finish(FutureTask<T> work) throws IOException {
        work.run();
        return await(work);
    }

    private static <T> T await(Future<T> work) throws IOException {
        try {
            return work.get();
        } catch (InterruptedException e) {
            throw new InterruptedIOException("interrupted while a generation's files were laid");
        } catch (ExecutionException e) {
            throw new IOException(String.valueOf(e.getCause()), e);
        }
    }

    private PgWalDirectory walDirectory(GenerationSpec spec, Recovery recovery, Lsn redo) {
        int segmentSize = spec.base().segmentSize();
        return new PgWalDirectory(
                run.pgWal(spec),
                spec.base().systemIdentifier(),
                segmentSize,
                recovery.history(),
                redo.segmentStart(segmentSize),
                recovery.end());
    }

    /** Called where there is nothing to start: the first start is as fast as the later ones. */
    public void warmUp(String image) {
        if (launcher.guarded()) {
            spares.refill(image, Duration.ZERO);
        }
    }

    /** Process id of the server that waits for the next start. */
    Optional<Long> waitingServer() {
        return spares.waiting();
    }

    private PostgresProcess launchSpare(String image, Path directory) throws IOException {
        images.layOut(image, directory);
        configuration.write(directory, settings.spareProfile());
        return launcher.launchHeld(directory, PostgresLog.sink(Map.of()));
    }

    /** Whether processors and memory of a profile are enforced here; else there are PostgreSQL's own settings only. */
    public boolean enforcesLimits() {
        return limits.isPresent();
    }

    int freePort() throws IOException {
        return FreePort.on(InetAddress.getByName(settings.listenHost()));
    }

    /**
     * Step: checks that PostgreSQL is on the new generation's TLI and that it continues the parent at exactly R: that is what
     * the history file says which it writes when it begins a TLI, and of that number there was none before.
     *
     * @return where it takes connections
     * @throws IOException if not: the server must not be used
     */
    WriterAddress verify(GenerationSpec spec, Recovery recovery, int port) throws IOException {
        walDirectory(spec, recovery, spec.base().start()).verifyHistory(spec.generation());
        return launcher.address(spec, port);
    }

    /** The generation serves. Does not block. */
    void serving(GenerationSpec spec, ServerLogs.Listener listener) {
        logs.listen(spec, listener);
        images.serving(run.pgdata(spec));
    }

    /**
     * Step, now and then while the generation serves: what it reads through comes from the newest snapshot. What does not work is tried
     * again the next time.
     */
    void advance(GenerationSpec spec, WriterAddress writer, Lsn snapshot) {
        try {
            images.advance(
                    run.pgdata(spec),
                    snapshot,
                    () -> ManagedConfiguration.runningTransactions(
                            writer.socket().orElseThrow()));
        } catch (IOException e) {
            LOG.info(
                    "the generation goes on reading an older snapshot for now: database={} generation={} reason={}",
                    spec.databaseId(),
                    spec.generation(),
                    e.toString());
        }
    }

    /** A candidate will start beside the generation. Does not block. */
    void share(GenerationSpec spec) {
        images.share(run.pgdata(spec));
    }

    /** The generation is a candidate that follows its writer. Does not block. */
    void following(GenerationSpec spec) {
        images.following(run.pgdata(spec));
    }

    /**
     * Ends the spare server and the processes that the generations' actors had no time to end. A frozen process would
     * otherwise outlive its postmaster.
     */
    @Override
    public void close() {
        spares.close();
        cleanup.endAllProcesses();
    }

    ServerLogs logs() {
        return logs;
    }

    PostgresLauncher launcher() {
        return launcher;
    }

    StandbyLauncher standbyLauncher() {
        return standbyLauncher;
    }

    AgentQueries queries() {
        return queries;
    }

    GenerationCleanup cleanup() {
        return cleanup;
    }
}
