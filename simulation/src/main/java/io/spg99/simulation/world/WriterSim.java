package io.spg99.simulation.world;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.simulation.world.Coverage.Visited;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.replication.ReplicationMessage;
import io.spg99.storage.replication.ReplicationTarget;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.WriterAddress;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for one generation's PostgreSQL. It gets its WAL with the production fetch, and then writes and serves
 * records. It acknowledges a commit as PostgreSQL does for {@code ANY 2 (sk1, sk2, sk3)}: when any two walsenders have
 * been told a flushed position at or beyond it.
 */
final class WriterSim implements SimConnection.Server {

    /** PostgreSQL's wal_sender_timeout. */
    private static final long SENDER_TIMEOUT = 10 * SimScheduler.SECOND;

    /** The time of tcp_keepalives_idle and three probes. */
    private static final long KEEPALIVE = 45 * SimScheduler.SECOND;

    /** A generation writes at most this much until the faults have stopped, so that a run stays short. */
    private static final int MOST_WAL = 40_000;

    private static final int MOST_MESSAGE = 9_000;

    private static final class Walsender {
        private final SimConnection connection;
        private Lsn sent;
        private Lsn flushed = Lsn.ZERO;
        private long heard;

        /** Whether this walsender has caught up once. Only then does it count for commits. */
        private boolean streaming;

        private boolean pumping;

        Walsender(SimConnection connection, Lsn sent, long heard) {
            this.connection = connection;
            this.sent = sent;
            this.heard = heard;
        }
    }

    private final WalSimulation world;
    private final SimScheduler scheduler;
    private final OwnerSim owner;
    private final QuorumReply.Prepared start;
    private final SimProcess instance;

    /** What the server has replayed as a standby, if it was one. */
    private final Optional<ReplaySim> standby;

    private final List<Walsender> walsenders = new ArrayList<>();

    /** Ends of commits that clients wait for. */
    private final Deque<Lsn> waiting = new ArrayDeque<>();

    private final Map<String, SimConnection> slots = new HashMap<>();

    /** The names that no connection may use any more. */
    private final Set<String> shutOut = new HashSet<>();

    private @Nullable GenerationWal wal;

    /** Segments before this one are gone. */
    private Lsn kept;

    private boolean stopping;

    WriterSim(WalSimulation world, OwnerSim owner, QuorumReply.Prepared start, Optional<ReplaySim> standby) {
        this.standby = standby;
        this.world = world;
        this.scheduler = world.scheduler();
        this.owner = owner;
        this.start = start;
        this.kept = world.base().start();
        this.instance =
                new SimProcess("pg-" + start.generation(), owner.instance().machine(), start.generation());
        new Fiber(scheduler, instance, 0, this::run);
    }

    int generation() {
        return start.generation();
    }

    SimProcess instance() {
        return instance;
    }

    WriterAddress address() {
        return new WriterAddress(instance.toString(), generation(), null, false);
    }

    boolean isAlive() {
        return instance.isAlive();
    }

    Lsn end() {
        GenerationWal written = wal;
        return written == null ? start.end() : written.end();
    }

    private void run() {
        ArchiveSim.Snapshot snapshot = world.archive().newest();
        if (standby.isEmpty() && snapshot.position().isAfter(start.end())) {
            scheduler.say(() -> "is superseded: a snapshot ends at " + snapshot.position());
            scheduler.at(null, 0, () -> kill());
            return;
        }
        ReplaySim replay =
                standby.orElseGet(() -> new ReplaySim(world, instance, snapshot, start.history(), start.end()));
        WalRecordWalker walker = replay.walker();
        try {
            replay.fetch(instance, start.sources(), start.end());
        } catch (IOException e) {
            scheduler.say(() -> "does not get its WAL: " + e.getMessage());
            scheduler.at(null, 0, () -> kill());
            return;
        }
        if (!walker.recordEnd().equals(start.end())) {
            throw new Violation(
                    "one history",
                    "%s would end recovery at %s instead of %s".formatted(instance, walker.recordEnd(), start.end()));
        }
        scheduler.ownFiber().pause(scheduler.between(5, 60) * SimScheduler.MILLI);
        GenerationWal written = new GenerationWal(
                scheduler.random().split(),
                world.checker().whole(start.history()).append(generation(), start.end()),
                walker.lastRecord());
        world.checker().written(written);
        wal = written;
        written.record(40);
        world.network().listen(instance.toString(), generation(), new SimNetwork.Endpoint(instance, this));
        scheduler.say(() -> "accepts connections, writes from " + start.end());
        owner.accepting(this);
        world.otherGroup().ifPresent(group -> group.follow(start, address()));
        scheduler.at(instance, scheduler.between(1, 30) * SimScheduler.MILLI, this::work);
        scheduler.at(instance, SimScheduler.SECOND, this::tick);
    }

    /** Writes some records, with or without a commit at the end. */
    private void work() {
        GenerationWal written = wal;
        if (written == null || stopping) {
            return;
        }
        if (written.end().minus(written.begin()) < (world.isCalm() ? 4L : 1L) * MOST_WAL && waiting.size() < 8) {
            int records = scheduler.random().nextInt(1, 4);
            for (int i = 0; i < records; i++) {
                written.record(
                        scheduler.chance(0.06)
                                ? scheduler.random().nextInt(1000, 20_000)
                                : scheduler.random().nextInt(8, 300));
            }
            if (scheduler.chance(0.04)) {
                written.switchSegment();
            }
            if (world.isCalm() || scheduler.chance(0.8)) {
                waiting.add(written.end());
            }
            walsenders.forEach(this::ring);
        }
        scheduler.at(instance, scheduler.between(1, world.commitInterval()), this::work);
    }

    private void ring(Walsender walsender) {
        if (!walsender.pumping) {
            walsender.pumping = true;
            scheduler.at(instance, scheduler.jitter(), () -> pump(walsender));
        }
    }

    private void pump(Walsender to) {
        to.pumping = false;
        Lsn end = end();
        if (!to.connection.isServerOpen()) {
            return;
        }
        if (to.sent.isBefore(end)) {
            Lsn next = to.sent.plus(Math.min(end.minus(to.sent), scheduler.between(1, MOST_MESSAGE)));
            GenerationWal written = wal;
            if (written != null) {
                to.connection.send(
                        new ReplicationMessage.Wal(to.sent, world.checker().read(written.lineage(), to.sent, next)));
            }
            to.sent = next;
            ring(to);
        } else {
            to.streaming = true;
            release();
        }
    }

    private void release() {
        Lsn quorum = walsenders.stream()
                .filter(each -> each.streaming && !each.flushed.equals(Lsn.ZERO))
                .map(each -> each.flushed)
                .sorted(Comparator.reverseOrder())
                .skip(SafekeeperId.QUORUM - 1)
                .findFirst()
                .orElse(Lsn.ZERO);
        while (!waiting.isEmpty() && !waiting.getFirst().isAfter(quorum)) {
            Lsn commit = waiting.removeFirst();
            scheduler.say(() -> "acknowledges " + commit);
            world.checker().acknowledged(generation(), commit);
            owner.worked();
        }
        if (quorum.isAfter(start.end()) && scheduler.chance(0.02)) {
            kept = Lsn.max(kept, quorum.segmentStart(GenerationWal.SEGMENT_SIZE));
        }
        if (stopping && walsenders.stream().allMatch(each -> each.flushed.equals(end()))) {
            scheduler.at(null, 0, this::kill);
        }
    }

    private void tick() {
        for (Walsender each : List.copyOf(walsenders)) {
            long silent = scheduler.now() - each.heard;
            if (silent > SENDER_TIMEOUT) {
                each.connection.closeServer();
            } else if (silent > SENDER_TIMEOUT / 2) {
                each.connection.send(new ReplicationMessage.Keepalive(end(), true));
            }
        }
        slots.values().forEach(this::keepAlive);
        scheduler.at(instance, SimScheduler.SECOND, this::tick);
    }

    /** Simulates the kernel's keepalive probes, for connections that do not stream yet. */
    private void keepAlive(SimConnection idle) {
        boolean streams = walsenders.stream().anyMatch(each -> each.connection.equals(idle));
        if (idle.isServerOpen() && !streams && !idle.isInUse()) {
            scheduler.at(instance, KEEPALIVE, idle::closeServer);
        }
    }

    /** Invalidates the slot that keeps the WAL which the quorum lacks, as if it had exceeded max_slot_wal_keep_size. */
    void invalidateSlot() {
        kept = Lsn.max(kept, end().segmentStart(GenerationWal.SEGMENT_SIZE));
    }

    /** Performs a fast shutdown: it sends the written WAL to all connected clients, and then ends. */
    void stop() {
        stopping = true;
        scheduler.say(() -> instance + " stops in order");
        world.coverage().count(Visited.ORDERLY_STOPS);
        GenerationWal written = wal;
        if (written != null) {
            written.record(80);
            walsenders.forEach(this::ring);
        }
        scheduler.at(null, 3 * SimScheduler.SECOND, this::kill);
    }

    /** Ends at once and leaves nothing. */
    void kill() {
        if (instance.isAlive()) {
            scheduler.say(() -> instance + " ends");
            world.network().instanceDied(instance, false);
            scheduler.kill(instance);
            owner.ended(this);
        }
    }

    /** The guard compares a Safekeeper's startup options with those of the timeline's group. */
    @Override
    public void admit(SimProcess client, ReplicationTarget target) throws ReplicationException {
        String expected = ReplicationTarget.optionsOf(world.base().timeline().group());
        if (!world.writersCheckGroups()
                || ReplicationTarget.optionsOf(target.group()).equals(expected)) {
            return;
        }
        if (world.store(client).isPresent()) {
            throw new Violation("groups", instance + " refuses " + client + ", which is in its group");
        }
        world.coverage().count(Visited.CONNECTIONS_OF_THE_OTHER_GROUP_REFUSED);
        throw new ReplicationException("this database belongs to another Safekeeper group", "28000");
    }

    @Override
    public ReplicationConnection.Identity identify(SimConnection connection) {
        return new ReplicationConnection.Identity(world.base().systemIdentifier(), generation(), end());
    }

    /** Claims a temporary replication slot. Only one connection can have a slot of this name. */
    @Override
    public void claim(SimConnection connection, String name) throws ReplicationException {
        SimConnection holder = slots.get(name);
        if (shutOut.contains(name)) {
            throw new ReplicationException("replication slot \"" + name + "\" already exists", "42710");
        }
        if (holder != null && holder.isServerOpen()) {
            world.coverage().count(Visited.CONNECTIONS_WHILE_THE_FORMER_WAS_HALF_OPEN);
            throw new ReplicationException("replication slot \"" + name + "\" already exists", "42710");
        }
        slots.put(name, connection);
    }

    @Override
    public void shutOut(SimConnection connection, String name) throws ReplicationException {
        SimConnection holder = slots.get(name);
        if (holder != null && holder.isServerOpen()) {
            throw new ReplicationException("replication slot \"" + name + "\" is active", "55006");
        }
        world.coverage().count(Visited.FORMER_STORES_SHUT_OUT);
        shutOut.add(name);
    }

    @Override
    public void start(SimConnection connection, Lsn from, int requested) throws ReplicationException {
        if (requested != generation() || from.isAfter(end())) {
            throw new ReplicationException("cannot stream from " + from + " of generation=" + requested, "55000");
        }
        if (from.isBefore(kept)) {
            world.coverage().count(Visited.FILLED_FROM_PEER_INSTEAD_OF_WRITER);
            throw new ReplicationException("requested WAL segment has already been removed", "58P01");
        }
        Walsender next = new Walsender(connection, from, scheduler.now());
        walsenders.add(next);
        ring(next);
    }

    @Override
    public void status(SimConnection connection, Lsn flushed) {
        walsenders.stream().filter(each -> each.connection.equals(connection)).forEach(each -> {
            each.flushed = flushed;
            each.heard = scheduler.now();
        });
        release();
    }

    @Override
    public void closed(SimConnection connection) {
        walsenders.removeIf(each -> each.connection.equals(connection));
    }
}
