package io.spg99.gateway.backend;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.spg99.gateway.lease.Lease;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.LeaseHolder;
import io.spg99.gateway.session.SessionSettings;
import io.spg99.gateway.session.SharedValues;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of one database on one event loop of this Gateway, and the server connections that those of each role
 * share. The channels of its clients and backends belong to the same loop, so nothing here needs a lock. A
 * database with many clients has several pools; see {@link DatabasePools}.
 *
 * <p>This class keeps the set of sessions, opens and closes the pool, and passes the lease's events and the periodic
 * tick to its parts. The lease is requested when a session waits, and returned some time after the last one has left.
 * {@link ConnectionDispatcher} assigns the connections.
 */
public final class ServerPool implements LeaseHolder {

    private final PoolContext context;
    private final DatabasePools database;

    private final Set<PooledSession> sessions = new HashSet<>();
    /** Clients that were given this pool and have not disconnected, including those that have not joined yet. */
    private final AtomicInteger clients = new AtomicInteger();

    private final OtherPools otherPools;
    private final PoolTraffic traffic;
    private final PoolActivity activity;
    private final PoolLease lease;
    private final PoolConnections connections;
    private final PoolFreeze freeze;
    private final ConnectionDispatcher dispatcher;
    private final PoolAdmin admin;

    private @Nullable Future<?> tick;
    /** Closes the pool some time after its last session has left. */
    private @Nullable Future<?> linger;

    ServerPool(PoolContext context, DatabasePools database) {
        this.context = context;
        this.database = database;
        Set<PooledSession> view = Collections.unmodifiableSet(sessions);
        otherPools = new OtherPools(database, this);
        traffic = new PoolTraffic(context.databaseId(), context.pools());
        activity = new PoolActivity(context, this, view);
        lease = new PoolLease(context, this, activity);
        connections = new PoolConnections(database, () -> freeze().reportDraining());
        freeze = new PoolFreeze(context, this, connections, database.paused(), this::resumeSessions);
        dispatcher = new ConnectionDispatcher(context, database, view, otherPools, connections, lease, freeze);
        admin = new PoolAdmin(context, view, connections, lease, freeze, traffic, dispatcher);
    }

    public EventLoop loop() {
        return context.loop();
    }

    public String databaseId() {
        return context.databaseId();
    }

    public boolean readOnly() {
        return context.readOnly();
    }

    boolean hasNameOf(Map<String, String> login) {
        return context.hasNameOf(login);
    }

    public boolean servesReplica() {
        return context.replica().isPresent();
    }

    boolean isClosed() {
        return lease.isClosed();
    }

    int sessionCount() {
        return sessions.size();
    }

    public SharedSessionData sharedData() {
        return context.shared();
    }

    public PoolTraffic traffic() {
        return traffic;
    }

    /** Notes that this session's client has sent something. */
    public void markActive(SessionView session) {
        activity.markActive(session);
    }

    public PoolFreeze freeze() {
        return freeze;
    }

    public ConnectionDispatcher dispatcher() {
        return dispatcher;
    }

    PoolAdmin admin() {
        return admin;
    }

    // ---- counts for any thread; they may be out of date

    void clientComes() {
        clients.incrementAndGet();
    }

    public void clientGone() {
        clients.decrementAndGet();
    }

    int clients() {
        return clients.get();
    }

    int connections() {
        return connections.size();
    }

    int idle() {
        return connections.idleCount();
    }

    // ---- sessions

    /** A pool that has closed in the meantime opens again. If the database has another one by now, both serve. */
    public void join(PooledSession session) {
        if (lease.isClosed()) {
            lease.reopen();
            context.pools().restore(context.server(), database, this);
        }
        if (linger != null) {
            linger.cancel(false);
            linger = null;
        }
        sessions.add(session);
        startTick();
        activity.joined(session.status());
    }

    /**
     * The cached answer to a login. It is empty if the writer is unavailable, or if the role has no shared
     * connection, which leaves nothing but a new one to show that the role may still connect.
     */
    public Optional<SharedValues.Welcome> welcome(ClientRole role, SessionSettings base) {
        return !lease.isHeld() || freeze.holdsTransactions()
                ? Optional.empty()
                : context.shared().values().welcome(role.name(), base).filter(known -> mayTrustCache(role));
    }

    /** A connection that clears its name is about to be free, and can then check the login. */
    private boolean mayTrustCache(ClientRole role) {
        Collection<ServerConnection> own = connections.of(role);
        return own.stream().noneMatch(server -> server.lastUser().isClearingName())
                && (role.isOwner() || own.stream().anyMatch(server -> !server.isReserved()));
    }

    public void leave(PooledSession session) {
        dispatcher.withdraw(session);
        if (!sessions.remove(session)) {
            return;
        }
        dispatcher.listenRestore().updateIfPending();
        if (session.status().dedicated()) {
            connections.dropIf(server -> session.equals(server.owner()));
        }
        dispatcher.sessionLeft(session);
        activity.left(session.status());
        if (sessions.isEmpty()) {
            long after = context.limits().linger().toMillis();
            if (after == 0 || !lease.isHeld()) {
                close();
            } else {
                linger = loop().schedule(this::onLingered, after, TimeUnit.MILLISECONDS);
            }
        }
    }

    private void resumeSessions() {
        dispatcher.serve();
        List.copyOf(sessions).forEach(PooledSession::resume);
    }

    private void onLingered() {
        linger = null;
        if (sessions.isEmpty()) {
            close();
        }
    }

    private void close() {
        traffic.publish();
        context.pools().remove(context.server(), database, this);
        if (tick != null) {
            tick.cancel(false);
            tick = null;
        }
        freeze.clear();
        connections.dropIf(server -> true);
        lease.close();
    }

    // ---- events of the lease; they come from other threads

    /** The Gateway has joined a cluster, and what it told the previous one may be lost. */
    void clusterJoined() {
        loop().execute(this::onClusterJoined);
    }

    private void onClusterJoined() {
        if (lease.isHeld()) {
            lease.announce();
        } else {
            lease.forgetRequest();
            dispatcher.serve();
        }
    }

    @Override
    public void coming(LeaseEvent.Coming coming) {
        loop().execute(() -> onComing(coming));
    }

    private void onComing(LeaseEvent.Coming coming) {
        Lease current = lease.current();
        if (!lease.isClosed() && (current == null || current.generation() < coming.generation())) {
            dispatcher.writerComing(coming);
        }
    }

    @Override
    public void granted(Lease granted) {
        loop().execute(() -> onGranted(granted));
    }

    private void onGranted(Lease granted) {
        if (lease.isClosed()) {
            return;
        }
        boolean hadLease = lease.isHeld();
        boolean sameGeneration = lease.isHeldFor(granted.generation());
        lease.granted(granted);
        if (!sameGeneration) {
            if (hadLease) {
                freeze.clear();
            }
            context.shared().values().forgetWelcomes();
            dispatcher.writerChanged();
        }
        dispatcher.leaseGranted(granted);
    }

    @Override
    public void frozen(LeaseEvent.Frozen frozen) {
        loop().execute(() -> {
            if (lease.isHeldFor(frozen.generation())) {
                freeze.freeze(frozen);
            }
        });
    }

    @Override
    public void resumed(LeaseEvent.Resumed resumed) {
        loop().execute(() -> freeze.resume(resumed.freeze()));
    }

    @Override
    public void refused(LeaseEvent.Refused refusal) {
        SqlError error = new SqlError(refusal.sqlState(), refusal.message(), refusal.hint());
        loop().execute(() -> {
            lease.forgetRequest();
            dispatcher.leaseRefused(error);
        });
    }

    @Override
    public void revoked(int generation, LeaseEvent.Reason reason) {
        loop().execute(() -> onRevoked(generation, reason));
    }

    private void onRevoked(int generation, LeaseEvent.Reason reason) {
        if (lease.isClosed()) {
            return;
        }
        boolean leaseEnded = lease.revoke(generation);
        if (leaseEnded) {
            freeze.clear();
        }
        dispatcher.writerGone(generation, reason);
        if (reason == LeaseEvent.Reason.DELETED) {
            List.copyOf(sessions).forEach(PooledSession::databaseDeleted);
        }
        if (leaseEnded && !lease.isRequested()) {
            dispatcher.serve();
        }
    }

    // ---- time

    private void startTick() {
        if (tick == null) {
            long millis =
                    Math.clamp(context.gateway().settings().times().wakeNotice().toMillis() / 5, 20, 1_000);
            tick = loop().scheduleWithFixedDelay(
                            () -> onTick(System.nanoTime()), millis, millis, TimeUnit.MILLISECONDS);
        }
    }

    private void onTick(long nowNanos) {
        otherPools.onTick();
        dispatcher.listenRestore().updateIfPending();
        activity.updateQueued(dispatcher.queuedByLoad());
        activity.checkQuiet();
        traffic.publish();
        dispatcher.expireWaits(nowNanos);
        dispatcher.limits().onTick(nowNanos);
        endIdleTransactions(nowNanos);
        dispatcher.closeUnusedConnections(nowNanos);
        dispatcher.serve();
    }

    private void endIdleTransactions(long nowNanos) {
        Duration limit = context.gateway().settings().times().idleTransaction();
        if (limit.isZero()) {
            return;
        }
        for (ServerConnection server : connections.snapshot()) {
            PooledSession user = server.session();
            if (user != null) {
                user.endIfIdleInTransaction(nowNanos, limit);
            }
        }
    }
}
