package io.spg99.catalog.login;

import static io.spg99.catalog.sql.Queries.scan;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.database.KeyBranches;
import io.spg99.catalog.role.DatabaseRoleView;
import io.spg99.catalog.sql.Queries;
import io.spg99.compute.role.SharedRole.Way;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.login.TenantDirectory.Database;
import io.spg99.gateway.login.TenantDirectory.Tenant;
import io.spg99.postgres.LogNames;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the user that a login names. One query serves every kind of user, so its duration does not tell which users
 * exist. {@link LoginRules} chooses among its rows.
 *
 * <p>Roles of several tenants may have one name. With the tenant's user, as in {@code reader.tnt_…}, it is unique.
 * Without it, the name means the role of the tenant that has first logged in that way, or else the oldest role.
 */
final class LoginQuery {

    private static final String IS_VALID =
            "coalesce((definition ->> 'valid_until')::timestamp > asked.now AT TIME ZONE 'UTC', true)";

    /** The facts about the candidate {@code l} that {@link LoginRules} needs. Only a listed role has addresses. */
    private static final String FACTS = """
            l.rank, l.way, l.has_rival, l.definition ->> 'createdb' = 'true' AS createdb,
            l.definition ->> 'createrole' = 'true' AS createrole,
            EXISTS (SELECT FROM jsonb_object_keys(l.definition) field WHERE starts_with(field, 'in ')) AS is_member,
            (SELECT coalesce(array_to_string(a.ranges, ','), '')
             FROM catalog.database first LEFT JOIN catalog.allowed_addresses a ON a.database_id = first.id
             WHERE l.way = %1$d AND first.id = split_part(l.role_id, '/', 1)) AS of_first,
            ARRAY(SELECT DISTINCT coalesce(array_to_string(a.ranges, ','), '')
                  FROM catalog.role_share s LEFT JOIN catalog.allowed_addresses a USING (database_id)
                  WHERE l.way = %1$d AND s.role_id = l.role_id) AS of_all""".formatted(DatabaseRoleView.number(Way.LISTED));

    private static final String NO_FACTS = """
            NULL AS rank, NULL AS way, NULL AS has_rival, NULL AS createdb, NULL AS createrole, NULL AS is_member,
            NULL AS of_first, NULL AS of_all""";

    /** Many tenants can have a role and a database of the same names. The likeliest candidates come first. */
    private static final int MOST_CANDIDATES = 16;

    /** Describes {@code d}. A branch's own verifier is read only for the database that the login names. */
    static final String DATABASE = """
            t.pg_user, d.name, d.id, d.view ->> 'pool_mode',
            (SELECT ranges FROM catalog.allowed_addresses WHERE database_id = d.id), t.name,
            EXISTS (SELECT FROM catalog.unfinished_import WHERE database_id = d.id),
            d.view ->> 'logical_replication' = 'true', d.view -> 'more' ->> 'role_pool_mode',
            EXISTS (SELECT FROM catalog.sql_database WHERE database_id = d.id AND NOT allows_connections)""";

    /** This condition holds if any role of {@code d} but its owner can log in. */
    static final String HAS_OTHER_LOGINS = """
            EXISTS (SELECT FROM catalog.login WHERE database_id = d.id)
                OR EXISTS (SELECT FROM catalog.role_state WHERE database_id = d.id AND version <> '')""";

    private static final String WITH_ONE = text("=");

    /** This query serves the empty name, which means all databases of the tenant. */
    private static final String WITH_ALL = text("<>");

    /** The kinds of rows, in their order. */
    private enum Kind {
        TENANT_USER,
        /** A role that the database has or lists. */
        CANDIDATE,
        /** A role of any database, for the case that no candidate is admitted. */
        OF_OTHER_DATABASE;

        private static final List<Kind> ALL = List.of(values());

        int number() {
            return ALL.indexOf(this);
        }

        static Kind of(ResultSet row) throws SQLException {
            return ALL.get(row.getInt("kind"));
        }
    }

    /** No password has this stored key. */
    private static final String NO_KEYS = "A".repeat(43) + "=:" + "A".repeat(43) + "=";

    private LoginQuery() {}

    private static String text(String comparison) {
        return """
            WITH asked AS NOT MATERIALIZED (SELECT ? AS name, ? AS role, ? AS tenant, ? AS database, ?::timestamptz AS now),
            candidate AS (
                SELECT d.id, l.role, l.verifier, l.created_at, NULL::int AS way, NULL AS role_id, NULL::jsonb AS definition,
                       EXISTS (SELECT FROM catalog.shared_role r WHERE r.tenant_id = d.tenant_id AND r.name = l.role
                               AND starts_with(r.id, d.id || '/')) AS has_rival
                FROM asked JOIN catalog.database d ON d.name = asked.database
                     JOIN catalog.login l ON l.database_id = d.id AND l.role IN (asked.name, asked.role)
                WHERE coalesce(l.valid_until > asked.now, true)
                UNION ALL
                SELECT d.id, r.name, r.definition ->> 'password', greatest(r.created_at, d.created_at), meant.way, r.id,
                       r.definition, EXISTS (SELECT FROM catalog.login WHERE database_id = d.id AND role = r.name)
                           OR EXISTS (SELECT FROM catalog.role_state WHERE database_id = d.id AND r.name = ANY (hidden))
                FROM asked JOIN catalog.shared_role r ON r.name IN (asked.name, asked.role)
                     JOIN catalog.database d ON d.tenant_id = r.tenant_id AND d.name = asked.database,
                     LATERAL (SELECT id, way FROM catalog.database_role WHERE database_id = d.id AND name = r.name
                              ORDER BY way, created_at, id LIMIT 1) meant
                WHERE meant.id = r.id AND %4$s),
            found AS (
                SELECT l.*, row_number() OVER (ORDER BY t.pg_user = asked.tenant DESC, p.since,
                    (l.way = %7$d AND l.definition ->> 'createdb' = 'false') IS TRUE, l.created_at, d.id) AS rank
                FROM asked, candidate l JOIN catalog.database d USING (id)
                     JOIN catalog.tenant t ON t.id = d.tenant_id AND NOT t.deleting
                     LEFT JOIN catalog.plain_name p ON p.tenant_id = t.id AND p.database = d.name AND p.role = l.role
                WHERE (l.role = asked.name OR t.pg_user = asked.tenant) AND NOT %1$s
                ORDER BY rank LIMIT %8$d),
            elsewhere AS (
                SELECT r.tenant_id, r.name AS role, r.definition ->> 'password' AS verifier, 0 AS rank, r.created_at
                FROM asked JOIN catalog.shared_role r ON r.name IN (asked.name, asked.role) WHERE %4$s
                UNION ALL
                SELECT d.tenant_id, l.role, l.verifier, CASE WHEN d.name IS NULL THEN 2 ELSE 1 END, l.created_at
                FROM asked JOIN catalog.login l ON l.role IN (asked.name, asked.role)
                     JOIN catalog.database d ON d.id = l.database_id
                WHERE coalesce(l.valid_until > asked.now, true)
                    AND NOT EXISTS (SELECT FROM catalog.branch_password WHERE database_id = d.id))
            (SELECT %9$d AS kind, t.pg_user, t.verifier, p.verifier, %12$s, %3$s, %6$s
             FROM asked JOIN catalog.tenant t ON t.pg_user = asked.name AND NOT t.deleting
                  LEFT JOIN catalog.database d ON d.tenant_id = t.id AND d.name %2$s asked.database
                  LEFT JOIN catalog.branch_password p ON p.database_id = d.id AND d.name = asked.database AND NOT %1$s)
            UNION ALL
            SELECT %10$d, l.role, l.verifier, NULL, true, %3$s, %5$s
            FROM found l JOIN catalog.database d USING (id) JOIN catalog.tenant t ON t.id = d.tenant_id
            UNION ALL
            (SELECT %11$d, l.role, l.verifier, NULL, EXISTS (
                        SELECT FROM catalog.database d JOIN catalog.branch_password ON database_id = d.id
                        WHERE d.tenant_id = t.id AND d.name = asked.database),
                    t.pg_user, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, %6$s
             FROM asked, elsewhere l JOIN catalog.tenant t ON t.id = l.tenant_id AND NOT t.deleting
             WHERE (l.role = asked.name OR t.pg_user = asked.tenant)
                 AND l.verifier ~ '^SCRAM-SHA-256[$]4096:[^$]{22}==[$]'
             ORDER BY t.pg_user = asked.tenant DESC, l.rank, l.created_at, l.verifier LIMIT 1)
            ORDER BY kind, rank""".formatted(
                        KeyBranches.IS_OUTDATED,
                        comparison,
                        DATABASE,
                        DatabaseRoleView.CAN_LOG_IN + " AND " + IS_VALID,
                        FACTS,
                        NO_FACTS,
                        DatabaseRoleView.number(Way.LISTED),
                        MOST_CANDIDATES,
                        Kind.TENANT_USER.number(),
                        Kind.CANDIDATE.number(),
                        Kind.OF_OTHER_DATABASE.number(),
                        HAS_OTHER_LOGINS);
    }

    /**
     * A role that the database lacks is returned without a database. It has the same salt for every name of a database,
     * and a salt that looks like that of an unknown user, so only its password reveals anything.
     */
    static Optional<Tenant> run(Connection connection, String user, String database) throws SQLException {
        int dot = user.lastIndexOf('.');
        return scan(
                connection,
                0,
                database.isEmpty() ? WITH_ALL : WITH_ONE,
                rows -> firstMeant(rows, database),
                user,
                user.substring(0, Math.max(0, dot)),
                user.substring(dot + 1),
                database,
                ClusterClock.now());
    }

    private static Optional<Tenant> firstMeant(ResultSet rows, String database) throws SQLException {
        while (rows.next()) {
            if (Kind.of(rows) != Kind.CANDIDATE || LoginRules.decide(candidate(rows)) == LoginRules.Decision.ADMITTED) {
                return Optional.of(tenant(rows, database));
            }
        }
        return Optional.empty();
    }

    private static LoginRules.Candidate candidate(ResultSet row) throws SQLException {
        Integer way = row.getObject("way", Integer.class);
        if (way == null) {
            return new LoginRules.OwnRole(row.getBoolean("has_rival"));
        }
        return new LoginRules.Shared(
                DatabaseRoleView.way(way),
                row.getBoolean("has_rival"),
                new LoginRules.Visitor(
                        row.getBoolean("createdb"),
                        row.getBoolean("createrole"),
                        row.getBoolean("is_member"),
                        database(row).allowed(),
                        Optional.ofNullable(row.getString("of_first")).map(LoginQuery::addresses),
                        Stream.of((String[]) row.getArray("of_all").getArray())
                                .map(LoginQuery::addresses)
                                .toList()));
    }

    private static AddressRanges addresses(String withCommas) {
        return AddressRanges.parse(withCommas.isEmpty() ? List.of() : List.of(withCommas.split(",", -1)));
    }

    private static Tenant tenant(ResultSet rows, String database) throws SQLException {
        Kind kind = Kind.of(rows);
        String role = rows.getString(2);
        String verifier = rows.getString(3);
        String owner = rows.getString(6);
        if (kind == Kind.OF_OTHER_DATABASE) {
            // A branch has its parent's roles without their passwords, so that password is wrong there.
            boolean isBranch = rows.getBoolean(5);
            return new Tenant(
                    role,
                    isBranch ? verifier.substring(0, verifier.lastIndexOf('$') + 1) + NO_KEYS : verifier,
                    Map.of(),
                    owner);
        }
        Map<String, Database> databases = new HashMap<>();
        do {
            if (database.equals(rows.getString(7))) {
                // The Gateway itself knows only the ID.
                LogNames.put(rows.getString(8), rows.getString(11), database);
            }
            if (rows.getString(7) != null) {
                databases.put(rows.getString(7), database(rows));
            }
            // Another tenant's role may have this tenant's name. Its row comes later, and is not meant.
        } while (kind == Kind.TENANT_USER && rows.next() && Kind.of(rows) == Kind.TENANT_USER);
        return new Tenant(role, verifier, databases, owner);
    }

    static Database database(ResultSet row) throws SQLException {
        return new Database(
                row.getString(8),
                poolMode(row.getString(9), PoolMode.TRANSACTION),
                Optional.ofNullable(row.getString(4)),
                AddressRanges.parse(Queries.texts(row, 10)),
                row.getBoolean(12),
                row.getBoolean(13),
                poolMode(row.getString(14), PoolMode.SESSION),
                row.getBoolean(5),
                row.getBoolean(15));
    }

    private static PoolMode poolMode(@Nullable String stored, PoolMode usual) {
        return Optional.ofNullable(stored).flatMap(PoolMode::parse).orElse(usual);
    }
}
