package io.spg99.catalog.usage;

import io.spg99.base.time.ClockJumps;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.sql.Queries;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/**
 * Moves to the present the times that a clock has put in the future, where work would wait for them. It changes no time
 * from which data expires, because the clock may be behind now.
 */
final class FutureRows {
    /** Each statement takes the present time, and the latest time that can be right. */
    private static final List<String> CORRECTIONS = List.of(
            "UPDATE catalog.usage_writer SET at = ? WHERE at > ?",
            "UPDATE catalog.integrity SET (due_at, checked_at) = (SELECT at, at FROM (SELECT ?::timestamptz AS at) now) WHERE checked_at > ?",
            "UPDATE catalog.operation SET heard_at = ? WHERE state = 'running' AND kind IN ('verify', 'repair') AND heard_at > ?",
            "UPDATE catalog.unfinished_import SET updated_at = ? WHERE updated_at > ?",
            "UPDATE catalog.statement SET last_at = ? WHERE last_at > ?");

    private final ClockJumps jumps;

    FutureRows(InstantSource clock) {
        this.jumps = new ClockJumps(clock);
    }

    /**
     * It reads the large tables only after a jump of the clock, or if an earlier process has left a time in the future.
     */
    void correct(Connection connection, Instant now) throws SQLException {
        Instant latest = now.plus(ClusterClock.TOLERANCE);
        if (jumps.hasJumped() || Queries.exists(connection, "SELECT FROM catalog.usage_writer WHERE at > ?", latest)) {
            for (String correction : CORRECTIONS) {
                Queries.update(connection, correction, now, latest);
            }
        }
    }
}
