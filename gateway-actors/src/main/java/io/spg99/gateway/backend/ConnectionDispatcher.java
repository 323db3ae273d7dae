package io.spg99.gateway.backend;

import io.spg99.gateway.lease.Lease;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.session.LoginReport;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assigns the server connections of one pool to its sessions, in the order of the {@link WaitQueue}, and takes
 * them back. It owns the queue of waiting sessions, and handles what happens to a connection outside a transaction.
 */
public final class ConnectionDispatcher implements ServerConnection.Listener {

    /** All parts of a pool log under one name, which operators know. */
    private static final Logger LOG = LoggerFactory.getLogger(ServerPool.class);

    /** Free connections to a revoked writer close this much later, to leave the CPU to the next writer. */
    private static final int CLOSE_REVOKED_AFTER_MILLIS = 500;

    /** The errors of a writer that is starting or stopping. The next lease says where to connect. */
    private static final Set<String> RETRIED = Set.of("57P01", "57P02", "57P03");

    private static final String TOO_MANY_CONNECTIONS = "53300";

    private static final String LOCK_TIMEOUT = "55P03";

    /** Once a login has waited this long, a session that needs a new connection no longer holds up those behind it. */
    private static final Duration PASS_AFTER = Duration.ofSeconds(1);

    /** The database's refusal if this Gateway keeps failing to connect to its writer. */
    private static final String UNREACHABLE = "57P03";

    /** A connection that finds its next client within this time saves the query that clears the last one's name. */
    private static final int CLEAR_NAMES_AFTER_MILLIS = 20;

    private final PoolContext context;
    private final Set<PooledSession> sessions;
    private final OtherPools otherPools;
    private final PoolConnections connections;
    private final PoolLease lease;
    private final PoolFreeze freeze;

    private final WaitQueue waiting;
    private final RefusedRoles refused = new RefusedRoles();
    private final ConnectionOpener opener;
    private final ConnectionLimits limits;
    private final SlowStart slowStart;
    private final ListenRestore listenRestore;

    /** {@link #serve} is running. A session that gets a connection may give it back at once, which calls it again. */
    private boolean serving;

    private boolean serveAgain;

    private boolean clearingScheduled;

    /** @param sessions a read-only view of the pool's sessions */
    ConnectionDispatcher(
            PoolContext context,
            DatabasePools database,
            Set<PooledSession> sessions,
            OtherPools otherPools,
            PoolConnections connections,
            PoolLease lease,
            PoolFreeze freeze) {
        this.context = context;
        this.sessions = sessions;
        this.otherPools = otherPools;
        this.connections = connections;
        this.lease = lease;
        this.freeze = freeze;
        waiting = new WaitQueue(context);
        opener = new ConnectionOpener(context, database, otherPools, connections, waiting, refused, this);
        limits = new ConnectionLimits(
                context.loop(), otherPools, connections, waiting, refused, this::enqueue, this::serve);
        slowStart = new SlowStart(context.loop(), this::serve);
        listenRestore = new ListenRestore(sessions, otherPools, this::serve);
    }

    public ListenRestore listenRestore() {
        return listenRestore;
    }

    ConnectionLimits limits() {
        return limits;
    }

    // ---- assigning

    /** A free connection for a session that is not in the queue; null if the session must wait. */
    public @Nullable ServerConnection take(PooledSession session) {
        boolean mustWait = !lease.isHeld()
                || freeze.holdsTransactions()
                || listenersGoFirst()
                || (waiting.sizeOf(session.status().role()) > 0
                        && !session.status().hasReservation())
                || slowStartFull();
        return mustWait ? null : connections.takeIdle(session.status());
    }

    /** The session gets its connection through {@link PooledSession#assign}, perhaps before this returns. */
    public void enqueue(PooledSession session) {
        waiting.add(session);
        serve();
    }

    public void withdraw(PooledSession session) {
        limits.forget(session);
        waiting.remove(session);
    }

    /** Assigns free connections to waiting sessions, and asks for the lease or for more connections if it must. */
    void serve() {
        serveAgain = true;
        if (serving) {
            return;
        }
        serving = true;
        try {
            while (serveAgain) {
                serveAgain = false;
                serveAllRoles();
            }
        } finally {
            serving = false;
        }
    }

    private void serveAllRoles() {
        if (lease.isClosed() || waiting.isEmpty()) {
            return;
        }
        if (!lease.isHeld()) {
            lease.request(waiting);
            return;
        }
        for (ClientRole role : waiting.roles()) {
            PooledSession first = waiting.firstOf(role);
            while (first != null && !freeze.holdsTransactions() && (tryToServe(first) || tryToPassFirst(role))) {
                first = waiting.firstOf(role);
            }
        }
    }

    /** @return whether a later session of this role has left the queue */
    private boolean tryToPassFirst(ClientRole role) {
        return connections.idleCount() > 0
                && opener.loginWaitsFor(PASS_AFTER)
                && waiting.sharing(role).stream()
                        .filter(session -> connections.hasIdleFor(session.status()))
                        .findFirst()
                        .map(this::tryToServe)
                        .orElse(false);
    }

    /** @return whether the session has left the queue */
    private boolean tryToServe(PooledSession session) {
        SessionView status = session.status();
        if (!status.listens() && (listenersGoFirst() || (slowStartFull() && !status.dedicated()))) {
            return false;
        }
        if (status.dedicated()) {
            return opener.openDedicated(session, lease.current());
        }
        ServerConnection server = connections.takeIdle(status);
        if (server == null) {
            // A reserved connection is away only while a cancel request is delivered.
            if (!status.hasReservation()) {
                opener.grow(status, lease.current());
            }
            return false;
        }
        waiting.served(session);
        session.assign(server);
        return true;
    }

    /** A listener whose role is at its CONNECTION LIMIT does not hold the other roles back. */
    private boolean listenersGoFirst() {
        return listenRestore.holdsOtherSessions() || waiting.hasListener(role -> !refused.contains(role));
    }

    private boolean slowStartFull() {
        return slowStart.isUnderWay()
                && !slowStart.mayBegin(connections.stream()
                        .filter(server -> server.session() != null)
                        .count());
    }

    // ---- taking back

    /** Takes back a connection whose session state is known. */
    public void giveBack(ServerConnection server) {
        if (server.session() != null) {
            slowStart.transactionEnded();
        }
        server.detach();
        if (server.isExpired(context.limits().lifetime()) || !lease.isHeldFor(server.generation())) {
            drop(server);
            return;
        }
        if (server.cancelling()) {
            // The cancel request must not hit the next session. The connection comes back in cancelDelivered.
            return;
        }
        ServerPool requester = otherPools.takeRequester();
        if (requester != null) {
            connections.drop(server);
            serveLater(requester);
            serve();
            return;
        }
        connections.addIdle(server);
        if (server.lastUser().hasStaleName()) {
            clearStaleNamesSoon();
        }
        freeze.reportDraining();
        serve();
    }

    /** Takes back a connection that is outside a transaction, but whose session state is unknown. */
    public void clean(ServerConnection server) {
        server.detach();
        context.gateway().metrics().resets.increment();
        server.run("DISCARD ALL", result -> {
            if (result.failed()) {
                drop(server);
            } else {
                server.forgetStatements(Set.of());
                server.state().discarded();
                giveBack(server);
            }
        });
    }

    /** Makes sure that pg_stat_activity stops showing the application_name of this session. */
    void sessionLeft(PooledSession session) {
        for (ServerConnection server : connections) {
            if (server.lastUser().sessionLeft(session.number(), server.state().settings())) {
                clearStaleNamesSoon();
            }
        }
    }

    private void clearStaleNamesSoon() {
        if (!clearingScheduled) {
            clearingScheduled = true;
            context.loop().schedule(this::clearStaleNames, CLEAR_NAMES_AFTER_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void clearStaleNames() {
        clearingScheduled = false;
        for (ServerConnection server :
                connections.takeAllIdle(free -> free.lastUser().hasStaleName())) {
            server.lastUser().clearName(server, result -> {
                if (result.failed()) {
                    drop(server);
                } else {
                    giveBack(server);
                }
            });
        }
    }

    /** A reserved connection does not time out while the pool has room. */
    void closeUnusedConnections(long nowNanos) {
        Lease held = lease.current();
        boolean room = held != null && connections.size() < held.serverConnections();
        connections.dropIdleIf(server ->
                server.idleLongerThan(context.limits().serverIdle(), nowNanos) && !(room && server.isReserved()));
    }

    /** Closes a connection with a Terminate message, and uses the room for waiting sessions. */
    public void drop(ServerConnection server) {
        connections.drop(server);
        serve();
    }

    /** Closes a connection at once, whatever is in flight on it, and uses the room for waiting sessions. */
    public void cut(ServerConnection server) {
        connections.cut(server);
        serve();
    }

    /** Closes a connection, now or when one is free, for a pool that has fewer and whose sessions wait. */
    void makeRoomFor(ServerPool other) {
        if (connections.dropLongestIdle()) {
            serveLater(other);
        } else {
            otherPools.rememberRequester(other);
        }
    }

    void closeIdleConnections() {
        connections.dropIdle();
    }

    private static void serveLater(ServerPool other) {
        other.loop().execute(other.dispatcher()::serve);
    }

    // ---- events of server connections

    @Override
    public void connected(ServerConnection server) {
        if (lease.isClosed() || !connections.contains(server)) {
            connections.drop(server);
            return;
        }
        opener.loginSucceeded();
        opener.setUnanswered(false);
        PooledSession owner = server.owner();
        if (owner == null) {
            giveBack(server);
        } else {
            limits.forget(owner);
            owner.assign(server);
        }
    }

    @Override
    public void loginRefused(ServerConnection server, SqlError error) {
        opener.setUnanswered(false);
        connections.remove(server);
        server.release();
        if (server.backend().ahead()) {
            LOG.debug("database {}: login ahead of the lease refused, {}", context.databaseId(), error.message());
            requeueOwner(server);
            serve();
        } else if (RETRIED.contains(error.sqlState())) {
            requestLeaseAgain(server, error.sqlState() + " " + error.message());
        } else if (ConnectionLimits.isReached(error)) {
            PooledSession owner = server.owner();
            if (owner == null || sessions.contains(owner)) {
                limits.onRefused(server, error);
            }
        } else if (error.sqlState().equals(TOO_MANY_CONNECTIONS) && !isForConsumer(server)) {
            opener.serverFull(error);
            requeueOwner(server);
        } else if (error.sqlState().equals(LOCK_TIMEOUT) && server.owner() == null && canServe(server.role())) {
            LOG.debug("database {}: a lock keeps the pool from growing, {}", context.databaseId(), error.message());
        } else {
            PooledSession owner = server.owner();
            if (owner == null) {
                context.shared().values().forgetWelcomes();
            }
            List<PooledSession> failed = owner != null ? List.of(owner) : waiting.sharing(server.role());
            SqlError told = explained(error);
            failed.forEach(session -> session.fail(told));
        }
        if (!waiting.isEmpty() && lease.isHeld()) {
            // Another role may wait for the room that this connection took.
            serve();
        }
    }

    /** Whether the role has a connection that its waiting sessions can get, now or after a transaction. */
    private boolean canServe(ClientRole role) {
        return connections.of(role).stream().anyMatch(server -> {
            PooledSession user = server.session();
            return server.connected() && (user == null || !user.status().pinned());
        });
    }

    /**
     * A server admits the Gateway only under the present name of its database. A session can have an earlier name,
     * because idle sessions do not prevent the rename of a sleeping database.
     */
    private SqlError explained(SqlError refusal) {
        if (!refusal.sqlState().equals("28000") || !refusal.message().startsWith("pg_hba.conf rejects")) {
            return refusal;
        }
        return new SqlError(
                "3D000",
                "terminating connection because database \"" + context.login().get("database") + "\" was renamed",
                "Connect again with its new name.");
    }

    /** Consumers have a limit of their own in the server. Reaching it must not delay the pool's other sessions. */
    private static boolean isForConsumer(ServerConnection server) {
        PooledSession owner = server.owner();
        return owner != null && owner.status().replicates();
    }

    @Override
    public void connectFailed(ServerConnection server, String reason) {
        if (!connections.remove(server)) {
            return;
        }
        server.release();
        if (server.backend().ahead()) {
            LOG.debug("database {}: connection ahead of the lease failed, {}", context.databaseId(), reason);
            requeueOwner(server);
            serve();
        } else {
            if (lease.isHeldFor(server.generation())) {
                opener.setUnanswered(true);
            }
            requestLeaseAgain(server, reason);
        }
    }

    private void requeueOwner(ServerConnection server) {
        PooledSession owner = server.owner();
        if (owner != null && sessions.contains(owner)) {
            waiting.add(owner);
        }
    }

    private void requestLeaseAgain(ServerConnection server, String reason) {
        requeueOwner(server);
        if (lease.isHeldFor(server.generation())) {
            LOG.info(
                    "database {}: cannot use the writer of generation {}, {}; retrying",
                    context.databaseId(),
                    server.generation(),
                    reason);
            lease.connectFailed(server.generation(), waiting);
        }
    }

    /** The query may have ended before the signal arrived. An empty query absorbs it before the next session can. */
    @Override
    public void cancelDelivered(ServerConnection server) {
        if (!connections.contains(server) || server.session() != null || server.cancelling()) {
            return;
        }
        if (server.runsQuery()) {
            // It is being cleaned, and the signal may arrive after that. It is closed when it comes back.
            server.markOutdated();
        } else {
            server.run("", ignored -> giveBack(server));
        }
    }

    /** Open sessions keep the defaults that they began with. Later ones need the new ones, and so new connections. */
    @Override
    public void defaultsChanged(ServerConnection server, Map<String, String> replaced) {
        ClientRole role = server.role();
        applyNewDefaults(role, replaced);
        otherPools.forEach(pool -> pool.dispatcher().applyNewDefaults(role, replaced));
    }

    /** Connections, and the sessions that have used one, find out from the reports of logins what has changed. */
    private void applyNewDefaults(ClientRole role, Map<String, String> replaced) {
        context.shared().values().forgetWelcomes();
        sessions.stream()
                .filter(session -> session.status().role().name().equals(role.name()))
                .forEach(session -> session.keepDefaults(replaced));
    }

    /** A new login of this role would differ from this one, so all connections that have it are closed. */
    public void loginOutdated(ClientRole role, LoginReport outdated) {
        retireLogin(role, outdated);
        otherPools.forEach(pool -> pool.dispatcher().retireLogin(role, outdated));
    }

    private void retireLogin(ClientRole role, LoginReport outdated) {
        context.shared().values().forgetWelcomes();
        connections.retireIf(server -> server.role().name().equals(role.name())
                && server.login().report().filter(outdated::isSameAs).isPresent());
    }

    /** The backend is about to end, or its settings have changed. In both cases a new connection is better. */
    @Override
    public void unexpectedOutput(ServerConnection server) {
        LOG.debug("database {}: a free server connection spoke, closed", context.databaseId());
        cut(server);
    }

    @Override
    public void closed(ServerConnection server) {
        if (!connections.remove(server)) {
            return;
        }
        PooledSession user = server.session();
        server.detach();
        server.release();
        if (user != null) {
            user.serverLost(server, LeaseEvent.Reason.WRITER_LOST);
        }
        freeze.reportDraining();
        serve();
    }

    // ---- changes of the writer

    void writerComing(LeaseEvent.Coming coming) {
        opener.openAhead(coming, lease.current());
    }

    /** The pool has a lease after it had none, or one for another generation. */
    void writerChanged() {
        slowStart.begin();
        listenRestore.listenAgain();
        otherPools.forEach(pool -> pool.dispatcher().listenRestore().listenAgain());
    }

    /** Closes unused connections to earlier writers, and admits those that were opened ahead of this lease. */
    void leaseGranted(Lease granted) {
        for (ServerConnection server : connections.snapshot()) {
            boolean same = server.isAt(granted);
            if (!same && server.generation() <= granted.generation() && server.session() == null) {
                requeueOwner(server);
                connections.drop(server);
            } else if (same && server.awaitsLease()) {
                PooledSession owner = server.owner();
                if (owner != null) {
                    waiting.remove(owner);
                }
                server.backend().admit();
            }
        }
        serve();
    }

    void leaseRefused(SqlError error) {
        if (error.sqlState().equals(UNREACHABLE) && opener.loginError(false).isPresent()) {
            // The database is awake, so a listener that stayed connected would miss its notifications.
            waiting.snapshot().forEach(session -> session.fail(error));
        } else {
            waiting.snapshot().forEach(session -> session.refused(error));
        }
        opener.dropAhead("refused", server -> true);
    }

    /** Closes all connections to this generation and earlier ones, and tells the sessions that use them. */
    void writerGone(int generation, LeaseEvent.Reason reason) {
        opener.setUnanswered(false);
        for (ServerConnection server : connections.snapshot()) {
            if (server.generation() > generation) {
                continue;
            }
            PooledSession user = server.session();
            if (user == null
                    || reason == LeaseEvent.Reason.DELETED
                    || !user.takeLastNotifications(server, () -> onLastNotifications(server, reason))) {
                closeRevoked(server, reason);
            }
        }
        listenRestore.update();
    }

    private void onLastNotifications(ServerConnection server, LeaseEvent.Reason reason) {
        closeRevoked(server, reason);
        serve();
    }

    private void closeRevoked(ServerConnection server, LeaseEvent.Reason reason) {
        if (!connections.remove(server)) {
            return;
        }
        PooledSession user = server.session();
        server.detach();
        if (user != null) {
            user.serverLost(server, reason);
            server.backend().terminate();
        } else {
            requeueOwner(server);
            context.loop().schedule(server.backend()::terminate, CLOSE_REVOKED_AFTER_MILLIS, TimeUnit.MILLISECONDS);
        }
        server.release();
    }

    // ---- time

    /** The sessions whose wait shows load. A wait for a wake, a freeze, a pause or a CONNECTION LIMIT does not. */
    int queuedByLoad() {
        return waitCause() == WaitQueue.Cause.ALL_BUSY
                ? waiting.countLongerThan(context.limits().reserveDelay(), role -> !refused.contains(role))
                : 0;
    }

    void expireWaits(long nowNanos) {
        waiting.expire(
                nowNanos, waitCause(), () -> opener.loginError(lease.isHeld()), opener::exhausted, opener::loginNotice);
        for (ServerConnection server : connections.snapshot()) {
            // A dedicated session has left the queue for its login.
            PooledSession owner = server.owner();
            if (owner != null && server.loginWaitsLongerThan(context.limits().checkoutTimeout())) {
                context.gateway().metrics().checkoutTimeouts.increment();
                owner.fail(ConnectionOpener.LOGIN_WAITS);
            }
        }
    }

    private WaitQueue.Cause waitCause() {
        if (!lease.isHeld()) {
            return context.replica().isPresent() ? WaitQueue.Cause.REPLICA_STARTING : WaitQueue.Cause.WAKING;
        }
        if (freeze.isFrozen()) {
            return WaitQueue.Cause.FROZEN;
        }
        return freeze.isPaused() ? WaitQueue.Cause.PAUSED : WaitQueue.Cause.ALL_BUSY;
    }
}
