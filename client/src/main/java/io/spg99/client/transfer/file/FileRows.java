package io.spg99.client.transfer.file;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.transfer.Checksum;
import io.spg99.client.transfer.RowCounts;
import io.spg99.client.transfer.dump.DumpStatement;
import io.spg99.pgwire.SqlSplitter.Kind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Counts the rows that a dump holds for each table. */
final class FileRows {

    /** A dump has only some rows of an extension's table, and the rows of a foreign table are elsewhere. */
    private static final String ROOTS = """
            SELECT name, coalesce(pg_partition_root(c.oid), c.oid::regclass)::text
            FROM unnest(?::text[]) AS name JOIN pg_class c ON c.oid = to_regclass(name)
            WHERE c.relkind IN ('r', 'p') AND\s""" + SmallQueries.outsideExtensions("pg_class", "c.oid");

    /** By quoted schema and table. */
    private final Map<String, Long> tables = new HashMap<>();

    private long largeObjects;

    /** False after a statement that pg_dump does not write, and that may add or remove any number of rows. */
    private boolean known = true;

    void addCopy(DumpStatement copy, long lines) {
        // With options such as CSV, a line need not be a row.
        known &= copy.has(copy.tokens().size() - 2, "FROM STDIN");
        add(copy, 1, lines);
    }

    void addInsert(DumpStatement insert) {
        int values = insert.indexOf("VALUES");
        known &= values > 0 && !insert.contains("SELECT") && !insert.contains("DO UPDATE");
        long rows = 1;
        for (int i = values + 2; insert.has(i, ",") && insert.is(i + 1, Kind.PARENTHESIS); i += 2) {
            rows++;
        }
        add(insert, 2, rows);
    }

    private void add(DumpStatement statement, int schema, long rows) {
        known &= statement.has(schema + 1, ".");
        String table =
                Quoting.identifier(statement.value(schema)) + "." + Quoting.identifier(statement.value(schema + 2));
        tables.merge(table, rows, Long::sum);
    }

    void addOther(DumpStatement statement) {
        if (statement.startsWith("SELECT pg_catalog . lo_create")) {
            largeObjects++;
        }
        known &= Stream.of("DELETE", "TRUNCATE", "DO", "CALL", "MERGE", "WITH", "ROLLBACK")
                        .noneMatch(statement::startsWith)
                && (!statement.startsWith("SELECT") || statement.has(1, "pg_catalog ."));
    }

    boolean isEmpty() {
        return tables.isEmpty();
    }

    boolean areKnown() {
        return known;
    }

    /** Returns the counts by the names that the loaded database has for them. */
    Optional<RowCounts> expected(Connection target) throws SQLException {
        if (!known) {
            return Optional.empty();
        }
        Map<String, Long> counts = new HashMap<>(Map.of(RowCounts.LARGE_OBJECTS, largeObjects));
        for (Map.Entry<String, String> root : SmallQueries.list(
                target, ROOTS, row -> Map.entry(row.getString(1), row.getString(2)), tables.keySet())) {
            counts.merge(root.getValue(), tables.getOrDefault(root.getKey(), 0L), Long::sum);
        }
        return Optional.of(new RowCounts(counts, Map.of(), Checksum.NONE));
    }
}
