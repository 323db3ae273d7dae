package io.spg99.compute.capacity;

import io.spg99.base.time.ClusterClock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Admits the servers of one node by its memory, and frees memory when the node is full. It is thread-safe and does not
 * block. It has no timer: it looks again at each change, and servers that wait call {@link #review}.
 */
public final class MemoryLedger implements WriterMoves {

    /** A writer that has not moved within this time is probably kept by its clients, so another one is asked. */
    private static final Duration MOVE_LIMIT = Duration.ofSeconds(30);

    /** A request for a move is valid for a few seconds. */
    private static final Duration MOVE_REPEAT = Duration.ofMillis(500);

    /** A crashed writer is replaced within this time, and so is one that a restore has ended. */
    public static final Duration KEEP_TIME = Duration.ofSeconds(15);

    /** A full node needs about this long to stop idle databases, so a server waits at least this long for room. */
    public static final Duration FREEING_TIME = Duration.ofSeconds(2);

    private static final Comparator<MemoryCharge> ORDER = Comparator.<MemoryCharge, Urgency>comparing(
                    charge -> charge.urgency)
            .thenComparing(charge -> charge.since);

    private record Move(MemoryCharge writer, Instant until) {}

    private record Kept(MemoryCharge charge, Instant until) {}

    /**
     * The bytes that must be freed for the servers that wait.
     *
     * @param takenBack the servers of the largest tenant that must stop, because idle ones and standbys are not enough
     */
    private record Lack(long ofAll, long withoutStandbys, List<MemoryCharge> takenBack) {}

    private final InstantSource clock;
    private final Set<MemoryCharge> admitted = new LinkedHashSet<>();
    private final List<MemoryCharge> waiting = new ArrayList<>();

    /** The charges of writers that have ended without a stop, by database ID. They still count as admitted. */
    private final Map<String, Kept> kept = new HashMap<>();

    private CapacitySettings settings = CapacitySettings.UNLIMITED;
    private Optional<Move> move = Optional.empty();
    private long refusals;
    private long earlySleeps;

    /** The ledger admits every server until it is given settings. */
    public MemoryLedger(InstantSource clock) {
        this.clock = clock;
    }

    public void use(CapacitySettings chosen) {
        change(() -> settings = chosen);
    }

    public synchronized CapacitySettings settings() {
        return settings;
    }

    /**
     * Returns the entry of a new server, which is admitted at once if there is room.
     *
     * @param tenant any name that all servers of a tenant share; empty for the platform's own servers
     * @param since when the server was first wanted
     */
    public MemoryCharge request(Optional<String> tenant, MemoryNeed need, Urgency urgency, Instant since) {
        return enqueue(new MemoryCharge(this, tenant, need, urgency, since));
    }

    /** Like {@link #request}, for a database's standby. */
    public MemoryCharge requestStandby(Optional<String> tenant, String databaseId, MemoryNeed need, Instant since) {
        MemoryCharge charge = new MemoryCharge(this, tenant, need, Urgency.STANDBY, since);
        charge.belongsTo(databaseId);
        return enqueue(charge);
    }

    private MemoryCharge enqueue(MemoryCharge charge) {
        change(() -> {
            waiting.add(charge);
            waiting.sort(ORDER);
        });
        return charge;
    }

    /** Like {@link #request}, for a writer. It takes over the memory that is kept for its database. */
    public synchronized MemoryCharge requestWriter(
            Optional<String> tenant, String databaseId, MemoryNeed need, Urgency urgency, Instant since) {
        if (!keepsMemoryFor(databaseId)) {
            return request(tenant, need, urgency, since);
        }
        MemoryCharge before = Objects.requireNonNull(kept.remove(databaseId)).charge();
        admitted.remove(before);
        return request(tenant, need, need.whole() <= before.need.whole() ? Urgency.ALWAYS : Urgency.LOST_WRITER, since);
    }

    public synchronized boolean keepsMemoryFor(String databaseId) {
        releaseKept(clock.instant());
        return kept.containsKey(databaseId);
    }

    synchronized void keep(String databaseId, MemoryCharge charge) {
        Kept earlier = kept.put(databaseId, new Kept(charge, clock.instant().plus(KEEP_TIME)));
        if (earlier != null) {
            admitted.remove(earlier.charge());
        }
    }

    private void releaseKept(Instant now) {
        kept.values()
                .removeIf(entry ->
                        (entry.until().isBefore(now) || ClusterClock.isAhead(entry.until(), now.plus(KEEP_TIME)))
                                && admitted.remove(entry.charge()));
    }

    public synchronized Room room() {
        Instant now = clock.instant();
        releaseKept(now);
        long used = 0;
        long idle = 0;
        for (MemoryCharge charge : admitted) {
            used += charge.bytes(settings);
            boolean canBeFreed = charge.isIdle(settings, now) || charge.canGiveWay(now) || charge.isLeaving(now);
            idle += canBeFreed ? charge.bytes(settings) : 0;
        }
        long wakes = waiting.stream()
                .filter(charge -> charge.urgency.compareTo(Urgency.GROWTH) < 0 && !isTooSmallFor(charge.need))
                .count();
        return new Room(settings.size(), used, idle, (int) wakes);
    }

    /** Says why a server is not admitted. The text is for the database's owner, so it has no figures of others. */
    public synchronized String whyNoRoom(MemoryNeed need) {
        return (isTooSmallFor(need)
                        ? "its server needs %d MiB of memory to start, which is more than a compute node has"
                        : "no compute node has the %d MiB of free memory that its server needs to start")
                .formatted(settings.atStart(need) >> 20);
    }

    /** Returns true if the server would not fit even on the empty node. */
    public synchronized boolean isTooSmallFor(MemoryNeed need) {
        return settings.isTooLarge(need, settings.size());
    }

    /** Counts a wake that was given up for lack of room. */
    public synchronized void refused() {
        refusals++;
    }

    public synchronized long refusals() {
        return refusals;
    }

    /** Returns how often the node has asked an idle server to stop. */
    public synchronized long earlySleeps() {
        return earlySleeps;
    }

    synchronized void change(Runnable update) {
        update.run();
        review();
    }

    void remove(MemoryCharge charge) {
        change(() -> {
            admitted.remove(charge);
            waiting.remove(charge);
        });
    }

    /** Admits the servers that fit. If others wait, or the servers have outgrown the limit, it frees memory. */
    public synchronized void review() {
        Instant now = clock.instant();
        releaseKept(now);
        long outgrown = expected(charge -> !charge.isLeaving(now)) - Room.limitOf(settings.size());
        Lack lack = waiting.isEmpty() ? new Lack(0, 0, List.of()) : admitWaiting(now);
        long urgent = Math.max(outgrown, lack.withoutStandbys());
        long freed = stopIdle(urgent, charge -> charge.isIdle(settings, now), now);
        freed += endStandbys(urgent - freed, now);
        for (MemoryCharge charge : lack.takenBack()) {
            freed += stop(charge, now);
        }
        stopIdle(lack.ofAll() - freed, charge -> canSleepForStandby(charge, now), now);
        if (outgrown > freed) {
            moveOne(now);
        } else {
            move = Optional.empty();
        }
    }

    /**
     * Admits in turns. A server that would not fit even without the idle databases is passed over, because it would
     * otherwise keep all smaller ones waiting. All but standbys can also get the memory of standbys. One that holds
     * little gets part of the last tenth, and then memory of the largest tenant.
     */
    private Lack admitWaiting(Instant now) {
        long used =
                admitted.stream().mapToLong(charge -> charge.bytes(settings)).sum();
        long staying = expected(charge -> !charge.isLeaving(now));
        long idle = expected(charge -> charge.isIdle(settings, now));
        long idleForStandbys = expected(charge -> canSleepForStandby(charge, now));
        long standbys = expected(charge -> charge.canGiveWay(now));
        long lacking = 0;
        long lackingWithoutStandbys = 0;
        boolean blocked = false;
        long takenBack = 0;
        TenantHoldings holdings = new TenantHoldings(admitted, settings, now);
        for (MemoryCharge next : holdings.inTurns(waiting)) {
            long most = ceiling(next, holdings) - next.bytes(settings);
            boolean isStandby = next.urgency == Urgency.STANDBY;
            long missing = staying - (isStandby ? idleForStandbys : idle + standbys) - most;
            if (missing > holdings.canTakeBackFor(next)) {
                continue;
            }
            takenBack = Math.max(takenBack, missing);
            blocked |= used > most;
            if (blocked) {
                lacking = Math.max(lacking, staying - most);
                lackingWithoutStandbys = isStandby ? lackingWithoutStandbys : lacking;
            } else {
                waiting.remove(next);
                admitted.add(next);
                used += next.bytes(settings);
                next.admission().complete(null);
            }
            staying += next.expected(settings);
            holdings.add(next);
        }
        return new Lack(lacking, lackingWithoutStandbys, holdings.toTakeBack(takenBack));
    }

    /** A standby would end together with its own writer. */
    private boolean canSleepForStandby(MemoryCharge charge, Instant now) {
        return charge.isIdle(settings, now)
                && waiting.stream()
                        .noneMatch(other -> other.urgency == Urgency.STANDBY
                                && other.database().equals(charge.database()));
    }

    private long ceiling(MemoryCharge waiter, TenantHoldings holdings) {
        return switch (waiter.urgency) {
            case ALWAYS -> Long.MAX_VALUE;
            case LOST_WRITER -> settings.size();
            case WAKE -> Room.limitOf(settings.size()) + holdings.reserveFor(waiter);
            case GROWTH, STANDBY -> Room.limitOf(settings.size());
        };
    }

    private long expected(Predicate<MemoryCharge> counts) {
        return admitted.stream()
                .filter(counts)
                .mapToLong(charge -> charge.expected(settings))
                .sum();
    }

    /** Returns the bytes that the databases have which were asked to stop. */
    private long stopIdle(long wanted, Predicate<MemoryCharge> canSleep, Instant now) {
        long freed = 0;
        while (freed < wanted) {
            Optional<MemoryCharge> longest =
                    admitted.stream().filter(canSleep).min(Comparator.comparing(MemoryCharge::idleSince));
            if (longest.isEmpty()) {
                break;
            }
            freed += stop(longest.get(), now);
        }
        return freed;
    }

    /** Returns the server's bytes. Its actor stops it only if no client is in a transaction. */
    private long stop(MemoryCharge charge, Instant now) {
        earlySleeps++;
        charge.askToSleep(now);
        return charge.expected(settings);
    }

    /** Returns the bytes that the standbys have which were asked to end. The newest is the least warm. */
    private long endStandbys(long wanted, Instant now) {
        long freed = 0;
        while (freed < wanted) {
            Optional<MemoryCharge> newest = admitted.stream()
                    .filter(charge -> charge.canGiveWay(now))
                    .max(Comparator.comparing(charge -> charge.since));
            if (newest.isEmpty()) {
                break;
            }
            freed += newest.get().expected(settings);
            newest.get().askToGiveWay(now);
        }
        return freed;
    }

    /** The writers take turns. Those whose sessions use least come first, because a running statement cannot move. */
    private void moveOne(Instant now) {
        move = move.filter(current ->
                        admitted.contains(current.writer()) && current.until().isAfter(now))
                .or(() -> admitted.stream()
                        .filter(charge -> charge.isMovable(now))
                        .min(Comparator.comparing(MemoryCharge::askedToMove).thenComparingLong(MemoryCharge::ownBytes))
                        .map(writer -> new Move(writer, now.plus(MOVE_LIMIT))));
        move.map(Move::writer)
                .filter(writer -> writer.isMovable(now) && writer.askedToMove().isBefore(now.minus(MOVE_REPEAT)))
                .ifPresent(writer -> writer.askToMove(settings, Optional.empty(), now));
    }

    @Override
    public synchronized List<MovableWriter> movable() {
        return movableForCpu()
                .flatMap(writer -> writer.describe(settings).stream())
                .toList();
    }

    @Override
    public synchronized boolean askToMove(String databaseId, String node) {
        Optional<MemoryCharge> writer = movableForCpu(databaseId);
        writer.ifPresent(found -> found.askToMove(settings, Optional.of(node), clock.instant()));
        return writer.isPresent();
    }

    @Override
    public synchronized void letStay(String databaseId) {
        movableForCpu(databaseId).ifPresent(writer -> writer.stays(clock.instant()));
    }

    private Optional<MemoryCharge> movableForCpu(String databaseId) {
        return movableForCpu()
                .filter(writer -> writer.database().equals(Optional.of(databaseId)))
                .findAny();
    }

    /** A node runs one move at a time, and one for memory comes first. */
    private Stream<MemoryCharge> movableForCpu() {
        Instant now = clock.instant();
        return admitted.stream().filter(charge -> move.isEmpty() && charge.isMovable(now) && !charge.isStaying(now));
    }
}
