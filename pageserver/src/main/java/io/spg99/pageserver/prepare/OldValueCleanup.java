package io.spg99.pageserver.prepare;

import io.spg99.postgres.PostgresMajor;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** Removes the copies that PostgreSQL keeps of changed and deleted values, wherever the owner's SQL could read them. */
final class OldValueCleanup {

    private static final String RELATIONS = "SELECT oid::regclass FROM pg_class c WHERE relpersistence <> 't' AND ";

    private static final String VIEWS = RELATIONS + "relkind = 'm' AND relispopulated ORDER BY c.oid";

    /** ANALYZE of a partitioned table includes its partitions. */
    private static final String TABLES = RELATIONS + "relkind IN ('r', 'p') AND NOT relispartition";

    /**
     * VACUUM alone would leave old keys in the inner pages and summaries of indexes, and the values of dropped columns
     * in rows and TOAST tables. The counts include transactions that were rolled back. The owner can neither reset
     * them nor turn them off.
     */
    private static final String TO_REWRITE = RELATIONS + """
            relkind = 'r' AND (
              oid IN ('pg_statistic'::regclass, 'pg_statistic_ext_data'::regclass)
              OR (oid >= 16384 OR oid = 'pg_largeobject'::regclass) AND
                 pg_stat_get_tuples_inserted(oid) + pg_stat_get_tuples_updated(oid) + pg_stat_get_tuples_deleted(oid) > 0
              OR oid IN (SELECT attrelid FROM pg_attribute WHERE attisdropped))""";

    /** The SQLSTATE of a query that reads a materialized view which is not populated. */
    private static final String NOT_POPULATED = "55000";

    private OldValueCleanup() {}

    /** @param needsViews if false, a materialized view that cannot be refreshed stays unpopulated */
    static void run(PrivateDatabase database, boolean needsViews) throws IOException, SQLException {
        RowRemoval.removeRunsOfJobs(database);
        database.execute(
                "DELETE FROM pg_statistic; DELETE FROM pg_statistic_ext_data; SELECT pg_stat_force_next_flush()");
        List<String> views = database.column(VIEWS);
        PostgresMajor major = PostgresMajor.ofVersion(
                        database.column("SHOW server_version").getFirst())
                .orElseThrow();
        database.maintain(session -> {
            for (String view : views) {
                session.execute(
                        "REFRESH MATERIALIZED VIEW " + view + " WITH NO DATA", "emptying " + view + " has failed");
            }
            for (String table : database.column(TO_REWRITE)) {
                session.execute(
                        "VACUUM (FULL, SKIP_DATABASE_STATS) " + major.withoutChildren(table),
                        "rewriting " + table + " has failed");
            }
            // EXPLAIN ANALYZE counts dead index entries, so it would reveal what the parent has deleted earlier.
            session.execute("VACUUM (INDEX_CLEANUP ON)", "VACUUM has failed");
            for (String table : database.column(TABLES)) {
                analyze(session, table);
            }
            refresh(session, views, needsViews);
        });
        database.execute("SELECT pg_stat_reset()");
    }

    /** ANALYZE fails for a table with a foreign partition. Missing statistics reveal nothing, so that is no failure. */
    private static void analyze(TenantSession session, String relation) throws IOException {
        session.attempt("ANALYZE " + relation);
    }

    /** The catalog does not know what a view reads through functions, so the order is found by trying. */
    private static void refresh(TenantSession session, List<String> views, boolean required) throws IOException {
        Deque<String> waiting = new ArrayDeque<>(views);
        int postponed = 0;
        while (!waiting.isEmpty()) {
            String view = waiting.remove();
            String sql = "REFRESH MATERIALIZED VIEW " + view;
            Optional<StatementError> error = session.attempt(sql);
            if (error.isEmpty()) {
                postponed = 0;
                analyze(session, view);
            } else if (error.get().sqlState().equals(NOT_POPULATED) && postponed < waiting.size()) {
                postponed++;
                waiting.add(view);
            } else if (required) {
                throw error.get().refusal(sql + " has failed after the script", sql);
            }
        }
    }
}
