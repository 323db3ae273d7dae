package io.spg99.catalog.sql;

import static io.spg99.catalog.sql.Queries.NUMBER;
import static io.spg99.catalog.sql.Queries.map;
import static io.spg99.catalog.sql.Queries.one;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Reads the numbers that the triggers of {@code tallies.sql} keep, so that nothing has to count all databases. */
public final class Tallies {

    public static final String TENANTS = "tenants";

    /** An expression for the number of the key that is its parameter. */
    public static final String AMOUNT = "(SELECT coalesce(sum(amount), 0)::bigint FROM catalog.tally WHERE key = ?)";

    private Tallies() {}

    /** Returns the key of the listed databases of one tenant, or of all. */
    public static String databases(Optional<String> tenantId) {
        return tenantId.map(id -> "tenant:" + id).orElse("databases");
    }

    public static long amount(Connection connection, String key) throws SQLException {
        return one(connection, "SELECT " + AMOUNT, NUMBER, key);
    }

    /**
     * Returns the number of databases on each PostgreSQL build, or in each Safekeeper group, that has any.
     *
     * @param kind {@code build}, or {@code group}, whose numbers include the hidden databases
     */
    public static Map<String, Long> by(Connection connection, String kind) throws SQLException {
        String select =
                "SELECT substr(key, %d), sum(amount) FROM catalog.tally WHERE key LIKE '%s:%%' GROUP BY key HAVING sum(amount) > 0"
                        .formatted(kind.length() + 2, kind);
        return new TreeMap<>(map(connection, select, row -> row.getLong(2)));
    }
}
