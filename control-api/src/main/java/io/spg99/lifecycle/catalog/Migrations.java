package io.spg99.lifecycle.catalog;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** Brings the catalog's tables to what this program needs: numbered SQL files, each run once, in its own transaction. */
final class Migrations {

    /** In this order; the number of a file is its version. Never change one that was released. */
    private static final List<String> FILES = List.of(
            "001-catalog.sql",
            "002-event.sql",
            "003-key.sql",
            "004-console.sql",
            "005-login.sql",
            "006-log.sql",
            "007-usage.sql",
            "008-node.sql",
            "009-statement.sql");

    /**
     * The version of a catalog whose databases may share layers in object storage. The garbage collector of a program
     * that knows only version 9 would delete such layers, and that program refuses this version. It has no file,
     * because it is recorded with the first branch or restore, and not at a start.
     */
    static final int SHARED_LAYERS = 10;

    /** The version of a catalog whose platform has used a feature of format 5. It has no file either. */
    static final int FORMAT_5 = 11;

    /** The version of a catalog whose platform has put a database into a Safekeeper group other than the first. */
    static final int GROUPS = 12;

    /** The version of a catalog whose platform has used a feature of format 7. */
    static final int FORMAT_7 = 13;

    /**
     * The version of a catalog that keeps a deleted database. It is the only one that is taken back, with the last purge,
     * so that an ordinary deletion does not bar the way back to the previous release for ever.
     */
    static final int KEEPS_DELETED = 14;

    /** Key of the advisory lock under which one node migrates while the others wait: "spg99cat" in ASCII. */
    private static final long LOCK = 0x7370673939636174L;

    private Migrations() {}

    /** @throws SQLException also if the tables are newer than this program */
    static void run(Connection connection) throws SQLException {
        run(connection, FILES.size());
    }

    /** Not beyond {@code last}. */
    static void run(Connection connection, int last) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("SELECT pg_advisory_lock(" + LOCK + ")");
            try {
                statement.execute("CREATE SCHEMA IF NOT EXISTS catalog");
                statement.execute("CREATE TABLE IF NOT EXISTS catalog.migration"
                        + " (version integer PRIMARY KEY, applied_at timestamptz NOT NULL DEFAULT now())");
                int version = version(statement);
                if (version > KEEPS_DELETED) {
                    throw new SQLException("catalog is newer than this program: found=" + version + " known="
                            + KEEPS_DELETED + "; run the newer program");
                }
                for (int next = version + 1; next <= last; next++) {
                    apply(connection, next);
                }
                if (last == FILES.size()) {
                    statement.execute(script("indexes.sql"));
                    statement.execute(script("groups.sql"));
                    statement.execute(script("subscriptions.sql"));
                    statement.execute(script("ended-sessions.sql"));
                    statement.execute(script("history.sql"));
                    statement.execute(script("revoked-keys.sql"));
                    statement.execute(script("branch-keys.sql"));
                    statement.execute(script("own-passwords.sql"));
                    statement.execute(script("allowed-addresses.sql"));
                    statement.execute(script("platform-keys.sql"));
                    statement.execute(script("table-restores.sql"));
                    statement.execute(script("integrity.sql"));
                    statement.execute(script("imports.sql"));
                    statement.execute(script("audit.sql"));
                    statement.execute(script("sql-databases.sql"));
                    statement.execute(script("operations.sql"));
                    statement.execute(script("hidden-names.sql").formatted("tenant"));
                    statement.execute(script("hidden-names.sql").formatted("database"));
                    statement.execute(script("deleted.sql"));
                    statement.execute(script("tallies.sql"));
                    statement.execute(script("tenant-tally.sql"));
                }
            } finally {
                statement.execute("SELECT pg_advisory_unlock(" + LOCK + ")");
            }
        }
    }

    /** Records {@link #SHARED_LAYERS} in the caller's transaction. Repeating it is harmless. */
    static void refuseOlderPrograms(Connection connection) throws SQLException {
        record(connection, SHARED_LAYERS);
    }

    /** Records a version that has no file. */
    static void record(Connection connection, int version) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(
                    "INSERT INTO catalog.migration (version) VALUES (" + version + ") ON CONFLICT DO NOTHING");
        }
    }

    static int version(Statement statement) throws SQLException {
        try (ResultSet rows = statement.executeQuery("SELECT coalesce(max(version), 0) FROM catalog.migration")) {
            rows.next();
            return rows.getInt(1);
        }
    }

    private static void apply(Connection connection, int version) throws SQLException {
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement();
                PreparedStatement done =
                        connection.prepareStatement("INSERT INTO catalog.migration (version) VALUES (?)")) {
            statement.execute(script(FILES.get(version - 1)));
            done.setInt(1, version);
            done.executeUpdate();
            connection.commit();
        } catch (SQLException e) {
            connection.rollback();
            throw e;
        } finally {
            connection.setAutoCommit(true);
        }
    }

    private static String script(String file) {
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
