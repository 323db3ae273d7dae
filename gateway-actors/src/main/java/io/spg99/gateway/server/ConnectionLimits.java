package io.spg99.gateway.server;

import io.netty.channel.EventLoop;
import io.spg99.gateway.wire.SqlError;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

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

    private final EventLoop loop;
    private final SiblingPools siblings;
    private final PoolConnections connections;
    private final WaitQueue waiting;
    private final ConnectionOpener opener;
    private final Consumer<PooledSession> enqueue;

    /** When the connection of each dedicated session was first refused, until it is connected or has left. */
    private final Map<PooledSession, Long> firstRefusedNanos = new HashMap<>();

    /** When a shared connection was last refused. */
    private OptionalLong sharedRefusedNanos = OptionalLong.empty();

    ConnectionLimits(
            EventLoop loop,
            SiblingPools siblings,
            PoolConnections connections,
            WaitQueue waiting,
            ConnectionOpener opener,
            Consumer<PooledSession> enqueue) {
        this.loop = loop;
        this.siblings = siblings;
        this.connections = connections;
        this.waiting = waiting;
        this.opener = opener;
        this.enqueue = enqueue;
    }

    /** Only the message tells these limits from the server's own, which has the same SQLSTATE. */
    static boolean isReached(SqlError error) {
        return error.sqlState().equals("53300") && error.message().startsWith(LIMIT);
    }

    /** @param owner the dedicated session that the connection was for; null for a shared connection */
    void onRefused(@Nullable PooledSession owner, SqlError error) {
        if (owner == null) {
            onSharedRefused(error);
        } else {
            onDedicatedRefused(owner, error);
        }
    }

    void forget(PooledSession session) {
        firstRefusedNanos.remove(session);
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
        }
        loop.schedule(() -> retry(session), Math.max(waited, FIRST_PAUSE.toNanos()), TimeUnit.NANOSECONDS);
    }

    private void retry(PooledSession session) {
        if (firstRefusedNanos.containsKey(session)) {
            enqueue.accept(session);
        }
    }

    /** A session fails only at the second refusal that it sees, because it may have spent its wait on a wake. */
    private void onSharedRefused(SqlError error) {
        if (opener.backingOff() || waiting.isEmpty()) {
            return;
        }
        opener.backOff(error);
        closeIdleConnections();
        siblings.askForRoom();
        long now = System.nanoTime();
        sharedRefusedNanos.ifPresent(previous -> {
            long limit = Math.max(SHARED_WAIT.toNanos(), now - previous);
            waiting.sharing().stream()
                    .filter(session -> session.status().waitedNanos() >= limit)
                    .toList()
                    .forEach(session -> session.fail(error));
        });
        sharedRefusedNanos = OptionalLong.of(now);
    }

    private void closeIdleConnections() {
        connections.dropIdle();
        siblings.forEach(pool -> pool.dispatcher().closeIdleConnections());
    }
}
