package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.role.DatabaseRoleView;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.LoginCache;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.view.DatabaseView;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** The databases of a tenant, with what statements such as {@code CREATE DATABASE} need to know about them. */
public final class SiblingRows {

    private static final String SELECT = """
            SELECT d.spec, d.state, d.view, d.created_at, t.deleting, a.ranges,
                   s.created_by, coalesce(s.is_template, false), coalesce(s.allows_connections, true),
                   EXISTS (SELECT FROM catalog.branch_password WHERE database_id = d.id),
                   EXISTS (SELECT FROM catalog.unfinished_import WHERE database_id = d.id), d.name
            FROM catalog.listed_database d JOIN catalog.tenant t ON t.id = d.tenant_id
            LEFT JOIN catalog.allowed_addresses a ON a.database_id = d.id
            LEFT JOIN catalog.sql_database s ON s.database_id = d.id
            """;

    /** A database without a limit or without a list lifts it for the whole result. */
    private static final String WIDEST = """
            WITH own AS (
                SELECT (d.view ->> 'max_storage_bytes')::bigint AS storage, (d.view ->> 'max_wal_rate')::bigint AS rate,
                       d.view IS NOT NULL AS described, coalesce(a.ranges, '{}') AS ranges
                FROM catalog.listed_database d JOIN catalog.tenant t ON t.id = d.tenant_id
                LEFT JOIN catalog.allowed_addresses a ON a.database_id = d.id
                WHERE t.pg_user = ?)
            SELECT id, name, pg_user, deleting, created_at,
                   (SELECT max(storage) FROM own WHERE described HAVING count(storage) = count(*)),
                   (SELECT max(rate) FROM own WHERE described HAVING count(rate) = count(*)),
                   (SELECT array_agg(DISTINCT one ORDER BY one) FROM own, unnest(ranges) one
                    WHERE NOT EXISTS (SELECT FROM own WHERE ranges = '{}'))
            FROM catalog.tenant WHERE pg_user = ? AND NOT deleting""";

    /** @param createdBy the ID of the request that created the database; empty if the API did */
    public record Attributes(Optional<String> createdBy, boolean template, boolean allowsConnections) {}

    /** @param addresses the allowed ones; an empty list allows all */
    public record Entry(
            DatabaseRow row, List<String> addresses, Attributes attributes, boolean ownPassword, boolean importing) {

        public DatabaseSpec spec() {
            return row.spec();
        }

        public Tenant tenant() {
            return new Tenant(spec().tenantId(), spec().tenant(), spec().roleName(), row.deleting(), row.createdAt());
        }

        public DatabaseView view() {
            return row.shown();
        }
    }

    /** The highest limits, and all addresses, that any database of a tenant has. */
    public record Widest(Tenant tenant, Limits limits, List<String> addresses) {}

    private final CatalogSql sql;
    private final LoginCache logins;

    public SiblingRows(CatalogSql sql, LoginCache logins) {
        this.sql = sql;
        this.logins = logins;
    }

    public CompletionStage<Optional<Entry>> withId(String databaseId) {
        return sql.ofDatabase(databaseId).first(SELECT + "WHERE d.id = ?", SiblingRows::entry, databaseId);
    }

    public CompletionStage<Optional<Entry>> named(String tenantId, String name) {
        return sql.ofTenant(tenantId)
                .first(SELECT + "WHERE d.tenant_id = ? AND d.name = ?", SiblingRows::entry, tenantId, name);
    }

    /**
     * Returns the databases of the caller's tenant in the order of their names, without those that are being deleted.
     */
    public CompletionStage<List<Entry>> page(DatabaseSpec caller, String afterName, int limit) {
        String where = "WHERE d.tenant_id = ? AND d.name > ? AND d.state <> 'deleting' ORDER BY d.name LIMIT " + limit;
        return sql.ofTenant(caller.tenantId()).query(SELECT + where, SiblingRows::entry, caller.tenantId(), afterName);
    }

    /** Does the same for the databases that have this shared role. */
    public CompletionStage<List<Entry>> page(DatabaseSpec caller, String roleId, String afterName, int limit) {
        String where = """
        WHERE d.tenant_id = ? AND d.name > ? AND d.state <> 'deleting'
            AND EXISTS (SELECT FROM catalog.database_role r WHERE r.database_id = d.id AND r.id = ? AND %s)
        ORDER BY d.name LIMIT %d""".formatted(DatabaseRoleView.IS_NOT_HIDDEN, limit);
        return sql.ofTenant(caller.tenantId())
                .query(SELECT + where, SiblingRows::entry, caller.tenantId(), afterName, roleId);
    }

    private static Entry entry(ResultSet row) throws SQLException {
        return new Entry(
                DatabaseRow.read(row),
                Queries.texts(row, 6),
                new Attributes(Optional.ofNullable(row.getString(7)), row.getBoolean(8), row.getBoolean(9)),
                row.getBoolean(10),
                row.getBoolean(11));
    }

    /** Returns empty if no tenant has this user. A tenant without databases has no limits, and allows all addresses. */
    public CompletionStage<Optional<Widest>> widest(String pgUser) {
        Queries.Reader<Widest> widest = row -> new Widest(
                TenantRows.tenant(row),
                new Limits(
                        Optional.ofNullable(row.getObject(6, Long.class)),
                        Optional.ofNullable(row.getObject(7, Long.class))),
                Queries.texts(row, 8));
        return sql.ofTenant(pgUser).first(WIDEST, widest, pgUser, pgUser);
    }

    /** An empty value leaves that attribute as it is. */
    public CompletionStage<Done> change(
            String databaseId, Optional<Boolean> template, Optional<Boolean> allowsConnections) {
        return logins.change(sql.ofDatabase(databaseId), connection -> {
            insert(connection, databaseId, new Attributes(Optional.empty(), false, true));
            update(connection, """
                    UPDATE catalog.sql_database
                    SET is_template = coalesce(?, is_template), allows_connections = coalesce(?, allows_connections)
                    WHERE database_id = ?""", template, allowsConnections, databaseId);
        });
    }

    static void insert(Connection connection, String databaseId, Attributes attributes) throws SQLException {
        String insert =
                "INSERT INTO catalog.sql_database SELECT id, ?, ?, ? FROM catalog.database WHERE id = ? ON CONFLICT DO NOTHING";
        update(
                connection,
                insert,
                attributes.createdBy(),
                attributes.template(),
                attributes.allowsConnections(),
                databaseId);
    }
}
