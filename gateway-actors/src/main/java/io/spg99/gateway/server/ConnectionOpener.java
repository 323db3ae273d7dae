package io.spg99.gateway.server;

import io.spg99.gateway.lease.Lease;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.wire.SqlError;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when a pool opens server connections, within the pool's size and the limit of the lease. */
final class ConnectionOpener {

    /** Operators know the lines of all parts of a pool under one name. */
    private static final Logger LOG = LoggerFactory.getLogger(ServerPool.class);

    /**
     * The most connections that are opened ahead of the lease, so that a starting PostgreSQL is not kept busy with
     * logins. The others are opened once the lease is granted.
     */
    private static final int MAX_AHEAD = 20;

    private final PoolContext context;
    private final DatabasePools database;
    private final SiblingPools siblings;
    private final PoolConnections connections;
    private final WaitQueue waiting;
    private final ServerConnection.Listener listener;

    /** No connection is opened before this time, because the server had no room for the last one. */
    private long noConnectsBeforeNanos = System.nanoTime();
    /** The server's error for that, until a login succeeds again. */
    private @Nullable SqlError noRoom;

    ConnectionOpener(
            PoolContext context,
            DatabasePools database,
            SiblingPools siblings,
            PoolConnections connections,
            WaitQueue waiting,
            ServerConnection.Listener listener) {
        this.context = context;
        this.database = database;
        this.siblings = siblings;
        this.connections = connections;
        this.waiting = waiting;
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
        if (!database.openWithin(lease.serverConnections())) {
            if (!connections.dropLongestIdle()) {
                siblings.askForRoom();
                return false;
            }
            if (!database.openWithin(lease.serverConnections())) {
                return false;
            }
        }
        waiting.remove(session);
        open(lease, session, false);
        return true;
    }

    /** Opens as many shared connections as sessions wait, within the limits. */
    void grow(SessionStatus first, @Nullable Lease lease) {
        if (lease == null || backingOff()) {
            return;
        }
        int connecting = 0;
        int pinned = 0;
        int otherGeneration = 0;
        for (ServerConnection server : connections) {
            if (server.generation() != lease.generation()) {
                otherGeneration++;
            } else if (!server.connected()) {
                connecting++;
            } else {
                PooledSession user = server.session();
                pinned += user != null && user.status().pinned() ? 1 : 0;
            }
        }
        int limit = lease.serverConnections();
        boolean useReserve =
                first.waitedNanos() >= context.limits().reserveDelay().toNanos();
        int shared = connections.size() - pinned - otherGeneration;
        int share = database.share(context.limits().size());
        int wanted = waiting.size() - connecting;
        if (wanted > 0 && connections.idleCount() > 0 && (database.open() >= limit || shared >= share)) {
            // The first session can use none of the free connections, so one of them is replaced.
            connections.dropLongestIdle();
            shared--;
        }
        while (wanted > 0 && (shared < share || (useReserve && connecting == 0)) && database.openWithin(limit)) {
            open(lease, null, false);
            connecting++;
            shared++;
            wanted--;
        }
        if (connecting == 0 && database.open() >= limit) {
            siblings.askForRoom();
        }
    }

    private void open(Lease lease, @Nullable PooledSession owner, boolean ahead) {
        Map<String, String> parameters =
                owner == null ? context.login() : owner.status().parameters();
        connections.add(ServerConnection.connect(context, listener, lease, parameters, owner, ahead));
    }

    // ---- ahead of the lease

    /** Connects to a writer that is coming up: for the current connections if there is a lease, else for the queue. */
    void openAhead(LeaseEvent.Coming coming, @Nullable Lease current) {
        Lease expected = new Lease(coming.generation(), coming.writer(), MAX_AHEAD, Duration.ZERO);
        dropAhead("another writer is starting", server -> !server.isAt(expected));
        int opened = countShared(expected);
        if (current != null) {
            int used = countShared(current);
            for (int i = opened; i < used; i++) {
                openOneAhead(expected, null);
            }
            return;
        }
        int left = database.share(MAX_AHEAD) - opened;
        for (PooledSession session : waiting.snapshot()) {
            boolean dedicated = session.status().dedicated();
            if (opened > 0 && !dedicated) {
                opened--;
            } else if (left > 0) {
                left--;
                openOneAhead(expected, dedicated ? session : null);
            }
        }
    }

    private int countShared(Lease at) {
        return (int) connections.stream()
                .filter(server -> server.owner() == null && server.isAt(at))
                .count();
    }

    private void openOneAhead(Lease expected, @Nullable PooledSession owner) {
        database.opened();
        open(expected, owner, true);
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
        backOff(error);
    }

    void backOff(SqlError error) {
        noRoom = error;
        noConnectsBeforeNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    }

    void loginSucceeded() {
        noRoom = null;
    }

    boolean backingOff() {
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
