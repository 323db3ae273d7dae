package io.spg99.gateway.backend;

import org.jspecify.annotations.Nullable;

/**
 * Reserves one shared server connection for the session that has called {@code pg_backend_pid} on it. The client knows
 * that process ID from then on, so no other session may use the connection. The pool may still close it.
 */
public final class Reservation {

    /** The session's side of a reservation. Only the {@link Reservation} changes it, so both sides always agree. */
    public static final class Holder {
        private @Nullable Reservation held;

        /** Returns the reserved connection, or null if the session has none. */
        public @Nullable ServerConnection server() {
            return held == null ? null : held.server;
        }

        /** Lets other sessions use the connection again. */
        public void release() {
            if (held != null) {
                held.end();
            }
        }
    }

    private final ServerConnection server;

    /** How often the backend's clients have called pg_backend_pid. */
    private long processIdReads;

    private @Nullable Holder holder;

    Reservation(ServerConnection server) {
        this.server = server;
    }

    boolean isHeld() {
        return holder != null;
    }

    /**
     * Takes the backend's count of calls. A changed count reserves the connection.
     *
     * @param user the session that has borrowed the connection; null if it is free or dedicated
     */
    void reported(long reads, @Nullable Holder user) {
        if (reads != processIdReads && user != null) {
            holder = user;
            user.held = this;
        }
        processIdReads = reads;
    }

    void end() {
        if (holder != null) {
            holder.held = null;
            holder = null;
        }
    }
}
