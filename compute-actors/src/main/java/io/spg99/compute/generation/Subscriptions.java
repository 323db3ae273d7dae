package io.spg99.compute.generation;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** The agent's side of {@code spg99_owner/subscriptions.c}. */
final class Subscriptions {

    private Subscriptions() {}

    /** Returns whether a subscription is enabled, and then makes sure that the server runs its workers. Blocks. */
    static boolean runIfEnabled(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            boolean enabled;
            try (ResultSet row = statement.executeQuery("SELECT FROM pg_subscription WHERE subenabled")) {
                enabled = row.next();
            }
            if (enabled) {
                statement.execute("SET spg99.start_launcher = on");
            }
            return enabled;
        }
    }
}
