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

    /** What is lost if it cannot be done. */
    public enum Kind {
        /** Who the client is: without it nothing of its own may run. */
        ROLE,
        SETTING,
        /** A statement of SQL's PREPARE. Runs by itself, as PostgreSQL keeps the whole text of a query. */
        STATEMENT,
        /** What can only fail with the connection, or because it is done already. */
        OTHER
    }
}
