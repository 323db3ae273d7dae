package io.spg99.catalog.sql;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.model.ApiJson;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Keeps the platform's {@link DeletionTime}, so that all nodes share it and it survives their restarts. */
public final class ClockRow {

    /** The key of the advisory lock is "spg99clk" in ASCII. A row lock would make each reader's commit a write. */
    private static final long LOCK = 0x7370673939636c6bL;

    private static final String WRITE = """
            INSERT INTO catalog.clock (seen) VALUES (?::jsonb) ON CONFLICT (one) DO UPDATE SET seen = excluded.seen""";

    private final CatalogSql sql;
    private final InstantSource clock;

    public ClockRow(CatalogSql sql, InstantSource clock) {
        this.sql = sql;
        this.clock = clock;
    }

    /** Returns whether a node that knows this note must ask for the next one. */
    public static boolean isOutdated(DeletionTime noted, Instant now) {
        return !noted.now().plus(DeletionTime.NOTE_INTERVAL).isAfter(now) || ClusterClock.isAhead(noted.now(), now);
    }

    /**
     * Notes that the platform runs, unless a node has done so lately. Completes with the newest note.
     *
     * @param longestDoubt see {@link DeletionTime#trustingOldGaps}
     */
    public CompletionStage<DeletionTime> note(Duration longestDoubt) {
        return sql.transaction(connection -> {
            update(connection, "SELECT pg_advisory_xact_lock(?)", LOCK);
            Instant now = clock.instant();
            Optional<DeletionTime> noted = read(connection);
            DeletionTime last = noted.isPresent() ? noted.get() : ofEarlierRelease(connection, now);
            if (noted.isPresent() && !isOutdated(last, now) && last.equals(last.trustingOldGaps(longestDoubt))) {
                return last;
            }
            DeletionTime next = last.at(now).trustingOldGaps(longestDoubt);
            update(connection, WRITE, ApiJson.write(next));
            writeHeartbeat(connection, now);
            return next;
        });
    }

    /** An earlier release has noted no time, but its heartbeat tells when it last ran. */
    private static DeletionTime ofEarlierRelease(Connection connection, Instant now) throws SQLException {
        String select = "SELECT at FROM catalog.usage_writer ORDER BY at DESC LIMIT 1";
        return DeletionTime.of(
                first(connection, select, row -> row.getTimestamp(1).toInstant())
                        .orElse(now));
    }

    /** Returns the time by which the caller's transaction deletes rows. */
    public static DeletionTime at(Connection connection, Instant now) throws SQLException {
        return read(connection).orElse(DeletionTime.of(now)).at(now);
    }

    /** Returns the newest note. The catalog of an earlier release lacks the table. */
    public static Optional<DeletionTime> ofAnyRelease(Connection connection) throws SQLException {
        return Queries.exists(connection, "SELECT WHERE to_regclass('catalog.clock') IS NOT NULL")
                ? read(connection)
                : Optional.empty();
    }

    private static Optional<DeletionTime> read(Connection connection) throws SQLException {
        return first(connection, "SELECT seen FROM catalog.clock", TEXT)
                .map(json -> ApiJson.read(json, DeletionTime.class));
    }

    /** The row has the form of a batch, so the caller's transaction counts as a routine commit. */
    public static void writeHeartbeat(Connection connection, Instant now) throws SQLException {
        update(connection, """
                INSERT INTO catalog.usage_writer (id, batch, at) VALUES ('heartbeat', 0, ?)
                ON CONFLICT (id) DO UPDATE SET at = excluded.at""", now);
    }
}
