package io.spg99.compute.sql;

import io.spg99.base.file.ClassPathText;
import io.spg99.base.thread.Blocking;
import io.spg99.compute.image.ImageKeys;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.agent.QuietSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the unlogged tables and sequences of a database logged, if its base image is from a release that left
 * {@code spg99.durable_unlogged_tables} off. A new server has just emptied them, so a conversion is quick. Each one is a
 * transaction, so the next start completes what a crash has interrupted.
 */
final class UnloggedTables {

    private static final Logger LOG = LoggerFactory.getLogger(UnloggedTables.class);

    /** A server that has reported an older version of the managed configuration had the parameter off. */
    private static final int FIRST_CONVERTING_VERSION = 8;

    /**
     * This schema of the agent's database says that any unlogged table is one that a user has asked for. It is part of
     * the timeline, so a restore to an earlier moment converts again. No dump of the tenant's database has it.
     */
    private static final String MARK = "spg99_unlogged_converted";

    /** Clients wait this long for the conversions. The rest then runs beside them, and keeps the rows that they write. */
    private static final Duration WAIT = Duration.ofSeconds(5);

    /** A table that a prepared transaction or a client has locked is left for the next start. */
    private static final String OPTIONS = "-c lock_timeout=100 -c statement_timeout=5s";

    /** Leaves out the relations of an owner for whom the parameter is stored as off. A role's value comes first. */
    private static final String RELATIONS = """
            SELECT oid FROM pg_class WHERE relpersistence = 'u' AND relkind IN ('r', 'p', 'S') AND coalesce((
                SELECT split_part(setting, '=', 2)::bool FROM pg_db_role_setting, unnest(setconfig) setting
                WHERE starts_with(setting, 'spg99.durable_unlogged_tables=') AND setrole IN (0, relowner)
                  AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
                ORDER BY setrole DESC, setdatabase DESC LIMIT 1), true)
            ORDER BY relkind = 'S', oid""";

    private UnloggedTables() {}

    /**
     * Converts them if that is due. Blocks.
     *
     * @param agent a session in the agent's own database
     * @return false if the next start must look again
     */
    static boolean convertIfDue(Connection agent, GenerationSpec spec, Path socket) throws SQLException {
        return !ImageKeys.predatesDurableUnloggedTables(spec.image()) || convertOnce(agent, spec, socket, WAIT);
    }

    /** Converts them for any base image, and waits at most {@code wait}. */
    static boolean convertOnce(Connection agent, GenerationSpec spec, Path socket, Duration wait) throws SQLException {
        boolean marked = !AgentStatements.column(
                        agent, "SELECT nspname FROM pg_namespace WHERE nspname = '" + MARK + "'")
                .isEmpty();
        // Release 0.6.0 can have run the database after the mark, during an upgrade or after going back.
        if (marked && !spec.wasConfiguredBefore(FIRST_CONVERTING_VERSION)) {
            return true;
        }
        boolean complete = convertInTime(spec, socket, wait);
        if (complete != marked) {
            AgentStatements.execute(agent, (complete ? "CREATE SCHEMA " : "DROP SCHEMA ") + MARK);
        }
        return complete;
    }

    /** The thread ends with its session, so at the latest with the server. */
    private static boolean convertInTime(GenerationSpec spec, Path socket, Duration wait) {
        try {
            return Blocking.run(Thread::startVirtualThread, () -> convert(spec, socket))
                    .get(wait.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException | TimeoutException e) {
            LOG.info(
                    "clients no longer wait for unlogged tables: database={} reason={}",
                    spec.databaseId(),
                    e.toString());
            return false;
        }
    }

    /** An index's expression runs the tenant's code, which may send any amount and may ignore a timeout. */
    private static boolean convert(GenerationSpec spec, Path socket) {
        String script = ClassPathText.read(UnloggedTables.class, "set-logged.sql");
        try (QuietSession session =
                QuietSession.open(socket, spec.databaseName(), OPTIONS, AgentSession.ANSWER_LIMIT)) {
            List<List<String>> relations =
                    session.run(RELATIONS, Integer.MAX_VALUE).orThrow();
            int left = 0;
            for (List<String> relation : relations) {
                if (!session.execute(script.replace(":relation", relation.getFirst()))) {
                    left++;
                }
            }
            if (left > 0) {
                LOG.warn("unlogged tables are left for the next start: database={} left={}", spec.databaseId(), left);
            } else if (!relations.isEmpty()) {
                LOG.info("unlogged tables were made logged: database={} count={}", spec.databaseId(), relations.size());
            }
            return left == 0;
        } catch (IOException e) {
            LOG.warn(
                    "unlogged tables are left for the next start: database={} reason={}",
                    spec.databaseId(),
                    e.toString());
            return false;
        }
    }
}
