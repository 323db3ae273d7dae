package io.spg99.compute.statement;

import io.spg99.compute.log.ShownText;
import io.spg99.storage.agent.AgentStatements;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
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

    /** The most sessions that are shown. */
    private static final int RUNNING_LIMIT = 50;

    /** The bootstrap superuser, who is the agent, has id 10. */
    static final String OF_TENANT = "backend_type = 'client backend' AND usesysid <> 10";

    /**
     * The tenant's sessions that are not idle, or that block another one, as an idle session can with an advisory lock.
     * pg_blocking_pids briefly locks all of PostgreSQL's lock tables, so it is called only for sessions that wait.
     */
    private static final String AT_WORK = """
            WITH session AS MATERIALIZED (
                SELECT *, CASE WHEN wait_event_type = 'Lock'
                    THEN ARRAY(SELECT DISTINCT unnest(pg_blocking_pids(pid)) ORDER BY 1) ELSE '{}' END AS blocked_by
                FROM pg_stat_activity WHERE %s AND datname = ?)
            SELECT %s, pid, coalesce(usename, ''), application_name, state, coalesce(query_start, backend_start), xact_start,
                wait_event_type || ': ' || wait_event, query, blocked_by
            FROM session WHERE state <> 'idle' OR pid IN (SELECT unnest(blocked_by) FROM session)
            ORDER BY xact_start NULLS LAST""".formatted(OF_TENANT, StatementInterrupts.ID);

    /** The view is in the agent's own database, and has the statements of all databases. */
    private static final String VIEW = "public.pg_stat_statements";

    /** The server keeps at most 2,000 statements, which bounds the answer. */
    private static final String FIGURES = """
            SELECT queryid, min(left(query, %d)), sum(calls)::bigint, sum(total_exec_time), max(max_exec_time),
                   sum(rows)::bigint, sum(shared_blks_read)::bigint, sum(shared_blks_hit)::bigint
            FROM %s(showtext => coalesce((pg_stat_file('pg_stat_tmp/pgss_query_texts.stat', true)).size, 0) <= %d)
            WHERE dbid = (SELECT oid FROM pg_database WHERE datname = ?) AND userid <> 10 AND queryid IS NOT NULL
            GROUP BY queryid""".formatted(READ_LIMIT, VIEW, TEXT_FILE_LIMIT_BYTES);

    /** @param total also counts the sessions beyond the limit */
    public record Running(List<RunningStatement> first, int total) {}

    private final String database;

    /** The totals at the last poll, by ID. There are no more than PostgreSQL keeps. */
    private Map<Long, StatementFigures> known = Map.of();

    /**
     * @param database the name of the tenant's database
     */
    public StatementWatch(String database) {
        this.database = database;
    }

    /**
     * Returns the tenant's sessions that are not idle, or that block another one. The roots of pile-ups come first, then
     * those that hold up the most, and then the oldest transactions.
     */
    public Running running(Connection connection) throws SQLException {
        try (PreparedStatement select =
                connection.prepareStatement(AT_WORK, ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_READ_ONLY)) {
            select.setString(1, database);
            try (ResultSet row = select.executeQuery()) {
                Map<Integer, List<Integer>> blockedBy = new LinkedHashMap<>();
                while (row.next()) {
                    blockedBy.put(row.getInt(2), blockers(row));
                }
                LockWaits waits = new LockWaits(blockedBy);
                List<Integer> processes = List.copyOf(blockedBy.keySet());
                List<Integer> first = processes.stream()
                        .sorted(Comparator.comparing(waits::isRoot)
                                .thenComparingInt(waits::countBehind)
                                .reversed())
                        .limit(RUNNING_LIMIT)
                        .toList();
                List<RunningStatement> shown = new ArrayList<>();
                for (int process : first) {
                    row.absolute(processes.indexOf(process) + 1);
                    shown.add(statement(row, waits));
                }
                return new Running(shown, processes.size());
            }
        }
    }

    private static List<Integer> blockers(ResultSet row) throws SQLException {
        return List.of((Integer[]) row.getArray(10).getArray());
    }

    private static RunningStatement statement(ResultSet row, LockWaits waits) throws SQLException {
        int process = row.getInt(2);
        return new RunningStatement(
                row.getString(1),
                process,
                ShownText.harmless(row.getString(3)),
                ShownText.harmless(row.getString(4)),
                row.getString(5),
                row.getTimestamp(6).toInstant(),
                Optional.ofNullable(row.getTimestamp(7)).map(Timestamp::toInstant),
                Optional.ofNullable(row.getString(8)),
                shown(row.getString(9)),
                blockers(row),
                waits.countBehind(process),
                waits.rootOf(process));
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
