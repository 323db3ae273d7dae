package io.spg99.gateway.server;

import java.util.function.Supplier;

/**
 * One session's part in moving its LISTEN channels to another writer without losing a notification. Before the move it
 * takes all notifications from the old writer. After the move the pool waits until it listens on the new one.
 */
final class ListenState {

    private final Supplier<ServerPool> pool;

    /** The last freeze before which all notifications were delivered. */
    private int flushedFreeze;

    private boolean flushing;
    /** The pool waits for this session to listen again. */
    private boolean restoring;

    /** @param pool returns the session's current pool */
    ListenState(Supplier<ServerPool> pool) {
        this.pool = pool;
    }

    boolean flushing() {
        return flushing;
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
    }

    void serverLost() {
        flushing = false;
        endRestore();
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
