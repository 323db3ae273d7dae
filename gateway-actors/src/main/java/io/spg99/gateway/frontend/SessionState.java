package io.spg99.gateway.frontend;

import io.spg99.gateway.backend.Reservation;
import io.spg99.gateway.backend.ServerConnection;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The phase of a client session, and the server connection that it has. The phase changes only in {@link #become}.
 *
 * <pre>
 * JOINING    -- startup parameters are known ------------------------> IDLE
 * JOINING    -- they are not, or the session is dedicated -----------> WAITING
 * IDLE       -- a request finds no free connection; listens again ---> WAITING
 * IDLE, WAITING -- gets a connection to be checked or restored ------> RESTORING
 * IDLE, WAITING -- gets a connection that matches it ----------------> ACTIVE
 * WAITING    -- request cancelled; a listener's database sleeps -----> IDLE
 * RESTORING  -- restored --------------------------------------------> ACTIVE
 * RESTORING  -- its role cannot be set ------------------------------> IDLE
 * RESTORING  -- connection lost, outdated or not restorable ---------> WAITING
 * RESTORING  -- a login trigger makes the session dedicated ---------> WAITING
 * ACTIVE     -- transaction ended, not pinned; idle connection lost -> IDLE
 * ACTIVE     -- a listener's connection is lost ---------------------> WAITING
 * ACTIVE     -- a setting, statement or sequence must be put right --> RESTORING
 * ACTIVE     -- the transaction may have left something behind ------> INSPECTING
 * ACTIVE     -- client gone while a query runs ----------------------> ABANDONED
 * INSPECTING -- answered --------------------------------------------> ACTIVE
 * INSPECTING -- connection lost, and nothing had changed ------------> IDLE
 * any        -- client gone, error, timeout, shutdown ---------------> CLOSED
 * </pre>
 */
final class SessionState {

    private static final Logger LOG = LoggerFactory.getLogger(SessionState.class);

    enum Phase {
        /** The client's channel is moving to the pool's event loop. */
        JOINING,
        /** The session has no server connection and needs none. */
        IDLE,
        /** The session waits for a server connection. */
        WAITING,
        /** The Gateway checks the login of the session's server connection, or restores the session's state there. */
        RESTORING,
        /** The client uses its server connection, or is pinned to it between transactions. */
        ACTIVE,
        /** The Gateway asks PostgreSQL what the last transaction left behind. */
        INSPECTING,
        /** The client is gone. Its query gets some time to end, and is then cancelled. */
        ABANDONED,
        CLOSED;

        private boolean mayBecome(Phase next) {
            return switch (this) {
                case JOINING -> next == IDLE || next == WAITING || next == CLOSED;
                case IDLE -> next == WAITING || next == RESTORING || next == ACTIVE || next == CLOSED;
                case WAITING -> next == IDLE || next == RESTORING || next == ACTIVE || next == CLOSED;
                case RESTORING -> next == IDLE || next == WAITING || next == ACTIVE || next == CLOSED;
                case ACTIVE -> next != JOINING;
                case INSPECTING -> next == IDLE || next == ACTIVE || next == CLOSED;
                case ABANDONED -> next == CLOSED;
                case CLOSED -> false;
            };
        }
    }

    private Phase phase = Phase.JOINING;
    private @Nullable ServerConnection server;

    /** In session mode, the session has a server connection of its own for as long as it lasts. */
    private boolean dedicated;

    /** The connection whose process ID the client has asked for. No other session gets it, but the pool may close it. */
    private final Reservation.Holder reservation = new Reservation.Holder();

    /** The process ID that the client has got at its login. */
    private int processId;

    /** When the last wait for a server connection began. A new session's first wait includes the time of joining. */
    private long waitingSinceNanos = System.nanoTime();

    boolean dedicated() {
        return dedicated;
    }

    /** Only a session that has not completed its login can change its mode. */
    void dedicate() {
        dedicated = true;
    }

    Phase phase() {
        return phase;
    }

    boolean is(Phase expected) {
        return phase == expected;
    }

    /** Whether the session is still in this phase on this connection, so that an answer from there is still wanted. */
    boolean is(Phase expected, ServerConnection on) {
        return phase == expected && server == on;
    }

    /** Whether the client's requests must wait for the pool, or for a query of the Gateway. */
    boolean holdsRequests() {
        return phase == Phase.WAITING || phase == Phase.RESTORING || phase == Phase.INSPECTING;
    }

    /** @throws IllegalStateException if the table has no such transition, which is a bug in the Gateway */
    void become(Phase next) {
        if (next != phase && !phase.mayBecome(next)) {
            IllegalStateException bug =
                    new IllegalStateException("cannot change the phase of a session: from=" + phase + " to=" + next);
            // Netty's handlers take an exception for a broken connection, and log it only at DEBUG.
            LOG.error("a client session ends because of a bug in the Gateway", bug);
            throw bug;
        }
        if (next == Phase.WAITING && phase != Phase.JOINING) {
            waitingSinceNanos = System.nanoTime();
        }
        phase = next;
    }

    long waitingSinceNanos() {
        return waitingSinceNanos;
    }

    long waitedNanos() {
        return System.nanoTime() - waitingSinceNanos;
    }

    @Nullable
    ServerConnection server() {
        return server;
    }

    @Nullable
    ServerConnection reserved() {
        return reservation.server();
    }

    Reservation.Holder reservation() {
        return reservation;
    }

    void setProcessId(int ofLogin) {
        processId = ofLogin;
    }

    /**
     * Returns the process ID that a notification of this backend has for the client. Its own notifications have the ID of
     * its login, unless it has asked for that of its backend.
     */
    int shownSender(int backend) {
        return server != null && server != reserved() && server.key().processId() == backend ? processId : backend;
    }

    void attach(ServerConnection assigned) {
        server = assigned;
    }

    void detach() {
        server = null;
    }
}
