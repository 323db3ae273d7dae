package io.spg99.compute.sql;

import io.spg99.storage.agent.AgentStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** The agent's side of {@code spg99_owner/subscriptions.c}. */
final class Subscriptions {

    /** A message between nodes carries their names. */
    private static final int MOST_NAMED = 100;

    private Subscriptions() {}

    /** Returns the names of the subscriptions that have a source, whether they are enabled or not. Blocks. */
    static List<String> attached(Connection connection) throws SQLException {
        return AgentStatements.column(
                connection,
                "SELECT subname FROM pg_subscription WHERE subconninfo <> '' ORDER BY 1 LIMIT " + MOST_NAMED);
    }

    /** Returns whether a subscription is enabled, and then lets the server run its workers if that is allowed. Blocks. */
    static boolean runIfEnabled(Connection connection, boolean allowed) throws SQLException {
        boolean enabled = !AgentStatements.column(connection, "SELECT 1 FROM pg_subscription WHERE subenabled")
                .isEmpty();
        if (enabled && allowed) {
            AgentStatements.execute(connection, "SET spg99.start_launcher = on");
        }
        return enabled;
    }
}
