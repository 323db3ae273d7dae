package io.spg99.gateway.backend;

import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.lease.ReplicaRoutes;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Chooses a pool for each transaction of one database's read sessions, and reports their demand to the database.
 *
 * <pre>
 * the same host and role have exported a snapshot        -> the pool that has it, unless that replica lags
 * a replica is usable                                    -> its pool
 * none is, but one is starting or the routes are unknown -> the waiting pool, for a limited time
 * otherwise                                              -> a pool of read-only connections to the writer
 * </pre>
 *
 * All these pools have the same event loop and the same {@link SharedSessionData}, so a session takes its settings and
 * prepared statements along. The router is confined to that loop, unless a method says otherwise.
 */
public final class ReadRouter {

    private static final Duration REPORT_EVERY = Duration.ofSeconds(1);

    /** Sessions wait for a replica for a third of the wake timeout, which leaves time for the writer to wake. */
    private static final int WAITS_PER_WAKE = 3;

    private static final SqlError WITHDRAWN = new SqlError(
            "57P01",
            "terminating connection because its replica lags or is being replaced",
            "Connect again. This session could not move, because it has a server connection of its own.");

    private final PoolContext context;
    private final long waitLimitNanos;
    private final Consumer<ReplicaRoutes> receiver;

    /** It never gets a lease. Its sessions have the notices and the cancellation of any other wait. */
    private final ServerPool waitingPool;

    /** In the order of the routes, which have the oldest replica first. */
    private final Map<String, ReplicaPool> replicas = new LinkedHashMap<>();

    private @Nullable ServerPool writerPool;

    /** Includes the clients that have not joined yet. */
    private final AtomicInteger clients = new AtomicInteger();

    private final Set<PooledSession> sessions = new HashSet<>();

    /** The counted sessions that have logged in or begun a transaction since the last tick. */
    private final Set<PooledSession> used = new HashSet<>();

    /** Whether {@link #used} has had a member since the last tick. That session may have left. */
    private boolean anyUsed;

    /** The sessions that have exported a snapshot, the latest one last. Their transactions may have ended since. */
    private final SequencedSet<PooledSession> exporters = new LinkedHashSet<>();

    /** Since when each pinned session has waited for its own replica. */
    private final Map<PooledSession, Long> heldSinceNanos = new HashMap<>();

    /** Whether the last report asked for a replica. */
    private boolean demanded;

    /** Whether the last routes still apply. */
    private boolean routesKnown;

    private boolean starting;
    private long routesNanos;

    /** When the current wait for routes or for a starting replica began; empty if there is none. */
    private OptionalLong waitBeganNanos = OptionalLong.empty();

    private ReadRouter(PoolContext context) {
        this.context = context;
        waitLimitNanos = context.gateway().settings().times().wake().toNanos() / WAITS_PER_WAKE;
        receiver = routes -> context.loop().execute(() -> onRoutes(routes));
        waitingPool = new ReplicaPool(context, "", this::report).pool();
    }

    // ---- for any thread

    static ReadRouter start(PoolContext context) {
        ReadRouter router = new ReadRouter(context);
        router.scheduleTick();
        return router;
    }

    public ServerPool waitingPool() {
        return waitingPool;
    }

    void clientComes() {
        clients.incrementAndGet();
    }

    public void clientGone() {
        clients.decrementAndGet();
    }

    boolean hasClients() {
        return clients.get() > 0;
    }

    // ---- sessions

    /** Returns the session's first pool. */
    public ServerPool join(PooledSession session) {
        sessions.add(session);
        return poolForTransaction(session);
    }

    public void leave(PooledSession session) {
        sessions.remove(session);
        used.remove(session);
        exporters.remove(session);
        heldSinceNanos.remove(session);
    }

    public ServerPool poolForTransaction(PooledSession session) {
        if (session.status().counted()) {
            used.add(session);
            anyUsed = true;
        }
        if (!demanded) {
            // No reports are sent for idle sessions while the replicas sleep.
            report();
        }
        return choose(session);
    }

    public void snapshotExported(PooledSession session) {
        exporters.add(session);
    }

    /** Whether this pool's server is a replica that may begin no transaction. */
    public boolean isWithdrawn(ServerPool pool) {
        for (ReplicaPool replica : replicas.values()) {
            if (replica.pool() == pool) {
                return !routesKnown || !replica.isUsable();
            }
        }
        return pool.servesReplica();
    }

    private ServerPool choose(PooledSession session) {
        ServerPool exporting = poolWithSnapshotFor(session);
        if (exporting != null) {
            return exporting;
        }
        ServerPool replica = isDump(session) ? oldestReplica() : chooseReplica(session.pool());
        if (replica != null) {
            return replica;
        }
        // No replica starts for a health check.
        if ((!routesKnown || (starting && session.status().counted())) && mayWait()) {
            return waitingPool;
        }
        if (writerPool == null || writerPool.isClosed()) {
            writerPool = context.pools().addReadOnly(context);
        }
        return writerPool;
    }

    /**
     * A snapshot exists only on the server that has exported it. A transaction names the snapshot after it has begun,
     * which is too late to choose a server. So every transaction that may be a worker of the exporter goes there.
     */
    private @Nullable ServerPool poolWithSnapshotFor(PooledSession session) {
        if (exporters.isEmpty()) {
            return null;
        }
        exporters.removeIf(exporter -> !exporter.status().hasExportedSnapshot());
        for (PooledSession exporter : exporters.reversed()) {
            if (haveSameOrigin(exporter.status(), session.status()) && takesTransactions(exporter.pool())) {
                return exporter.pool();
            }
        }
        return null;
    }

    /** Whether both clients have the same role and connect from the same host. */
    private static boolean haveSameOrigin(SessionView one, SessionView other) {
        String host = one.host();
        return one.role().name().equals(other.role().name()) && host != null && host.equals(other.host());
    }

    private boolean takesTransactions(ServerPool pool) {
        return pool == writerPool
                || replicas.values().stream().anyMatch(replica -> replica.pool() == pool && takesTransactions(replica));
    }

    private boolean takesTransactions(ReplicaPool replica) {
        return routesKnown && replica.isUsable() && replica.isReachable();
    }

    private static boolean isDump(PooledSession session) {
        return "pg_dump".equals(session.status().parameters().get("application_name"));
    }

    /** Every Gateway makes this choice, so a dump's workers find its snapshot even behind a load balancer. */
    private @Nullable ServerPool oldestReplica() {
        return replicas.values().stream()
                .filter(this::takesTransactions)
                .findFirst()
                .map(ReplicaPool::pool)
                .orElse(null);
    }

    /** A session stays on its replica unless another one has at least two sessions fewer. */
    private @Nullable ServerPool chooseReplica(ServerPool current) {
        ServerPool least = null;
        boolean mayStay = false;
        for (ReplicaPool replica : replicas.values()) {
            if (takesTransactions(replica)) {
                mayStay |= replica.pool() == current;
                if (least == null || replica.pool().sessionCount() < least.sessionCount()) {
                    least = replica.pool();
                }
            }
        }
        return least != null && mayStay && current.sessionCount() <= least.sessionCount() + 1 ? current : least;
    }

    /** All sessions share one limit, so that a replica that never starts does not delay every transaction. */
    private boolean mayWait() {
        long now = System.nanoTime();
        waitBeganNanos = OptionalLong.of(waitBeganNanos.orElse(now));
        return now - waitBeganNanos.getAsLong() < waitLimitNanos;
    }

    /** Moves the waiting sessions to the pools that are right now, in the order in which they began to wait. */
    private void reroute() {
        List<PooledSession> waiting = sessions.stream()
                .filter(session -> session.status().waits())
                .sorted(Comparator.comparingLong(session -> session.status().waitingSinceNanos()))
                .toList();
        for (PooledSession session : waiting) {
            // Moving one session can give a server connection to another.
            if (session.status().waits()) {
                session.moveTo(choose(session));
            }
        }
    }

    // ---- the database

    private void onRoutes(ReplicaRoutes routes) {
        List<PooledSession> held =
                sessions.stream().filter(PooledSession::waitsForReplica).toList();
        routesNanos = System.nanoTime();

        routesKnown = true;
        starting = routes.starting();
        Map<String, ReplicaPool> unlisted = new HashMap<>(replicas);
        replicas.clear();
        for (ReplicaRoutes.Replica route : routes.replicas()) {
            ReplicaPool replica = Objects.requireNonNullElseGet(
                    unlisted.remove(route.id()), () -> new ReplicaPool(context, route.id(), this::reroute));
            replicas.put(route.id(), replica);
            replica.listed(route);
        }
        unlisted.values().forEach(ReplicaPool::ended);
        if (!starting || !demanded || chooseReplica(waitingPool) != null) {
            waitBeganNanos = OptionalLong.empty();
        }
        reroute();
        held.forEach(PooledSession::resume);
    }

    private void report() {
        int connections = 0;
        int active = 0;
        int waiting = replicas.values().stream()
                .mapToInt(replica -> replica.pool().dispatcher().queuedByLoad())
                .sum();
        Set<ServerPool> busy = new HashSet<>();
        for (PooledSession session : sessions) {
            SessionView status = session.status();
            if (status.counted()) {
                connections++;
                waiting += status.waits() && session.pool() == waitingPool ? 1 : 0;
                active += used.contains(session) || !status.allowsSleep() ? 1 : 0;
            }
            if (status.running() && !status.pinnedBetweenTransactions()) {
                busy.add(session.pool());
            }
        }
        active = Math.max(active, anyUsed ? 1 : 0);
        demanded = active > 0;
        List<String> busyIds = replicas.values().stream()
                .filter(replica -> busy.contains(replica.pool()))
                .map(ReplicaPool::id)
                .toList();
        context.tell(new GatewayRegistry.Demand(context.databaseId(), receiver, connections, active, waiting, busyIds));
    }

    // ---- time

    private void scheduleTick() {
        context.loop().schedule(this::onTick, REPORT_EVERY.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void onTick() {
        if (isUnused() && context.pools().removeUnusedRouter(context.databaseId())) {
            context.tell(new GatewayRegistry.EndDemand(receiver));
            return;
        }
        scheduleTick();
        long now = System.nanoTime();
        routesKnown &= now - routesNanos < ReplicaRoutes.VALIDITY.toNanos();
        // Idle sessions of a sleeping database send nothing, so that its actor can leave memory.
        if (demanded || !replicas.isEmpty()) {
            report();
        }
        used.clear();
        anyUsed = false;
        reroute();
        endSessionsHeldTooLong(now);
    }

    private boolean isUnused() {
        return !demanded
                && sessions.isEmpty()
                && (writerPool == null || writerPool.isClosed())
                && replicas.values().stream().allMatch(replica -> replica.pool().isClosed());
    }

    private void endSessionsHeldTooLong(long nowNanos) {
        for (PooledSession session : List.copyOf(sessions)) {
            if (!session.waitsForReplica() || !session.status().hasUnforwardedInput()) {
                heldSinceNanos.remove(session);
            } else if (nowNanos - heldSinceNanos.computeIfAbsent(session, first -> nowNanos) >= waitLimitNanos) {
                session.fail(WITHDRAWN);
            }
        }
    }
}
