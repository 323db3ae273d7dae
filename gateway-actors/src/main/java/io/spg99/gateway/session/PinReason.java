package io.spg99.gateway.session;

import java.util.Locale;

/** Why a session keeps its server connection beyond a transaction. */
public enum PinReason {
    /** It listens. A writer that moves does not end it: the channels are listened to again. */
    LISTEN,
    /** Temporary tables, views, functions and the like. */
    TEMPORARY_OBJECT,
    ADVISORY_LOCK,
    /** An open cursor WITH HOLD. */
    HOLD_CURSOR,
    /** LOAD: until the session ends. */
    LOAD,
    /** It reads currval or lastval on a backend that does not track their values: until the session ends. */
    SEQUENCE,
    /** State that only the end of the backend removes: setseed, a connection of dblink, a temporary slot. */
    HIDDEN,
    /** Prepared statements that cannot be prepared elsewhere: the Gateway does not have their text. */
    STATEMENT,
    /** So many statements of SQL's PREPARE that they are prepared again only after a sleep or on another writer. */
    MANY_STATEMENTS,
    /** The Gateway has no room for its settings or its channels. */
    MEMORY,
    /** PostgreSQL could not be asked what the session holds. Asked again after the next transaction. */
    NOT_UNDERSTOOD;

    /** Whether the session can still move to another writer, or let its database sleep. */
    public boolean allowsMove() {
        return this == LISTEN || this == MANY_STATEMENTS;
    }

    /** As it is shown, and in metrics. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
