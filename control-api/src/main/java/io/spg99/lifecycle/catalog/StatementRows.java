package io.spg99.lifecycle.catalog;

import static io.spg99.lifecycle.catalog.Queries.batch;
import static io.spg99.lifecycle.catalog.Queries.update;

import io.spg99.compute.statement.StatementFigures;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** What the statements of databases took, over all of their writers; of each database the {@link #KEPT} that were used last. */
public final class StatementRows {

    static final int KEPT = 1000;

    /** With a database's id, key of the advisory lock under which its statements are changed: "stmt" in ASCII. */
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

    /** @param firstAt since when it is counted */
    public record Row(StatementFigures figures, Instant firstAt, Instant lastAt) {}

    private final Sql sql;
    private final Clock clock;

    StatementRows(Sql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    CompletionStage<Done> add(String databaseId, List<StatementFigures> executed) {
        Instant now = clock.instant();
        return sql.change(connection -> {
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
            update(connection, """
                    DELETE FROM catalog.statement WHERE database_id = ? AND query_id IN (
                        SELECT query_id FROM catalog.statement WHERE database_id = ?
                        ORDER BY last_at DESC, total_ms DESC OFFSET ?)""", databaseId, databaseId, KEPT);
        });
    }

    /** Those that took most time first. */
    public CompletionStage<List<Row>> list(String databaseId, int limit) {
        String select =
                "SELECT query_id, text, calls, total_ms, max_ms, rows, blocks_read, blocks_hit, first_at, last_at"
                        + " FROM catalog.statement WHERE database_id = ? ORDER BY total_ms DESC, query_id LIMIT ?";
        return sql.query(select, StatementRows::row, databaseId, limit);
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
