package io.spg99.compute.server;

import io.spg99.compute.sql.LoginReader;

/** The settings and log lines through which the agent and the library spg99_owner talk to each other. */
final class OwnerLibrary {

    static final String NAME = "spg99_owner";

    /** Lines for the postgresql.conf of a server that runs a tenant's statements. pg_upgrade must do without them. */
    static final String SETTINGS = "spg99.durable_unlogged_tables = on\n";

    /** The line that a session logs when it has changed logins and has left a file for {@link LoginReader}. */
    private static final String CHANGED = "spg99_owner: logins have changed";

    private OwnerLibrary() {}

    static boolean saysThatLoginsHaveChanged(String line) {
        return line.endsWith(CHANGED);
    }
}
