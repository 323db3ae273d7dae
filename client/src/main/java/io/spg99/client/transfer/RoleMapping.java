package io.spg99.client.transfer;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Gives the objects and default privileges of roles to the database's owner, and drops the roles if it can. */
record RoleMapping(Connection connection, String owner) {

    private static final String STILL_NEEDED = "2BP01";

    /**
     * The statements that give the owner a role's default privileges, and reset those of the role. They are the
     * differences between a stored entry and PostgreSQL's own default, which is empty for a schema.
     */
    private static final String DEFAULT_PRIVILEGES = """
            SELECT format('ALTER DEFAULT PRIVILEGES FOR ROLE %I %s %s %s ON %s %s %s %s', step.role,
                       CASE WHEN d.defaclnamespace <> 0 THEN 'IN SCHEMA ' || d.defaclnamespace::regnamespace END,
                       CASE WHEN step.grants THEN 'GRANT' ELSE 'REVOKE' END, change.privilege_type,
                       CASE d.defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'FUNCTIONS'
                           WHEN 'T' THEN 'TYPES' WHEN 'n' THEN 'SCHEMAS' WHEN 'L' THEN 'LARGE OBJECTS' END,
                       CASE WHEN step.grants THEN 'TO' ELSE 'FROM' END,
                       CASE WHEN change.grantee = 0 THEN 'PUBLIC' ELSE change.grantee::regrole::text END,
                       CASE WHEN step.grants AND change.is_grantable THEN 'WITH GRANT OPTION' END)
            FROM pg_default_acl d JOIN pg_roles r ON r.oid = d.defaclrole,
            LATERAL (SELECT CASE WHEN d.defaclnamespace = 0
                THEN acldefault(translate(d.defaclobjtype::text, 'S', 's')::"char", r.oid) END) AS usual (acl),
            LATERAL ((SELECT true, * FROM aclexplode(d.defaclacl) EXCEPT SELECT true, * FROM aclexplode(usual.acl))
                UNION ALL
                (SELECT false, * FROM aclexplode(usual.acl) EXCEPT SELECT false, * FROM aclexplode(d.defaclacl)))
                AS change (added),
            LATERAL (VALUES (current_user, change.added), (r.rolname, NOT change.added)) AS step (role, grants)
            WHERE r.rolname = ? AND (step.role = r.rolname OR change.grantee <> r.oid)
            ORDER BY step.grants""";

    /** Returns the roles that could not be dropped. */
    List<String> replace(List<String> roles) throws SQLException {
        // A plain dump has created its event triggers by now.
        SmallQueries.execute(connection, "SET session_replication_role = replica");
        List<String> existing = SmallQueries.strings(
                connection, "SELECT rolname FROM pg_roles WHERE rolname = ANY (?) ORDER BY 1", roles);
        for (String role : existing) {
            SmallQueries.execute(
                    connection,
                    "REASSIGN OWNED BY %s TO %s".formatted(Quoting.identifier(role), Quoting.identifier(owner)));
            for (String statement : SmallQueries.strings(connection, DEFAULT_PRIVILEGES, role)) {
                SmallQueries.execute(connection, statement);
            }
        }
        List<String> staying = new ArrayList<>();
        for (String role : existing) {
            try {
                SmallQueries.execute(connection, "DROP ROLE " + Quoting.identifier(role));
            } catch (SQLException e) {
                if (!STILL_NEEDED.equals(e.getSQLState())) {
                    throw e;
                }
                staying.add(role);
            }
        }
        return staying;
    }
}
