package io.spg99.compute.sql;

import io.spg99.compute.spec.GenerationSpec;
import io.spg99.storage.agent.AgentSession;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

/** What the agent does in the tenant's database before a clean shutdown. */
final class StopPreparation {

    /** The limit of each statement. The whole may take longer, as long as it makes progress. */
    private static final Duration STATEMENT_LIMIT = Duration.ofSeconds(5);

    /**
     * Ends all sessions but the agent's. The shutdown would end them anyway, and until then they could use, lock or drop
     * sequences. The shutdown would wait for the consumer of a logical slot to confirm all WAL.
     */
    private static final String END_CLIENTS = """
            SELECT pg_terminate_backend(pid, %d) FROM pg_stat_activity
            WHERE (backend_type = 'client backend' OR (backend_type = 'walsender' AND datid IS NOT NULL))
                AND (usename, application_name) IS DISTINCT FROM (current_user, current_setting('application_name'))""";

    /** The wait for each session that is still there after all were told to end. It could still drop a sequence. */
    private static final int CLIENT_END_MILLIS = 500;

    /**
     * A temporary table that outlives its session was left by a crash. It would hold back the database's oldest
     * transaction ID, and autovacuum, which usually drops it, does not run in a short wake. The limit keeps the
     * transaction within the lock table.
     */
    private static final String DROP_ORPHANS = """
            DO $$
            DECLARE
                orphan regclass;
            BEGIN
                FOR orphan IN SELECT oid FROM pg_class WHERE relpersistence = 't' AND relkind = 'r' LIMIT 200 LOOP
                    IF EXISTS (SELECT FROM pg_class WHERE oid = orphan) THEN
                        EXECUTE format('DROP TABLE %s CASCADE', orphan);
                    END IF;
                END LOOP;
            END $$""";

    private static final String HAS_TEMPORARY_TABLES =
            "SELECT FROM pg_class WHERE relpersistence = 't' AND relkind = 'r' LIMIT 1";

    private StopPreparation() {}

    /**
     * Ends the clients' sessions, writes the values of the sequences, and drops orphaned temporary tables. Blocks.
     *
     * @param progress is called after each part of the work
     */
    static void run(GenerationSpec spec, Path socket, Path pgdata, Runnable progress) throws SQLException {
        // The lock timeout lets the transactions of ended sessions roll back.
        String options = "-c lock_timeout=1000 -c client_min_messages=error";
        try (Connection connection =
                        AgentSession.open(socket, spec.databaseName(), options, AgentSession.ANSWER_LIMIT);
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, (int) STATEMENT_LIMIT.toMillis());
            statement.execute(END_CLIENTS.formatted(0));
            statement.execute(END_CLIENTS.formatted(CLIENT_END_MILLIS));
            new SequenceValues(connection, pgdata).write(progress);
            if (statement.executeQuery(HAS_TEMPORARY_TABLES).next()) {
                statement.execute(DROP_ORPHANS);
            }
        }
    }
}
