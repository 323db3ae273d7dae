package io.spg99.client.transfer;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The number of rows of each table. Partitions count for their root, because a hash can put a row into another
 * partition on another server.
 *
 * @param tables by {@link Table#root}; the entry {@link #LARGE_OBJECTS} is optional
 */
public record RowCounts(Map<String, Long> tables) {

    public static final String LARGE_OBJECTS = "large objects";

    public RowCounts {
        tables = Collections.unmodifiableMap(new TreeMap<>(tables));
    }

    /** Counts in the connection's transaction, if it has one. It fails if a policy would hide rows. */
    public static RowCounts of(Connection connection, ImportOptions options) throws SQLException {
        Map<String, Long> counts = new TreeMap<>();
        for (Table table : Table.all(connection, options)) {
            counts.merge(table.root(), count(connection, table), Long::sum);
        }
        counts.put(LARGE_OBJECTS, largeObjects(connection));
        return new RowCounts(counts);
    }

    static long largeObjects(Connection connection) throws SQLException {
        return Sql.number(connection, "SELECT count(*) FROM pg_largeobject_metadata");
    }

    private static long count(Connection connection, Table table) throws SQLException {
        return Sql.number(connection, "SELECT count(*) FROM ONLY " + table.name());
    }

    /** Counts all rows as the table's owner, also if its policies apply to the owner. It needs auto-commit mode. */
    public static long countAsOwner(Connection connection, Table table) throws SQLException {
        if (!table.forcesRowSecurity()) {
            return count(connection, table);
        }
        connection.setAutoCommit(false);
        try {
            // The database's event triggers must not see a change that is rolled back.
            Sql.execute(connection, "SET LOCAL session_replication_role = replica");
            Sql.execute(connection, "ALTER TABLE ONLY %s NO FORCE ROW LEVEL SECURITY".formatted(table.name()));
            return count(connection, table);
        } finally {
            connection.rollback();
            connection.setAutoCommit(true);
        }
    }

    public int tableCount() {
        return tables.size() - (tables.containsKey(LARGE_OBJECTS) ? 1 : 0);
    }

    public long rows() {
        return tables.values().stream().mapToLong(Long::longValue).sum() - tables.getOrDefault(LARGE_OBJECTS, 0L);
    }

    /** Describes each of these tables that has another count in {@code actual}, or is missing there. */
    public List<String> differences(RowCounts actual) {
        List<String> differences = new ArrayList<>();
        tables.forEach((table, expected) -> {
            Long found = actual.tables.get(table);
            if (!expected.equals(found)) {
                differences.add(
                        "%s (%d at the source, %s here)".formatted(table, expected, found == null ? "missing" : found));
            }
        });
        return differences;
    }
}
