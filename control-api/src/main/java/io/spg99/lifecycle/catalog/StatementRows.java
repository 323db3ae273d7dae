package io.spg99.lifecycle.catalog;

import io.spg99.compute.statement.StatementFigures;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** What the statements of databases took, over all of their writers; of each database the {@link #KEPT} that were used last. */
public final class StatementRows {

    static final int KEPT = 1000;

    /** With a database's id, key of the advisory lock under which its statements are changed: "stmt" in ASCII. */
    private static final int LOCK = 0x73746d74;

    /** @param firstAt since when it is counted */
    public record Row(StatementFigures figures, Instant firstAt, Instant lastAt) {}

    private final Sql sql;
    private final Clock clock;

    StatementRows(Sql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    CompletionStage<Done> add(String databaseId, List<StatementFigures> executed) {
        Timestamp now = Timestamp.from(clock.instant());
        return sql.transaction(connection -> {
            try (PreparedStatement lock = connection.prepareStatement("SELECT pg_advisory_xact_lock(?, hashtext(?))");
                    // One that was deleted meanwhile gets no more.
                    PreparedStatement add = connection.prepareStatement("INSERT INTO catalog.statement AS s"
                            + " (database_id, query_id, text, calls, total_ms, max_ms, rows, blocks_read, blocks_hit, first_at,"
                            + " last_at) SELECT id, ?, ?, ?, ?, ?, ?, ?, ?, ?, ? FROM catalog.database WHERE id = ? FOR KEY SHARE"
                            + " ON CONFLICT (database_id, query_id) DO UPDATE SET calls = s.calls + excluded.calls,"
                            + " total_ms = s.total_ms + excluded.total_ms, max_ms = greatest(s.max_ms, excluded.max_ms),"
                            + " rows = s.rows + excluded.rows, blocks_read = s.blocks_read + excluded.blocks_read,"
                            + " blocks_hit = s.blocks_hit + excluded.blocks_hit, last_at = excluded.last_at")) {
                lock.setInt(1, LOCK);
                lock.setString(2, databaseId);
                lock.execute();
                for (StatementFigures one : executed) {
                    add.setLong(1, one.id());
                    add.setString(2, one.text());
                    add.setLong(3, one.calls());
                    add.setDouble(4, one.totalMillis());
                    add.setDouble(5, one.maxMillis());
                    add.setLong(6, one.rows());
                    add.setLong(7, one.blocksRead());
                    add.setLong(8, one.blocksHit());
                    add.setTimestamp(9, now);
                    add.setTimestamp(10, now);
                    add.setString(11, databaseId);
                    add.addBatch();
                }
                add.executeBatch();
                forget(connection, databaseId);
                return Done.getInstance();
            }
        });
    }

    private static void forget(Connection connection, String databaseId) throws SQLException {
        try (PreparedStatement delete =
                connection.prepareStatement("DELETE FROM catalog.statement WHERE database_id = ?"
                        + " AND query_id IN (SELECT query_id FROM catalog.statement WHERE database_id = ?"
                        + " ORDER BY last_at DESC, total_ms DESC OFFSET ?)")) {
            delete.setString(1, databaseId);
            delete.setString(2, databaseId);
            delete.setInt(3, KEPT);
            delete.executeUpdate();
        }
    }

    /** Those that took most time first. */
    public CompletionStage<List<Row>> list(String databaseId, int limit) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(
                    "SELECT query_id, text, calls, total_ms, max_ms, rows, blocks_read, blocks_hit, first_at, last_at"
                            + " FROM catalog.statement WHERE database_id = ? ORDER BY total_ms DESC, query_id LIMIT ?")) {
                select.setString(1, databaseId);
                select.setInt(2, limit);
                List<Row> found = new ArrayList<>();
                try (ResultSet rows = select.executeQuery()) {
                    while (rows.next()) {
                        found.add(new Row(
                                new StatementFigures(
                                        rows.getLong(1),
                                        rows.getString(2),
                                        rows.getLong(3),
                                        rows.getDouble(4),
                                        rows.getDouble(5),
                                        rows.getLong(6),
                                        rows.getLong(7),
                                        rows.getLong(8)),
                                rows.getTimestamp(9).toInstant(),
                                rows.getTimestamp(10).toInstant()));
                    }
                }
                return found;
            }
        });
    }
}
