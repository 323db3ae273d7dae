package io.spg99.storage.agent;

import io.spg99.storage.socket.SocketSecret;
import io.spg99.storage.socket.UnixSocketFactory;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import org.postgresql.Driver;

/**
 * Sessions of the agent, over a server's Unix socket. Whatever an owner has set for a database or for everybody does not hold in
 * them: a setting of the startup packet comes before those.
 */
public final class AgentSession {

    /** PostgreSQL's superuser; local connections only. */
    public static final String SUPERUSER = "spg99_agent";

    /** The superuser's own database. No user's database can have this name. */
    public static final String DATABASE = "spg99-agent";

    /** The name of the tenant's database in the base image and after a shared seal, until its first writer runs. */
    public static final String UNNAMED_DATABASE = "spg99_user";

    public static final String APPLICATION = "spg99-agent";

    /** Event triggers would run the owner's functions with a superuser's rights; libraries may be missing; the rest ends or hinders sessions. */
    private static final String OWN_SETTINGS = String.join(
            " ",
            "-c event_triggers=off",
            "-c local_preload_libraries=",
            "-c session_preload_libraries=",
            "-c role=none",
            "-c session_replication_role=origin",
            "-c search_path=pg_catalog",
            "-c statement_timeout=0",
            "-c transaction_timeout=0",
            "-c lock_timeout=0",
            "-c idle_session_timeout=0",
            "-c idle_in_transaction_session_timeout=0",
            "-c default_transaction_read_only=off",
            "-c default_transaction_deferrable=off",
            "-c default_transaction_isolation=read\\ committed",
            "-c default_tablespace=",
            // What goes wrong here is told by the agent; the server's log is the tenant's.
            "-c log_min_messages=panic",
            "-c log_min_duration_statement=-1",
            "-c pg_stat_statements.track=none",
            "-c exit_on_error=off",
            "-c quote_all_identifiers=off",
            "-c standard_conforming_strings=on");

    private AgentSession() {}

    /** To a database of its own. */
    public static Connection open(Path socket) throws SQLException {
        return open(socket, DATABASE, "");
    }

    /** The same, for somebody who does not wait longer than {@code limit} for any answer. */
    public static Connection open(Path socket, Duration limit) throws SQLException {
        return open(socket, DATABASE, "", limit);
    }

    /** @param options more settings, each with {@code -c} */
    public static Connection open(Path socket, String database, String options) throws SQLException {
        return open(socket, database, options, Duration.ZERO);
    }

    /** The value of the startup parameter {@code options}: the agent's own settings, and then {@code more}. */
    public static String settings(String more) {
        return OWN_SETTINGS + " " + more;
    }

    public static Connection open(Path socket, String database, String options, Duration limit) throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("user", SUPERUSER);
        properties.setProperty("password", SocketSecret.of(socket));
        properties.setProperty("socketFactory", UnixSocketFactory.class.getName());
        properties.setProperty("socketFactoryArg", socket.toString());
        properties.setProperty("sslmode", "disable");
        properties.setProperty("gssEncMode", "disable");
        properties.setProperty("ApplicationName", APPLICATION);
        // Fewer round trips: all is in the startup packet, and nothing is prepared.
        properties.setProperty("assumeMinServerVersion", "17");
        properties.setProperty("preferQueryMode", "simple");
        properties.setProperty("options", settings(options));
        properties.setProperty("socketTimeout", String.valueOf(limit.toSeconds()));
        String name = URLEncoder.encode(database, StandardCharsets.UTF_8);
        Connection connection = new Driver().connect("jdbc:postgresql://localhost/" + name, properties);
        if (connection == null) {
            throw new SQLException("PgJDBC does not know its own URL");
        }
        return connection;
    }
}
