package io.spg99.compute.role;

import static io.spg99.base.text.Quoting.literal;
import static io.spg99.storage.agent.AgentStatements.column;
import static io.spg99.storage.agent.AgentStatements.execute;

import io.spg99.storage.agent.RoleLogin;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Closes roles while a server cannot get a change from the catalog. The Gateway already admits clients by what the catalog
 * has, and they could get the rights of an earlier role of their name, or rights that were revoked.
 *
 * <p>A closed role has a security label, and the library spg99_databases refuses its login. The label needs no lock on the
 * role, and reaches the replicas with the WAL. All methods block.
 */
public final class ClosedRoles {

    private static final String PROVIDER = "spg99_closed";
    private static final String LABELS = "pg_shseclabel WHERE provider = '" + PROVIDER + "'";

    /** A condition that holds while the server has a closed role. */
    public static final String EXIST = "EXISTS (SELECT FROM " + LABELS + ")";

    /** The Gateway can have admitted a client of such a role only with the password of a shared role of its name. */
    private static final String WITHOUT_PASSWORD = """
            SELECT oid FROM pg_authid WHERE rolcanlogin AND oid >= 16384 AND NOT rolsuper AND rolname <> %s
                AND coalesce(rolpassword, '') NOT LIKE 'SCRAM-SHA-256$%%'""";

    private static final String WITH_MEMBERS = """
            WITH RECURSIVE closed (oid) AS (
                %s UNION SELECT member FROM pg_auth_members JOIN closed ON roleid = closed.oid)
            SELECT oid FROM closed JOIN pg_authid USING (oid) WHERE NOT rolsuper AND rolname <> %s""";

    private ClosedRoles() {}

    static boolean exist(Connection agent) throws SQLException {
        return !column(agent, "SELECT 1 WHERE " + EXIST).isEmpty();
    }

    /** Whether {@link #closeUnchecked} could find a role to close. */
    static boolean hasUnchecked(Connection agent, String tenantUser) throws SQLException {
        return RoleLogin.hasMarks(agent)
                || !column(agent, WITHOUT_PASSWORD.formatted(literal(tenantUser)) + " LIMIT 1")
                        .isEmpty();
    }

    /** Closes each role that a client of a shared role could become, for a server that does not know the catalog's. */
    static void closeUnchecked(Connection agent, String tenantUser) throws SQLException {
        String own = WITHOUT_PASSWORD.formatted(literal(tenantUser));
        String shared =
                WITH_MEMBERS.formatted("SELECT role FROM " + RoleLogin.MARKS + " WHERE id <> ''", literal(tenantUser));
        close(agent, RoleLogin.hasMarks(agent) ? own + " UNION (" + shared + ")" : own);
    }

    /** Closes these roles and their members other than the tenant's user, and opens all others. */
    static void closeOnly(Connection agent, String tenantUser, Set<Long> oids) throws SQLException {
        String listed =
                oids.stream().map(String::valueOf).collect(Collectors.joining(",", "SELECT unnest('{", "}'::oid[])"));
        close(agent, WITH_MEMBERS.formatted(listed, literal(tenantUser)));
    }

    static void openAll(Connection agent) throws SQLException {
        execute(agent, "DELETE FROM " + LABELS);
    }

    private static void close(Connection agent, String query) throws SQLException {
        execute(agent, """
                WITH wanted (oid) AS (%s), opened AS (DELETE FROM %s AND objoid NOT IN (TABLE wanted))
                INSERT INTO pg_shseclabel SELECT oid, 'pg_authid'::regclass, '%s', '' FROM wanted
                WHERE oid NOT IN (SELECT objoid FROM %2$s)""".formatted(query, LABELS, PROVIDER));
        endSessions(agent);
    }

    /** The Gateway pools the server's sessions by the role's name, so a new client could get one without a login. */
    public static void endSessions(Connection agent) throws SQLException {
        column(
                agent,
                "SELECT pg_terminate_backend(pid, 1000) FROM pg_stat_activity WHERE usesysid IN (SELECT objoid FROM "
                        + LABELS + ")");
    }
}
