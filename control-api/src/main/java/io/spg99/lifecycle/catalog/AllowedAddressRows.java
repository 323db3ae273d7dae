package io.spg99.lifecycle.catalog;

import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** The client addresses that each database allows. They are no state of its actor, so older nodes cannot lose them. */
public final class AllowedAddressRows {

    private final Sql sql;
    private final TenantLogins logins;

    AllowedAddressRows(Sql sql, TenantLogins logins) {
        this.sql = sql;
        this.logins = logins;
    }

    /** An empty list allows all. */
    public CompletionStage<List<String>> of(String databaseId) {
        return of(List.of(databaseId)).thenApply(found -> found.getOrDefault(databaseId, List.of()));
    }

    /** A database without a limit may be missing from the result. */
    public CompletionStage<Map<String, List<String>>> of(List<String> databaseIds) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(
                    "SELECT database_id, ranges FROM catalog.allowed_addresses WHERE database_id = ANY (?)")) {
                select.setArray(1, connection.createArrayOf("text", databaseIds.toArray()));
                Map<String, List<String>> found = new HashMap<>();
                try (ResultSet rows = select.executeQuery()) {
                    while (rows.next()) {
                        found.put(rows.getString(1), ranges(rows, 2));
                    }
                }
                return found;
            }
        });
    }

    public CompletionStage<Done> set(String databaseId, List<String> ranges) {
        return sql.<Done>transaction(connection -> {
                    write(connection, databaseId, ranges);
                    return Done.getInstance();
                })
                .whenComplete((done, failure) -> logins.written(failure));
    }

    static void write(Connection connection, String databaseId, List<String> ranges) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("""
                INSERT INTO catalog.allowed_addresses SELECT id, ? FROM catalog.database WHERE id = ?
                ON CONFLICT (database_id) DO UPDATE SET ranges = excluded.ranges""")) {
            insert.setArray(1, connection.createArrayOf("text", ranges.toArray()));
            insert.setString(2, databaseId);
            insert.executeUpdate();
        }
    }

    static List<String> ranges(ResultSet row, int column) throws SQLException {
        Array array = row.getArray(column);
        return array == null ? List.of() : List.of((String[]) array.getArray());
    }
}
