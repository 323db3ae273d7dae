package io.spg99.simulation.world;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.OtherGroups;
import io.spg99.safekeeper.TimelineProtocol;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.safekeeper.log.WalDisk;
import io.spg99.safekeeper.serve.ServedStream;
import io.spg99.safekeeper.serve.ServedTimeline;
import io.spg99.simulation.world.Coverage.Visited;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.replication.ReplicationMessage;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** A Safekeeper's machine, with its disk, which is one store, and the process that currently runs on it. */
final class SafekeeperSim {

    static final TlsIdentity IDENTITY = identity("safekeeper");
    static final TlsIdentity COMPUTE = identity("compute");

    private static final int PORT = 1;

    /** The largest size of a chunk. It is small, so that a reader is served in several steps. */
    private static final int CHUNK = 12_000;

    private final SafekeeperId id;

    /** The one timeline that it stores. The Safekeeper is in the group of that timeline. */
    private final TimelineId timelineId;

    /** The store that has each seat, as this disk records it. */
    private final Map<SafekeeperId, SafekeeperId> stores = new TreeMap<>();

    /** Whether the store is new and the others do not know it yet, so that nobody finds it. */
    private boolean waits;

    private boolean replaced;
    private final WalSimulation world;
    private final SimScheduler scheduler;
    private final Coverage coverage;
    private final Logger logger;
    private final SimDisk disk;

    private @Nullable SimProcess instance;
    private @Nullable TimelineProtocol protocol;
    private @Nullable SimRef<SafekeeperCommand> ref;
    private Map<TimelineId, ServedTimeline> served = new HashMap<>();

    /** The running streams, sorted by number, so that the order in which they are woken is deterministic. */
    private final Map<Integer, Sending> sending = new TreeMap<>();

    private int streams;

    /** The highest promise that was ever answered, unless the disk was lost since. */
    private int answeredPromise;

    private TimelineLog.@Nullable View verified;
    private boolean establishing;
    private boolean diedCutting;

    /** Whether this store has replaced another one. */
    private final boolean successor;

    private final PlannedDeath death = new PlannedDeath();

    private boolean opening;

    private static TlsIdentity identity(String name) {
        return new TlsIdentity(Path.of(name), Path.of(name), Path.of(name), Path.of(name));
    }

    /** @param successor whether another store had its seat before */
    SafekeeperSim(SafekeeperId id, boolean successor, WalSimulation world) {
        this(id, world.base().timeline(), successor, world);
    }

    /** Returns a member of the second group. No directory lists it, and the checker does not count its WAL. */
    static SafekeeperSim ofOtherGroup(SafekeeperId id, TimelineId timeline, WalSimulation world) {
        return new SafekeeperSim(id, timeline, false, world);
    }

    private SafekeeperSim(SafekeeperId id, TimelineId timelineId, boolean successor, WalSimulation world) {
        this.id = id;
        this.timelineId = timelineId;
        this.successor = successor;
        this.waits = successor;
        this.world = world;
        this.scheduler = world.scheduler();
        this.coverage = world.coverage();
        this.logger = world.logger();
        this.disk = newDisk();
    }

    private SimDisk newDisk() {
        return new SimDisk(
                scheduler, coverage, GenerationWal.SEGMENT_SIZE, this::diskStep, this::writing, this::removing);
    }

    /** Returns the store's ID. */
    SafekeeperId id() {
        return id;
    }

    SafekeeperId seat() {
        return id.seat();
    }

    String machine() {
        return isOfOtherGroup() ? "other-" + id : id.value();
    }

    private boolean isOfOtherGroup() {
        return !timelineId.equals(world.base().timeline());
    }

    /** Returns where the running program gets its commands. */
    ActorRef<SafekeeperCommand> address() {
        return Objects.requireNonNull(ref, "it does not run");
    }

    /** Learns that this store has its seat, and writes that to disk before it answers. */
    void learn(SafekeeperId store) {
        SafekeeperId known = stores.get(store.seat());
        if (known == null || store.hasReplaced(known)) {
            stores.put(store.seat(), store);
        }
    }

    boolean knows(SafekeeperId store) {
        return store.equals(stores.get(store.seat()));
    }

    List<SafekeeperId> stores() {
        return List.copyOf(stores.values());
    }

    /** Makes the store discoverable, once both others know it. */
    void takeSeat() {
        waits = false;
        SimRef<SafekeeperCommand> door = ref;
        if (door != null) {
            world.registered(this, door);
        }
    }

    boolean hasSeat() {
        return !replaced;
    }

    /** Notes that another store has taken its seat, which this one does not know yet. */
    void replaced() {
        replaced = true;
    }

    SimDisk disk() {
        return disk;
    }

    @Nullable
    SimProcess instance() {
        return instance;
    }

    boolean isUp() {
        return instance != null;
    }

    /** True if that ref leads to the program that runs now. */
    boolean isAt(ActorRef<SafekeeperCommand> address) {
        return address.equals(ref);
    }

    int answeredPromise() {
        return answeredPromise;
    }

    boolean diedCutting() {
        return diedCutting;
    }

    @Override
    public String toString() {
        return machine();
    }

    // ---- the life cycle ----

    void start() {
        network().machineDown(machine(), false);
        SimProcess next = new SimProcess(machine(), machine());
        instance = next;
        served = new HashMap<>();
        sending.clear();
        SimTimers<TimelineProtocol.Message> timers = new SimTimers<>(scheduler, next, this::onMessage);
        SimRef<TimelineProtocol.Message> self = new SimRef<>(id + "-timeline", message -> {
            if (next.isAlive()) {
                scheduler.at(next, scheduler.jitter(), () -> onMessage(message));
            }
        });
        scheduler.say(() -> this + " starts");
        opening = true;
        scheduler.as(
                next,
                () -> protocol = new TimelineProtocol(
                        timelineId,
                        new TimelineProtocol.World(
                                id,
                                this::stores,
                                IDENTITY,
                                () -> new WalSource(seat(), machine(), PORT, null),
                                new Disks(),
                                served,
                                network().connector(next),
                                world.maxWal(),
                                new SimThreads(scheduler, next, this::promisedNow),
                                self,
                                timers,
                                () -> logger,
                                timelineId.group(),
                                world.cuts())));
        opening = false;
        if (!next.isAlive()) {
            return;
        }
        TimelineLog.View known = verified;
        TimelineLog.View found = view();
        if (known != null && found != null) {
            world.checker().reopened(this, known, found);
            diedCutting = false;
        }
        network().listen(machine(), PORT, new SimNetwork.Endpoint(next, new WalService()));
        SimRef<SafekeeperCommand> door =
                new SimRef<>(machine(), command -> network().send(next, () -> onCommand(command)));
        ref = door;
        if (!waits && !isOfOtherGroup()) {
            world.registered(this, door);
        }
    }

    /** Does what the actor {@code Safekeeper} does before it passes a command to the timeline. */
    private void onCommand(SafekeeperCommand command) {
        scheduler.say(() -> "<- " + command);
        if (OtherGroups.refuse(command, timelineId.group(), id)) {
            coverage.count(Visited.COMMANDS_REFUSED_BY_THE_OTHER_GROUP);
            return;
        }
        if (!command.timeline().equals(timelineId)) {
            throw new Violation("groups", this + " takes a command for a timeline of another group");
        }
        establishing = command instanceof SafekeeperCommand.Establish;
        onMessage(new TimelineProtocol.Told(command));
        establishing = false;
    }

    private int promisedNow() {
        TimelineLog.View view = view();
        return view == null ? 0 : view.promised();
    }

    private void onMessage(TimelineProtocol.Message message) {
        TimelineProtocol running = protocol;
        if (running != null) {
            running.onMessage(message);
        }
    }

    /** Kills the process at once, and with {@code powerCut} the whole machine. */
    void kill(boolean powerCut) {
        SimProcess running = instance;
        if (running == null) {
            return;
        }
        if (opening) {
            coverage.count(Visited.CRASHES_IN_RECOVERY);
        }
        coverage.count(powerCut ? Visited.SAFEKEEPER_MACHINES_CRASHED : Visited.SAFEKEEPER_PROCESSES_KILLED);
        scheduler.say(() -> id + (powerCut ? " loses power" : " is killed"));
        diedCutting |= establishing;
        establishing = false;
        death.cancel();
        instance = null;
        protocol = null;
        SimRef<SafekeeperCommand> door = ref;
        ref = null;
        if (door != null) {
            world.unregistered(this, door);
        }
        network().machineDown(machine(), powerCut);
        network().instanceDied(running, powerCut);
        scheduler.kill(running);
        if (powerCut) {
            disk.powerCut();
        }
    }

    /** Makes the process die soon, in the middle of an operation. */
    void dieAfter(int steps, boolean powerCut) {
        death.plan(steps, powerCut);
    }

    private void diskStep() {
        if (death.step()) {
            kill(death.cutsPower());
            world.restartLater(this);
            throw new Killed();
        }
    }

    /** Removes the machine and its disk for good. */
    void end() {
        kill(true);
    }

    /**
     * Returns true if its promises count: it has a log, and that was neither begun again after a loss nor created
     * again.
     */
    boolean isVoter() {
        if (!disk.isBegun()) {
            return false;
        }
        try {
            TimelineLog log = TimelineLog.open(disk.afterPowerCut());
            boolean reborn = successor && log != null && log.view().established() == TimelineBase.CREATION;
            return log != null && !log.isRestored() && !reborn;
        } catch (IOException e) {
            return false;
        }
    }

    private void writing() {
        Fiber fiber = scheduler.fiber();
        if (fiber != null) {
            world.checker().taken(this, fiber.tag());
        }
    }

    private void removing(long number) {
        Lsn position = new Lsn(number * GenerationWal.SEGMENT_SIZE);
        coverage.count(Visited.SEGMENTS_REMOVED);
        TimelineLog.View view = view();
        if (view != null && view.history().last().begin().isBefore(position)) {
            coverage.count(Visited.SEGMENTS_OF_THE_RUNNING_GENERATION_REMOVED);
        }
        world.checker().removed(this, position, world.archive().newest().horizon());
    }

    private SimNetwork network() {
        return world.network();
    }

    private final class Disks implements TimelineProtocol.Disks {
        @Override
        public @Nullable WalDisk existing() {
            return disk.isBegun() ? disk : null;
        }

        @Override
        public WalDisk create(int segmentSize) {
            return disk;
        }

        @Override
        public void delete() {
            throw new Violation("W6", id + " removes the timeline");
        }
    }

    // ---- the state that it shows ----

    /** Returns the state of its log, or null if it does not run or has no log. */
    TimelineLog.@Nullable View view() {
        ServedTimeline timeline = served.get(timelineId);
        return instance == null || timeline == null ? null : timeline.view();
    }

    /** Returns the last view that has passed the check. */
    TimelineLog.@Nullable View verified() {
        return verified;
    }

    void verified(TimelineLog.View view) {
        if (verified != null
                && !verified.history()
                        .commonEnd(verified.flushed(), world.checker().whole(view.history()), view.flushed())
                        .equals(verified.flushed())) {
            coverage.count(Visited.DIVERGENT_TAILS_CUT);
        }
        if (verified != null && verified.flushed().isBefore(view.horizon())) {
            coverage.count(Visited.LOGS_BEGUN_AT_THE_HORIZON);
        }
        if (verified != null
                && verified.history().begin().isBefore(view.history().begin())) {
            coverage.count(
                    verified.generation() < view.history().first().generation()
                            ? Visited.RETURNS_AFTER_ALL_KEPT_TERMS
                            : Visited.LINEAGES_CUT);
        }
        verified = view;
        diedCutting = false;
    }

    /** Is called when an answer leaves the Safekeeper. */
    void leaves(SafekeeperReply reply, Owner to) {
        scheduler.say(() -> "-> " + to.instance() + " " + reply);
        switch (reply) {
            case SafekeeperReply.Promised promised -> {
                coverage.count(Visited.PROMISES);
                answeredPromise = Math.max(answeredPromise, promised.generation());
                world.checker().changed(this);
                world.checker().promised(this, to, promised);
                world.checker()
                        .followsNobodyBelow(
                                this, promised.generation(), network().connections());
            }
            case SafekeeperReply.Established established -> {
                world.checker().changed(this);
                world.checker().established(this, established.end());
            }
            case SafekeeperReply.Position position -> {
                if (position.full()) {
                    coverage.count(Visited.REPORTS_OF_FULL_SAFEKEEPERS);
                }
                world.checker().reported(this, position.generation(), position.flushed());
            }
            case SafekeeperReply.Refused refused ->
                coverage.count(refused.taken() ? Visited.NUMBERS_THAT_ANOTHER_OWNER_HAD : Visited.REFUSALS);
            case SafekeeperReply.Restored restored -> coverage.count(Visited.DISKS_RESTORED);
            case SafekeeperReply.Created created -> {}
            case SafekeeperReply.UnknownTimeline unknown -> {}
            case SafekeeperReply.Detached detached -> {}
            case SafekeeperReply.Stranded stranded -> {}
            case SafekeeperReply.Deleted deleted -> {}
            case SafekeeperReply.Failed failed -> {}
        }
    }

    // ---- the WAL server ----

    private static final class Sending {
        private final SimConnection connection;
        private final ServedStream stream;
        private final ServedTimeline timeline;
        private boolean rung;
        private boolean quiet = true;
        private Runnable bell = () -> {};

        Sending(SimConnection connection, ServedStream stream, ServedTimeline timeline) {
            this.connection = connection;
            this.stream = stream;
            this.timeline = timeline;
        }
    }

    /** Sends the available WAL to the streams that were notified. It is called after each step. */
    void afterStep() {
        SimProcess running = instance;
        if (running == null || sending.isEmpty()) {
            return;
        }
        for (Sending each : sending.values()) {
            if (each.rung) {
                each.rung = false;
                scheduler.at(running, scheduler.jitter(), () -> pump(each));
            }
        }
    }

    private void pump(Sending to) {
        if (!to.connection.isServerOpen() || !sending.containsValue(to)) {
            return;
        }
        try {
            Lsn end = to.stream.end();
            if (to.stream.isOver()) {
                end(to.connection);
                to.connection.sendEnd();
                return;
            }
            Lsn at = to.stream.position();
            if (!at.isBefore(end)) {
                return;
            }
            ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(end.minus(at), scheduler.between(1, CHUNK)));
            to.stream.read(chunk, end);
            chunk.flip();
            if (to.connection.isPeer()) {
                world.checker().right(to.stream.lineage(), at, chunk);
            } else {
                world.checker().given(this, to.stream.lineage(), at, chunk);
            }
            to.quiet = false;
            to.connection.send(new ReplicationMessage.Wal(at, chunk));
            to.rung = true;
        } catch (IOException e) {
            scheduler.say(() -> "ends a stream: " + e.getMessage());
            to.connection.closeServer();
        }
    }

    private void end(SimConnection connection) {
        sending.values().removeIf(each -> {
            boolean its = each.connection.equals(connection);
            if (its) {
                each.timeline.unlisten(each.bell);
            }
            return its;
        });
    }

    private void tick(Sending to) {
        SimProcess running = instance;
        if (running == null || !sending.containsValue(to)) {
            return;
        }
        if (to.quiet) {
            to.connection.send(new ReplicationMessage.Keepalive(to.timeline.limit(to.connection.isPeer()), false));
        }
        to.quiet = true;
        to.rung = true;
        scheduler.at(running, SimScheduler.SECOND, () -> tick(to));
    }

    private final class WalService implements SimConnection.Server {

        @Override
        public ReplicationConnection.Identity identify(SimConnection connection) throws ReplicationException {
            ServedTimeline timeline = timeline();
            return new ReplicationConnection.Identity(
                    timeline.base().systemIdentifier(),
                    timeline.view().generation(),
                    timeline.limit(connection.isPeer()));
        }

        private ServedTimeline timeline() throws ReplicationException {
            ServedTimeline timeline = served.get(timelineId);
            if (timeline == null) {
                throw new ReplicationException("timeline is not served here", "3D000");
            }
            return timeline;
        }

        @Override
        public void claim(SimConnection connection, String name) throws ReplicationException {
            throw new ReplicationException("no slots here", "0A000");
        }

        @Override
        public void shutOut(SimConnection connection, String name) throws ReplicationException {
            throw new ReplicationException("no slots here", "0A000");
        }

        @Override
        public void start(SimConnection connection, Lsn from, int generation) throws ReplicationException {
            ServedTimeline timeline = timeline();
            ServedStream stream = ServedStream.open(timeline, connection.isPeer(), from, generation);
            if (connection.isPeer()) {
                coverage.count(Visited.PEER_RECOVERIES);
            }
            Sending next = new Sending(connection, stream, timeline);
            next.bell = () -> next.rung = true;
            next.rung = true;
            sending.put(streams++, next);
            timeline.listen(next.bell);
            SimProcess running = instance;
            if (running != null) {
                scheduler.at(running, SimScheduler.SECOND, () -> tick(next));
            }
        }

        @Override
        public void status(SimConnection connection, Lsn flushed) {}

        @Override
        public void closed(SimConnection connection) {
            boolean unfinished = sending.values().stream()
                    .anyMatch(each -> each.connection.equals(connection)
                            && each.stream.position().isBefore(each.timeline.limit(true)));
            if (unfinished && connection.isPeer()) {
                coverage.count(Visited.PEER_RECOVERIES_BROKEN_OFF);
            }
            end(connection);
        }
    }
}
