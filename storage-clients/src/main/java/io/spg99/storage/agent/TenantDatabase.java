package io.spg99.storage.agent;

import io.spg99.base.text.Quoting;

/**
 * The agent's statements about the tenant's database, whatever its current name. The base image creates that database
 * first, so it has the lowest OID.
 */
public final class TenantDatabase {

    public static final String NAME = "SELECT datname FROM pg_database ORDER BY oid LIMIT 1";

    /** Records the version of the default collation that this build of PostgreSQL has. */
    public static final String REFRESH_COLLATION = update("datcollversion = pg_database_collation_actual_version(oid)");

    private TenantDatabase() {}

    /** No session may be in the database. ALTER DATABASE would also refuse while a prepared transaction exists. */
    public static String rename(String name) {
        return update("datname = " + Quoting.literal(name));
    }

    /** Returns the statement that makes these assignments in the database's row of {@code pg_database}. */
    public static String update(String assignments) {
        return "UPDATE pg_database SET " + assignments + " WHERE oid = (SELECT min(oid) FROM pg_database)";
    }
}
