package io.spg99.compute.statement;

import io.spg99.compute.log.ShownText;
import io.spg99.storage.agent.AgentStatements;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Polls the statements of one server's tenant. PostgreSQL's statistics grow for as long as the server runs, and end
 * with it. So each poll returns what was added since the last one. All methods block.
 */
public final class StatementWatch {

    private static final int TEXT_LIMIT = 1000;

    /** More is read than shown, so that a password at the end of what is shown is still recognized. */
    private static final int READ_LIMIT = TEXT_LIMIT + 200;

    /**
     * PostgreSQL loads the whole file of texts to return any of them, so a larger file is left alone. The library
     * spg99_statistics keeps the file at half this size.
     */
    private static final int TEXT_FILE_LIMIT_BYTES = 64 << 20;

    /** The most sessions that are shown. Those that begin a chain of waits come first, and then the oldest transactions. */
    private static final int RUNNING_LIMIT = 50;

    /** It changes when a statement ends, so a late request to cancel that statement does not end its session. */
    private static final String ID = "pid || '.' || (extract(epoch FROM coalesce("
            + "CASE WHEN state = 'active' THEN query_start ELSE state_change END, backend_start)) * 1000000)::bigint";

    /**
     * The tenant's sessions that are not idle, or that block another one, as an idle session can with an advisory lock.
     * The bootstrap superuser, who is the agent, has id 10. pg_blocking_pids briefly locks all of PostgreSQL's lock
     * tables, so it is called only for sessions that wait.
     */
    private static final String AT_WORK = """
            WITH session AS MATERIALIZED (
                SELECT *, CASE WHEN wait_event_type = 'Lock'
                    THEN ARRAY(SELECT DISTINCT unnest(pg_blocking_pids(pid)) ORDER BY 1) ELSE '{}' END AS blocked_by
                FROM pg_stat_activity WHERE backend_type = 'client backend' AND datname = ? AND usesysid <> 10),
            judged AS (SELECT *, pid IN (SELECT unnest(blocked_by) FROM session) AS blocks FROM session),
            at_work AS MATERIALIZED (SELECT * FROM judged WHERE state <> 'idle' OR blocks)
            """;

    private static final String RUNNING = AT_WORK + "SELECT " + ID + ", pid, usename, application_name, state,"
            + " coalesce(query_start, backend_start), xact_start, wait_event_type || ': ' || wait_event, query, blocked_by"
            + " FROM at_work ORDER BY blocks AND blocked_by = '{}' DESC, xact_start NULLS LAST LIMIT " + RUNNING_LIMIT;

    /** An idle session has no statement to cancel. Only its end releases its locks. */
    private static final String CANCEL = AT_WORK
            + "SELECT CASE WHEN state = 'active' THEN pg_cancel_backend(pid) ELSE pg_terminate_backend(pid) END"
            + " FROM at_work WHERE " + ID + " = ?";

    /** The view is in the agent's own database, and has the statements of all databases. */
    private static final String VIEW = "public.pg_stat_statements";

    /** The server keeps at most 2,000 statements, which bounds the answer. */
    private static final String FIGURES = """
            SELECT queryid, min(left(query, %d)), sum(calls)::bigint, sum(total_exec_time), max(max_exec_time),
                   sum(rows)::bigint, sum(shared_blks_read)::bigint, sum(shared_blks_hit)::bigint
            FROM %s(showtext => coalesce((pg_stat_file('pg_stat_tmp/pgss_query_texts.stat', true)).size, 0) <= %d)
            WHERE dbid = (SELECT oid FROM pg_database WHERE datname = ?) AND userid <> 10 AND queryid IS NOT NULL
            GROUP BY queryid""".formatted(READ_LIMIT, VIEW, TEXT_FILE_LIMIT_BYTES);

    private final String database;

    /** The totals at the last poll, by ID. There are no more than PostgreSQL keeps. */
    private Map<Long, StatementFigures> known = Map.of();

    /**
     * @param database the name of the tenant's database
     */
    public StatementWatch(String database) {
        this.database = database;
    }

    /** Returns the tenant's sessions that are not idle, or that block another one. */
    public List<RunningStatement> running(Connection connection) throws SQLException {
        List<RunningStatement> running = new ArrayList<>();
        try (PreparedStatement select = connection.prepareStatement(RUNNING)) {
            select.setString(1, database);
            try (ResultSet row = select.executeQuery()) {
                while (row.next()) {
                    running.add(new RunningStatement(
                            row.getString(1),
                            row.getInt(2),
                            ShownText.harmless(row.getString(3)),
                            ShownText.harmless(row.getString(4)),
                            row.getString(5),
                            row.getTimestamp(6).toInstant(),
                            Optional.ofNullable(row.getTimestamp(7)).map(Timestamp::toInstant),
                            Optional.ofNullable(row.getString(8)),
                            shown(row.getString(9)),
                            List.of((Integer[]) row.getArray(10).getArray())));
                }
            }
        }
        return running;
    }

    /** Returns true if the statement was running. */
    public boolean cancel(Connection connection, String id) throws SQLException {
        try (PreparedStatement cancel = connection.prepareStatement(CANCEL)) {
            cancel.setString(1, database);
            cancel.setString(2, id);
            try (ResultSet row = cancel.executeQuery()) {
                return row.next();
            }
        }
    }

    /**
     * Returns the statistics since the last poll.
     *
     * @param connection to the agent's own database, in which the view is created if it is missing
     */
    public synchronized List<StatementFigures> executed(Connection connection) throws SQLException {
        Map<Long, StatementFigures> now = new HashMap<>();
        List<StatementFigures> added = new ArrayList<>();
        ensureView(connection);
        try (PreparedStatement select = connection.prepareStatement(FIGURES)) {
            select.setString(1, database);
            try (ResultSet row = select.executeQuery()) {
                while (row.next()) {
                    StatementFigures all = new StatementFigures(
                            row.getLong(1),
                            shown(row.getString(2)),
                            row.getLong(3),
                            row.getDouble(4),
                            row.getDouble(5),
                            row.getLong(6),
                            row.getLong(7),
                            row.getLong(8));
                    now.put(all.id(), all.withoutText());
                    StatementFigures more = since(known.get(all.id()), all);
                    if (more.calls() > 0) {
                        added.add(more);
                    }
                }
            }
        }
        known = now;
        return added;
    }

    private static void ensureView(Connection connection) throws SQLException {
        if (AgentStatements.column(connection, "SELECT 1 WHERE to_regclass('" + VIEW + "') IS NOT NULL")
                .isEmpty()) {
            AgentStatements.execute(connection, "CREATE EXTENSION IF NOT EXISTS pg_stat_statements SCHEMA public");
        }
    }

    /**
     * The owner can reset the statistics, and PostgreSQL evicts entries when it lacks room. The count then begins
     * again.
     */
    static StatementFigures since(@Nullable StatementFigures before, StatementFigures all) {
        if (before == null || before.calls() > all.calls()) {
            return all;
        }
        return new StatementFigures(
                all.id(),
                all.text(),
                all.calls() - before.calls(),
                Math.max(0, all.totalMillis() - before.totalMillis()),
                all.maxMillis(),
                Math.max(0, all.rows() - before.rows()),
                Math.max(0, all.blocksRead() - before.blocksRead()),
                Math.max(0, all.blocksHit() - before.blocksHit()));
    }

    private static String shown(@Nullable String text) {
        return text == null ? "" : ShownText.shortened(ShownText.harmless(ShownText.withoutSecrets(text)), TEXT_LIMIT);
    }
}
