package io.spg99.benchmarks.cluster;

import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.MeasuredDatabase;
import io.spg99.catalog.sql.Queries;
import io.spg99.storage.agent.AgentStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Future;

/** Measures the time from an acknowledged commit until a query on a replica sees it. */
final class ReplicaLag {

    private static final Duration BETWEEN_QUERIES = Duration.ofMillis(1);

    /** The interval is a prime, so that the commits do not keep step with a timer of the servers. */
    private static final Duration BETWEEN_COMMITS = Duration.ofMillis(17);

    private ReplicaLag() {}

    static void createMarker(Connection writer) throws SQLException {
        AgentStatements.execute(writer, "CREATE TABLE marker AS SELECT 0::bigint AS number");
    }

    /** Adds a sample for each commit, until the load has ended, and at least one. */
    static void sample(Connection writer, Connection replica, Future<?> load, Measurements lags)
            throws SQLException, InterruptedException {
        do {
            lags.add(ofOneCommit(writer, replica));
            Thread.sleep(BETWEEN_COMMITS);
        } while (!load.isDone());
    }

    private static Duration ofOneCommit(Connection writer, Connection replica)
            throws SQLException, InterruptedException {
        long number = Queries.one(writer, "UPDATE marker SET number = number + 1 RETURNING number", Queries.NUMBER);
        long acknowledged = System.nanoTime();
        while (readMarker(replica, true) < number) {
            if (System.nanoTime() - acknowledged > MeasuredDatabase.LIMIT.toNanos()) {
                throw new IllegalStateException("the replica does not follow its writer");
            }
            Thread.sleep(BETWEEN_QUERIES);
        }
        return Duration.ofNanos(System.nanoTime() - acknowledged);
    }

    /** Fails if the wrong kind of server answers, because a Gateway can send a reader to the writer. */
    static long readMarker(Connection connection, boolean onReplica) throws SQLException {
        return Queries.one(connection, "SELECT number, pg_is_in_recovery() FROM marker", row -> {
            if (row.getBoolean(2) != onReplica) {
                throw new IllegalStateException("the query did not run on " + (onReplica ? "a replica" : "the writer"));
            }
            return row.getLong(1);
        });
    }
}
