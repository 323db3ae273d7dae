package io.spg99.gateway.session;

import java.util.Locale;

/** Why a session keeps its server connection beyond a transaction. */
public enum PinReason {
    /** The session listens. A switch of the writer does not end it, because its channels are restored. */
    LISTEN,
    /** Temporary tables, views, functions and the like. */
    TEMPORARY_OBJECT,
    ADVISORY_LOCK,
    /** An open cursor WITH HOLD. */
    HOLD_CURSOR,
    /** The session has run LOAD. The pin lasts until the session ends. */
    LOAD,
    /**
     * The session has read currval or lastval on a backend that does not track their values. The pin lasts until the
     * session ends.
     */
    SEQUENCE,
    /** State that only the end of the backend removes: setseed, a connection of dblink, a temporary slot. */
    HIDDEN,
    /** Prepared statements that cannot be prepared elsewhere: the Gateway does not have their text. */
    STATEMENT,
    /**
     * The session has so many statements of SQL's PREPARE that they are prepared again only after a sleep or on another
     * writer.
     */
    MANY_STATEMENTS,
    /** The Gateway has no room for its settings or its channels. */
    MEMORY,
    /** The query for the session's state has failed. It is repeated after the next transaction. */
    NOT_UNDERSTOOD;

    /** Whether the session can still move to another writer, or let its database sleep. */
    public boolean allowsMove() {
        return this == LISTEN || this == MANY_STATEMENTS;
    }

    /** Returns the name that users and metrics see. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
