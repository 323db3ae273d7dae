package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.map;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.LoginCache;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Stores the client addresses that each database allows. They are not part of its actor's state. */
public final class AllowedAddressRows {

    private final CatalogSql sql;
    private final LoginCache logins;

    public AllowedAddressRows(CatalogSql sql, LoginCache logins) {
        this.sql = sql;
        this.logins = logins;
    }

    /** An empty list allows all. */
    public CompletionStage<List<String>> of(String databaseId) {
        return of(List.of(databaseId)).thenApply(found -> found.getOrDefault(databaseId, List.of()));
    }

    /** A database without a limit may be missing from the result. */
    public CompletionStage<Map<String, List<String>>> of(List<String> databaseIds) {
        String select = "SELECT database_id, ranges FROM catalog.allowed_addresses WHERE database_id = ANY (?)";
        return sql.ofDatabases(databaseIds)
                .read(connection -> map(connection, select, row -> Queries.texts(row, 2), databaseIds));
    }

    public CompletionStage<Done> set(String databaseId, List<String> ranges) {
        return logins.change(sql.ofDatabase(databaseId), connection -> write(connection, databaseId, ranges));
    }

    static void write(Connection connection, String databaseId, List<String> ranges) throws SQLException {
        update(connection, """
                INSERT INTO catalog.allowed_addresses SELECT id, ? FROM catalog.database WHERE id = ?
                ON CONFLICT (database_id) DO UPDATE SET ranges = excluded.ranges""", ranges, databaseId);
    }
}
