package io.spg99.compute.role;

import static io.spg99.base.text.Quoting.literal;
import static io.spg99.storage.agent.AgentStatements.column;
import static io.spg99.storage.agent.AgentStatements.execute;

import io.spg99.base.text.Quoting;
import io.spg99.storage.agent.TenantDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The statements with which the agent changes roles, within one transaction. They run in the agent's database, so no
 * event trigger or other code of the tenant runs. All methods block.
 */
record RoleStatements(Connection agent, String tenantUser) {

    private static final String DEPENDENT_OBJECTS = "2BP01";
    private static final String CIRCULAR_MEMBERSHIP = "0LP01";

    private static final Map<String, String> COLUMNS = Map.of(
            "name", "rolname = %s",
            "login", "rolcanlogin = %s",
            "inherit", "rolinherit = %s",
            "createdb", "rolcreatedb = %s",
            "createrole", "rolcreaterole = %s",
            "bypassrls", "rolbypassrls = %s",
            "connection_limit", "rolconnlimit = %s",
            "password", "rolpassword = %s",
            "valid_until", "rolvaliduntil = %s::timestamp AT TIME ZONE 'UTC'");

    /** Returns a role as {@code CREATE ROLE} without options makes it. */
    static RoleDefinition plain(String name) {
        return new RoleDefinition(Map.of(
                "name", name,
                "login", "false",
                "inherit", "true",
                "createdb", "false",
                "createrole", "false",
                "bypassrls", "false",
                "connection_limit", "-1"));
    }

    /** The tenant's user gets the same two memberships as in a role that it creates itself. Returns the OID. */
    long create(String name) throws SQLException {
        execute(agent, """
                CREATE ROLE %1$s;
                GRANT %1$s TO %2$s WITH ADMIN TRUE, INHERIT FALSE, SET FALSE;
                GRANT %1$s TO %2$s WITH INHERIT TRUE, SET TRUE GRANTED BY %2$s""".formatted(Quoting.identifier(name), Quoting.identifier(tenantUser)));
        return Long.parseLong(column(agent, "SELECT oid FROM pg_authid WHERE rolname = " + literal(name))
                .getFirst());
    }

    /** Returns the first 63 bytes of the name, or a random name if a role has those. */
    String freeName(String wanted) throws SQLException {
        return column(agent, """
                SELECT CASE WHEN EXISTS (SELECT FROM pg_authid WHERE rolname = wanted)
                    THEN %s || md5(gen_random_uuid()::text) ELSE wanted END
                FROM CAST(%s::text AS name) wanted""".formatted(literal(LocalRoles.DROPPED), literal(wanted)))
                .getFirst();
    }

    /** Returns false if objects or privileges depend on the role. */
    boolean drop(String name) throws SQLException {
        return attempt("DROP ROLE " + Quoting.identifier(name), DEPENDENT_OBJECTS);
    }

    /**
     * Changes only the attributes and defaults that differ, so what a session changes meanwhile in others stays. The
     * catalogs are written directly, because {@code ALTER ROLE} would parse the values once more.
     */
    void alter(long oid, RoleDefinition before, RoleDefinition after) throws SQLException {
        List<String> defaults = Stream.of(before, after)
                .flatMap(role -> role.defaults().keySet().stream())
                .distinct()
                .filter(name -> !before.get("set " + name).equals(after.get("set " + name)))
                .toList();
        String assignments = COLUMNS.entrySet().stream()
                .filter(column -> !before.get(column.getKey()).equals(after.get(column.getKey())))
                .map(column -> column.getValue()
                        .formatted(
                                after.get(column.getKey()).map(Quoting::literal).orElse("NULL")))
                .collect(Collectors.joining(", "));
        // A change of this row also tells pooled sessions to check their defaults.
        if (!assignments.isEmpty() || !defaults.isEmpty()) {
            execute(
                    agent,
                    "UPDATE pg_authid SET " + (assignments.isEmpty() ? "rolname = rolname" : assignments)
                            + " WHERE oid = " + oid);
        }
        for (String name : defaults) {
            setDefault(oid, name, after.get("set " + name));
        }
    }

    private void setDefault(long oid, String name, Optional<String> value) throws SQLException {
        execute(agent, """
                INSERT INTO pg_db_role_setting SELECT 0, %1$d, '{}'
                    WHERE NOT EXISTS (SELECT FROM pg_db_role_setting WHERE setdatabase = 0 AND setrole = %1$d);
                UPDATE pg_db_role_setting SET setconfig = ARRAY(
                        SELECT one FROM unnest(setconfig) one WHERE split_part(one, '=', 1) <> %2$s) || ARRAY[%3$s]::text[]
                    WHERE setdatabase = 0 AND setrole = %1$d;
                DELETE FROM pg_db_role_setting WHERE setdatabase = 0 AND setrole = %1$d AND setconfig = '{}'""".formatted(
                oid, literal(name), value.map(set -> literal(name + "=" + set)).orElse("")));
    }

    /** Returns the direct members other than the tenant's user. */
    List<Long> members(long group) throws SQLException {
        String query = "SELECT DISTINCT member FROM pg_auth_members WHERE roleid = %d AND member <> %s::regrole"
                .formatted(group, literal(Quoting.identifier(tenantUser)));
        return column(agent, query).stream().map(Long::valueOf).toList();
    }

    /** Ends a membership, whoever has granted it. */
    void revoke(String group, long member) throws SQLException {
        for (String command : column(agent, """
                SELECT format('REVOKE %%s FROM %%s GRANTED BY %%s CASCADE', roleid::regrole, member::regrole, grantor::regrole)
                FROM pg_auth_members WHERE member = %d AND roleid = %s::regrole""".formatted(member, literal(Quoting.identifier(group))))) {
            execute(agent, command);
        }
    }

    /**
     * The tenant's user is the grantor, because {@code REVOKE} ends only the caller's own grants. Returns false if the
     * membership would be circular in this database.
     */
    boolean grant(String group, String member, String options) throws SQLException {
        String admin = LocalRoles.PREDEFINED.contains(group)
                ? ""
                : "GRANT %s TO %s WITH ADMIN TRUE;"
                        .formatted(Quoting.identifier(group), Quoting.identifier(tenantUser));
        if (!options.matches("ADMIN (true|false), INHERIT (true|false), SET (true|false)")) {
            throw new IllegalArgumentException("a membership has unknown options: role=" + member);
        }
        return attempt(
                admin
                        + "GRANT %s TO %s WITH %s GRANTED BY %s"
                                .formatted(
                                        Quoting.identifier(group),
                                        Quoting.identifier(member),
                                        options,
                                        Quoting.identifier(tenantUser)),
                CIRCULAR_MEMBERSHIP);
    }

    void giveDatabaseTo(String role) throws SQLException {
        String database = column(agent, TenantDatabase.NAME).getFirst();
        execute(agent, "ALTER DATABASE " + Quoting.identifier(database) + " OWNER TO " + Quoting.identifier(role));
    }

    /** Returns false if the statement fails with that SQLSTATE. The transaction then goes on. */
    private boolean attempt(String sql, String refusal) throws SQLException {
        Savepoint before = agent.setSavepoint();
        try {
            execute(agent, sql);
            agent.releaseSavepoint(before);
            return true;
        } catch (SQLException e) {
            if (!refusal.equals(e.getSQLState())) {
                throw e;
            }
            agent.rollback(before);
            return false;
        }
    }
}
