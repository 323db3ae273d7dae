package io.spg99.safekeeper;

import static java.util.Objects.requireNonNull;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.file.FileTree;
import io.spg99.base.socket.FreePort;
import io.spg99.base.socket.PortRange;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.log.LineageCuts;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.quorum.WalQuorum;
import io.spg99.storage.quorum.WalQuorumSettings;
import io.spg99.storage.replication.PgReplicationConnection;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.replication.ReplicationTarget;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.ReceptionistSafekeepers;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.StoreReport;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ActorIdentity;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.Kill;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.awaitility.Awaitility;

/** Three Safekeepers in one ActorSystem, each with its own directory; they can be stopped and started again. */
public final class TestSafekeepers implements AutoCloseable {

    /** Timelines are closed as soon as they can be, so that every test also opens them again. */
    private final ActorTestKit kit;

    private final LineageCuts cuts;
    private volatile boolean allowsCuts = true;
    private final Path root;
    private final TlsIdentity identity;
    private final ReceptionistSafekeepers directory = new ReceptionistSafekeepers(SafekeeperGroup.FIRST);
    private final Set<SafekeeperId> failedDisks = ConcurrentHashMap.newKeySet();
    private final Map<SafekeeperId, ActorRef<SafekeeperCommand>> running = new HashMap<>();
    private final Map<SafekeeperId, Integer> ports = new HashMap<>();

    /** The last of each seat. */
    private final Map<SafekeeperId, StoreReport> reports = new ConcurrentHashMap<>();

    public TestSafekeepers(Path root, TlsIdentity identity) throws IOException {
        this(root, identity, LineageChunking.DEFAULT);
    }

    public TestSafekeepers(Path root, TlsIdentity identity, LineageChunking chunking) throws IOException {
        this.kit = ActorTestKit.create(ConfigFactory.parseMap(Map.of(
                        SafekeeperTimeline.CLOSE_AFTER, "200ms", LineageChunking.SETTING, chunking.generations()))
                .withFallback(ConfigFactory.load("application-test")));
        this.cuts = new LineageCuts(chunking, urgent -> allowsCuts);
        this.root = root;
        this.identity = identity;
        kit.spawn(directory.follow(reachable -> {}));
        kit.spawn(listen());
        // New ones have their seats once they know of each other.
        for (SafekeeperId id : SafekeeperId.ALL) {
            spawn(id);
        }
        SafekeeperId.ALL.forEach(this::awaitListed);
    }

    private Behavior<StoreReport> listen() {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(StoreReport.LISTENERS, context.getSelf()));
            return Behaviors.receiveMessage(report -> {
                reports.put(report.name().seat(), report);
                return Behaviors.same();
            });
        });
    }

    public ActorTestKit kit() {
        return kit;
    }

    public Path directory(SafekeeperId id) {
        return root.resolve(id.value());
    }

    public void start(SafekeeperId id) throws IOException {
        spawn(id);
        awaitListed(id);
    }

    /** While another one is still to be filled, an empty one would wait for what may be on the disk that it replaces. */
    void awaitAllWhole() {
        Awaitility.await("all have everything")
                .until(() -> SafekeeperId.ALL.stream()
                        .map(each -> reports.get(each.seat()))
                        .allMatch(report -> report != null && report.whole()));
    }

    /** Starts it anew without its disk. */
    void replace(SafekeeperId id) throws IOException {
        awaitAllWhole();
        stop(id);
        FileTree.delete(directory(id));
        start(id);
    }

    void spawn(SafekeeperId id) throws IOException {
        int port = ports.computeIfAbsent(id, any -> {
            try {
                return FreePort.on(InetAddress.getLoopbackAddress(), PortRange.DEFAULT);
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        });
        running.put(
                id,
                kit.spawn(Safekeeper.create(
                        new SafekeeperSettings(
                                id,
                                directory(id),
                                "127.0.0.1",
                                port,
                                "127.0.0.1",
                                identity,
                                TestSafekeepers::connect,
                                16L << 30,
                                false,
                                SafekeeperGroup.FIRST,
                                cuts),
                        () -> {},
                        () -> failedDisks.add(id))));
    }

    /** The tests' writers have PostgreSQL's own wal_sender_timeout, and a new stream must not hide one that has stalled. */
    private static ReplicationConnection connect(ReplicationTarget target) throws ReplicationException {
        return PgReplicationConnection.open(new ReplicationTarget(
                target.host(),
                target.port(),
                target.user(),
                target.applicationName(),
                target.identity(),
                target.connectTimeout(),
                target.silence().multipliedBy(4),
                target.socket(),
                target.group()));
    }

    /** Gives or withholds the cluster's consent to a cut of lineages. */
    public void allowCuts(boolean allowed) {
        allowsCuts = allowed;
    }

    /** The Safekeepers that have ever reported a failure of their disk. */
    Set<SafekeeperId> failedDisks() {
        return Set.copyOf(failedDisks);
    }

    private void awaitListed(SafekeeperId id) {
        Awaitility.await(id + " is listed").until(() -> directory.reachable().containsKey(id));
    }

    public void stop(SafekeeperId id) {
        kit.stop(running.remove(id));
        Awaitility.await(id + " is no longer listed")
                .until(() -> !directory.reachable().containsKey(id));
    }

    public ActorRef<QuorumCommand> quorum(TimelineBase base) {
        return kit.spawn(WalQuorum.create(base, directory, WalQuorumSettings.DEFAULT, lags -> {}));
    }

    /** Asks the quorum and waits for that kind of answer. */
    public <T extends QuorumReply> T ask(
            ActorRef<QuorumCommand> quorum,
            Class<T> reply,
            java.util.function.Function<ActorRef<QuorumReply>, QuorumCommand> command) {
        TestProbe<QuorumReply> probe = kit.createTestProbe(QuorumReply.class);
        quorum.tell(command.apply(probe.getRef()));
        return probe.expectMessageClass(reply);
    }

    public SafekeeperReply.Position position(SafekeeperId id, TimelineId timeline) {
        TestProbe<SafekeeperReply> probe = kit.createTestProbe(SafekeeperReply.class);
        ref(id).tell(new SafekeeperCommand.GetPosition(timeline, probe.getRef()));
        return probe.expectMessageClass(SafekeeperReply.Position.class);
    }

    /** A promise that is far too low is refused by who has a vote. */
    boolean votes(SafekeeperId id, TimelineId timeline) {
        TestProbe<SafekeeperReply> probe = kit.createTestProbe(SafekeeperReply.class);
        ref(id).tell(new SafekeeperCommand.Promise(timeline, 1, 0, false, probe.getRef()));
        return probe.receiveMessage() instanceof SafekeeperReply.Refused;
    }

    boolean hasActor(SafekeeperId id, TimelineId timeline) {
        return actorOf(id, timeline).isPresent();
    }

    private Optional<org.apache.pekko.actor.ActorRef> actorOf(SafekeeperId id, TimelineId timeline) {
        TestProbe<Object> identities = kit.createTestProbe();
        Adapter.toClassic(kit.system())
                .actorSelection(ref(id).path().child("timeline-" + timeline + "*"))
                .tell(new Identify(1), Adapter.toClassic(identities.getRef()));
        return identities.expectMessageClass(ActorIdentity.class).getActorRef();
    }

    /** Opens the timeline, and ends its actor as an exception does. Returns false if it was closed before that. */
    boolean failActor(SafekeeperId id, TimelineId timeline) {
        position(id, timeline);
        Optional<org.apache.pekko.actor.ActorRef> found = actorOf(id, timeline);
        found.map(Adapter::toTyped).ifPresent(actor -> {
            actor.tell(Kill.getInstance());
            kit.createTestProbe().expectTerminated(actor);
        });
        return found.isPresent();
    }

    public WalSource source(SafekeeperId id) {
        return new WalSource(id, "127.0.0.1", requireNonNull(ports.get(id)), null);
    }

    public ActorRef<SafekeeperCommand> ref(SafekeeperId id) {
        return requireNonNull(running.get(id));
    }

    @Override
    public void close() {
        kit.shutdownTestKit();
    }

    public static QuorumCommand.Prepare prepare(
            int generation, ActorRef<QuorumReply> replyTo, ActorRef<QuorumEvent> owner) {
        return new QuorumCommand.Prepare(generation, replyTo, owner, generation == TimelineBase.CREATION + 1);
    }
}
