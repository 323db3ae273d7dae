package io.spg99.catalog.record;

import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.RowPage;
import io.spg99.compute.log.PlatformStatements;
import io.spg99.compute.statement.StatementFigures;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.apache.pekko.Done;

/**
 * Sums the figures of a database's statements over all its writers. It keeps the {@link #KEPT} statements that each
 * database has used last.
 */
public final class StatementRows {

    static final int KEPT = 1000;

    /**
     * A database's statements change under an advisory lock, whose keys are its ID and this number, "stmt" in ASCII.
     */
    private static final int LOCK = 0x73746d74;

    /** A database that was deleted meanwhile gets no more rows. */
    private static final String ADD = """
            INSERT INTO catalog.statement AS s
                (database_id, query_id, text, calls, total_ms, max_ms, rows, blocks_read, blocks_hit, first_at, last_at)
            SELECT id, ?, ?, ?, ?, ?, ?, ?, ?, ?, ? FROM catalog.database WHERE id = ? FOR KEY SHARE
            ON CONFLICT (database_id, query_id) DO UPDATE SET calls = s.calls + excluded.calls,
                total_ms = s.total_ms + excluded.total_ms, max_ms = greatest(s.max_ms, excluded.max_ms),
                rows = s.rows + excluded.rows, blocks_read = s.blocks_read + excluded.blocks_read,
                blocks_hit = s.blocks_hit + excluded.blocks_hit, last_at = excluded.last_at""";

    private static final String OF_CLIENT =
            "(text !~ ? AND query_id >> 32 <> %d)".formatted(PlatformStatements.UPPER_ID_BITS);

    private static final String TOTALS = """
            SELECT query_id, text, calls, total_ms, max_ms, rows, blocks_read, blocks_hit, first_at, last_at
            FROM catalog.statement WHERE database_id = ? AND (? OR %s)""".formatted(OF_CLIENT);

    private static final String WITHIN = """
            SELECT query_id, text, p.calls, p.total_ms, max_ms, p.rows, p.blocks_read, p.blocks_hit, first_at, last_at
            FROM (SELECT database_id, query_id, sum(calls) AS calls, sum(total_ms) AS total_ms, sum(rows) AS rows,
                    sum(blocks_read) AS blocks_read, sum(blocks_hit) AS blocks_hit
                FROM catalog.statement_step WHERE database_id = ? AND at >= ? AND at < ? GROUP BY 1, 2) p
            JOIN catalog.statement USING (database_id, query_id) WHERE ? OR %s""".formatted(OF_CLIENT);

    /** The figure whose largest values come first. */
    public enum Order {
        TOTAL_MS,
        MEAN_MS,
        MAX_MS,
        CALLS,
        ROWS,
        BLOCKS_READ;

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }

        private String expression() {
            return this == MEAN_MS ? "total_ms / greatest(calls, 1)" : word();
        }
    }

    /** @param ofPlatform whether to include the platform's own statements */
    public record Question(boolean ofPlatform, Order order, int limit, long offset) {}

    /** @param until the end of the period, exclusive */
    public record Period(Instant since, Instant until) {}

    /** @param firstAt the time since which the statement is counted */
    public record Row(StatementFigures figures, Instant firstAt, Instant lastAt) {}

    private final CatalogSql sql;
    private final Clock clock;

    public StatementRows(CatalogSql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    public CompletionStage<Done> add(String databaseId, List<StatementFigures> executed) {
        Instant now = clock.instant();
        return sql.ofDatabase(databaseId).change(connection -> {
            update(connection, "SELECT pg_advisory_xact_lock(?, hashtext(?))", LOCK, databaseId);
            batch(
                    connection,
                    ADD,
                    executed,
                    one -> List.of(
                            one.id(),
                            one.text(),
                            one.calls(),
                            one.totalMillis(),
                            one.maxMillis(),
                            one.rows(),
                            one.blocksRead(),
                            one.blocksHit(),
                            now,
                            now,
                            databaseId));
            StatementSteps.add(connection, databaseId, executed, now);
            update(connection, """
                    DELETE FROM catalog.statement WHERE database_id = ? AND query_id IN (
                        SELECT query_id FROM catalog.statement WHERE database_id = ?
                        ORDER BY last_at DESC, total_ms DESC OFFSET ?)""", databaseId, databaseId, KEPT);
        });
    }

    public CompletionStage<RowPage<Row>> totals(String databaseId, Question question) {
        return page(databaseId, TOTALS, question, databaseId, question.ofPlatform(), PlatformStatements.IN_STATISTICS);
    }

    private CompletionStage<RowPage<Row>> page(String databaseId, String select, Question question, Object... values) {
        String from = " FROM (" + select + ") found";
        String sorted = "SELECT *" + from + " ORDER BY " + question.order().expression() + " DESC, query_id";
        return sql.ofDatabase(databaseId)
                .page(
                        sorted,
                        "SELECT count(*)" + from,
                        StatementRows::row,
                        question.limit(),
                        question.offset(),
                        values);
    }

    /** Widens a period to whole steps, and cuts off what is not kept and what has not happened yet. */
    public Period period(Optional<Instant> since, Optional<Instant> until) {
        Instant now = clock.instant();
        Instant earliest = StatementSteps.earliest(now);
        UnaryOperator<Instant> kept = time -> time.isBefore(earliest) ? earliest : time.isAfter(now) ? now : time;
        return new Period(
                StatementSteps.floor(kept.apply(since.orElse(earliest)), now),
                kept.apply(StatementSteps.ceiling(kept.apply(until.orElse(now)), now)));
    }

    /** Like {@link #totals}, but only the figures of a {@link #period} count. The maximum is still that of all time. */
    public CompletionStage<RowPage<Row>> within(String databaseId, Period period, Question question) {
        Object[] values = {
            databaseId, period.since(), period.until(), question.ofPlatform(), PlatformStatements.IN_STATISTICS
        };
        return page(databaseId, WITHIN, question, values);
    }

    private static Row row(ResultSet row) throws SQLException {
        StatementFigures figures = new StatementFigures(
                row.getLong(1),
                row.getString(2),
                row.getLong(3),
                row.getDouble(4),
                row.getDouble(5),
                row.getLong(6),
                row.getLong(7),
                row.getLong(8));
        return new Row(
                figures, row.getTimestamp(9).toInstant(), row.getTimestamp(10).toInstant());
    }
}
