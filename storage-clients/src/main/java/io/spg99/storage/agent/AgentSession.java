package io.spg99.storage.agent;

import io.spg99.base.socket.SocketSecret;
import io.spg99.base.socket.UnixSocketFactory;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import org.postgresql.Driver;

/**
 * Opens the agent's sessions over a server's Unix socket. Settings that an owner has made for a database or for all
 * roles do not apply in them, because the settings of the startup packet take precedence.
 */
public final class AgentSession {

    /** The name of PostgreSQL's superuser, which can only connect locally. */
    public static final String SUPERUSER = "spg99_agent";

    /** The superuser's own database. No user's database can have this name. */
    public static final String DATABASE = "spg99-agent";

    /** The name of the tenant's database in the base image and after a shared seal, until its first writer runs. */
    public static final String UNNAMED_DATABASE = "spg99_user";

    public static final String APPLICATION = "spg99-agent";

    /** The limit of a login or a short statement. It is longer than any delay that a busy machine causes. */
    public static final Duration ANSWER_LIMIT = Duration.ofSeconds(20);

    /** The limit of a statement whose time depends on the data, such as a checkpoint. */
    public static final Duration WORK_LIMIT = Duration.ofMinutes(10);

    /**
     * These settings override the owner's. Event triggers would run the owner's functions with a superuser's rights,
     * and preloaded libraries may be missing. The other settings could end or hinder a session.
     */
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
            // A backend that waits for a lock ends after the agent has closed its session, so repetitions do not pile
            // up.
            "-c client_connection_check_interval=1000",
            "-c default_transaction_read_only=off",
            "-c default_transaction_deferrable=off",
            "-c default_transaction_isolation=read\\ committed",
            "-c default_tablespace=",
            // The agent reports its own errors, and the server's log belongs to the tenant.
            "-c log_min_messages=panic",
            "-c log_min_duration_statement=-1",
            "-c pg_stat_statements.track=none",
            "-c exit_on_error=off",
            "-c quote_all_identifiers=off",
            "-c standard_conforming_strings=on");

    private AgentSession() {}

    /** Opens a session in the agent's own database. */
    public static Connection open(Path socket, Duration limit) throws SQLException {
        return open(socket, DATABASE, "", limit);
    }

    /** The value of the startup parameter {@code options}: the agent's own settings, and then {@code more}. */
    public static String settings(String more) {
        return OWN_SETTINGS + " " + more;
    }

    /**
     * @param options more settings, each with {@code -c}
     * @param limit of the login and of each answer, after which the session is closed. Zero means {@link #WORK_LIMIT}
     */
    public static Connection open(Path socket, String database, String options, Duration limit) throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("user", SUPERUSER);
        properties.setProperty("password", SocketSecret.of(socket));
        properties.setProperty("socketFactory", UnixSocketFactory.class.getName());
        properties.setProperty("socketFactoryArg", socket.toString());
        properties.setProperty("sslmode", "disable");
        properties.setProperty("gssEncMode", "disable");
        properties.setProperty("ApplicationName", APPLICATION);
        // These properties save round trips: all settings go into the startup packet, and no statement is prepared.
        properties.setProperty("assumeMinServerVersion", "17");
        properties.setProperty("preferQueryMode", "simple");
        properties.setProperty("options", settings(options));
        properties.setProperty("connectTimeout", seconds(limit));
        properties.setProperty("socketTimeout", seconds(limit));
        String name = URLEncoder.encode(database, StandardCharsets.UTF_8);
        Connection connection = new Driver().connect("jdbc:postgresql://localhost/" + name, properties);
        if (connection == null) {
            throw new SQLException("PgJDBC does not know its own URL");
        }
        return connection;
    }

    /** Rounds up, because PgJDBC takes 0 for no limit. It keeps the milliseconds in an int. */
    private static String seconds(Duration limit) {
        long seconds = (limit.isZero() ? WORK_LIMIT : limit).plusMillis(999).toSeconds();
        return String.valueOf(Math.clamp(seconds, 1, Integer.MAX_VALUE / 1000));
    }
}
