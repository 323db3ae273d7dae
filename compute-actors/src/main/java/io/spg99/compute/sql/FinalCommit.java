package io.spg99.compute.sql;

import io.spg99.compute.spec.GenerationSpec;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The commit that brings a writer's last WAL to the quorum in a handoff. Clients wait during that commit, so its
 * connection is opened, and its backend's caches are filled, in advance. Every method blocks.
 *
 * @param oldestTransaction the age of the oldest client transaction when the connection was opened; empty if none ran
 * @param loses whether the database then had an unlogged table or a consumer of changes, which no handoff keeps
 */
public record FinalCommit(
        Connection connection, SequenceValues sequences, Optional<Duration> oldestTransaction, boolean loses)
        implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FinalCommit.class);

    /**
     * A WAL sender is idle in a transaction while it exports the snapshot of a new slot. It shows no xact_start. A
     * session that waits for snapshots after its commit does not count, because the handoff releases it. Nor do
     * the agent's sessions, whose checkpoints would otherwise postpone the handoff of a busy writer.
     */
    private static final String OLDEST_TRANSACTION = """
            SELECT (extract(epoch FROM max(clock_timestamp() - began)) * 1000)::bigint
            FROM pg_stat_activity, LATERAL (SELECT CASE
                WHEN backend_type = 'client backend' THEN xact_start
                WHEN backend_type = 'walsender' AND state = 'idle in transaction' THEN state_change END) t (began)
            WHERE usename IS DISTINCT FROM SESSION_USER
                AND (wait_event IS DISTINCT FROM 'SnapshotLag' OR backend_xid IS NOT NULL OR backend_xmin IS NOT NULL)""";

    private static final String LOSES = """
            SELECT FROM pg_class WHERE relpersistence = 'u' AND relkind IN ('r', 'S')
            UNION ALL SELECT FROM pg_stat_activity WHERE backend_type = 'walsender' AND datid IS NOT NULL LIMIT 1""";

    /** This commit waits for two Safekeepers. They then have all earlier WAL, including asynchronous commits. */
    private static final String LAST =
            "SET synchronous_commit = on; SELECT pg_logical_emit_message(true, 'spg99', 'the end')";

    /** @param socket the server's Unix socket */
    static FinalCommit open(GenerationSpec spec, Path socket, Path pgdata) throws SQLException {
        Connection connection = ManagedConfiguration.connectToSettle(spec, socket);
        try (Statement statement = connection.createStatement()) {
            SequenceValues sequences = new SequenceValues(connection, pgdata);
            sequences.prepare();
            boolean loses;
            try (ResultSet row = statement.executeQuery(LOSES)) {
                loses = row.next();
            }
            try (ResultSet row = statement.executeQuery(OLDEST_TRANSACTION)) {
                row.next();
                long millis = row.getLong(1);
                return new FinalCommit(
                        connection,
                        sequences,
                        row.wasNull() ? Optional.empty() : Optional.of(Duration.ofMillis(millis)),
                        loses);
            }
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /**
     * Settles the sequences and commits. No client may use the writer any more.
     *
     * @throws SQLException if it is not certain that two Safekeepers have everything
     */
    public void commit() throws SQLException {
        try {
            sequences.write(() -> {});
        } catch (SQLException e) {
            LOG.info("cannot save the exact state of sequences, so some will skip values: reason={}", e.toString());
        }
        try (Statement statement = connection.createStatement()) {
            statement.execute(LAST);
        }
    }

    @Override
    public void close() {
        try {
            connection.close();
        } catch (SQLException e) {
            LOG.debug("connection is gone already", e);
        }
    }
}
