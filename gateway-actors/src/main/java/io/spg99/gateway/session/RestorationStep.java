package io.spg99.gateway.session;

/**
 * One SQL statement that restores a part of a client's session on a server connection.
 *
 * @param kind which part it restores
 * @param name the name of the parameter or the prepared statement; it is empty for other kinds
 * @param sql  the text that runs
 */
public record RestorationStep(Kind kind, String name, String sql) {

    /** A backend that tracks its session accepts this in place of a PREPARE that fails, and prepares it at its use. */
    public String deferredSql() {
        return "/*spg99.deferred*/" + sql;
    }

    /** The part of the session that is lost if the step fails. */
    public enum Kind {
        /** The client's role. No statement of the client may run without it. */
        ROLE,
        SETTING,
        /**
         * A statement of SQL's PREPARE. It runs in a query of its own, because PostgreSQL keeps the whole text of the
         * query.
         */
        STATEMENT,
        /** A step that fails only if the connection does, or if it has run already. */
        OTHER
    }
}
