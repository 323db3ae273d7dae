package io.spg99.compute.sql;

import io.spg99.base.text.Quoting;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.agent.ServerLocale;
import io.spg99.storage.agent.TenantDatabase;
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
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What must hold inside every server: the tenant's database has its name and its locale, and the tenant's role has its
 * owner's rights, without power over the server. This reads first and changes only what differs, because a commit waits for two
 * Safekeepers. {@link GenerationSpec#CONFIGURATION_VERSION} is its version.
 */
public final class ManagedConfiguration {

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

    /** The library spg99_owner limits where subscriptions connect to. This role also identifies the tenant's role. */
    private static final String SUBSCRIBE = "pg_create_subscription";

    /** Returns one row, in which role_holds is NULL if the role does not exist. */
    private static final String READ = """
            SELECT (SELECT rolcanlogin AND rolcreaterole AND rolcreatedb AND NOT (rolsuper OR rolbypassrls)
                           AND rolpassword IS NULL AND rolconnlimit = -1 AND (rolvaliduntil IS NULL OR rolvaliduntil = 'infinity')
                           AND (SELECT count(DISTINCT roleid) FROM pg_auth_members
                                WHERE member = r.oid AND admin_option AND roleid IN (%s)) = %d
                           AND has_parameter_privilege(r.oid, '%s', 'SET')
                           AND has_parameter_privilege(r.oid, '%s', 'SET WITH GRANT OPTION')
                           AND pg_has_role(r.oid, '%s', 'USAGE')
                      FROM pg_authid r WHERE rolname = ?) AS role_holds,
                   EXISTS (SELECT FROM pg_authid r WHERE rolname = ? AND pg_has_role(r.oid, datdba, 'USAGE')
                           AND has_database_privilege(r.oid, d.oid, 'CONNECT'))
                       AND datallowconn AND NOT datistemplate AS database_holds,
                   datname,
                   (SELECT rolname FROM pg_authid r WHERE r.oid = tenant AND NOT rolsuper) AS owner,
                   (SELECT rolname FROM pg_authid r WHERE r.oid = datdba AND r.oid <> tenant AND NOT rolsuper) AS other_owner
            FROM pg_database d,
                 LATERAL (SELECT coalesce(min(member), datdba) AS tenant FROM pg_auth_members WHERE roleid = '%s'::regrole) t
            ORDER BY d.oid LIMIT 1
            """.formatted(
                    Stream.concat(Stream.of(MONITOR), TO_GIVE.stream())
                            .map(role -> "'" + role + "'::regrole")
                            .collect(Collectors.joining(", ")),
                    1 + TO_GIVE.size(),
                    SLOW_STATEMENTS,
                    REPLICATION_ROLE,
                    SUBSCRIBE,
                    SUBSCRIBE);

    /** Tools look for CREATEDB before they create a database. The libraries never let PostgreSQL create one itself. */
    private static final String ROLE_OPTIONS =
            " LOGIN NOSUPERUSER CREATEROLE CREATEDB NOBYPASSRLS PASSWORD NULL CONNECTION LIMIT -1";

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
        return apply(connection, spec.databaseName(), spec.roleName(), spec.locale());
    }

    public static boolean apply(Connection connection, String databaseName, String roleName, Optional<String> locale)
            throws SQLException {
        List<String> changes = changes(connection, databaseName, roleName, locale);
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
    public static Set<String> runningTransactions(Path socket) throws IOException {

        try (Connection connection = AgentSession.open(socket, AgentSession.ANSWER_LIMIT)) {
            connection.setNetworkTimeout(Runnable::run, SETTLE_LIMIT_MILLIS);
            return new HashSet<>(AgentStatements.column(connection, RUNNING));
        } catch (SQLException e) {
            throw new IOException("cannot list the running transactions", e);
        }
    }

    /** Connects to the tenant's database, with time limits that suit a handoff, in which clients wait. */
    static Connection connectToSettle(GenerationSpec spec, Path socket) throws SQLException {
        Connection connection =
                AgentSession.open(socket, spec.databaseName(), "-c lock_timeout=100", AgentSession.ANSWER_LIMIT);
        connection.setNetworkTimeout(Runnable::run, SETTLE_LIMIT_MILLIS);
        return connection;
    }

    private static List<String> changes(
            Connection connection, String databaseName, String roleName, Optional<String> locale) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(READ)) {
            query.setString(1, roleName);
            query.setString(2, roleName);
            try (ResultSet row = query.executeQuery()) {
                row.next();
                String currentName = row.getString("datname");
                Optional<String> owner = Optional.ofNullable(row.getString("owner"));
                Found role = found(row, "role_holds");
                // The statements for the settings name the database as it is called before the renaming.
                List<String> changes = new ArrayList<>(LockoutSettings.resets(connection, currentName, roleName));
                changes.addAll(roleChanges(role, Quoting.identifier(roleName), owner));
                if (role == Found.MISSING && owner.isEmpty() && locale.isPresent()) {
                    changes.addAll(localeChanges(ServerLocale.parse(locale)));
                }
                if (!currentName.equals(databaseName)) {
                    changes.add(TenantDatabase.rename(databaseName));
                }
                if (!row.getBoolean("database_holds")) {
                    changes.addAll(databaseChanges(
                            Quoting.identifier(databaseName),
                            Quoting.identifier(roleName),
                            owner.isPresent(),
                            Optional.ofNullable(row.getString("other_owner"))));
                }
                return changes;
            }
        }
    }

    /** @param owner the role of the tenant that has had the database, if there is one */
    private static List<String> roleChanges(Found found, String role, Optional<String> owner) {
        if (found == Found.HOLDS) {
            return List.of();
        }
        return List.of(
                found == Found.DIFFERENT
                        ? "ALTER ROLE " + role + ROLE_OPTIONS + " VALID UNTIL 'infinity'"
                        // An adopted timeline can have another tenant's role. Renaming it keeps all that it owns.
                        : owner.map(former -> "ALTER ROLE " + Quoting.identifier(former) + " RENAME TO " + role)
                                .orElse("CREATE ROLE " + role + ROLE_OPTIONS),
                "GRANT " + MONITOR + " TO " + role + " WITH ADMIN TRUE",
                "GRANT " + String.join(", ", TO_GIVE) + " TO " + role + " WITH ADMIN TRUE, INHERIT FALSE",
                "GRANT " + SUBSCRIBE + " TO " + role,
                "GRANT SET ON PARAMETER " + SLOW_STATEMENTS + " TO " + role,
                "GRANT SET ON PARAMETER " + REPLICATION_ROLE + " TO " + role + " WITH GRANT OPTION");
    }

    /**
     * A session keeps the collation that it found at its login, and an index the one that it was built with. So these
     * statements run only in the transaction that creates the owner role, before which neither can exist.
     */
    private static List<String> localeChanges(ServerLocale locale) {
        return List.of(
                TenantDatabase.update("datlocprovider = '%s', datlocale = %s, datctype = '%s'"
                        .formatted(
                                locale.provider(),
                                locale.ofProvider().map(Quoting::literal).orElse("NULL"),
                                locale.ctype())),
                TenantDatabase.REFRESH_COLLATION);
    }

    /** @param otherOwner the role to which the tenant has given the database */
    private static List<String> databaseChanges(
            String database, String role, boolean hadOwner, Optional<String> otherOwner) {
        String setOwner = otherOwner
                .map(owner -> "GRANT " + Quoting.identifier(owner) + " TO " + role + " WITH INHERIT TRUE, SET TRUE")
                .orElse("ALTER DATABASE " + database + " OWNER TO " + role);
        if (!hadOwner) {
            return List.of(setOwner);
        }
        return List.of(
                "ALTER DATABASE " + database + " ALLOW_CONNECTIONS true IS_TEMPLATE false",
                setOwner,
                "GRANT CONNECT ON DATABASE " + database + " TO " + role);
    }

    private static Found found(ResultSet row, String column) throws SQLException {
        boolean holds = row.getBoolean(column);
        if (row.wasNull()) {
            return Found.MISSING;
        }
        return holds ? Found.HOLDS : Found.DIFFERENT;
    }
}
