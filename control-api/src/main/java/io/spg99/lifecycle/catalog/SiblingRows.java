package io.spg99.lifecycle.catalog;

import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Limits;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** The databases of a tenant, with what statements such as {@code CREATE DATABASE} need to know about them. */
public final class SiblingRows {

    /** Tools log in to these to manage the others. They are created at their first login, and no plan counts them. */
    public static final List<String> MAINTENANCE = List.of("postgres", "template1");

    private static final String SELECT = """
            SELECT d.spec, d.state, d.view, d.created_at, t.deleting, a.ranges,
                   s.created_by, coalesce(s.is_template, false), coalesce(s.allows_connections, true),
                   EXISTS (SELECT FROM catalog.branch_password WHERE database_id = d.id),
                   EXISTS (SELECT FROM catalog.unfinished_import WHERE database_id = d.id), d.name
            FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id
            LEFT JOIN catalog.allowed_addresses a ON a.database_id = d.id
            LEFT JOIN catalog.sql_database s ON s.database_id = d.id
            """;

    /** A database without a limit or without a list lifts it for the whole result. */
    private static final String WIDEST = """
            WITH own AS (
                SELECT (d.view ->> 'max_storage_bytes')::bigint AS storage, (d.view ->> 'max_wal_rate')::bigint AS rate,
                       d.view IS NOT NULL AS described, coalesce(a.ranges, '{}') AS ranges
                FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id
                LEFT JOIN catalog.allowed_addresses a ON a.database_id = d.id
                WHERE t.pg_user = ? AND d.name IS NOT NULL)
            SELECT id, name, created_at,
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

        public DatabaseView view() {
            return row.shown();
        }
    }

    /** The highest limits, and all addresses, that any database of a tenant has. */
    public record Widest(Tenant tenant, Limits limits, List<String> addresses) {}

    private final Sql sql;
    private final TenantLogins logins;

    SiblingRows(Sql sql, TenantLogins logins) {
        this.sql = sql;
        this.logins = logins;
    }

    public CompletionStage<Optional<Entry>> withId(String databaseId) {
        return select("WHERE d.id = ? AND d.name IS NOT NULL", databaseId)
                .thenApply(found -> found.stream().findFirst());
    }

    public CompletionStage<Optional<Entry>> named(String tenantId, String name) {
        return select("WHERE d.tenant_id = ? AND d.name = ?", tenantId, name)
                .thenApply(found -> found.stream().findFirst());
    }

    /** Returns the databases of the caller's tenant in the order of their names, without those that are being deleted. */
    public CompletionStage<List<Entry>> page(DatabaseSpec caller, String afterName, int limit) {
        return select(
                "WHERE d.tenant_id = ? AND d.name > ? AND d.state <> 'deleting' ORDER BY d.name LIMIT " + limit,
                caller.tenantId(),
                afterName);
    }

    private CompletionStage<List<Entry>> select(String condition, String... values) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(SELECT + condition)) {
                for (int i = 0; i < values.length; i++) {
                    select.setString(i + 1, values[i]);
                }
                List<Entry> found = new ArrayList<>();
                try (ResultSet rows = select.executeQuery()) {
                    while (rows.next()) {
                        found.add(new Entry(
                                DatabaseRows.row(rows),
                                AllowedAddressRows.ranges(rows, 6),
                                new Attributes(
                                        Optional.ofNullable(rows.getString(7)), rows.getBoolean(8), rows.getBoolean(9)),
                                rows.getBoolean(10),
                                rows.getBoolean(11)));
                    }
                }
                return found;
            }
        });
    }

    /** Returns empty if no tenant has this user. A tenant without databases has no limits, and allows all addresses. */
    public CompletionStage<Optional<Widest>> widest(String pgUser) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(WIDEST)) {
                select.setString(1, pgUser);
                select.setString(2, pgUser);
                try (ResultSet row = select.executeQuery()) {
                    if (!row.next()) {
                        return Optional.<Widest>empty();
                    }
                    Tenant tenant = new Tenant(
                            row.getString(1),
                            row.getString(2),
                            pgUser,
                            false,
                            row.getTimestamp(3).toInstant());
                    Limits limits = new Limits(
                            Optional.ofNullable(row.getObject(4, Long.class)),
                            Optional.ofNullable(row.getObject(5, Long.class)));
                    return Optional.of(new Widest(tenant, limits, AllowedAddressRows.ranges(row, 6)));
                }
            }
        });
    }

    /** An empty value leaves that attribute as it is. */
    public CompletionStage<Done> change(
            String databaseId, Optional<Boolean> template, Optional<Boolean> allowsConnections) {
        return sql.<Done>transaction(connection -> {
                    insert(connection, databaseId, new Attributes(Optional.empty(), false, true));
                    try (PreparedStatement update = connection.prepareStatement("""
                            UPDATE catalog.sql_database
                            SET is_template = coalesce(?, is_template), allows_connections = coalesce(?, allows_connections)
                            WHERE database_id = ?""")) {
                        update.setObject(1, template.orElse(null), Types.BOOLEAN);
                        update.setObject(2, allowsConnections.orElse(null), Types.BOOLEAN);
                        update.setString(3, databaseId);
                        update.executeUpdate();
                        return Done.getInstance();
                    }
                })
                .whenComplete((done, failure) -> logins.written(failure));
    }

    static void insert(Connection connection, String databaseId, Attributes attributes) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO catalog.sql_database"
                + " SELECT id, ?, ?, ? FROM catalog.database WHERE id = ? ON CONFLICT DO NOTHING")) {
            insert.setString(1, attributes.createdBy().orElse(null));
            insert.setBoolean(2, attributes.template());
            insert.setBoolean(3, attributes.allowsConnections());
            insert.setString(4, databaseId);
            insert.executeUpdate();
        }
    }
}
