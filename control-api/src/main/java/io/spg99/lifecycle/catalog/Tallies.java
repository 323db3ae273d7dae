package io.spg99.lifecycle.catalog;

import static io.spg99.lifecycle.catalog.Queries.query;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads the numbers that the triggers of {@code tallies.sql} keep, so that nothing has to count all databases. */
final class Tallies {

    static final String TENANTS = "tenants";

    /** An expression for the number of the key that is its parameter. */
    static final String AMOUNT = "(SELECT coalesce(sum(amount), 0)::bigint FROM catalog.tally WHERE key = ?)";

    private Tallies() {}

    /** Returns the key of the listed databases of one tenant, or of all. */
    static String databases(Optional<String> tenantId) {
        return tenantId.map(id -> "tenant:" + id).orElse("databases");
    }

    static long amount(Connection connection, String key) throws SQLException {
        return query(connection, "SELECT " + AMOUNT, row -> row.getLong(1), key).getFirst();
    }

    /** Returns the number of databases on each PostgreSQL build that has any. */
    static SortedMap<String, Long> byBuild(Connection connection) throws SQLException {
        return by(connection, "build");
    }

    /** Returns the number of databases in each Safekeeper group that has any, including the hidden ones. */
    static SortedMap<String, Long> byGroup(Connection connection) throws SQLException {
        return by(connection, "group");
    }

    private static SortedMap<String, Long> by(Connection connection, String kind) throws SQLException {
        SortedMap<String, Long> amounts = new TreeMap<>();
        query(
                        connection,
                        "SELECT key, sum(amount) FROM catalog.tally WHERE key LIKE '" + kind
                                + ":%' GROUP BY key HAVING sum(amount) > 0",
                        row -> Map.entry(row.getString(1).substring(kind.length() + 1), row.getLong(2)))
                .forEach(entry -> amounts.put(entry.getKey(), entry.getValue()));
        return amounts;
    }
}
