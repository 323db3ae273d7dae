package io.spg99.compute.sql;

import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.AgentStatements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;

/** The statements with which {@link SleepWork} prepares a clean shutdown. Every method blocks. */
final class StopPreparation {

    /**
     * All sessions but the agent's, whose role has the ID 10. A new backend would need many more catalog entries for the
     * view pg_stat_activity than for its function.
     */
    private static final String CLIENTS = """
            FROM pg_stat_get_activity(NULL)
            WHERE (backend_type = 'client backend' OR (backend_type = 'walsender' AND datid IS NOT NULL))
                AND (usesysid, application_name) IS DISTINCT FROM (10::oid, '%s')""".formatted(AgentSession.APPLICATION);

    private static final String END_CLIENTS = "SELECT pg_terminate_backend(pid, %d) " + CLIENTS;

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
            "SELECT 1 FROM pg_class WHERE relpersistence = 't' AND relkind = 'r' LIMIT 1";

    private StopPreparation() {}

    /**
     * The shutdown would end the clients anyway, and until then they could use, lock or drop sequences. It would also wait
     * for the consumer of a logical slot to confirm all WAL.
     */
    static void endClients(Connection agent) throws SQLException {
        if (!AgentStatements.column(agent, END_CLIENTS.formatted(0)).isEmpty()) {
            AgentStatements.execute(agent, END_CLIENTS.formatted(CLIENT_END_MILLIS));
        }
    }

    /** A session that is not listed any more has ended its transaction and reported its statistics. */
    static boolean hasClients(Connection agent) throws SQLException {
        return !AgentStatements.column(agent, "SELECT pid " + CLIENTS).isEmpty();
    }

    /**
     * Writes the values of the sequences, and drops orphaned temporary tables. Returns false if there were none of either.
     *
     * @param tenant a session in the tenant's database, whose lock timeout lets the transactions of ended sessions roll back
     * @param progress is called after each part of the work
     */
    static boolean run(Connection tenant, Path pgdata, Runnable progress) throws SQLException {
        boolean wrote = new SequenceValues(tenant, pgdata).write(progress);
        if (AgentStatements.column(tenant, HAS_TEMPORARY_TABLES).isEmpty()) {
            return wrote;
        }
        AgentStatements.execute(tenant, DROP_ORPHANS);
        return true;
    }
}
