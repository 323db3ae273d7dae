package io.spg99.gateway.backend;

import io.netty.channel.EventLoop;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Handles logins that PostgreSQL refuses because a role or the database is at its CONNECTION LIMIT. The tenant has set
 * that limit, so the client gets PostgreSQL's own error, and soon. Before that the pool tries again for a moment,
 * because idle server connections and those of clients that have just left count towards the limit too.
 */
final class ConnectionLimits {

    private static final String LIMIT = "too many connections for ";
    private static final String DATABASE_LIMIT = LIMIT + "database";

    /** A backend whose connection is closed ends well within this time. */
    private static final Duration DEDICATED_WAIT = Duration.ofSeconds(1);

    private static final Duration FIRST_PAUSE = Duration.ofMillis(100);

    /** Clients with short transactions take turns on the permitted connections well within this time. */
    private static final Duration SHARED_WAIT = Duration.ofSeconds(3);

    /** A role that has a connection to work with pauses for this long. */
    private static final Duration LONG_PAUSE = Duration.ofSeconds(1);

    /** A role without one pauses for this long. The other pools, which have made room, still pause then. */
    private static final Duration SHORT_PAUSE = Duration.ofMillis(400);

    /** A free connection of a role with a limit is closed after this time, because another Gateway may need the room. */
    private static final Duration LIMITED_IDLE = Duration.ofSeconds(1);

    private final EventLoop loop;
    private final OtherPools otherPools;
    private final PoolConnections connections;
    private final WaitQueue waiting;
    private final RefusedRoles refused;
    private final Consumer<PooledSession> enqueue;
    private final Runnable serve;

    /** When the connection of each dedicated session was first refused, until it is connected or has left. */
    private final Map<PooledSession, Long> firstRefusedNanos = new HashMap<>();

    ConnectionLimits(
            EventLoop loop,
            OtherPools otherPools,
            PoolConnections connections,
            WaitQueue waiting,
            RefusedRoles refused,
            Consumer<PooledSession> enqueue,
            Runnable serve) {
        this.loop = loop;
        this.otherPools = otherPools;
        this.connections = connections;
        this.waiting = waiting;
        this.refused = refused;
        this.serve = serve;
        this.enqueue = enqueue;
    }

    /** Only the message tells these limits from the server's own, which has the same SQLSTATE. */
    static boolean isReached(SqlError error) {
        return error.sqlState().equals("53300") && error.message().startsWith(LIMIT);
    }

    void onRefused(ServerConnection server, SqlError error) {
        PooledSession owner = server.owner();
        if (owner == null) {
            onSharedRefused(server.role(), error);
        } else {
            onDedicatedRefused(owner, error);
        }
    }

    void forget(PooledSession session) {
        firstRefusedNanos.remove(session);
    }

    void onTick(long nowNanos) {
        refused.expire(nowNanos);
        connections.dropIdleIf(
                server -> server.login().hasConnectionLimit() && server.idleLongerThan(LIMITED_IDLE, nowNanos));
    }

    /** The session pauses outside the queue, so that it does not delay the sessions of other roles. */
    private void onDedicatedRefused(PooledSession session, SqlError error) {
        long now = System.nanoTime();
        long waited = now - firstRefusedNanos.computeIfAbsent(session, first -> now);
        if (waited >= DEDICATED_WAIT.toNanos()) {
            session.fail(error);
            return;
        }
        if (error.message().startsWith(DATABASE_LIMIT)) {
            closeIdleConnections();
        } else {
            String role = session.status().role().name();
            closeIdleConnectionsOf(role);
            otherPools.forEach(pool -> pool.dispatcher().limits().closeIdleConnectionsOf(role));
        }
        loop.schedule(() -> retry(session), Math.max(waited, FIRST_PAUSE.toNanos()), TimeUnit.NANOSECONDS);
    }

    private void retry(PooledSession session) {
        if (firstRefusedNanos.containsKey(session)) {
            enqueue.accept(session);
        }
    }

    /** A session fails only at the second refusal that it sees, because it may have spent its wait on a wake. */
    private void onSharedRefused(ClientRole role, SqlError error) {
        if (refused.pauses(role) || waiting.sizeOf(role) == 0) {
            return;
        }
        boolean hasNone = connections.of(role).stream().noneMatch(ServerConnection::connected);
        OptionalLong sincePrevious = refused.nanosSinceRefusal(role);
        pause(role, hasNone ? SHORT_PAUSE : LONG_PAUSE);
        if (error.message().startsWith(DATABASE_LIMIT)) {
            closeIdleConnections();
            otherPools.askForRoom();
        } else if (hasNone) {
            otherPools.forEach(pool -> pool.dispatcher().limits().giveUpConnectionOf(role));
        }
        sincePrevious.ifPresent(elapsed -> {
            long limit = Math.max(SHARED_WAIT.toNanos(), elapsed);
            waiting.sharing(role).stream()
                    .filter(session -> session.status().waitedNanos() >= limit)
                    .toList()
                    .forEach(session -> session.fail(error));
        });
    }

    private void pause(ClientRole role, Duration pause) {
        refused.pause(role, pause);
        loop.schedule(serve, pause.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Another pool has none of the connections that the role may have, so this one closes one as soon as it can. */
    private void giveUpConnectionOf(ClientRole role) {
        connections.of(role).stream()
                .filter(server -> {
                    PooledSession user = server.session();
                    return server.owner() == null
                            && (user == null || !user.status().pinned());
                })
                .findAny()
                .ifPresent(chosen -> {
                    pause(role, LONG_PAUSE);
                    connections.retireIf(chosen::equals);
                });
    }

    private void closeIdleConnectionsOf(String role) {
        connections.dropIdleIf(server -> server.role().name().equals(role));
    }

    private void closeIdleConnections() {
        connections.dropIdle();
        otherPools.forEach(pool -> pool.dispatcher().closeIdleConnections());
    }
}
