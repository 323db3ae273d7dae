package io.spg99.storage.agent;

import io.spg99.postgres.ProcessTree;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A stopped backend does not notice that the agent has closed its session, so it keeps the locks that the next session
 * needs. It obeys no request to end either, and SIGKILL would end the whole server. So it gets SIGCONT.
 */
public final class StoppedBackends {

    private static final Logger LOG = LoggerFactory.getLogger(StoppedBackends.class);

    /** The application name of the session that claims scheduled jobs. Its role is that of the extension's owner. */
    public static final String SCHEDULER = "pg_cron scheduler";

    private static final String OWN = "SELECT pid FROM pg_stat_activity WHERE application_name IN ('%s', '%s')"
            .formatted(AgentSession.APPLICATION, SCHEDULER);

    private StoppedBackends() {}

    /** Lets the agent's stopped backends continue. Blocks. If it fails, the next failure of a step calls it again. */
    public static void resume(Path socket) {
        try (Connection agent = AgentSession.open(socket, AgentSession.ANSWER_LIMIT)) {
            for (String pid : AgentStatements.column(agent, OWN)) {
                if (ProcessTree.continueIfStopped(Long.parseLong(pid))) {
                    LOG.info("a backend of the agent was stopped, and got SIGCONT: pid={}", pid);
                }
            }
        } catch (SQLException e) {
            LOG.debug("cannot list the agent's backends: socket={}", socket, e);
        }
    }
}
