package io.spg99.client.transfer;

import io.spg99.client.postgres.SmallQueries;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The number of rows of each table, and their checksum. Partitions count for their root, because a hash can put a row
 * into another partition on another server.
 *
 * @param tables by {@link Table#root}; the entry {@link #LARGE_OBJECTS} is optional
 * @param checksums by the same names; a missing one is 0
 */
public record RowCounts(Map<String, Long> tables, Map<String, Long> checksums, Checksum method) {

    public static final String LARGE_OBJECTS = "large objects";

    /** What one query has read. */
    public record Part(String name, long rows, long checksum) {}

    public RowCounts {
        tables = Collections.unmodifiableMap(new TreeMap<>(tables));
        checksums = Map.copyOf(checksums);
    }

    static RowCounts sumOf(Iterable<Part> parts, Checksum method) {
        Map<String, Long> counts = new TreeMap<>();
        Map<String, Long> checksums = new TreeMap<>();
        for (Part part : parts) {
            counts.merge(part.name(), part.rows(), Long::sum);
            checksums.merge(part.name(), part.checksum(), Long::sum);
        }
        return new RowCounts(counts, checksums, method);
    }

    /**
     * Counts the rows of these tables and the large objects, with checksums. It uses the connection's transaction, if
     * there is one, and fails if a policy would hide rows.
     */
    public static RowCounts of(Connection connection, List<Table> tables, Checksum method) throws SQLException {
        List<Part> parts = new ArrayList<>();
        for (Table table : tables) {
            parts.add(read(connection, table, method));
        }
        parts.add(largeObjects(connection, method));
        return sumOf(parts, method);
    }

    static Part largeObjects(Connection connection, Checksum method) throws SQLException {
        return SmallQueries.list(connection, method.ofLargeObjects(), part(LARGE_OBJECTS))
                .getFirst();
    }

    private static Part read(Connection connection, Table table, Checksum method) throws SQLException {
        String query = "SELECT pg_catalog.count(*), pg_catalog.sum(%s) FROM ONLY %s"
                .formatted(method.ofRow(connection, table.name()), table.name());
        return table.query(connection, query, part(table.root())).getFirst();
    }

    private static SmallQueries.Row<Part> part(String name) {
        return row -> new Part(
                name,
                row.getLong(1),
                Objects.requireNonNullElse(row.getBigDecimal(2), BigDecimal.ZERO)
                        .longValue());
    }

    static Part readAsOwner(Connection connection, Table table, Checksum method) throws SQLException {
        if (!table.forcesRowSecurity()) {
            return read(connection, table, method);
        }
        connection.setAutoCommit(false);
        try {
            // The database's event triggers must not see a change that is rolled back.
            SmallQueries.execute(connection, "SET LOCAL session_replication_role = replica");
            SmallQueries.execute(connection, "ALTER TABLE ONLY %s NO FORCE ROW LEVEL SECURITY".formatted(table.name()));
            return read(connection, table, method);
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

    /** Returns the tables that have another checksum in {@code actual}. */
    public List<String> otherValues(RowCounts actual) {
        return tables.keySet().stream()
                .filter(table -> !checksums.getOrDefault(table, 0L).equals(actual.checksums.getOrDefault(table, 0L)))
                .toList();
    }
}
