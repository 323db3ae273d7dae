package io.spg99.compute.server;

import io.spg99.compute.sql.LoginReader;

/** What the library spg99_owner in a server and the agent have to tell each other, beside the server's own settings. */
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
