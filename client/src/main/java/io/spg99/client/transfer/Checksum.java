package io.spg99.client.transfer;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The ways to hash a row into a number. The checksum of a table is the sum of these numbers, so it does not depend on
 * the order of the rows. A row is read as text, which the sessions of {@link Endpoint#connect()} write alike on every
 * server.
 */
public enum Checksum {
    /** Every row is 0, so only the row counts can differ. */
    NONE,
    /** PostgreSQL's own hash of the text's bytes. */
    OF_BYTES,
    /** A slower hash of the text in UTF-8, for a source with another encoding. */
    OF_CHARACTERS;

    /** These types order their parts by bytes, so another encoding changes their text but not its length. */
    private static final Set<String> ORDERED_BY_BYTES = Set.of("jsonb", "_jsonb", "hstore", "tsvector");

    /**
     * A role can give its own type such a name, and a cast to text. Only a superuser can create a type of category U.
     */
    private static final String COLUMNS = """
            SELECT attname, CASE WHEN t.oid < 16384 OR typcategory = 'U' THEN typname ELSE '' END
            FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
            WHERE attrelid = ?::regclass AND attnum > 0 AND NOT attisdropped""";

    /** Returns the fastest method that gives the same sums at this source and in its copy. */
    public static Checksum forSource(Connection source) throws SQLException {
        return Set.of("UTF8", "SQL_ASCII").contains(SmallQueries.text(source, "SHOW server_encoding"))
                ? OF_BYTES
                : OF_CHARACTERS;
    }

    /** Returns an expression of type bigint. The columns go by name, because a dump can reorder inherited ones. */
    public String ofRow(Connection connection, String table) throws SQLException {
        if (this == NONE) {
            return "0";
        }
        String row =
                SmallQueries.list(
                                connection, COLUMNS, found -> Map.entry(found.getString(1), found.getString(2)), table)
                        .stream()
                        .sorted(Map.Entry.comparingByKey())
                        .map(column -> value(Quoting.identifier(column.getKey()), column.getValue()))
                        .collect(Collectors.joining(", ", "ROW(", ")::text"));
        return this == OF_BYTES
                ? "pg_catalog.hashtextextended(" + row + " COLLATE \"C\", 0)"
                : ofBytes("pg_catalog.convert_to(" + row + ", 'UTF8')");
    }

    /** Returns a query whose one value has the number of a relation's rows and their sum. A WHERE clause may follow. */
    public String ofRelation(Connection connection, String relation) throws SQLException {
        return "SELECT pg_catalog.concat(pg_catalog.count(*), ' ', pg_catalog.sum(%s)) FROM ONLY %s "
                .formatted(ofRow(connection, relation), relation);
    }

    private String value(String column, String type) {
        return this == OF_CHARACTERS && ORDERED_BY_BYTES.contains(type)
                ? "pg_catalog.length(" + column + "::text)"
                : column;
    }

    /** Returns a query for the number of large objects and their checksum. It reads 1 MiB at a time. */
    String ofLargeObjects() {
        return this == NONE
                ? "SELECT count(*), 0 FROM pg_largeobject_metadata"
                : """
            WITH RECURSIVE part (oid, next, continues, hash) AS (
                SELECT oid, 0::bigint, true, 0::bigint FROM pg_largeobject_metadata
                UNION ALL
                SELECT oid, next + 1048576, length(bytes) = 1048576, %s
                FROM part, lo_get(oid, next, 1048576) AS bytes WHERE continues)
            SELECT count(*) FILTER (WHERE next = 0), sum(hash) FROM part""".formatted(ofBytes("oidsend(oid) || int8send(next) || bytes"));
    }

    private static String ofBytes(String bytes) {
        return "pg_catalog.concat('x', pg_catalog.left(pg_catalog.encode(pg_catalog.sha256(%s), 'hex'), 16))::bit(64)::bigint"
                .formatted(bytes);
    }
}
