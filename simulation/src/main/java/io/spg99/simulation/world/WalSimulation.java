package io.spg99.simulation.world;

import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.safekeeper.log.LineageCuts;
import io.spg99.simulation.world.Coverage.Visited;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.TimelineBase;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One run with one seed. It has three Safekeepers, owners that crash and compete, their writers, a reader, and all
 * kinds of faults. After a while the faults stop, and the system must then recover: a writer must commit, and all three
 * Safekeepers must catch up. Every fourth seed also has a {@linkplain OtherGroupSim second group} of Safekeepers.
 */
public final class WalSimulation {

    private static final List<String> COMPUTES = List.of("n1", "n2", "n3");
    private static final String READER = "reader";
    private static final SafekeeperGroup SECOND_GROUP = new SafekeeperGroup(2);

    /** A restored journal lacks at most this many generations. */
    private static final int MOST_FORGOTTEN = 3;

    /** After this long without faults a writer must be at work. */
    private static final long PATIENCE = 90 * SimScheduler.SECOND;

    private final Coverage coverage = new Coverage(Visited.values());
    private final SimScheduler scheduler;
    private final Logger logger;
    private final SimNetwork network;
    private final WalChecker checker;
    private final ArchiveSim archive;
    private final TimelineBase base;
    /** The stores that have the seats. */
    private final Map<SafekeeperId, SafekeeperSim> safekeepers = new TreeMap<>();

    /** Stores that were replaced, and do not know it yet. */
    private final List<SafekeeperSim> former = new ArrayList<>();

    private final List<OwnerSim> owners = new ArrayList<>();
    private final List<String> machines = new ArrayList<>(COMPUTES);

    /** What the receptionist lists, by seat; one that was replaced may be among them. */
    private final Map<SafekeeperId, Map<SafekeeperId, ActorRef<SafekeeperCommand>>> registered = new TreeMap<>();

    /** The journal of the Database actor. */
    private boolean created;

    /** The number before the timeline's first. After a restore it is higher than that of the creation. */
    private final int numberAtStart;

    private int lastGeneration;
    private @Nullable OwnerSim incumbent;

    // These fields are the parameters of this seed.
    private final long faultEvery;
    private final long faultsUntil;
    private final long commitInterval;
    private final boolean dueling;

    /**
     * Whether journals are restored from backups. Two owners may then write to two journals, so numbers are used again.
     */
    private final boolean restoring;

    /** The limit of each Safekeeper's WAL. */
    private final long maxWal;

    private final LineageCuts cuts;

    /** Whether disks are lost right after a promise, and replaced at once. */
    private final boolean forgetful;

    private final boolean hasStandbys;
    private Optional<StandbySim> lastStandby = Optional.empty();

    private final boolean hasTwoGroups;
    private final boolean writersCheckGroups;
    private Optional<OtherGroupSim> otherGroup = Optional.empty();

    private final Map<Fault, Integer> weights = new EnumMap<>(Fault.class);
    private boolean calm;

    private int ownersStarted;
    private int storesMade;
    private int refills;

    private enum Fault {
        KILL_SAFEKEEPER,
        CUT_POWER,
        DIE_IN_THE_MIDDLE,
        FAIL_SYNC,
        FILL_DISK,
        LOSE_DISK,
        REPLACE_STORE,
        BLOCK_WAY,
        ISOLATE,
        RESET,
        CRASH_OWNER,
        SECOND_OWNER,
        CRASH_WRITER,
        STOP_WRITER,
        CRASH_STANDBY,
        INVALIDATE_SLOT
    }

    /** Runs one seed to its end. @throws Violation if a rule is broken */
    public static Coverage run(long seed, Trace trace) {
        return new WalSimulation(seed, trace, true).run();
    }

    /** Like {@link #run}, with a deliberate bug: writers count the Safekeepers of any group. */
    public static Coverage runWithoutGroupCheck(long seed, Trace trace) {
        return new WalSimulation(seed, trace, false).run();
    }

    private WalSimulation(long seed, Trace trace, boolean writersCheckGroups) {
        this.writersCheckGroups = writersCheckGroups;
        this.hasTwoGroups = seed % 4 == 0;
        this.hasStandbys = Math.floorMod(seed, 5) < 2;
        this.scheduler = new SimScheduler(seed, trace);
        this.numberAtStart = seed % 3 == 0 ? 40 : TimelineBase.CREATION;
        this.lastGeneration = numberAtStart;
        this.logger = trace.logger(scheduler);
        this.network = new SimNetwork(scheduler, coverage);
        GenerationWal creation = GenerationWal.creation(scheduler.random().split());
        // The first group's Safekeepers name no group at their login, so the timeline must be in each of the two.
        this.base = GenerationWal.baseIn(seed % 8 < 4 ? SafekeeperGroup.FIRST : SECOND_GROUP, creation.base());
        this.checker = new WalChecker(scheduler, coverage, creation);
        this.archive = new ArchiveSim(base, checker, coverage);
        faultEvery = scheduler.between(100, 1500) * SimScheduler.MILLI;
        faultsUntil = scheduler.between(4, 14) * SimScheduler.SECOND;
        commitInterval = scheduler.between(20, 200) * SimScheduler.MILLI;
        dueling = scheduler.chance(0.3);
        restoring = scheduler.chance(0.4);
        // The Safekeepers get their consent at different times, as after an upgrade.
        cuts = new LineageCuts(new LineageChunking(1 + Math.floorMod(seed, 4)), urgent -> scheduler.chance(0.7));
        maxWal = scheduler.chance(0.5) ? Long.MAX_VALUE : scheduler.between(1, 4) * GenerationWal.SEGMENT_SIZE;
        forgetful = scheduler.chance(0.2);
        // Every seed has its own mixture, and lacks some kinds altogether.
        for (Fault fault : Fault.values()) {
            weights.put(fault, scheduler.chance(0.4) ? 0 : scheduler.random().nextInt(1, 10));
        }
        weights.merge(Fault.KILL_SAFEKEEPER, 1, Integer::sum);
        network.trouble(
                scheduler.chance(0.5) ? 0 : scheduler.random().nextDouble() * 0.1,
                scheduler.chance(0.5) ? 0 : scheduler.random().nextDouble() * 0.1,
                scheduler.chance(0.5) ? 0 : scheduler.random().nextDouble() * 0.2);
        SafekeeperId.ALL.forEach(id -> {
            safekeepers.put(id, new SafekeeperSim(id, false, this));
            machines.add(id.value());
        });
        machines.add(READER);
    }

    SimScheduler scheduler() {
        return scheduler;
    }

    Coverage coverage() {
        return coverage;
    }

    Logger logger() {
        return logger;
    }

    SimNetwork network() {
        return network;
    }

    WalChecker checker() {
        return checker;
    }

    ArchiveSim archive() {
        return archive;
    }

    TimelineBase base() {
        return base;
    }

    long commitInterval() {
        return commitInterval;
    }

    LineageCuts cuts() {
        return cuts;
    }

    long maxWal() {
        return maxWal;
    }

    boolean writersCheckGroups() {
        return writersCheckGroups;
    }

    /** Returns the second group, while it interferes with the timeline's own. */
    Optional<OtherGroupSim> otherGroup() {
        return otherGroup.filter(group -> !calm);
    }

    /** Returns true once the faults have stopped. */
    boolean isCalm() {
        return calm;
    }

    private Coverage run() {
        network.onStatus((connection, flushed) -> {
            int generation = connection.server().generation();
            if (generation > 0) {
                store(connection.client()).ifPresent(store -> checker.reported(store, generation, flushed));
            }
        });
        safekeepers.values().forEach(each -> SafekeeperId.ALL.forEach(each::learn));
        safekeepers.values().forEach(SafekeeperSim::start);
        if (hasTwoGroups) {
            boolean isFirst = base.timeline().group().isFirst();
            otherGroup = Optional.of(new OtherGroupSim(this, isFirst ? SECOND_GROUP : SafekeeperGroup.FIRST));
        }
        newOwner();
        new ReaderSim(this);
        scheduler.at(null, scheduler.between(200, 2000) * SimScheduler.MILLI, this::nemesis);
        try {
            runUntil(faultsUntil);
            becomeCalm();
            runUntilAtRest();
        } finally {
            scheduler.close();
        }
        return coverage;
    }

    private void runUntil(long end) {
        while (scheduler.now() < end && scheduler.step()) {
            afterStep();
        }
    }

    private void afterStep() {
        for (SafekeeperSim safekeeper : stores()) {
            scheduler.as(safekeeper.instance(), () -> checker.changed(safekeeper));
            safekeeper.afterStep();
        }
    }

    private void runUntilAtRest() {
        long end = scheduler.now() + PATIENCE;
        while (!isAtRest()) {
            if (scheduler.now() > end) {
                throw new Violation("liveness", "nothing goes wrong any more, and still there is no rest: " + state());
            }
            long until = scheduler.now() + 200 * SimScheduler.MILLI;
            runUntil(until);
        }
    }

    private boolean isAtRest() {
        OwnerSim owner = incumbent;
        WriterSim writer = owner == null ? null : owner.writer();
        return owner != null
                && writer != null
                && owner.isReady()
                && owner.hasWorked()
                && safekeepers.values().stream().allMatch(safekeeper -> isInStep(safekeeper, writer));
    }

    private static boolean isInStep(SafekeeperSim safekeeper, WriterSim writer) {
        var view = safekeeper.view();
        return view != null && view.generation() == writer.generation() && safekeeper.isVoter();
    }

    private String state() {
        StringBuilder text = new StringBuilder();
        safekeepers
                .values()
                .forEach(each ->
                        text.append(each).append('=').append(each.view()).append(' '));
        OwnerSim owner = incumbent;
        WriterSim writer = owner == null ? null : owner.writer();
        return text.append("writer=")
                .append(writer == null ? "none" : writer.instance() + " ready=" + (owner != null && owner.isReady()))
                .toString();
    }

    private void becomeCalm() {
        calm = true;
        scheduler.say(() -> "from here on nothing goes wrong");
        network.trouble(0, 0, 0);
        network.unblockAll();
        List.copyOf(former).forEach(this::tellReplaced);
        safekeepers.values().forEach(safekeeper -> {
            safekeeper.dieAfter(-1, false);
            safekeeper.disk().full(false);
            if (!safekeeper.isUp()) {
                safekeeper.start();
            }
        });
        owners.forEach(OwnerSim::forgetWork);
        ensureOwner();
    }

    // ---- Safekeepers ----

    private List<SafekeeperSim> stores() {
        List<SafekeeperSim> all = new ArrayList<>(safekeepers.values());
        all.addAll(former);
        return all;
    }

    /** Returns the Safekeeper on this instance's machine, if that is in the timeline's group. */
    Optional<SafekeeperSim> store(SimProcess instance) {
        return stores().stream()
                .filter(each -> instance.machine().equals(each.machine()))
                .findFirst();
    }

    /** Is called when a Safekeeper sends an answer to an owner. */
    void leaves(SafekeeperReply reply, Owner to) {
        SimProcess from = scheduler.current();
        SafekeeperSim safekeeper = stores().stream()
                .filter(each -> each.id().equals(reply.safekeeper()))
                .findFirst()
                .orElse(null);
        if (from != null && from.isAlive() && safekeeper != null && from.equals(safekeeper.instance())) {
            safekeeper.leaves(reply, to);
            if (safekeeper.hasSeat()
                    && reply instanceof SafekeeperReply.Promised
                    && forgetful
                    && owners.size() > 1
                    && scheduler.chance(0.1)) {
                // The promise supersedes another owner, and is then lost with the disk.
                later(300, () -> {
                    if (!calm) {
                        replace(safekeeper, false);
                    }
                });
            }
        }
    }

    /** If two stores are listed for a seat, each call may return either. */
    Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable() {
        Map<SafekeeperId, ActorRef<SafekeeperCommand>> any = new LinkedHashMap<>();
        registered.forEach((seat, listed) -> {
            List<ActorRef<SafekeeperCommand>> refs = List.copyOf(listed.values());
            if (refs.size() == 1) {
                any.put(seat, refs.getFirst());
            } else if (!refs.isEmpty()) {
                any.put(seat, refs.get(scheduler.random().nextInt(refs.size())));
            }
        });
        otherGroup().ifPresent(group -> group.misroute(any));
        return any;
    }

    void registered(SafekeeperSim safekeeper, ActorRef<SafekeeperCommand> ref) {
        scheduler.at(null, scheduler.between(1, calm ? 10 : 600) * SimScheduler.MILLI, () -> {
            if (safekeeper.isAt(ref)) {
                registered
                        .computeIfAbsent(safekeeper.seat(), any -> new TreeMap<>())
                        .put(safekeeper.id(), ref);
            }
        });
    }

    void unregistered(SafekeeperSim safekeeper, ActorRef<SafekeeperCommand> ref) {
        scheduler.at(
                null,
                scheduler.between(1, 3000) * SimScheduler.MILLI,
                () -> registered
                        .getOrDefault(safekeeper.seat(), new TreeMap<>())
                        .remove(safekeeper.id(), ref));
    }

    void restartLater(SafekeeperSim safekeeper) {
        scheduler.at(null, scheduler.between(10, 2500) * SimScheduler.MILLI, () -> {
            if (!safekeeper.isUp() && stores().contains(safekeeper)) {
                safekeeper.start();
            }
        });
    }

    // ---- owners ----

    boolean isCreated() {
        return created;
    }

    void created() {
        created = true;
    }

    /** The journal accepts the events of only one owner, unless this seed breaks that rule too. */
    boolean mayPersist(OwnerSim owner) {
        return (dueling && !calm) || owner.equals(incumbent);
    }

    /** What the journal says to a new owner: the highest number ever used, or one of those before it. */
    int journaled() {
        return restoring
                ? (int) scheduler.between(Math.max(numberAtStart, lastGeneration - MOST_FORGOTTEN), lastGeneration)
                : lastGeneration;
    }

    /** @param journaled the highest number in the caller's journal, or the highest that it has heard of */
    int nextGeneration(int journaled) {
        int next = (restoring ? journaled : Math.max(journaled, lastGeneration)) + 1;
        lastGeneration = Math.max(lastGeneration, next);
        return next;
    }

    boolean isFirst(int generation) {
        return generation == numberAtStart + 1;
    }

    boolean hasOtherOwner(OwnerSim owner) {
        return owners.stream().anyMatch(other -> other.isAlive() && !other.equals(owner));
    }

    boolean hasStandbys() {
        return hasStandbys;
    }

    void standbyStarted(StandbySim standby) {
        lastStandby = Optional.of(standby);
    }

    /** Returns the standby that the journal names. */
    Optional<StandbySim> lastStandby() {
        return lastStandby;
    }

    String anyCompute() {
        return COMPUTES.get(scheduler.random().nextInt(COMPUTES.size()));
    }

    private void newOwner() {
        OwnerSim next = new OwnerSim(this, anyCompute(), ++ownersStarted);
        owners.removeIf(owner -> !owner.isAlive());
        owners.add(next);
        incumbent = next;
    }

    private void ensureOwner() {
        OwnerSim owner = incumbent;
        if (owner == null || !owner.isAlive()) {
            newOwner();
        }
    }

    // ---- faults ----

    private void nemesis() {
        if (calm) {
            return;
        }
        int total = 0;
        for (int weight : weights.values()) {
            total += weight;
        }
        int pick = scheduler.random().nextInt(total);
        for (Map.Entry<Fault, Integer> fault : weights.entrySet()) {
            pick -= fault.getValue();
            if (pick < 0) {
                strike(fault.getKey());
                break;
            }
        }
        scheduler.at(null, scheduler.between(1, 2 * faultEvery), this::nemesis);
    }

    private void strike(Fault fault) {
        SafekeeperSim safekeeper =
                List.copyOf(safekeepers.values()).get(scheduler.random().nextInt(safekeepers.size()));
        SafekeeperSim store = stores().get(scheduler.random().nextInt(stores().size()));
        OwnerSim owner = owners.get(scheduler.random().nextInt(owners.size()));
        WriterSim writer = owner.writer();
        scheduler.say(() -> "fault: " + fault + " (" + safekeeper + ", " + owner.instance() + ")");
        switch (fault) {
            case KILL_SAFEKEEPER -> killNow(store, false);
            case CUT_POWER -> killNow(store, true);
            case DIE_IN_THE_MIDDLE -> safekeeper.dieAfter(scheduler.random().nextInt(12), scheduler.chance(0.6));
            case FAIL_SYNC -> safekeeper.disk().failNextSync();
            case FILL_DISK -> {
                coverage.count(Visited.FULL_DISKS);
                safekeeper.disk().full(true);
                later(3000, () -> safekeeper.disk().full(false));
            }
            case LOSE_DISK -> replace(safekeeper, false);
            case REPLACE_STORE -> replace(safekeeper, true);
            case BLOCK_WAY -> {
                String from = machines.get(scheduler.random().nextInt(machines.size()));
                String to = machines.get(scheduler.random().nextInt(machines.size()));
                coverage.count(Visited.PARTITIONS);
                network.block(from, to);
                later(6000, () -> network.unblock(from, to));
            }
            case ISOLATE -> {
                String alone = machines.get(scheduler.random().nextInt(machines.size()));
                coverage.count(Visited.PARTITIONS);
                machines.forEach(other -> isolate(alone, other));
                later(
                        4000,
                        () -> machines.forEach(other -> {
                            network.unblock(alone, other);
                            network.unblock(other, alone);
                        }));
            }
            case RESET -> {
                List<SimConnection> open = network.connections();
                if (!open.isEmpty()) {
                    coverage.count(Visited.CONNECTIONS_RESET);
                    open.get(scheduler.random().nextInt(open.size())).reset();
                }
            }
            case CRASH_OWNER -> {
                coverage.count(Visited.OWNERS_CRASHED);
                owner.crash();
                later(2500, this::ensureOwner);
            }
            case SECOND_OWNER -> newOwner();
            case CRASH_WRITER -> {
                if (writer != null) {
                    coverage.count(Visited.WRITERS_CRASHED);
                    writer.kill();
                }
            }
            case STOP_WRITER -> {
                if (writer != null && owner.isReady()) {
                    writer.stop();
                }
            }
            case CRASH_STANDBY -> lastStandby.ifPresent(StandbySim::kill);
            case INVALIDATE_SLOT -> {
                if (writer != null) {
                    writer.invalidateSlot();
                }
            }
        }
    }

    private void isolate(String alone, String other) {
        if (!alone.equals(other)) {
            network.block(alone, other);
            network.block(other, alone);
        }
    }

    private void killNow(SafekeeperSim safekeeper, boolean powerCut) {
        if (safekeeper.isUp()) {
            safekeeper.kill(powerCut);
            restartLater(safekeeper);
        }
    }

    private void later(long mostMillis, Runnable action) {
        scheduler.at(null, scheduler.between(1, mostMillis) * SimScheduler.MILLI, action);
    }

    /**
     * An empty store takes the place of this one.
     *
     * @param livesOn whether the replaced store keeps running, and restarts after its crashes, until it learns of its
     *     replacement
     */
    private void replace(SafekeeperSim safekeeper, boolean livesOn) {
        if (!othersVote(safekeeper)) {
            return;
        }
        SafekeeperId seat = safekeeper.seat();
        SafekeeperSim next = new SafekeeperSim(seat.store(++storesMade + 1, "%08x".formatted(storesMade)), true, this);
        safekeeper.replaced();
        coverage.count(Visited.DISKS_LOST);
        scheduler.say(() -> safekeeper + " is replaced by " + next + (livesOn ? ", and lives on" : ""));
        if (livesOn) {
            coverage.count(Visited.REPLACED_STORES_THAT_LIVE_ON);
            former.add(safekeeper);
            later(12_000, () -> tellReplaced(safekeeper));
        } else {
            safekeeper.end();
        }
        safekeepers.put(seat, next);
        machines.add(next.machine());
        checker.lost(safekeeper, safekeepers.values());
        if (forgetful) {
            later(100, () -> {
                if (!next.isUp()) {
                    next.start();
                }
            });
        } else {
            restartLater(next);
        }
        letIn(next);
    }

    private void tellReplaced(SafekeeperSim safekeeper) {
        if (former.remove(safekeeper)) {
            scheduler.say(() -> safekeeper + " hears that it was replaced");
            safekeeper.end();
        }
    }

    /** Has the two other Safekeepers record the new store of the seat, each at a random time at which it is up. */
    private void letIn(SafekeeperSim next) {
        scheduler.at(null, scheduler.between(1, forgetful || calm ? 20 : 800) * SimScheduler.MILLI, () -> {
            List<SafekeeperSim> others = safekeepers.values().stream()
                    .filter(other -> !other.equals(next))
                    .toList();
            others.stream()
                    .filter(other -> other.isUp() && scheduler.chance(0.7))
                    .forEach(other -> other.learn(next.id()));
            if (others.stream().allMatch(other -> other.knows(next.id()))) {
                next.learn(next.id());
                others.forEach(other -> next.learn(other.id()));
                next.takeSeat();
                refillLater(next);
            } else {
                letIn(next);
            }
        });
    }

    /** Sometimes starts a refill. A real store refills only while nobody writes, but here a writer may be active. */
    private void refillLater(SafekeeperSim next) {
        if (scheduler.chance(0.5)) {
            later(4000, () -> {
                if (!calm && next.isUp() && !next.isVoter()) {
                    int promised = safekeepers.values().stream()
                            .mapToInt(SafekeeperSim::answeredPromise)
                            .max()
                            .orElseThrow();
                    new RefillSim(this, next, ++refills, promised + 1);
                    refillLater(next);
                }
            });
        }
    }

    /** Only one disk is lost at a time, so the two other Safekeepers must be voters, and have all WAL between them. */
    private boolean othersVote(SafekeeperSim safekeeper) {
        return created && safekeepers.values().stream().allMatch(other -> other.equals(safekeeper) || other.isVoter());
    }
}
