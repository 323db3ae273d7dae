package io.spg99.catalog.schema;

import static io.spg99.catalog.sql.Queries.FLAG;
import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * Brings the catalog's tables to what this program needs. Each script runs once, in its own transaction, which also
 * records its name in {@code catalog.script}. Other nodes serve meanwhile, so a script must not lock a table for long.
 *
 * <p>Releases up to 0.6.0 record no names. They run the unnumbered scripts up to {@code grants.sql} at every start, so
 * each of these skips what exists. A later script must leave them nothing to do: it may not drop what they create, or
 * replace the function {@code catalog.group_of}.
 */
public final class Migrations {

    /** Add a new script at the end, and never change the statements of a released one. */
    static final List<String> SCRIPTS = List.of(
            "001-catalog.sql",
            "002-event.sql",
            "003-key.sql",
            "004-console.sql",
            "005-login.sql",
            "006-log.sql",
            "007-usage.sql",
            "008-node.sql",
            "009-statement.sql",
            "indexes.sql",
            "groups.sql",
            "subscriptions.sql",
            "ended-sessions.sql",
            "history.sql",
            "revoked-keys.sql",
            "branch-keys.sql",
            "own-passwords.sql",
            "allowed-addresses.sql",
            "platform-keys.sql",
            "table-restores.sql",
            "integrity.sql",
            "imports.sql",
            "statement-steps.sql",
            "audit.sql",
            "sql-databases.sql",
            "operations.sql",
            "hidden-tenants.sql",
            "hidden-databases.sql",
            "deleted.sql",
            "tallies.sql",
            "tenant-tally.sql",
            "shared-roles.sql",
            "role-shares.sql",
            "tenant-locales.sql",
            "first-databases.sql",
            "unshared-owners.sql",
            "jobs.sql",
            "limited-keys.sql",
            "sql-logins.sql",
            "grants.sql",
            "clock.sql",
            "revoked-certificates.sql",
            "kept-logins.sql",
            "login-roles.sql",
            "labels.sql",
            "usage-reports.sql",
            "usage-months.sql",
            "changes.sql",
            "erasures.sql",
            "audit-search.sql",
            AuditIndexes.SCRIPT);

    /** The number of each of the first scripts is also a version of the catalog, by which earlier releases know it. */
    private static final int NUMBERED = 9;

    static final int NEWEST = StoredFormat.V18.catalogVersion();

    /** One node migrates under this advisory lock while the others wait. Its key is "spg99cat" in ASCII. */
    private static final long LOCK = 0x7370673939636174L;

    private Migrations() {}

    /**
     * Runs all missing scripts, and keeps the releases before 0.6.0 out from then on.
     *
     * @throws SQLException also if the tables are newer than this program
     */
    public static void run(Connection connection) throws SQLException {
        run(connection, SCRIPTS.size());
        record(connection, StoredFormat.V17);
    }

    /**
     * Runs those of the first {@code count} scripts that are missing, so that the tables fit the content of older ones.
     */
    public static void run(Connection connection, int count) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("SELECT pg_advisory_lock(" + LOCK + ")");
            try {
                statement.execute("CREATE SCHEMA IF NOT EXISTS catalog");
                statement.execute("CREATE TABLE IF NOT EXISTS catalog.migration"
                        + " (version integer PRIMARY KEY, applied_at timestamptz NOT NULL DEFAULT now())");
                int version = version(connection);
                if (version > NEWEST) {
                    throw new SQLException("catalog is newer than this program: found=" + version + " known=" + NEWEST
                            + "; run the newer program");
                }
                statement.execute("CREATE TABLE IF NOT EXISTS catalog.script"
                        + " (name text PRIMARY KEY, applied_at timestamptz NOT NULL DEFAULT now())");
                List<String> recorded = query(connection, "SELECT name FROM catalog.script", TEXT);
                for (int number = 1; number <= count; number++) {
                    String name = SCRIPTS.get(number - 1);
                    if (!recorded.contains(name) && !isBuiltLater(connection, name)) {
                        apply(connection, number, version);
                    }
                }
            } finally {
                statement.execute("SELECT pg_advisory_unlock(" + LOCK + ")");
            }
        }
    }

    private static boolean isBuiltLater(Connection connection, String name) throws SQLException {
        return name.equals(AuditIndexes.SCRIPT) && one(connection, "SELECT EXISTS (SELECT FROM catalog.audit)", FLAG);
    }

    /** Records the format's version in the caller's transaction. Repeating it is harmless. */
    static void record(Connection connection, StoredFormat format) throws SQLException {
        record(connection, format.catalogVersion());
    }

    private static void record(Connection connection, int version) throws SQLException {
        update(connection, "INSERT INTO catalog.migration (version) VALUES (?) ON CONFLICT DO NOTHING", version);
    }

    /** Returns the version of the tables that are there. */
    public static int version(Connection connection) throws SQLException {
        return one(connection, "SELECT coalesce(max(version), 0) FROM catalog.migration", row -> row.getInt(1));
    }

    /** Only records the name of a numbered script that the catalog's version includes. */
    private static void apply(Connection connection, int number, int version) throws SQLException {
        String name = SCRIPTS.get(number - 1);
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            if (number > Math.min(version, NUMBERED)) {
                // PostgreSQL refuses this word inside a transaction.
                statement.execute(script(name).replace(" CONCURRENTLY ", " "));
            }
            if (number <= NUMBERED) {
                record(connection, number);
            }
            update(connection, "INSERT INTO catalog.script (name) VALUES (?)", name);
            connection.commit();
        } catch (SQLException e) {
            connection.rollback();
            throw e;
        } finally {
            connection.setAutoCommit(true);
        }
    }

    static String script(String file) {
        try (InputStream in = Migrations.class.getResourceAsStream(file)) {
            if (in == null) {
                throw new IllegalStateException("migration is missing from the program: file=" + file);
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
