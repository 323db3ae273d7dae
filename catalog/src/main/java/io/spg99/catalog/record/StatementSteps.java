package io.spg99.catalog.record;

import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.sql.ClockRow;
import io.spg99.compute.statement.StatementFigures;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Stores the figures of statements by time. Older steps are merged into longer ones, so a statement has at most 151
 * rows. A database's steps are merged when it reports more, so a sleeping one costs no work.
 */
final class StatementSteps {

    /** The figures have steps of this length until they have this age. */
    private record Level(Duration step, Duration age) {
        int seconds() {
            return Math.toIntExact(step.toSeconds());
        }

        Instant floor(Instant time) {
            return Instant.ofEpochSecond(Math.floorDiv(time.getEpochSecond(), seconds()) * seconds());
        }
    }

    private static final List<Level> LEVELS = List.of(
            new Level(Duration.ofMinutes(5), Duration.ofHours(3)),
            new Level(Duration.ofHours(1), Duration.ofDays(2)),
            new Level(Duration.ofDays(1), Duration.ofDays(31)));

    private static final int LAST = LEVELS.size() - 1;

    /** Takes a query for the rows to add. */
    private static final String INSERT = """
            INSERT INTO catalog.statement_step AS s
                (database_id, query_id, seconds, at, calls, total_ms, rows, blocks_read, blocks_hit)
            %s
            ON CONFLICT (database_id, query_id, seconds, at) DO UPDATE SET calls = s.calls + excluded.calls,
                total_ms = s.total_ms + excluded.total_ms, rows = s.rows + excluded.rows,
                blocks_read = s.blocks_read + excluded.blocks_read, blocks_hit = s.blocks_hit + excluded.blocks_hit""";

    private static final String ADD = INSERT.formatted("""
            SELECT database_id, query_id, ?, ?, ?, ?, ?, ?, ? FROM catalog.statement
            WHERE database_id = ? AND query_id = ?""");

    private static final String REMOVE =
            "DELETE FROM catalog.statement_step WHERE database_id = ? AND seconds = ? AND at < ?";

    private static final String MERGE = "WITH old AS (" + REMOVE + " RETURNING *) " + INSERT.formatted("""
            SELECT database_id, query_id, ?, date_bin(make_interval(secs => ?), at, 'epoch'),
                sum(calls), sum(total_ms), sum(rows), sum(blocks_read), sum(blocks_hit)
            FROM old GROUP BY 1, 2, 4""");

    private StatementSteps() {}

    /** The caller has stored the statements, and holds the database's lock. */
    static void add(Connection connection, String databaseId, List<StatementFigures> executed, Instant now)
            throws SQLException {
        Level first = LEVELS.getFirst();
        batch(
                connection,
                ADD,
                executed,
                one -> List.of(
                        first.seconds(),
                        first.floor(now),
                        one.calls(),
                        one.totalMillis(),
                        one.rows(),
                        one.blocksRead(),
                        one.blocksHit(),
                        databaseId,
                        one.id()));
        Instant certain = ClockRow.at(connection, now).earliest();
        for (int level = 0; level < LAST; level++) {
            int longer = LEVELS.get(level + 1).seconds();
            update(connection, MERGE, databaseId, LEVELS.get(level).seconds(), begin(level, certain), longer, longer);
        }
        update(connection, REMOVE, databaseId, LEVELS.get(LAST).seconds(), earliest(certain));
    }

    /** Returns the time from which on figures are kept. */
    static Instant earliest(Instant now) {
        return begin(LAST, now);
    }

    /** Returns the start of the step that has this time. No stored step reaches across it. */
    static Instant floor(Instant time, Instant now) {
        return levelAt(time, now).floor(time);
    }

    /** Returns the first boundary of steps that is not before this time. */
    static Instant ceiling(Instant time, Instant now) {
        Instant floor = floor(time, now);
        return floor.equals(time) ? time : floor.plus(levelAt(time, now).step());
    }

    private static Level levelAt(Instant time, Instant now) {
        int level = 0;
        while (level < LAST && time.isBefore(begin(level, now))) {
            level++;
        }
        return LEVELS.get(level);
    }

    /** A level begins at a boundary of the next longer steps, so that such a step is merged as a whole. */
    private static Instant begin(int level, Instant now) {
        return LEVELS.get(Math.min(level + 1, LAST))
                .floor(now.minus(LEVELS.get(level).age()));
    }
}
