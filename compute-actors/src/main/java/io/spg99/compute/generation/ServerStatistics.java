package io.spg99.compute.generation;

import io.spg99.compute.spec.GenerationSpec;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import io.spg99.storage.agent.AgentSession;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** Reads a server's cumulative statistics with one query. */
final class ServerStatistics {

    /** A server that takes longer is busy, and its clients come first. */
    private static final int LIMIT_MILLIS = 3_000;

    /**
     * A commit waits for the second fastest of three Safekeepers. PostgreSQL clears their lag when no more WAL is
     * written.
     */
    private static final String QUERY = """
            SELECT d.xact_commit, d.xact_rollback, d.blks_hit, d.blks_read, d.numbackends, pg_current_wal_lsn() - '0/0',
                (SELECT extract(epoch FROM flush_lag) FROM pg_stat_replication WHERE sync_priority > 0 AND flush_lag IS NOT NULL
                 ORDER BY flush_lag OFFSET 1 LIMIT 1)
            FROM pg_stat_database d WHERE d.datname = ?""";

    private ServerStatistics() {}

    /** Blocks. */
    static GenerationEvent.Figures read(GenerationSpec spec, Path socket, ReadThroughFigures cache)
            throws SQLException {
        try (Connection connection = AgentSession.open(socket, AgentSession.ANSWER_LIMIT)) {
            connection.setNetworkTimeout(Runnable::run, LIMIT_MILLIS);
            try (PreparedStatement query = connection.prepareStatement(QUERY)) {
                query.setString(1, spec.databaseName());
                try (ResultSet row = query.executeQuery()) {
                    if (!row.next()) {
                        throw new SQLException("the owner's database has no statistics");
                    }
                    double wait = row.getDouble(7);
                    Optional<Duration> commitWait =
                            row.wasNull() ? Optional.empty() : Optional.of(Duration.ofNanos(Math.round(wait * 1e9)));
                    return new GenerationEvent.Figures(
                            spec.generation(),
                            row.getLong(1),
                            row.getLong(2),
                            row.getLong(3),
                            row.getLong(4),
                            row.getInt(5),
                            new Lsn(row.getBigDecimal(6).longValueExact()),
                            commitWait,
                            cache.hits(),
                            cache.misses(),
                            cache.waited());
                }
            }
        }
    }
}
