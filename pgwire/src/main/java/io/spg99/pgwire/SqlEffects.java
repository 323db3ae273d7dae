package io.spg99.pgwire;

/**
 * The bits for what a statement may leave behind in its session, judged by its words. They are only a suspicion, so the
 * Gateway asks PostgreSQL at the end of the transaction.
 */
public final class SqlEffects {

    /** SET, RESET, DISCARD. */
    public static final int SETTINGS = 1;
    /** Temporary objects. */
    public static final int TEMPORARY = 1 << 1;

    public static final int LISTEN = 1 << 2;
    /** Advisory locks of the session, not those of a transaction. */
    public static final int ADVISORY = 1 << 3;
    /** DECLARE ... WITH HOLD. */
    public static final int HOLD = 1 << 4;
    /** PREPARE, DEALLOCATE. */
    public static final int PREPARE = 1 << 5;
    /** LOAD: a library cannot be unloaded. */
    public static final int LOAD = 1 << 6;
    /** DO, CALL, and text that cannot be read with certainty. */
    public static final int OPAQUE = 1 << 7;
    /** The statement may unpin the session: DROP, UNLISTEN, CLOSE, or an unlock. */
    public static final int UNDO = 1 << 8;
    /** State that no query can show: setseed, or a connection of dblink. */
    public static final int HIDDEN = 1 << 9;

    public static final int SET_CONFIG = 1 << 10;

    /** pg_export_snapshot. The snapshot ends with the transaction. */
    public static final int EXPORTS_SNAPSHOT = 1 << 11;

    /** After any of these the session's settings are not known. */
    public static final int ANY_SETTING = SETTINGS | SET_CONFIG | OPAQUE;

    /** After any of these the session's state has changed. */
    public static final int CHANGED = ANY_SETTING | TEMPORARY | LISTEN | ADVISORY | HOLD | PREPARE;

    private SqlEffects() {}
}
