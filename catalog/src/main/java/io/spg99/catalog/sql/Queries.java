package io.spg99.catalog.sql;

import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGStatement;

/**
 * Runs statements with positional values. An {@link Instant} is sent as {@code timestamptz}, a collection as {@code
 * text[]}, and an empty {@link Optional} as null. The methods block; {@link CatalogSql} has forms that do not.
 */
public final class Queries {

    @FunctionalInterface
    public interface Reader<T> {
        T read(ResultSet row) throws SQLException;
    }

    public static final Reader<String> TEXT = row -> row.getString(1);
    public static final Reader<Long> NUMBER = row -> row.getLong(1);
    public static final Reader<Boolean> FLAG = row -> row.getBoolean(1);

    /** PostgreSQL's unique_violation. */
    private static final String UNIQUE_VIOLATION = "23505";

    private Queries() {}

    public static <T> List<T> query(Connection connection, String text, Reader<T> reader, @Nullable Object... values)
            throws SQLException {
        return scan(connection, 0, text, rows -> all(rows, reader), values);
    }

    /** PostgreSQL's generic plan assumes a tenant of average size, and would read all databases of a large one. */
    public static <T> List<T> queryPlannedEachTime(
            Connection connection, String text, Reader<T> reader, @Nullable Object... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(text)) {
            statement.unwrap(PGStatement.class).setPrepareThreshold(0);
            return all(bind(statement, values).executeQuery(), reader);
        }
    }

    /**
     * Gives the whole result to {@code reader}, which moves through it.
     *
     * @param fetchSize the number of rows in memory at once, or 0 for all; it applies only in a transaction
     */
    public static <T> T scan(
            Connection connection, int fetchSize, String text, Reader<T> reader, @Nullable Object... values)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(text)) {
            statement.setFetchSize(fetchSize);
            return reader.read(bind(statement, values).executeQuery());
        }
    }

    /** Returns empty if there is no row, or if {@code reader} returns null. */
    public static <T> Optional<T> first(
            Connection connection, String text, Reader<T> reader, @Nullable Object... values) throws SQLException {
        List<T> found = query(connection, text, reader, values);
        return found.isEmpty() ? Optional.empty() : Optional.ofNullable(found.getFirst());
    }

    /** Runs a query that always returns a row. */
    public static <T> T one(Connection connection, String text, Reader<T> reader, @Nullable Object... values)
            throws SQLException {
        return query(connection, text, reader, values).getFirst();
    }

    public static boolean exists(Connection connection, String text, @Nullable Object... values) throws SQLException {
        return scan(connection, 0, text, ResultSet::next, values);
    }

    /** Returns the rows by their first column, which must be unique. */
    public static <T> Map<String, T> map(
            Connection connection, String text, Reader<T> reader, @Nullable Object... values) throws SQLException {
        return query(connection, text, row -> Map.entry(row.getString(1), reader.read(row)), values).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** Returns the number of changed rows. It also runs a query whose result does not matter, such as for a lock. */
    public static int update(Connection connection, String text, @Nullable Object... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(text)) {
            bind(statement, values).execute();
            return statement.getUpdateCount();
        }
    }

    /** Like {@link #update}, but throws {@code taken} if the change violates a unique index. */
    public static int updateUnique(
            Connection connection, Supplier<CatalogConflict> taken, String text, @Nullable Object... values)
            throws SQLException {
        try {
            return update(connection, text, values);
        } catch (SQLException e) {
            if (UNIQUE_VIOLATION.equals(e.getSQLState())) {
                throw taken.get();
            }
            throw e;
        }
    }

    /** Runs the statement for each item, in their order, and sends them together. */
    public static <T> void batch(Connection connection, String text, Collection<T> items, Function<T, List<?>> values)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(text)) {
            for (T item : items) {
                bind(statement, values.apply(item).toArray()).addBatch();
            }
            statement.executeBatch();
        }
    }

    private static <T> List<T> all(ResultSet rows, Reader<T> reader) throws SQLException {
        List<T> found = new ArrayList<>();
        while (rows.next()) {
            found.add(reader.read(rows));
        }
        return found;
    }

    private static PreparedStatement bind(PreparedStatement statement, @Nullable Object... values) throws SQLException {
        for (int i = 1; i <= values.length; i++) {
            Object given = values[i - 1];
            Object value = given instanceof Optional<?> optional ? optional.orElse(null) : given;
            if (value instanceof Instant time) {
                statement.setObject(i, time.atOffset(ZoneOffset.UTC));
            } else if (value instanceof Collection<?> texts) {
                statement.setArray(i, statement.getConnection().createArrayOf("text", texts.toArray()));
            } else if (value instanceof OptionalDouble number) {
                // This null has a type. Otherwise the driver would prepare a batch again at each change to or from
                // null.
                statement.setObject(i, number.isPresent() ? number.getAsDouble() : null, Types.DOUBLE);
            } else {
                statement.setObject(i, value);
            }
        }
        return statement;
    }

    /** Reads a column of the type {@code text[]}. A null is an empty list. */
    public static List<String> texts(ResultSet row, int column) throws SQLException {
        Array array = row.getArray(column);
        return array == null ? List.of() : List.of((String[]) array.getArray());
    }
}
