package io.spg99.catalog.role;

import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.compute.generation.GenerationEvent.Login;
import io.spg99.compute.role.RoleCatalog.OutdatedLogin;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The passwords that a database's files still have, although their logins have changed or ended: after a restore, and
 * in a copy of a template. For these, the catalog is the truth. It ignores the writer's report of such a password,
 * until the writer has replaced it.
 */
final class OutdatedLogins {

    /**
     * Selects the logins that have come unchanged from the database in the last parameter, through any number of
     * copies.
     */
    private static final String COPIED = """
            WITH RECURSIVE copied (database_id, role, verifier, ancestor) AS (
                SELECT database_id, role, verifier, database_id
                FROM unnest(?, ?) changed (role, verifier) JOIN catalog.login USING (role, verifier)
                WHERE own_verifier IS DISTINCT FROM verifier
                UNION
                SELECT database_id, role, verifier, d.spec #>> '{from,source,databaseId}'
                FROM copied JOIN catalog.database d ON d.id = ancestor WHERE d.spec #>> '{from,template}' = 'true')
            SELECT database_id, role, verifier FROM copied WHERE ancestor <> database_id AND ancestor = ?
            ORDER BY database_id, role""";

    private static final String ADD = "INSERT INTO catalog.outdated_login (database_id, role, verifier) ";

    /** A {@code VALID UNTIL} that was set in the copy stays, unless the template has got an earlier one. */
    private static final String FOLLOW = """
            UPDATE catalog.login SET verifier = ?, valid_until = CASE
                WHEN valid_until IS NOT DISTINCT FROM former THEN present
                WHEN present IS NOT DISTINCT FROM former THEN valid_until
                ELSE least(valid_until, present) END
            FROM (VALUES (to_timestamp(?::bigint), to_timestamp(?::bigint))) template (former, present)""";

    private static final String PENDING = """
            SELECT o.id, o.role, o.verifier, l.verifier, extract(epoch FROM l.valid_until)::bigint
            FROM catalog.outdated_login o LEFT JOIN catalog.login l USING (database_id, role) WHERE database_id = ?""";

    private static final String MARK_REPLACED = """
            WITH replaced AS (DELETE FROM catalog.outdated_login WHERE id = ANY (?) RETURNING database_id, role, verifier)
            INSERT INTO catalog.replaced_password SELECT DISTINCT * FROM replaced""";

    /** No history is longer, so no branch is cut that far back without a restore point. */
    private static final String FORGET_REPLACED =
            "DELETE FROM catalog.replaced_password WHERE database_id = ? AND replaced_at < now() - interval '35 days'";

    private record Copied(String databaseId, String role, String verifier) {}

    private OutdatedLogins() {}

    static void add(Connection connection, String databaseId, List<Login> logins) throws SQLException {
        update(
                connection,
                ADD + "SELECT d.id, old.* FROM catalog.database d, unnest(?, ?) old WHERE d.id = ?",
                roles(logins),
                verifiers(logins),
                databaseId);
    }

    /** The copy gets the files of its template, and so their outdated passwords. */
    static void passOn(Connection connection, String templateId, String copyId) throws SQLException {
        update(
                connection,
                ADD + "SELECT ?, role, verifier FROM catalog.outdated_login WHERE database_id = ?",
                copyId,
                templateId);
    }

    /**
     * Changes or ends these logins in the copies of a template too, where they are not shared roles. A password that
     * was set in the copy stays.
     *
     * @param before the template's logins before the change
     * @param after by role; a role that is missing can no longer log in
     */
    static void followInCopies(Connection connection, String templateId, List<Login> before, Map<String, Login> after)
            throws SQLException {
        if (before.isEmpty()) {
            return;
        }
        List<Copied> copied = query(
                connection,
                COPIED,
                row -> new Copied(row.getString(1), row.getString(2), row.getString(3)),
                roles(before),
                verifiers(before),
                templateId);
        batch(
                connection,
                ADD + "VALUES (?, ?, ?)",
                copied,
                login -> List.of(login.databaseId(), login.role(), login.verifier()));
        String same = " WHERE database_id = ? AND role = ? AND verifier = ?";
        Map<String, Optional<Long>> formerEnds = new HashMap<>();
        before.forEach(login -> formerEnds.put(login.role(), login.validUntil()));
        for (Copied login : copied) {
            Login now = after.get(login.role());
            if (now == null) {
                update(
                        connection,
                        "DELETE FROM catalog.login" + same,
                        login.databaseId(),
                        login.role(),
                        login.verifier());
            } else {
                update(
                        connection,
                        FOLLOW + same,
                        now.verifier(),
                        formerEnds.getOrDefault(login.role(), Optional.empty()),
                        now.validUntil(),
                        login.databaseId(),
                        login.role(),
                        login.verifier());
            }
        }
    }

    /** Returns those of the logins that are not outdated. */
    static List<Login> without(Connection connection, String databaseId, List<Login> logins) throws SQLException {
        return without("catalog.outdated_login", connection, databaseId, logins);
    }

    /** Also leaves out those that the writer has replaced, because the logins may have been copied before it did. */
    static List<Login> withoutReplaced(Connection connection, String databaseId, List<Login> logins)
            throws SQLException {
        return without("catalog.replaced_password", connection, databaseId, without(connection, databaseId, logins));
    }

    private static List<Login> without(String table, Connection connection, String databaseId, List<Login> logins)
            throws SQLException {
        if (logins.isEmpty()) {
            return logins;
        }
        Set<List<String>> outdated = new HashSet<>(query(
                connection,
                "SELECT role, verifier FROM " + table + " WHERE database_id = ? AND role = ANY (?)",
                row -> List.of(row.getString(1), row.getString(2)),
                databaseId,
                roles(logins)));
        return logins.stream()
                .filter(login -> !outdated.contains(List.of(login.role(), login.verifier())))
                .toList();
    }

    static List<OutdatedLogin> of(Connection connection, String databaseId) throws SQLException {
        return query(
                connection,
                PENDING,
                row -> new OutdatedLogin(
                        row.getLong(1),
                        row.getString(2),
                        row.getString(3),
                        Optional.ofNullable(row.getString(4)),
                        Optional.ofNullable(row.getObject(5, Long.class))),
                databaseId);
    }

    static void markReplaced(Connection connection, String databaseId, Collection<Long> ids) throws SQLException {
        update(connection, FORGET_REPLACED, databaseId);
        update(connection, MARK_REPLACED, connection.createArrayOf("int8", ids.toArray()));
    }

    private static List<String> roles(List<Login> logins) {
        return logins.stream().map(Login::role).toList();
    }

    private static List<String> verifiers(List<Login> logins) {
        return logins.stream().map(Login::verifier).toList();
    }
}
