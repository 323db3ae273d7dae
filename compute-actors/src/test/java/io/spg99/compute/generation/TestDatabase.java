package io.spg99.compute.generation;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.image.BaseImages;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.spec.ComputeSettings;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.compute.spec.WalProvider;
import io.spg99.compute.testing.TestClients;
import io.spg99.compute.testing.TestPlatform;
import io.spg99.compute.testing.TestSafekeeper;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.confinement.Confinement;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.Executors;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;

/** A database for tests: what the Database actor and the Safekeepers do around generations. */
public final class TestDatabase {

    public final TestPlatform platform = TestPlatform.shared();
    public PostgresBinaries binaries = platform.binaries();
    final ActorTestKit kit;
    public final String id = "db-" + UUID.randomUUID().toString().substring(0, 8);
    private final BaseImages images;
    public final String image;
    public final TimelineBase base;
    public final Path run;
    public String name;
    final String role;
    final List<TestSafekeeper> safekeepers = new ArrayList<>();
    WalHistory history;
    Lsn end;
    WalProvider wal;
    public TlsIdentity identity = platform.compute();
    public TlsIdentity safekeeperIdentity = platform.safekeeper();
    public ComputeSettings settings = GenerationFixtures.computeSettings();
    public ServerProfile profile = ServerProfile.L1;
    boolean logical;
    public Optional<Instant> wantedSince = Optional.empty();
    List<String> libraries = List.of();
    public Optional<String> locale = Optional.empty();
    /** Version of the managed configuration that the next generation is told of. */
    public int known;

    TestDatabase(ActorTestKit kit, String name, String role) throws IOException {
        this(kit, name, role, "run");
    }

    TestDatabase(ActorTestKit kit, String name, String role, String runDirectory) throws IOException {
        this(
                kit,
                name,
                role,
                runDirectory,
                TestPlatform.shared().images(),
                TestPlatform.shared().images().ensure());
    }

    /** The standard build of this database's node is the bundled one. */
    public TestDatabase(ActorTestKit kit, BaseImages images, String image) throws IOException {
        this(kit, "app", "tnt_test", "run", images, image);
        binaries = TestServers.shared().bundled();
    }

    private TestDatabase(
            ActorTestKit kit, String name, String role, String runDirectory, BaseImages images, String image)
            throws IOException {
        this.kit = kit;
        this.name = name;
        this.role = role;
        this.images = images;
        this.image = image;
        base = images.newBase(image, new TimelineId(UUID.randomUUID().toString().replace("-", "")));
        run = platform.directory(runDirectory);
        history = base.history();
        end = base.end();
        for (int i = 1; i <= 2; i++) {
            safekeepers.add(new TestSafekeeper("sk" + i, base, platform.directory("sk" + i)));
        }
        wal = (spec, recovery, start, pgWal) -> safekeepers.getFirst().copyTo(pgWal);
    }

    public TestDatabase(ActorTestKit kit) throws IOException {
        this(kit, "app", "tnt_test");
    }

    /** Returns a database on the bundled build, whichever version the other tests run on. */
    public static TestDatabase onBundledBuild(ActorTestKit kit) throws IOException {
        BaseImages images = TestPlatform.shared().bundledImages();
        return new TestDatabase(kit, images, images.ensure());
    }

    public GenerationSpec spec(int generation) {
        return new GenerationSpec(
                id,
                name,
                role,
                image,
                base,
                generation,
                known,
                profile,
                OptionalInt.empty(),
                0,
                wantedSince,
                0,
                role,
                logical,
                WriteLimits.NONE,
                locale,
                libraries,
                false,
                false);
    }

    public record Serving(WriterAddress writer, Map<String, Duration> phases) {}

    /** A generation, as its owner sees it. */
    public final class Run {
        final int generation;
        final GenerationSpec spec;
        final TestProbe<GenerationEvent> owner = kit.createTestProbe(GenerationEvent.class);
        public final ActorRef<GenerationCommand> actor;
        final ComputeNode node;

        private Run(int generation, ComputeNode node) {
            this.generation = generation;
            this.node = node;
            this.spec = spec(generation);
            this.actor = kit.spawn(ComputeGeneration.create(spec, node, owner.getRef()));
            actor.tell(new GenerationCommand.Recover(new Recovery(history, end, List.of())));
        }

        public WriterAddress accepting() {
            GenerationEvent event = next(owner);
            if (event instanceof GenerationEvent.Accepting accepting) {
                return accepting.writer();
            }
            throw new AssertionError("expected Accepting: actual=" + event);
        }

        /** Both Safekeepers follow; returns once the managed configuration holds. */
        public Serving configured() {
            WriterAddress writer = accepting();
            follow(generation, writer);
            GenerationEvent.Configured configured = assertInstanceOf(GenerationEvent.Configured.class, next(owner));
            known = configured.version();
            return new Serving(writer, configured.phases());
        }

        public GenerationEvent.Ended ended() {
            return TestDatabase.ended(owner);
        }

        /** Waits for an event, whatever was reported before. */
        <E extends GenerationEvent> E await(Class<E> wanted) {
            return wanted.cast(owner.fishForMessage(
                            HANG,
                            event -> wanted.isInstance(event)
                                    ? FishingOutcomes.complete()
                                    : FishingOutcomes.continueAndIgnore())
                    .getLast());
        }

        /** Stops in order; afterwards the database ends where the Safekeepers have it. */
        public GenerationEvent.Ended stop() throws InterruptedException {
            actor.tell(GenerationCommand.Stop.INSTANCE);
            GenerationEvent.Ended ended = ended();
            advance();
            return ended;
        }

        /** The generation has ended. The next one begins where the Safekeepers' WAL ends. */
        public void advance() throws InterruptedException {
            for (TestSafekeeper safekeeper : safekeepers) {
                safekeeper.awaitEnd();
            }
            TestDatabase.this.advance(generation, safekeepers.getFirst().flushed());
        }
    }

    /** Its end, whatever it reported before. */
    private static GenerationEvent.Ended ended(TestProbe<GenerationEvent> owner) {
        return assertInstanceOf(GenerationEvent.Ended.class, next(owner));
    }

    /** What it does next, whatever it reports of its load, logins and log. */
    static GenerationEvent next(TestProbe<GenerationEvent> owner) {
        GenerationEvent event = owner.receiveMessage();
        while (event instanceof GenerationEvent.Load
                || event instanceof GenerationEvent.Busy
                || event instanceof GenerationEvent.Logins
                || event instanceof GenerationEvent.Slots
                || event instanceof GenerationEvent.Logged
                || event instanceof GenerationEvent.Executed) {
            event = owner.receiveMessage();
        }
        return event;
    }

    public ComputeNode node() throws IOException {
        ComputeNode node = new ComputeNode(
                binaries,
                platform.user(),
                images,
                run,
                identity,
                wal,
                Executors.newVirtualThreadPerTaskExecutor(),
                Clock.systemUTC(),
                settings,
                Confinement.DEFAULT);
        kit.system().getWhenTerminated().thenRun(node::close);
        return node;
    }

    /** The pid in postmaster.pid; none while the server is still being started. */
    public static Optional<Long> postmaster(Path pgdata) throws IOException {
        Path file = pgdata.resolve("postmaster.pid");
        return Files.exists(file)
                ? Files.readAllLines(file).stream().findFirst().map(Long::valueOf)
                : Optional.empty();
    }

    public Run start(int generation) throws IOException {
        return start(generation, node());
    }

    public Run start(int generation, ComputeNode node) {
        return new Run(generation, node);
    }

    void follow(int generation, WriterAddress writer) {
        for (TestSafekeeper safekeeper : safekeepers) {
            safekeeper.follow(generation, writer, safekeeperIdentity, end);
        }
    }

    /** Generation {@code generation} is over; the next one begins at {@code newEnd}. */
    void advance(int generation, Lsn newEnd) {
        history = history.append(generation, end);
        end = newEnd;
    }

    public Connection connect(WriterAddress writer) throws SQLException {
        return TestClients.connect(writer, platform.gateway(), name, role);
    }

    Connection connectAs(WriterAddress writer, String otherRole) throws SQLException {
        return TestClients.connect(writer, platform.gateway(), name, otherRole);
    }

    public Connection connect(WriterAddress writer, String options) throws SQLException {
        return TestClients.connect(writer, platform.gateway(), name, role, options);
    }
}
