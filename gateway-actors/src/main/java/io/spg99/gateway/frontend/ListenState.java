package io.spg99.gateway.frontend;

import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.backend.ServerPool;
import io.spg99.gateway.session.NotificationReport;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One session's part in moving its LISTEN channels to another writer without losing a notification. Before the move it
 * takes all notifications from the old writer. After the move the pool waits until it listens on the new one.
 * If either step leaves room for a missed notification, the session must end, because nothing else would tell its client.
 */
final class ListenState {

    /** Without a freeze, other Gateways commit until they learn of the writer's end too. */
    private static final int OTHERS_STOP_MILLIS = 100;

    /** A writer that hangs or has vanished never answers, and the other sessions wait meanwhile. */
    private static final int LAST_FLUSH_LIMIT_MILLIS = 1500;

    /** Where a session that had all its notifications has stopped listening. */
    private record Position(int generation, NotificationReport report) {}

    private final Supplier<ServerPool> pool;

    /** The last freeze before which all notifications were delivered. */
    private int flushedFreeze;

    private boolean flushing;
    /** The pool waits for this session to listen again. */
    private boolean restoring;

    /** The writer is about to end, and the session takes its last notifications. */
    private boolean takingLast;

    private boolean hasTakenLast;

    /** The session has got another server connection, and is not active there yet. */
    private boolean moving;

    private Optional<Position> left = Optional.empty();

    /** @param pool returns the session's current pool */
    ListenState(Supplier<ServerPool> pool) {
        this.pool = pool;
    }

    boolean flushing() {
        return flushing || takingLast;
    }

    boolean hasFlushed(int freeze) {
        return flushedFreeze >= freeze;
    }

    /** Runs an empty query. PostgreSQL sends all committed notifications before it answers. */
    void flush(ServerConnection server, int freeze, Runnable whenFlushed) {
        if (flushing) {
            return;
        }
        flushing = true;
        server.run("", result -> {
            flushing = false;
            flushedFreeze = freeze;
            pool.get().freeze().reportDraining();
            whenFlushed.run();
        });
    }

    /** The numbers of freezes start again when the database's actor does, so an old number means nothing. */
    void serverAssigned() {
        flushedFreeze = 0;
        moving = true;
    }

    /** @param idle tells whether the session is still on this connection, and between two messages */
    void takeLast(ServerConnection server, BooleanSupplier idle, Runnable whenOver) {
        if (takingLast) {
            return;
        }
        takingLast = true;
        beginRestore();
        after(OTHERS_STOP_MILLIS, () -> {
            if (idle.getAsBoolean() && !server.runsQuery()) {
                server.run("", result -> {
                    hasTakenLast = !result.failed();
                    whenOver.run();
                });
            }
        });
        after(LAST_FLUSH_LIMIT_MILLIS, whenOver);
    }

    private void after(int millis, Runnable action) {
        pool.get().loop().schedule(action, millis, TimeUnit.MILLISECONDS);
    }

    /** Whether the session has every notification that this server will ever acknowledge. */
    boolean hasHeardAll(ServerConnection server) {
        return hasTakenLast || server.hasDeliveredAll() || pool.get().freeze().hasHeldSince(flushedFreeze);
    }

    /** The session loses its server connection. Returns whether it has heard all there. */
    boolean leave(ServerConnection server) {
        boolean heardAll = hasHeardAll(server);
        if (heardAll && !moving) {
            left = Optional.of(new Position(server.generation(), server.notifications()));
        }
        flushing = false;
        takingLast = false;
        hasTakenLast = false;
        return heardAll;
    }

    /** Whether a notification may have been committed before the session has listened again on this connection. */
    boolean hasMissed(ServerConnection server) {
        return moving
                && left.filter(last -> server.notifications().follows(last.report(), last.generation()))
                        .isEmpty();
    }

    void resumed() {
        moving = false;
        left = Optional.empty();
    }

    void beginRestore() {
        if (!restoring) {
            restoring = true;
            pool.get().dispatcher().listenRestore().restoreBegins();
        }
    }

    void endRestore() {
        if (restoring) {
            restoring = false;
            pool.get().dispatcher().listenRestore().restoreEnds();
        }
    }
}
