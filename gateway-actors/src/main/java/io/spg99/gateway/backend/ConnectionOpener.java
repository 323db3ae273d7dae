package io.spg99.gateway.backend;

import io.spg99.gateway.lease.Lease;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a pool opens server connections, within the pool's size and the limit of the lease. At that limit, a role
 * gets connections in place of the free ones of other roles.
 */
final class ConnectionOpener {

    /** All parts of a pool log under one name, which operators know. */
    private static final Logger LOG = LoggerFactory.getLogger(ServerPool.class);

    /**
     * The most connections that are opened ahead of the lease, so that a starting PostgreSQL is not kept busy with
     * logins. The others are opened once the lease is granted.
     */
    private static final int MAX_AHEAD = 20;

    /** A role that needs a connection keeps it for this long, so that a login is not wasted on one transaction. */
    private static final Duration SHORTEST_TURN = Duration.ofMillis(100);

    /** Any role may replace a connection that has been free for this long. */
    private static final Duration UNUSED_AFTER = Duration.ofSeconds(1);

    private static final SqlError NO_ANSWER = new SqlError(
            "57P03",
            "the database's server does not answer this Gateway's logins",
            "Retry in a few seconds, or use another Gateway. The database's last_error may have the cause.");

    static final SqlError LOGIN_WAITS = new SqlError(
            "57P03",
            "a new connection is waiting inside the database, probably for a lock on a system catalog",
            "VACUUM FULL and REINDEX of a catalog take such a lock, and a login trigger can wait too."
                    + " 'spg99 queries TENANT/DB --running' shows what runs.");

    private final PoolContext context;
    private final DatabasePools database;
    private final OtherPools otherPools;
    private final PoolConnections connections;
    private final WaitQueue waiting;
    private final RefusedRoles refused;
    private final ServerConnection.Listener listener;

    /** No connection is opened before this time, because the server had no room for the last one. */
    private long noConnectsBeforeNanos = System.nanoTime();
    /** The server's error for that, until a login succeeds again. */
    private @Nullable SqlError noRoom;

    /** The last attempt to log in at the leased server got no answer. */
    private boolean unanswered;

    ConnectionOpener(
            PoolContext context,
            DatabasePools database,
            OtherPools otherPools,
            PoolConnections connections,
            WaitQueue waiting,
            RefusedRoles refused,
            ServerConnection.Listener listener) {
        this.context = context;
        this.database = database;
        this.otherPools = otherPools;
        this.connections = connections;
        this.waiting = waiting;
        this.refused = refused;
        this.listener = listener;
    }

    // ---- with a lease

    /**
     * Opens the connection of a dedicated session, in place of a free one if necessary.
     *
     * @return whether the session has left the queue, because its connection is being opened
     */
    boolean openDedicated(PooledSession session, @Nullable Lease lease) {
        if (lease == null || backingOff()) {
            return false;
        }
        if (connections.stream().anyMatch(server -> session.equals(server.owner()))) {
            // It was opened ahead of the lease.
            waiting.remove(session);
            return true;
        }
        ClientRole role = session.status().role();
        int limit = lease.serverConnections();
        boolean replacesOwn = !hasRoom(role, limit) && connections.dropLongestIdleOf(role);
        if (!takeRoom(session.status(), limit)) {
            if (!replacesOwn) {
                otherPools.askForRoom();
            }
            return false;
        }
        waiting.served(session);
        open(lease, role, session, false);
        return true;
    }

    /** Opens as many shared connections as sessions of the first one's role wait, within the limits. */
    void grow(SessionView first, @Nullable Lease lease) {
        ClientRole role = first.role();
        if (lease == null || backingOff() || refused.pauses(role)) {
            return;
        }
        int connecting = 0;
        int shared = 0;
        boolean stalled = false;
        for (ServerConnection server : connections.of(role)) {
            if (server.generation() == lease.generation()) {
                PooledSession user = server.session();
                connecting += server.connected() && !server.lastUser().isClearingName() ? 0 : 1;
                shared += server.isReserved() || (user != null && user.status().pinned()) ? 0 : 1;
                stalled |= isStalled(server);
            }
        }
        if (stalled) {
            // One further attempt finds out whether only these backends hang, or the network has failed since.
            connecting--;
        }
        int limit = lease.serverConnections();
        boolean overdue = isOverdue(first);
        int share = database.share(context.limits().size());
        // PostgreSQL counts concurrent logins towards a CONNECTION LIMIT, and may then refuse them all.
        int wanted = (refused.contains(role) ? 1 : waiting.sizeOf(role)) - connecting;
        if (wanted > 0 && (shared >= share || !hasRoom(role, limit))) {
            // The first session can use none of its role's free connections, so one of them is replaced.
            if (connections.dropFirstIdle(free -> free.role().sharesWith(role) && !free.isReserved())) {
                shared--;
            } else if (!hasRoom(role, limit) && (shared < share || (overdue && connecting == 0))) {
                connections.dropLongestIdleOf(role);
            }
        }
        while (wanted > 0 && (shared < share || (overdue && connecting == 0)) && takeRoom(first, limit)) {
            open(lease, role, null, false);
            connecting++;
            shared++;
            wanted--;
        }
        if (connecting == 0 && !hasRoom(role, limit)) {
            otherPools.askForRoom();
        }
    }

    private boolean isStalled(ServerConnection server) {
        return server.loginWaitsLongerThan(context.gateway().settings().times().backendLogin());
    }

    private boolean isOverdue(SessionView session) {
        return session.waitedNanos() >= context.limits().reserveDelay().toNanos();
    }

    private boolean hasRoom(ClientRole role, int limit) {
        return database.counts().hasRoom(role, limit, connections.of(role).isEmpty());
    }

    private boolean takeFreeRoom(ClientRole role, int limit) {
        return database.counts().openWithin(role, limit, connections.of(role).isEmpty());
    }

    /** Counts one more connection of the session's role, in place of a free one of another role if necessary. */
    private boolean takeRoom(SessionView session, int limit) {
        ClientRole role = session.role();
        if (takeFreeRoom(role, limit)) {
            return true;
        }
        int own = connections.of(role).size();
        if (own > 0 && !session.dedicated() && !isOverdue(session)) {
            // One of the role's own connections is likely to be free sooner than a new one.
            return false;
        }
        long now = System.nanoTime();
        for (ServerConnection free : connections.idle()) {
            boolean hasItsTurn = waiting.sizeOf(free.role()) > 0 && !free.connectedLongerThan(SHORTEST_TURN, now);
            if (free.role().sharesWith(role) || hasItsTurn) {
                continue;
            }
            if (own == 0 || connections.of(free.role()).size() > own + 1) {
                // The total stays the same. It may exceed the limit, which also counts connections to a coming writer.
                database.counts().opened(role);
                connections.drop(free);
                return true;
            }
            if (free.idleLongerThan(UNUSED_AFTER, now)) {
                connections.drop(free);
                if (takeFreeRoom(role, limit)) {
                    return true;
                }
            }
        }
        return false;
    }

    private void open(Lease lease, ClientRole role, @Nullable PooledSession owner, boolean ahead) {
        connections.add(ServerConnection.connect(context, listener, lease, role, owner, ahead));
    }

    // ---- ahead of the lease

    /** Connects to a writer that is coming up: for each current connection if there is a lease, else for the queue. */
    void openAhead(LeaseEvent.Coming coming, @Nullable Lease current) {
        Lease expected = new Lease(coming.generation(), coming.writer(), MAX_AHEAD, Duration.ZERO);
        dropAhead("another writer is starting", server -> !server.isAt(expected));
        Map<String, Integer> opened = new HashMap<>();
        connections.stream()
                .filter(server -> isShared(server, expected))
                .forEach(server -> opened.merge(server.role().name(), 1, Integer::sum));
        if (current != null) {
            for (ServerConnection server : connections.snapshot()) {
                if (isShared(server, current) && !takeOne(opened, server.role())) {
                    openOneAhead(expected, server.role(), null);
                }
            }
            return;
        }
        int left = database.share(MAX_AHEAD)
                - opened.values().stream().mapToInt(Integer::intValue).sum();
        for (PooledSession session : waiting.snapshot()) {
            ClientRole role = session.status().role();
            boolean dedicated = session.status().dedicated();
            if ((dedicated || !takeOne(opened, role)) && left > 0) {
                left--;
                openOneAhead(expected, role, dedicated ? session : null);
            }
        }
    }

    private static boolean isShared(ServerConnection server, Lease at) {
        return server.owner() == null && server.isAt(at);
    }

    /** @return whether the role had a connection left in this count */
    private static boolean takeOne(Map<String, Integer> opened, ClientRole role) {
        return opened.merge(role.name(), -1, Integer::sum) >= 0;
    }

    private void openOneAhead(Lease expected, ClientRole role, @Nullable PooledSession owner) {
        database.counts().opened(role);
        open(expected, role, owner, true);
    }

    void dropAhead(String reason, Predicate<ServerConnection> which) {
        for (ServerConnection server : connections.snapshot()) {
            if (server.awaitsLease() && which.test(server)) {
                LOG.debug(
                        "database {}: drops its connection to the coming generation, {}", context.databaseId(), reason);
                connections.drop(server);
            }
        }
    }

    // ---- when the server has no room

    /** Waits a second before the next attempt. Often connections of this or another Gateway are about to close. */
    void serverFull(SqlError error) {
        LOG.warn("database {}: the server has reached its connection limit, {}", context.databaseId(), error.message());
        noRoom = error;
        connections.dropIdleIf(ServerConnection::isReserved);
        noConnectsBeforeNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    }

    /** No lock holds logins up any more, so the shared ones that are still stalled may never end. */
    void loginSucceeded() {
        noRoom = null;
        connections.dropIf(server -> server.owner() == null && isStalled(server));
    }

    void setUnanswered(boolean isUnanswered) {
        unanswered = isUnanswered;
    }

    /** Returns the error for waiting sessions if a login at the server is why they wait, and not the other sessions. */
    Optional<SqlError> loginError(boolean isLeased) {
        Duration slow = context.limits().checkoutTimeout().dividedBy(2);
        if (isLeased ? isUnansweredFor(unanswered ? Duration.ZERO : slow) : unanswered) {
            return Optional.of(NO_ANSWER);
        }
        return isLeased && loginWaitsFor(slow) ? Optional.of(LOGIN_WAITS) : Optional.empty();
    }

    /** Completes the notice to waiting sessions, if a login at the server has been running for that long. */
    Optional<String> loginNotice(Duration time) {
        if (isUnansweredFor(time)) {
            return Optional.of("has not answered a login yet");
        }
        return loginWaitsFor(time)
                ? Optional.of("keeps a new connection waiting, probably for a lock")
                : Optional.empty();
    }

    private boolean isUnansweredFor(Duration time) {
        return connections.stream().anyMatch(server -> server.unansweredLongerThan(time));
    }

    boolean loginWaitsFor(Duration time) {
        return connections.stream().anyMatch(server -> server.loginWaitsLongerThan(time));
    }

    private boolean backingOff() {
        return System.nanoTime() - noConnectsBeforeNanos < 0;
    }

    /** The error for a session that got no connection. The usual cause is not load, but transactions left open. */
    SqlError exhausted() {
        if (connections.size() == 0 && noRoom != null) {
            return noRoom;
        }
        long idleInTransaction = connections.stream()
                .map(ServerConnection::session)
                .filter(user -> user != null && user.status().idleInTransaction())
                .count();
        return new SqlError(
                "53300",
                idleInTransaction == 0
                        ? "no server connection became free in time"
                        : "no server connection became free in time: %d of %d are idle in transaction"
                                .formatted(idleInTransaction, connections.size()),
                "Retry in a few seconds, keep transactions shorter, or choose a larger profile.");
    }
}
