package io.spg99.gateway.session;

/**
 * Something to run in a server connection, so that its session becomes that of a client.
 *
 * @param kind what it is about
 * @param name of the parameter or the statement; empty for the others
 * @param sql  what runs
 */
public record Step(Kind kind, String name, String sql) {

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
