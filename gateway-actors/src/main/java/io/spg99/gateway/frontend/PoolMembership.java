package io.spg99.gateway.frontend;

import io.netty.channel.EventLoop;
import io.spg99.gateway.backend.ConnectionDispatcher;
import io.spg99.gateway.backend.PooledSession;
import io.spg99.gateway.backend.ReadRouter;
import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.backend.ServerPool;
import io.spg99.gateway.frontend.SessionState.Phase;
import org.jspecify.annotations.Nullable;

/**
 * The pool that one session belongs to, and the session's place in its queue. Only a read session changes its pool, and
 * all of its pools have the same event loop.
 */
final class PoolMembership {

    private final PooledSession session;
    private final SessionState state;
    private final ClientOutput output;
    private final EventLoop loop;

    /** Chooses the pool of a read session before each transaction. It is null for a session that uses the writer. */
    private final @Nullable ReadRouter router;

    private ServerPool pool;

    PoolMembership(
            PooledSession session,
            SessionState state,
            ClientOutput output,
            ServerPool first,
            @Nullable ReadRouter router) {
        this.session = session;
        this.state = state;
        this.output = output;
        this.router = router;
        pool = first;
        loop = first.loop();
    }

    /** Any thread may call this method. */
    EventLoop loop() {
        return loop;
    }

    ServerPool pool() {
        return pool;
    }

    ConnectionDispatcher dispatcher() {
        return pool.dispatcher();
    }

    void join() {
        if (router != null) {
            pool = router.join(session);
        }
        pool.join(session);
    }

    void leave() {
        pool.leave(session);
        if (router != null) {
            router.leave(session);
        }
    }

    // ---- server connections

    /** Returns a free connection for the next transaction, or null if the session must wait for one. */
    @Nullable
    ServerConnection takeForTransaction() {
        if (router != null) {
            moveTo(router.poolForTransaction(session));
        }
        return dispatcher().take(session);
    }

    void waitForServer() {
        state.become(Phase.WAITING);
        output.waitBegins();
        dispatcher().enqueue(session);
    }

    void stopWaiting() {
        dispatcher().withdraw(session);
        state.become(Phase.IDLE);
    }

    /** Closes the session's connection, which no other session can use either. */
    void discard(ServerConnection server) {
        state.detach();
        dispatcher().cut(server);
    }

    // ---- read sessions

    void moveTo(ServerPool next) {
        if (next == pool) {
            return;
        }
        ServerConnection reserved = state.reserved();
        if (reserved != null) {
            // The client lives on, so the process ID that it knows must not pass to another one.
            dispatcher().drop(reserved);
        }
        pool.leave(session);
        pool = next;
        next.join(session);
        if (state.is(Phase.WAITING)) {
            dispatcher().enqueue(session);
        }
    }

    boolean waitsForReplica() {
        return router != null && session.status().pinnedBetweenTransactions() && router.isWithdrawn(pool);
    }

    void snapshotExported() {
        if (router != null) {
            router.snapshotExported(session);
        }
    }
}
