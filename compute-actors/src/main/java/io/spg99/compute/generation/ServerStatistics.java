package io.spg99.compute.generation;

import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.sql.KeptSession;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import java.io.IOException;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/** Reads a server's cumulative statistics with one query. */
final class ServerStatistics {

    /** A server that takes longer is busy, and its clients come first. */
    private static final Duration LIMIT = Duration.ofSeconds(3);

    /**
     * A commit waits for the second fastest of three Safekeepers. PostgreSQL clears their lag when no more WAL is
     * written. The query calls functions, because a new backend would need many more catalog entries for their views.
     */
    private static final String QUERY = """
            SELECT pg_stat_get_db_xact_commit(oid), pg_stat_get_db_xact_rollback(oid), pg_stat_get_db_blocks_hit(oid),
                pg_stat_get_db_blocks_fetched(oid), pg_stat_get_db_numbackends(oid), pg_current_wal_lsn(),
                (SELECT date_part('epoch', flush_lag) FROM pg_stat_get_wal_senders()
                 WHERE sync_priority > 0 AND flush_lag IS NOT NULL ORDER BY flush_lag OFFSET 1 LIMIT 1)
            FROM pg_database WHERE datname = ?""";

    private ServerStatistics() {}

    /** Blocks. */
    static GenerationEvent.Figures read(GenerationSpec spec, KeptSession agent, ReadThroughFigures cache)
            throws IOException, SQLException {
        return agent.call(LIMIT, connection -> {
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
                            row.getLong(4) - row.getLong(3),
                            row.getInt(5),
                            Lsn.parse(row.getString(6)),
                            commitWait,
                            cache.hits(),
                            cache.misses(),
                            cache.waited());
                }
            }
        });
    }
}
