package io.spg99.client.transfer;

import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * A table that holds rows, and that belongs to no extension.
 *
 * @param name with its schema, quoted where SQL needs it
 * @param root the name of the partitioned table at the top, or its own
 * @param plainName the schema, a dot and the name, without quotes, as pg_dump prints it
 * @param bytes its size without indexes
 * @param estimatedRows the planner's estimate, at least 1
 */
public record Table(
        long oid,
        String name,
        String root,
        String plainName,
        long bytes,
        long indexBytes,
        long estimatedRows,
        boolean forcesRowSecurity) {

    /** The planner reads the body of a function in an index, also if the query needs no index. */
    private static final String PLANNING_CALLS_FUNCTIONS = """
            SELECT count(*) FROM pg_depend WHERE refclassid = 'pg_proc'::regclass AND refobjid >= 16384
                AND (classid, objid) IN (
                    SELECT 'pg_class'::regclass::oid, indexrelid FROM pg_index WHERE indrelid = ?::regclass
                    UNION ALL
                    SELECT 'pg_statistic_ext'::regclass, oid FROM pg_statistic_ext WHERE stxrelid = ?::regclass)""";

    /** Returns a relation of which only the name is known, which is enough for {@link #query}. */
    public static Table named(String name) {
        return new Table(0, name, name, name, 0, 0, 1, false);
    }

    /**
     * Runs a query on this table. If a function may rely on the session's own search_path, the query gets that, after
     * {@code pg_catalog}. So the query must qualify its functions and operators, or a role's better match would run.
     */
    public <T> List<T> query(Connection connection, String sql, SmallQueries.Row<T> reader) throws SQLException {
        if (SmallQueries.number(connection, PLANNING_CALLS_FUNCTIONS, name, name) == 0) {
            return SmallQueries.list(connection, sql, reader);
        }
        SmallQueries.execute(
                connection,
                "SELECT set_config(name, 'pg_catalog, ' || reset_val, false) FROM pg_settings"
                        + " WHERE name = 'search_path' AND reset_val <> ''");
        List<T> rows = SmallQueries.list(connection, sql, reader);
        SmallQueries.useBuiltInNames(connection);
        return rows;
    }

    /** Returns the largest first. The session's search path must be {@code pg_catalog}. */
    public static List<Table> all(Connection connection, ImportOptions options) throws SQLException {
        return SmallQueries.list(
                connection,
                """
                SELECT c.oid, c.oid::regclass::text, coalesce(pg_partition_root(c.oid), c.oid::regclass)::text,
                       n.nspname || '.' || c.relname, pg_table_size(c.oid) AS bytes, pg_indexes_size(c.oid),
                       greatest(c.reltuples, 1)::bigint, c.relrowsecurity AND c.relforcerowsecurity
                FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
                WHERE c.relkind = 'r' AND %s AND %s ORDER BY bytes DESC NULLS LAST, c.oid
                """.formatted(options.copiedSchema(), SmallQueries.outsideExtensions("pg_class", "c.oid")),
                row -> new Table(
                        row.getLong(1),
                        row.getString(2),
                        row.getString(3),
                        row.getString(4),
                        row.getLong(5),
                        row.getLong(6),
                        row.getLong(7),
                        row.getBoolean(8)));
    }
}
