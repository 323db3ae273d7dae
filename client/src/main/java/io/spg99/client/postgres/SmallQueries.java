package io.spg99.client.postgres;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Runs small queries. */
public final class SmallQueries {

    private SmallQueries() {}

    public interface Row<T> {
        T read(ResultSet row) throws SQLException;
    }

    /** Call it before any other statement. Until then, even {@code =} can be an operator of the database's owner. */
    public static void useBuiltInNames(Connection connection) throws SQLException {
        execute(connection, "SET search_path = pg_catalog");
    }

    public static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(sql);
        }
    }

    /** Runs statements in one transaction of an imported database, whose event triggers must not see them. */
    public static void inTransaction(Connection target, List<String> statements) throws SQLException {
        if (statements.isEmpty()) {
            return;
        }
        target.setAutoCommit(false);
        execute(target, "SET LOCAL session_replication_role = replica");
        for (String statement : statements) {
            execute(target, statement);
        }
        target.commit();
        target.setAutoCommit(true);
    }

    /** @param parameters values for the question marks; a collection becomes an array of text */
    public static <T> List<T> list(Connection connection, String sql, Row<T> reader, Object... parameters)
            throws SQLException {
        try (PreparedStatement select = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                select.setObject(
                        i + 1,
                        parameters[i] instanceof Collection<?> items
                                ? connection.createArrayOf("text", items.toArray())
                                : parameters[i]);
            }
            List<T> found = new ArrayList<>();
            try (ResultSet rows = select.executeQuery()) {
                while (rows.next()) {
                    found.add(reader.read(rows));
                }
            }
            return found;
        }
    }

    /** Returns the first column of every row. */
    public static List<String> strings(Connection connection, String sql, Object... parameters) throws SQLException {
        return list(connection, sql, row -> row.getString(1), parameters);
    }

    /** Returns the first column of the first row, which must exist and not be NULL. */
    public static String text(Connection connection, String sql, Object... parameters) throws SQLException {
        return strings(connection, sql, parameters).getFirst();
    }

    public static long number(Connection connection, String sql, Object... parameters) throws SQLException {
        return list(connection, sql, row -> row.getLong(1), parameters).getFirst();
    }

    /** A condition that the row of {@code catalog} with this OID belongs to no extension. */
    public static String outsideExtensions(String catalog, String oid) {
        return "NOT EXISTS (SELECT FROM pg_depend WHERE classid = '%s'::regclass AND objid = %s AND deptype = 'e')"
                .formatted(catalog, oid);
    }

    /** Ends a connection even while another thread waits for a statement on it. */
    public static void abort(Connection connection) {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException e) {
            // The connection is closed already.
        }
    }
}
