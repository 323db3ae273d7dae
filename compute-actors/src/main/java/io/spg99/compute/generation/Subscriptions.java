package io.spg99.compute.generation;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** The agent's side of {@code spg99_owner/subscriptions.c}. */
final class Subscriptions {

    /** A message between nodes carries their names. */
    private static final int MOST_NAMED = 100;

    private Subscriptions() {}

    /** Returns the names of the subscriptions that have a source, whether they are enabled or not. Blocks. */
    static List<String> attached(Connection connection) throws SQLException {
        List<String> names = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(
                        "SELECT subname FROM pg_subscription WHERE subconninfo <> '' ORDER BY 1 LIMIT " + MOST_NAMED)) {
            while (rows.next()) {
                names.add(rows.getString(1));
            }
        }
        return names;
    }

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
