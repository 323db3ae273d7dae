package io.spg99.pageserver;

import static io.spg99.pageserver.PageserverFixtures.redoJob;
import static io.spg99.pageserver.PageserverFixtures.snapshotFiles;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.base.file.FileTree;
import io.spg99.base.socket.SocketSecret;
import io.spg99.base.socket.UnixSocketFactory;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.generation.ComputeGeneration;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.image.ReadThroughCaches;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.spec.ComputeSettings;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.compute.spec.WalProvider;
import io.spg99.pageserver.TestTimelines.Timeline;
import io.spg99.pageserver.cache.PageCache;
import io.spg99.pageserver.integrity.DatabaseInspector;
import io.spg99.pageserver.integrity.RepairServers;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.pageserver.seal.Sealer;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.confinement.Confinement;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.safekeeper.TestSafekeepers;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
import io.spg99.snapshot.readthrough.ReadThroughSettings;
import io.spg99.snapshot.readthrough.WholeFileBudget;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testsupport.TestCa;
import io.spg99.testsupport.TestServers;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.awaitility.Awaitility;
import org.postgresql.Driver;

/** The storage chain with real computes: three Safekeepers, base images, object storage; no Database actors. */
public final class TestTimelines implements AutoCloseable {

    public static final String DATABASE = "app";
    public static final TimelineOwner OWNER = new TimelineOwner("id", "tenant", DATABASE);
    public static final String ROLE = "tnt_test";

    public final Path root;
    public final OsUser user;
    public final PostgresBinaries binaries;
    public final ObjectStore objects;

    /** Those of the bucket and of its copies; empty if they are plain. */
    final Optional<KeySource> keys;

    public final BaseImages images;
    public final PostgresBuilds builds;
    final TestCa pki;
    final TlsIdentity compute;
    public final TlsIdentity pageserver;
    final TestSafekeepers safekeepers;
    final LineageChunking chunking;
    private final List<ReadThroughCaches> caches = new ArrayList<>();
    private final List<ComputeNode> nodes = new ArrayList<>();
    private final ExecutorService blocking = Executors.newVirtualThreadPerTaskExecutor();

    public TestTimelines() throws Exception {
        this(TestServers.reachableDirectory("spg99-pages-"));
    }

    /** For a test with many starts and small databases. CI names a directory in memory. */
    public static TestTimelines inTestData() throws Exception {
        return inTestData(LineageChunking.DEFAULT);
    }

    static TestTimelines inTestData(LineageChunking chunking) throws Exception {
        return inTestData(chunking, Optional.empty());
    }

    public static TestTimelines inTestData(LineageChunking chunking, Optional<KeySource> keys) throws Exception {
        Path root = Files.createTempDirectory(Path.of(System.getProperty("spg99.test.data", "/tmp")), "spg99-pages-");
        return new TestTimelines(
                Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x")),
                TestServers.shared().binaries(),
                chunking,
                keys);
    }

    private TestTimelines(Path root) throws Exception {
        this(root, TestServers.shared().binaries(), LineageChunking.DEFAULT, Optional.empty());
    }

    /** The bundled build is the standard one, and each entry of {@code root/builds} is an added one. */
    public static TestTimelines withAddedBuilds() throws Exception {
        return new TestTimelines(
                TestServers.reachableDirectory("spg99-pages-"),
                TestServers.shared().binaries(PostgresMajor.BUNDLED),
                LineageChunking.DEFAULT,
                Optional.empty());
    }

    private TestTimelines(Path root, PostgresBinaries binaries, LineageChunking chunking, Optional<KeySource> keys)
            throws Exception {
        this.keys = keys;
        this.chunking = chunking;
        this.root = root;
        user = TestServers.shared().user();
        this.binaries = binaries;
        objects = storeIn(root.resolve("objects"));
        builds = new PostgresBuilds(
                binaries,
                () -> binaries,
                new BuildDirectories(List.of(root.resolve("builds"))),
                root.resolve("added"),
                user);
        images = new BaseImages(builds, user, objects, root.resolve("images"));
        images.ensure();
        pki = new TestCa(Files.createDirectory(root.resolve("pki")));
        compute = pki.issue(TlsIdentity.COMPUTE);
        pageserver = pki.issue("spg99-pageserver");
        safekeepers = new TestSafekeepers(
                Files.createDirectory(root.resolve("safekeepers")), pki.issue(TlsIdentity.SAFEKEEPER), chunking);
    }

    ObjectStore storeIn(Path directory) throws IOException {
        ObjectStore plain = new LocalObjectStore(directory);
        return keys.isPresent() ? new EncryptedStore(plain, keys.get()) : plain;
    }

    BaseFiles baseFiles() {
        return baseFiles(true);
    }

    private BaseFiles baseFiles(boolean thin) {
        return new BaseFiles() {
            @Override
            public void materialize(String image, TimelineBase base, Path pgdata) throws IOException {
                if (thin) {
                    images.layOutThin(image, pgdata);
                } else {
                    images.layOut(image, pgdata);
                }
                images.materialize(image, base, pgdata);
            }

            @Override
            public Path files(String image) throws IOException {
                return images.files(image);
            }

            @Override
            public Optional<PostgresBinaries> programs(String image) throws IOException {
                return images.programs(image);
            }

            @Override
            public String copyFor(String image, String build) throws IOException {
                return images.copyFor(image, build);
            }

            @Override
            public List<PostgresBinaries> addedBuilds() {
                return builds.added();
            }

            @Override
            public void layOutUpgradeTarget(String image, Path pgdata) throws IOException {
                images.layOutUpgradeTarget(image, pgdata);
            }
        };
    }

    public RedoWorker redoWorker(ObjectStore store) throws IOException {
        return redoWorker(binaries, store, PageserverSettings.defaults());
    }

    public RedoWorker redoWorker(PostgresBinaries postgres, PageserverSettings settings) throws IOException {
        return redoWorker(postgres, objects, settings);
    }

    /** Returns a worker that replays in a whole copy of the base image, as releases up to 0.6.0 did. */
    public RedoWorker redoWorkerWithWholeImage(ObjectStore store) throws IOException {
        return redoWorker(binaries, store, PageserverSettings.defaults(), baseFiles(false));
    }

    private RedoWorker redoWorker(PostgresBinaries postgres, ObjectStore store, PageserverSettings settings)
            throws IOException {
        return redoWorker(postgres, store, settings, baseFiles());
    }

    private RedoWorker redoWorker(
            PostgresBinaries postgres, ObjectStore store, PageserverSettings settings, BaseFiles files)
            throws IOException {
        ReadThroughLibrary library = ReadThroughLibrary.install(root.resolve("native"));
        Path directory = root.resolve("redo");
        Files.createDirectories(directory);
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        return RedoWorker.open(
                postgres,
                user,
                files,
                store,
                pageserver,
                library,
                directory,
                settings,
                Clock.systemUTC(),
                PageserverFixtures.walUploader(store, pageserver));
    }

    public Sealer sealer(PostgresBinaries postgres, ObjectStore store) throws IOException {
        return sealer(postgres, store, PageserverSettings.defaults());
    }

    public Sealer sealer(PostgresBinaries postgres, ObjectStore store, PageserverSettings settings) throws IOException {
        return Sealer.open(
                postgres,
                user,
                baseFiles(),
                store,
                ReadThroughLibrary.install(root.resolve("native")),
                root.resolve("seals"),
                settings,
                Clock.systemUTC());
    }

    public Sealed branch(TimelineBase parent, Lsn at) throws IOException {
        SealRequest.Cut cut = new SealRequest.Cut(at, Optional.of(at), Optional.empty());
        return sealer(binaries, objects)
                .seal(new SealRequest(
                        newId(), images.key(), parent, cut, Lsn.ZERO, SealRequest.Contents.BRANCH, OWNER));
    }

    public DatabaseInspector inspector(WalUploader uploader, Optional<PageCache> cache, long rate) throws IOException {
        RepairServers servers = new RepairServers(
                binaries,
                user,
                baseFiles(),
                pageserver,
                ReadThroughLibrary.install(root.resolve("native")),
                root.resolve("repair"),
                PageserverSettings.defaults());
        return new DatabaseInspector(
                objects,
                cache,
                uploader,
                servers,
                root.resolve("scratch"),
                new DatabaseInspector.Pace(rate, Duration.ZERO));
    }

    public Timeline timeline() throws IOException {
        return timeline(objects, ReadThroughSettings.DEFAULT);
    }

    /** @param store as the computes see it */
    public Timeline timeline(ObjectStore store, ReadThroughSettings settings) throws IOException {
        return timeline(store, settings, newBase(), DATABASE);
    }

    /** A timeline that a seal has made. Its first writer has the number after {@code lastGeneration}. */
    public Timeline timeline(TimelineBase sealed, String database, int lastGeneration) throws IOException {
        Timeline timeline = timeline(objects, ReadThroughSettings.DEFAULT, sealed, database);
        timeline.generation = lastGeneration;
        return timeline;
    }

    /** A timeline whose computes give up a read of a missing object at once. */
    Timeline impatientTimeline(TimelineBase base) throws IOException {
        return timeline(new MissingIsDamaged(objects), ReadThroughSettings.DEFAULT, base, DATABASE);
    }

    /** A compute repeats the read of a missing object for half a minute, but gives up a damaged one at once. */
    private static final class MissingIsDamaged extends ForwardingObjectStore {

        MissingIsDamaged(ObjectStore next) {
            super(next);
        }

        @Override
        public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
            try {
                return super.read(ranges);
            } catch (FileNotFoundException e) {
                CorruptSnapshotException damaged =
                        new CorruptSnapshotException(ranges.getFirst().key(), e.toString());
                damaged.initCause(e);
                throw damaged;
            }
        }
    }

    public static TimelineId newId() {
        return new TimelineId(UUID.randomUUID().toString().replace("-", ""));
    }

    public TimelineBase newBase() throws IOException {
        return images.newBase(newId());
    }

    private Timeline timeline(ObjectStore store, ReadThroughSettings settings, TimelineBase base, String database)
            throws IOException {
        MeterRegistry meters = new SimpleMeterRegistry();
        return new Timeline(base, database, store, openCaches(settings, meters), meters);
    }

    public ReadThroughCaches openCaches(ReadThroughSettings settings, MeterRegistry meters) throws IOException {
        ReadThroughCaches opened = ReadThroughCaches.open(
                root.resolve("native"), root.resolve("run").resolve(".readthrough"), user, settings, meters);
        caches.add(opened);
        return opened;
    }

    @Override
    public void close() throws IOException {
        safekeepers.close();
        nodes.forEach(ComputeNode::close);
        caches.forEach(ReadThroughCaches::close);
        blocking.close();
        FileTree.delete(root);
    }

    public WalUploader uploader() {
        return new WalUploader(objects, pageserver, new SimpleMeterRegistry(), chunking);
    }

    private record FetchedWal(WalArchive archive, TlsIdentity identity) implements WalProvider {
        @Override
        public void fetch(GenerationSpec spec, Recovery recovery, Lsn start, Path pgWal) throws IOException {
            try (WalSegmentFiles files =
                    new WalSegmentFiles(pgWal, recovery.history(), spec.base().segmentSize())) {
                WalFetch fetch = new WalFetch(spec.base().timeline(), identity, "generation-" + spec.generation());
                archive.fetch(fetch, recovery.sources(), recovery.history(), start, recovery.end(), files);
            }
        }

        @Override
        public WalHistory lineageFrom(GenerationSpec spec, Recovery recovery, Lsn start) throws IOException {
            return archive.lineage(recovery.history(), start, recovery.end());
        }

        @Override
        public Following follow(GenerationSpec spec, Recovery recovery, Path pgWal) {
            return spec.standby() ? new StreamedWal(spec, recovery, pgWal, identity) : new StalledWal(recovery.end());
        }
    }

    /** A stream that brings nothing, so a replica gets WAL only when it follows a later generation. */
    private record StalledWal(Lsn received) implements WalProvider.Following {
        @Override
        public Optional<String> failure() {
            return Optional.empty();
        }

        @Override
        public Lsn stop() {
            return received;
        }
    }

    /** One timeline and its writers, one after the other. */
    public final class Timeline {
        public final TimelineBase base;
        public final String database;
        final ComputeNode node;
        public final MeterRegistry meters;
        private final ReadThroughCaches cache;
        private ServerProfile profile = ServerProfile.L1;
        public String image = images.key();
        boolean logical;

        /** With another one, the node takes the next generations for those of another database. */
        String idPrefix = "db-";

        final TestProbe<QuorumEvent> events = safekeepers.kit().createTestProbe(QuorumEvent.class);
        final ActorRef<QuorumCommand> quorum;
        private int generation = TimelineBase.CREATION;
        private int configured;
        private Optional<QuorumReply.Prepared> current = Optional.empty();
        private ActorRef<GenerationCommand> actor =
                safekeepers.kit().<GenerationCommand>createTestProbe().getRef();
        private TestProbe<GenerationEvent> owner = safekeepers.kit().createTestProbe(GenerationEvent.class);
        private WriterAddress writer = new WriterAddress("127.0.0.1", 1, null, false);

        private Timeline(
                TimelineBase base, String database, ObjectStore store, ReadThroughCaches cache, MeterRegistry meters)
                throws IOException {
            this.base = base;
            this.database = database;
            this.quorum = safekeepers.quorum(base);
            this.meters = meters;
            this.cache = cache;
            node = new ComputeNode(
                    binaries,
                    user,
                    snapshotFiles(images, store, user, cache),
                    root.resolve("run"),
                    compute,
                    new FetchedWal(new WalArchive(store, base.timeline(), base.segmentSize()), pageserver),
                    blocking,
                    Clock.systemUTC(),
                    ComputeSettings.at("127.0.0.1", "127.0.0.1", ServerProfile.L1),
                    Confinement.DEFAULT);
            nodes.add(node);
            safekeepers.ask(quorum, QuorumReply.Created.class, QuorumCommand.Create::new);
        }

        void fetchWholeFiles() {
            cache.fetchWholeFiles(new WholeFileBudget(2, node::use));
        }

        public int generation() {
            return generation;
        }

        /** For the generations that are started from now on. */
        public void limitCache(int megabytes) {
            profile = new ServerProfile(
                    profile.name(),
                    profile.cpus(),
                    profile.memoryMb(),
                    profile.sharedBuffersMb(),
                    profile.workMemMb(),
                    profile.maxConnections(),
                    profile.serverConnections(),
                    profile.maxWalSizeMb(),
                    profile.checkpointTimeout(),
                    megabytes,
                    profile.tempFileLimitMb());
        }

        /** The server's. */
        public Path socket() {
            return writer.socket().orElseThrow();
        }

        Path pgbenchOutput() {
            return root.resolve("pgbench-" + base.timeline());
        }

        /** A snapshot of what the running generation has written, which hears of it. */
        public Manifest publish(RedoWorker worker, Connection connection) throws SQLException {
            Workload.run(connection, "CHECKPOINT");
            Lsn end = Lsn.parse(Workload.ask(connection, "SELECT pg_current_wal_flush_lsn()"));
            Manifest made = Awaitility.await("a snapshot with the checkpoint")
                    .until(
                            () -> worker.advance(running(Lsn.max(end, quorumPosition())))
                                    .newest()
                                    .orElseThrow(),
                            snapshot -> snapshot.generation() == generation);
            published(made);
            return made;
        }

        public Lsn quorumPosition() {
            return safekeepers
                    .ask(quorum, QuorumReply.Positions.class, QuorumCommand.GetPositions::new)
                    .quorum();
        }

        /** What generations say that they read. */
        List<String> held() throws IOException {
            return objects.list("timelines/" + base.timeline() + "/held/");
        }

        public boolean reads(Manifest snapshot) throws IOException {
            List<String> held = held();
            return held.size() == 1
                    && held.getFirst().contains("%016X".formatted(snapshot.end().value()));
        }

        /** The running generation hears of a snapshot. */
        void published(Manifest snapshot) {
            actor.tell(new GenerationCommand.SnapshotPublished(snapshot.end()));
        }

        Path pgdata() {
            return root.resolve("run").resolve(idPrefix + base.timeline()).resolve(Integer.toString(generation));
        }

        /** The promises for the next generation, without starting it. */
        public QuorumReply.Prepared prepare() {
            generation++;
            return safekeepers.ask(
                    quorum,
                    QuorumReply.Prepared.class,
                    asker -> TestSafekeepers.prepare(generation, asker, events.getRef()));
        }

        /** Of what the running generation has written up to {@code end}. */
        public RedoJob running(Lsn end) {
            QuorumReply.Prepared begun = current.orElseThrow();
            return redoJob(base, image, begun.history().append(begun.generation(), begun.end()), end, begun.sources());
        }

        public RedoJob job(QuorumReply.Prepared prepared) {
            return redoJob(base, image, prepared.history(), prepared.end(), prepared.sources());
        }

        /** Starts the next generation. */
        public void start() {
            start(prepare());
        }

        public void start(QuorumReply.Prepared prepared) {
            assertEquals(Optional.empty(), tryToStart(prepared));
        }

        GenerationSpec spec(int number) {
            return spec(number, OptionalInt.empty());
        }

        /** @param follows the writer, if the generation is its standby */
        GenerationSpec spec(int number, OptionalInt follows) {
            return new GenerationSpec(
                    idPrefix + base.timeline(),
                    database,
                    ROLE,
                    image,
                    base,
                    number,
                    configured,
                    profile,
                    follows,
                    0,
                    Optional.empty(),
                    0,
                    ROLE,
                    logical,
                    WriteLimits.NONE,
                    Optional.empty(),
                    List.of(),
                    follows.isPresent(),
                    false);
        }

        /** Returns the reason if the generation does not come up. */
        Optional<Object> tryToStart(QuorumReply.Prepared prepared) {
            current = Optional.of(prepared);
            owner = safekeepers.kit().createTestProbe(GenerationEvent.class);
            actor = safekeepers
                    .kit()
                    .spawn(ComputeGeneration.create(spec(prepared.generation()), node, owner.getRef()));
            actor.tell(new GenerationCommand.Recover(
                    new Recovery(prepared.history(), prepared.end(), prepared.sources())));
            return awaitServing();
        }

        /** Promotes the standby, whose number must be that of {@code prepared}. */
        void takeOver(
                QuorumReply.Prepared prepared,
                ActorRef<GenerationCommand> standby,
                TestProbe<GenerationEvent> itsOwner) {
            current = Optional.of(prepared);
            actor = standby;
            owner = itsOwner;
            actor.tell(new GenerationCommand.TakeOver(
                    new Recovery(prepared.history(), prepared.end(), prepared.sources())));
        }

        void tell(GenerationCommand command) {
            actor.tell(command);
        }

        /** Returns the reason if the generation does not come up. */
        Optional<Object> awaitServing() {
            GenerationEvent first = nextChange(owner);
            if (!(first instanceof GenerationEvent.Accepting accepting)) {
                return Optional.of(assertInstanceOf(GenerationEvent.Ended.class, first));
            }
            writer = accepting.writer();
            QuorumReply reply = safekeepers.ask(
                    quorum,
                    QuorumReply.class,
                    asker -> new QuorumCommand.Follow(generation, writer, asker, events.getRef()));
            // The Safekeepers cannot log in to a server whose roles are damaged.
            if (!(reply instanceof QuorumReply.Following)) {
                kill();
                return Optional.of(reply);
            }
            GenerationEvent second = nextChange(owner);
            if (second instanceof GenerationEvent.Configured done) {
                configured = done.version();
                return Optional.empty();
            }
            quorum.tell(new QuorumCommand.Release(generation));
            return Optional.of(assertInstanceOf(GenerationEvent.Ended.class, second));
        }

        public void stop() {
            GenerationEvent.Ended ended = end(GenerationCommand.Stop.INSTANCE);
            if (!ended.orderly()) {
                throw new AssertionError("expected an orderly stop: actual=" + ended);
            }
        }

        public void kill() {
            end(GenerationCommand.Kill.INSTANCE);
        }

        GenerationEvent.Ended end(GenerationCommand how) {
            actor.tell(how);
            GenerationEvent next = nextChange(owner);
            GenerationEvent.Ended ended = assertInstanceOf(
                    GenerationEvent.Ended.class, next instanceof GenerationEvent.Configured ? nextChange(owner) : next);
            quorum.tell(new QuorumCommand.Release(generation));
            return ended;
        }

        /** Ends the threads of a timeline whose last generation has ended. */
        void discard() {
            safekeepers.kit().stop(quorum);
            nodes.remove(node);
            node.close();
            if (caches.remove(cache)) {
                cache.close();
            }
        }

        /** As the superuser, over the Unix socket. */
        public Connection connect() throws SQLException {
            return connect(database);
        }

        public Connection connect(String database) throws SQLException {
            return TestTimelines.connect(socket(), database);
        }
    }

    /** As the superuser. */
    public static Connection connect(Path socket, String database) throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("user", BaseImages.SUPERUSER);
        properties.setProperty("sslmode", "disable");
        properties.setProperty("password", SocketSecret.of(socket));
        properties.setProperty("socketFactory", UnixSocketFactory.class.getName());
        properties.setProperty("socketFactoryArg", socket.toString());
        Connection connection = new Driver()
                .connect(
                        "jdbc:postgresql://localhost/" + URLEncoder.encode(database, StandardCharsets.UTF_8),
                        properties);
        if (connection == null) {
            throw new SQLException("not a URL of PgJDBC's");
        }
        return connection;
    }

    /** Skips the routine reports of a generation. A slow start or stop also reports its progress. */
    private static GenerationEvent nextChange(TestProbe<GenerationEvent> owner) {
        GenerationEvent event = owner.receiveMessage();
        while (event instanceof GenerationEvent.Load
                || event instanceof GenerationEvent.Busy
                || event instanceof GenerationEvent.Followed
                || event instanceof GenerationEvent.Slots
                || event instanceof GenerationEvent.Logins
                || event instanceof GenerationEvent.Logged
                || event instanceof GenerationEvent.Executed) {
            event = owner.receiveMessage();
        }
        return event;
    }
}
