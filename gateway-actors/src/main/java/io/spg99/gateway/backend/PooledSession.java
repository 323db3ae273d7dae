package io.spg99.gateway.backend;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.Map;

/**
 * A client session as its pool sees it. The pool reads the session's {@link SessionView}, and acts on the session
 * only through these methods. All calls are made on the pool's event loop.
 */
public interface PooledSession {

    SessionView status();

    /** Identifies the session to the server connections that it has used. */
    long number();

    // ---- while it waits

    /** Gives the session a server connection. A session that no longer waits gives it back. */
    void assign(ServerConnection server);

    /** Tells the client why it waits, once for each wait. */
    void noticeWaiting(String reason);

    /** The database has refused the lease. This ends the session, unless it only waits to listen. */
    void refused(SqlError error);

    // ---- when the database changes

    /** A freeze or a pause has ended, so held requests may go on. */
    void resume();

    /** A writer is available again. An idle session that has LISTEN channels asks for a server connection. */
    void listenAgain();

    /** Delivers all committed notifications to the client before this freeze may count as drained. */
    void flushNotifications(int freeze);

    /**
     * The writer is about to end. A listener that may lack notifications keeps its connection for a moment to get them.
     *
     * @return whether it does so, and then runs {@code whenOver} at least once
     */
    boolean takeLastNotifications(ServerConnection server, Runnable whenOver);

    /**
     * A session of the same role has changed defaults. An open session keeps these values, which it began with, unless
     * it has learned them from a report of its login.
     */
    void keepDefaults(Map<String, String> replaced);

    /** The pool has removed this server connection, because its backend closed or its writer is gone. */
    void serverLost(ServerConnection server, LeaseEvent.Reason reason);

    // ---- when a read session changes its pool

    ServerPool pool();

    /** Moves a session that has no server connection. If it waits for one, it goes on waiting in the other pool. */
    void moveTo(ServerPool next);

    /** Whether the session is pinned to a replica that may begin no transaction now. */
    boolean waitsForReplica();

    // ---- ending it

    /** Ends the session with this error. */
    void fail(SqlError error);

    /** Called at every tick. The idle time counts from the first call that finds the session idle. */
    void endIfIdleInTransaction(long nowNanos, Duration limit);

    void databaseDeleted();

    /** Ends the session and its running statement, as {@code pg_terminate_backend} does. */
    void terminate();

    /** Ends the session because the Gateway stops, or an administrator has asked for it. */
    void shutdown();
}
