package io.spg99.lifecycle.catalog;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGStatement;

/** Runs statements with positional values on a connection of the catalog. */
final class Queries {

    @FunctionalInterface
    interface Reader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private Queries() {}

    static <T> List<T> query(Connection connection, String text, Reader<T> reader, @Nullable Object... values)
            throws SQLException {
        return read(connection.prepareStatement(text), reader, values);
    }

    /** Like {@link #query}, with a statement of {@link #plannedEachTime}. */
    static <T> List<T> queryPlannedEachTime(
            Connection connection, String text, Reader<T> reader, @Nullable Object... values) throws SQLException {
        return read(plannedEachTime(connection, text), reader, values);
    }

    /** PostgreSQL's generic plan assumes a tenant of average size, and would read all databases of a large one. */
    static PreparedStatement plannedEachTime(Connection connection, String text) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(text);
        statement.unwrap(PGStatement.class).setPrepareThreshold(0);
        return statement;
    }

    private static <T> List<T> read(PreparedStatement statement, Reader<T> reader, @Nullable Object... values)
            throws SQLException {
        try (statement) {
            bind(statement, values);
            List<T> found = new ArrayList<>();
            try (ResultSet rows = statement.executeQuery()) {
                while (rows.next()) {
                    found.add(reader.read(rows));
                }
            }
            return found;
        }
    }

    static void update(Connection connection, String text, @Nullable Object... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(text)) {
            bind(statement, values);
            statement.executeUpdate();
        }
    }

    private static void bind(PreparedStatement statement, @Nullable Object... values) throws SQLException {
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i] instanceof Instant time ? time.atOffset(ZoneOffset.UTC) : values[i]);
        }
    }
}
