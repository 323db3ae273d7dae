package io.spg99.storage.agent;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;

/**
 * A role that can log in through a Gateway with a password.
 *
 * @param verifier in PostgreSQL's form, for SCRAM-SHA-256; a secret
 * @param validUntil seconds since 1970; empty for no end
 */
public record RoleLogin(String role, String verifier, Optional<Long> validUntil) {

    /**
     * Selects a server's logins, and ends in a {@code WHERE} clause. The Gateway can use only these verifiers. A far
     * future counts as no end, and -infinity as 1970.
     */
    public static final String SELECT = """
            SELECT rolname, rolpassword,
                CASE WHEN rolvaliduntil < '9999-01-01'
                    THEN floor(greatest(extract(epoch FROM rolvaliduntil), 0))::bigint END
            FROM pg_authid
            WHERE rolcanlogin AND NOT rolsuper
                AND rolpassword LIKE 'SCRAM-SHA-256$%' AND octet_length(rolpassword) <= 512
            """;

    /** The agent's table that says which roles are shared. A database that has never had one lacks the table. */
    public static final String MARKS = "spg99_roles.mark";

    /** Like {@link #SELECT}, without the shared roles, whose passwords the catalog keeps by itself. Blocks. */
    public static String selectOwn(Connection agent) throws SQLException {
        return hasMarks(agent) ? SELECT + "AND oid NOT IN (SELECT role FROM " + MARKS + " WHERE id <> '') " : SELECT;
    }

    /** Returns whether the table {@link #MARKS} exists. Blocks. */
    public static boolean hasMarks(Connection agent) throws SQLException {
        return !AgentStatements.column(agent, "SELECT 1 WHERE to_regclass('" + MARKS + "') IS NOT NULL")
                .isEmpty();
    }

    /** Reads the current row of {@link #SELECT}. */
    public static RoleLogin of(ResultSet row) throws SQLException {
        return new RoleLogin(row.getString(1), row.getString(2), Optional.ofNullable(row.getObject(3, Long.class)));
    }

    @Override
    public String toString() {
        return "RoleLogin[role=" + role + "]";
    }
}
