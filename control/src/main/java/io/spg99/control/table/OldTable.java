package io.spg99.control.table;

import io.spg99.control.job.JobFailure;
import io.spg99.control.job.OwnerSession;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/**
 * The table in the temporary branch.
 *
 * @param hasParts whether its rows are in partitions, or in the chunks of a TimescaleDB hypertable
 * @param comment as an SQL literal, or NULL
 */
record OldTable(long oid, TableName name, boolean hasParts, boolean rowSecurity, String comment) {

    /** The name as SQL reads it comes first, and then the name as it was typed. */
    private static final String CANDIDATES = """
            SELECT oid::regclass::text FROM (
              SELECT c.oid, rank() OVER (ORDER BY relname <> asked.name, array_position(asked.path, nspname)) AS place
              FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace,
                (VALUES (?::name, ?::name, ?::text, ?::name[])) asked (schema, name, typed, path)
              WHERE relpersistence <> 't' AND nspname !~ '^(pg_|information_schema$)'
                AND (relname = asked.name AND asked.schema IN ('', nspname)
                  OR asked.typed IN (relname, nspname || '.' || relname))) ranked
            WHERE place = 1 ORDER BY 1 LIMIT 5""";

    private static final String OBSTACLES = """
            SELECT oid::regclass || CASE WHEN relkind IN ('r', 'p')
              THEN ' was unlogged, so the history has none of its rows' ELSE ' was not an ordinary table' END
            FROM pg_class WHERE (oid = ?::regclass OR oid IN (SELECT relid FROM pg_partition_tree(?::regclass)))
              AND (relkind NOT IN ('r', 'p') OR relkind = 'r' AND relpersistence = 'u') LIMIT 1""";

    private static final String FACTS = """
            SELECT c.oid, nspname, relname,
              relkind = 'p' OR EXISTS (SELECT FROM pg_inherits JOIN pg_class chunk ON chunk.oid = inhrelid
                WHERE inhparent = c.oid AND chunk.relname ~ '_[0-9]+_chunk$'
                  AND EXISTS (SELECT FROM pg_extension WHERE extname = 'timescaledb')),
              relrowsecurity, quote_nullable(obj_description(c.oid, 'pg_class'))
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = ?::regclass""";

    /** Without a schema, it prefers the database's search path, and then looks in all schemas. */
    static OldTable find(OwnerSession source, String typed) throws SQLException {
        List<String> parts = TableName.parts(source, typed);
        String schema = String.join(".", parts.subList(0, parts.size() - 1));
        List<String> found = source.texts(CANDIDATES, schema, parts.getLast(), typed, searchPath(source));
        if (found.isEmpty()) {
            throw new JobFailure("there was no table " + typed + " at that moment: check the name and the moment");
        }
        if (found.size() > 1) {
            throw new JobFailure("several schemas had such a table: name one of " + String.join(", ", found));
        }
        List<String> obstacles = source.texts(OBSTACLES, found.getFirst(), found.getFirst());
        if (!obstacles.isEmpty()) {
            throw new JobFailure(obstacles.getFirst());
        }
        return source.list(FACTS, OldTable::read, found.getFirst()).getFirst();
    }

    private static String searchPath(OwnerSession source) throws SQLException {
        source.execute("BEGIN; SET LOCAL search_path TO DEFAULT");
        String path = source.texts("SELECT pg_catalog.current_schemas(false)").getFirst();
        source.execute("COMMIT");
        return path;
    }

    private static OldTable read(ResultSet row) throws SQLException {
        return new OldTable(
                row.getLong(1),
                new TableName(row.getString(2), row.getString(3)),
                row.getBoolean(4),
                row.getBoolean(5),
                row.getString(6));
    }

    /**
     * Returns a condition for an object of the table {@code t}: it uses no other relation, and no function or operator
     * of a user. Such a function would run with the owner's rights, and the copy would keep it from being dropped.
     */
    static String isSelfContained(String catalog, String oid) {
        return """
                NOT EXISTS (SELECT FROM pg_depend used
                  WHERE used.classid = '%s'::regclass AND used.objid = %s AND used.deptype = 'n'
                    AND used.refclassid = ANY ('{pg_proc,pg_operator,pg_class}'::regclass[]) AND used.refobjid <> t.oid
                    AND NOT EXISTS (SELECT FROM pg_depend
                      WHERE classid = used.refclassid AND objid = used.refobjid AND deptype = 'e'))""".formatted(catalog, oid);
    }
}
