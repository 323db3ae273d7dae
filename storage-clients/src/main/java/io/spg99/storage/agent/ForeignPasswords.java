package io.spg99.storage.agent;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;

/** Removes the passwords with which a database logs in to other servers. A seal removes those of subscriptions. */
public final class ForeignPasswords {

    /** Matches an option whose name says that it is a secret, for any wrapper. */
    private static final String SECRET = "'^[^=]*(password|passwd|pwd|secret|token|secret_(access_)?key)='";

    /** The statistics of a catalog quote its values, and the owner can read them. */
    public static final String REMOVE = String.join(
            ";",
            from("pg_user_mapping", "umoptions"),
            from("pg_foreign_server", "srvoptions"),
            from("pg_foreign_data_wrapper", "fdwoptions"),
            from("pg_foreign_table", "ftoptions"),
            """
            DELETE FROM pg_statistic WHERE starelid = ANY (
                '{pg_user_mapping,pg_foreign_server,pg_foreign_data_wrapper,pg_foreign_table,pg_subscription}'::regclass[])""");

    private ForeignPasswords() {}

    /** Writes nothing if the database has no such password. Blocks. */
    public static void remove(Path socket, String database) throws SQLException {
        // Only a prepared transaction can hold a lock before the first client.
        try (Connection agent = AgentSession.open(socket, database, "-c lock_timeout=2s", AgentSession.WORK_LIMIT)) {
            AgentStatements.execute(agent, REMOVE);
        }
    }

    private static String from(String catalog, String column) {
        return """
                UPDATE %1$s SET %2$s = (SELECT array_agg(entry) FROM unnest(%2$s) entry WHERE entry !~* %3$s)
                WHERE EXISTS (SELECT FROM unnest(%2$s) entry WHERE entry ~* %3$s)""".formatted(catalog, column, SECRET);
    }
}
