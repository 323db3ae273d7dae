package io.spg99.gateway.backend;

import java.util.Set;

/**
 * Holds other sessions back until all listeners listen again on a new writer. A notification that was sent earlier
 * would never reach them.
 */
public final class ListenRestore {

    private final Set<PooledSession> sessions;
    private final OtherPools otherPools;
    private final Runnable serve;

    /** Sessions whose channels are being restored on a server connection. */
    private int restoring;
    /** A session of this pool does not listen again yet. The other pools of the database read this. */
    private volatile boolean listenPending;

    /**
     * @param sessions a read-only view of the pool's sessions
     * @param serve    serves the pool's waiting sessions
     */
    ListenRestore(Set<PooledSession> sessions, OtherPools otherPools, Runnable serve) {
        this.sessions = sessions;
        this.otherPools = otherPools;
        this.serve = serve;
    }

    /** May be called from any thread. */
    boolean listenPending() {
        return listenPending;
    }

    /** Whether only listeners may get a server connection now. */
    boolean holdsOtherSessions() {
        return restoring > 0 || otherPools.anyListenPending();
    }

    /** A writer is available again. */
    void listenAgain() {
        sessions.stream()
                .filter(session -> session.status().listenPending())
                .toList()
                .forEach(PooledSession::listenAgain);
        update();
    }

    public void restoreBegins() {
        restoring++;
    }

    public void restoreEnds() {
        restoring--;
        update();
        serve.run();
    }

    /** The caller knows that no listener has become pending, which usually saves the walk over all sessions. */
    void updateIfPending() {
        if (listenPending) {
            update();
        }
    }

    void update() {
        boolean before = listenPending;
        listenPending = restoring > 0
                || sessions.stream().anyMatch(session -> session.status().listenPending());
        if (before && !listenPending) {
            otherPools.forEach(pool -> pool.dispatcher().serve());
        }
    }
}
