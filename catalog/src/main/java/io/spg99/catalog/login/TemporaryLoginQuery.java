package io.spg99.catalog.login;

import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.query;

import io.spg99.catalog.access.SqlAccess;
import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.database.KeyBranches;
import io.spg99.catalog.sql.Queries;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.login.TenantDirectory.Tenant;
import io.spg99.postgres.LogNames;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads the {@link TemporaryLoginRows} for the Gateways. One condition decides on new sessions and on open ones. */
final class TemporaryLoginQuery {

    /** A branch that lacks its required script is closed to its branch key, and so to that key's logins. */
    private static final String VALID = """
            FROM catalog.sql_login l JOIN catalog.api_key k ON k.id = l.key_id
                 JOIN catalog.database d ON d.id = l.database_id AND d.name IS NOT NULL
                 JOIN catalog.tenant t ON t.id = d.tenant_id AND NOT t.deleting
            WHERE least(l.expires_at, k.expires_at) > ? AND NOT (k.scope = 'branches' AND %s)
            """.formatted(KeyBranches.IS_OUTDATED);

    /** The fourth column and those up to the end of the database's are where {@link LoginQuery} has them. */
    private static final String FIND = """
            SELECT l.id AS login, l.sql_access, l.verifier, NULL, starts_with(l.sql_access, 'role:') OR %s, %s,
                   least(l.expires_at, k.expires_at) AS ends, k.person, l.role_oid
            %s AND l.id = ? AND l.pg_user = ?""".formatted(LoginQuery.HAS_OTHER_LOGINS, LoginQuery.DATABASE, VALID);

    private TemporaryLoginQuery() {}

    /** Returns the login as the role that it uses, with its only database. */
    static Optional<Tenant> find(Connection connection, String id, String user, Instant now) throws SQLException {
        return first(connection, FIND, TemporaryLoginQuery::tenant, now, id, user)
                .flatMap(found -> found);
    }

    static Set<String> valid(Connection connection, Set<String> ids, Instant now) throws SQLException {
        return Set.copyOf(query(connection, "SELECT l.id " + VALID + " AND l.id = ANY (?)", Queries.TEXT, now, ids));
    }

    /** An access that only a newer program knows opens nothing. */
    private static Optional<Tenant> tenant(ResultSet row) throws SQLException {
        SqlAccess access = SqlAccess.parse(row.getString("sql_access")).orElse(SqlAccess.NONE);
        if (TemporaryLoginRows.whyImpossible(access).isPresent()) {
            return Optional.empty();
        }
        String owner = row.getString(6);
        String database = row.getString(7);
        LogNames.put(row.getString(8), row.getString(11), database);
        return Optional.of(new Tenant(
                access instanceof SqlAccess.Role role ? role.name() : owner,
                row.getString("verifier"),
                Map.of(database, LoginQuery.database(row)),
                owner,
                Optional.of(new TemporaryLogin(
                        row.getString("login"),
                        row.getTimestamp("ends").toInstant(),
                        access instanceof SqlAccess.Read,
                        Optional.ofNullable(row.getString("person")),
                        Optional.ofNullable(row.getObject("role_oid", Long.class))))));
    }
}
