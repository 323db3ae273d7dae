package io.spg99.compute.generation;

import io.spg99.compute.image.BaseImages;
import io.spg99.storage.agent.AgentSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What must hold inside every database: the tenant's role, without power over the server, owns the user's database. Reads
 * first and changes only what differs: a change commits, and a commit waits for two Safekeepers.
 */
final class ManagedConfiguration {

    /** The version of the configuration that {@link #apply} establishes. */
    static final int VERSION = 5;

    /**
     * The owner role has this role and may grant it. It may only grant those in {@link #TO_GIVE}. None of them can read
     * the server's files or run programs there.
     */
    private static final String MONITOR = "pg_monitor";

    private static final List<String> TO_GIVE = List.of("pg_read_all_data", "pg_write_all_data");

    /**
     * The owner role may set the threshold for logging slow statements, which normally needs a superuser. It reads that
     * log through the platform.
     */
    private static final String SLOW_STATEMENTS = "log_min_duration_statement";

    /** Turns off triggers and foreign keys for a load. It reaches only tables that the owner could alter anyway. */
    private static final String REPLICATION_ROLE = "session_replication_role";

    /** The library spg99_owner limits where subscriptions connect to. */
    private static final String SUBSCRIBE = "pg_create_subscription";

    /** NULL where the role or the database does not exist. */
    private static final String READ = """
            SELECT (SELECT rolcanlogin AND rolcreaterole AND NOT (rolsuper OR rolcreatedb OR rolbypassrls)
                           AND rolpassword IS NULL AND rolconnlimit = -1 AND (rolvaliduntil IS NULL OR rolvaliduntil = 'infinity')
                           AND (SELECT count(DISTINCT roleid) FROM pg_auth_members
                                WHERE member = r.oid AND admin_option AND roleid IN (%s)) = %d
                           AND has_parameter_privilege(r.oid, '%s', 'SET')
                           AND has_parameter_privilege(r.oid, '%s', 'SET WITH GRANT OPTION')
                           AND pg_has_role(r.oid, '%s', 'USAGE')
                      FROM pg_authid r WHERE rolname = ?) AS role_holds,
                   (SELECT pg_get_userbyid(datdba) = ? AND datallowconn AND NOT datistemplate AND datconnlimit <> 0
                           AND has_database_privilege(datdba, oid, 'CONNECT')
                      FROM pg_database WHERE datname = ?) AS database_holds,
                   EXISTS (SELECT FROM pg_database WHERE datname = ?) AS unnamed,
                   (SELECT rolname FROM pg_database JOIN pg_authid r ON r.oid = datdba
                     WHERE datname IN (?, ?) AND NOT rolsuper) AS owner
            """.formatted(
                    Stream.concat(Stream.of(MONITOR), TO_GIVE.stream())
                            .map(role -> "'" + role + "'::regrole")
                            .collect(Collectors.joining(", ")),
                    1 + TO_GIVE.size(),
                    SLOW_STATEMENTS,
                    REPLICATION_ROLE,
                    SUBSCRIBE);

    private static final String ROLE_OPTIONS =
            " LOGIN NOSUPERUSER CREATEROLE NOCREATEDB NOBYPASSRLS PASSWORD NULL CONNECTION LIMIT -1";

    private enum Found {
        MISSING,
        DIFFERENT,
        HOLDS
    }

    /** The limit of each statement of a handoff's last commit, and of the query for running transactions. */
    private static final int SETTLE_LIMIT_MILLIS = 2000;

    private static final String RUNNING =
            "SELECT virtualxid FROM pg_locks WHERE locktype = 'virtualxid' AND granted AND pid <> pg_backend_pid()";

    private ManagedConfiguration() {}

    /** Makes the configuration hold, and restores the owner's access. Blocks. Returns true if it changed something. */
    static boolean apply(Connection connection, GenerationSpec spec) throws SQLException {
        return apply(connection, spec.databaseName(), spec.roleName());
    }

    static boolean apply(Connection connection, String databaseName, String roleName) throws SQLException {
        List<String> changes = changes(connection, databaseName, roleName);
        if (changes.isEmpty()) {
            return false;
        }
        try (Statement statement = connection.createStatement()) {
            // Several statements at once are one transaction.
            statement.execute(String.join(";", changes));
        }
        return true;
    }

    /** Every transaction holds a lock on its own virtual id, from before its first write to its end. Blocks. */
    static Set<String> runningTransactions(Path socket) throws IOException {
        Set<String> running = new HashSet<>();
        try (Connection connection = AgentSession.open(socket)) {
            connection.setNetworkTimeout(Runnable::run, SETTLE_LIMIT_MILLIS);
            try (Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery(RUNNING)) {
                while (rows.next()) {
                    running.add(rows.getString(1));
                }
            }
        } catch (SQLException e) {
            throw new IOException("cannot list the running transactions", e);
        }
        return running;
    }

    /** Connects to the tenant's database, with time limits that suit a handoff, in which clients wait. */
    static Connection connectToSettle(GenerationSpec spec, Path socket) throws SQLException {
        Connection connection = AgentSession.open(socket, spec.databaseName(), "-c lock_timeout=100");
        connection.setNetworkTimeout(Runnable::run, SETTLE_LIMIT_MILLIS);
        return connection;
    }

    private static List<String> changes(Connection connection, String databaseName, String roleName)
            throws SQLException {
        String role = quote(roleName);
        String database = quote(databaseName);
        try (PreparedStatement query = connection.prepareStatement(READ)) {
            query.setString(1, roleName);
            query.setString(2, roleName);
            query.setString(3, databaseName);
            query.setString(4, BaseImages.USER_DATABASE);
            query.setString(5, databaseName);
            query.setString(6, BaseImages.USER_DATABASE);
            try (ResultSet row = query.executeQuery()) {
                row.next();
                List<String> changes = new ArrayList<>();
                List<String> grants = List.of(
                        "GRANT " + MONITOR + " TO " + role + " WITH ADMIN TRUE",
                        "GRANT " + String.join(", ", TO_GIVE) + " TO " + role + " WITH ADMIN TRUE, INHERIT FALSE",
                        "GRANT " + SUBSCRIBE + " TO " + role,
                        "GRANT SET ON PARAMETER " + SLOW_STATEMENTS + " TO " + role,
                        "GRANT SET ON PARAMETER " + REPLICATION_ROLE + " TO " + role + " WITH GRANT OPTION");
                switch (found(row, 1)) {
                    case MISSING -> {
                        // An adopted timeline can have another tenant's role. Renaming it keeps all that it owns.
                        String formerOwner = row.getString(4);
                        changes.add(
                                formerOwner == null
                                        ? "CREATE ROLE " + role + ROLE_OPTIONS
                                        : "ALTER ROLE " + quote(formerOwner) + " RENAME TO " + role);
                        changes.addAll(grants);
                    }
                    case DIFFERENT -> {
                        changes.add("ALTER ROLE " + role + ROLE_OPTIONS + " VALID UNTIL 'infinity'");
                        changes.addAll(grants);
                    }
                    case HOLDS -> {}
                }
                switch (found(row, 2)) {
                    case MISSING -> {
                        if (!row.getBoolean(3)) {
                            throw new SQLException("the user's database is missing: database=" + databaseName);
                        }
                        changes.add("ALTER DATABASE " + BaseImages.USER_DATABASE + " RENAME TO " + database);
                        changes.add("ALTER DATABASE " + database + " OWNER TO " + role);
                    }
                    case DIFFERENT -> {
                        changes.add("ALTER DATABASE " + database
                                + " ALLOW_CONNECTIONS true IS_TEMPLATE false CONNECTION LIMIT -1");
                        changes.add("ALTER DATABASE " + database + " OWNER TO " + role);
                        changes.add("GRANT CONNECT ON DATABASE " + database + " TO " + role);
                    }
                    case HOLDS -> {}
                }
                if (found(row, 2) != Found.MISSING) {
                    changes.addAll(LockoutSettings.resets(connection, databaseName, roleName));
                }
                return changes;
            }
        }
    }

    private static Found found(ResultSet row, int column) throws SQLException {
        boolean holds = row.getBoolean(column);
        if (row.wasNull()) {
            return Found.MISSING;
        }
        return holds ? Found.HOLDS : Found.DIFFERENT;
    }

    static String quote(String identifier) {
        return '"' + identifier.replace("\"", "\"\"") + '"';
    }
}
