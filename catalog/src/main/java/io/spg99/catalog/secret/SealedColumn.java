package io.spg99.catalog.secret;

import static io.spg99.catalog.sql.Queries.scan;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.sql.Queries;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A column whose values are sealed with the master key.
 *
 * @param primaryKey the table's key columns, all of type text
 * @param place returns the place that a value was sealed for, from the primary key of its row
 */
public record SealedColumn(String table, String column, List<String> primaryKey, Function<List<String>, String> place) {

    /** A repeated request gets its first answer for this long. An older row stays until the next request removes it. */
    public static final Duration ANSWER_LIFETIME = Duration.ofDays(1);

    static final SealedColumn TENANT_PASSWORD =
            new SealedColumn("catalog.tenant", "sealed_password", List.of("id"), List::getFirst);

    public static final SealedColumn BRANCH_PASSWORD = new SealedColumn(
            "catalog.branch_password", "sealed_password", List.of("database_id"), row -> "branch/" + row.getFirst());

    public static final SealedColumn ANSWER = new SealedColumn(
            "catalog.answer", "sealed_body", List.of("key_id", "idempotency_key"), row -> String.join(" ", row));

    /** A rotation seals these columns again, so every sealed column must be listed here. */
    static final List<SealedColumn> ALL = List.of(TENANT_PASSWORD, BRANCH_PASSWORD, ANSWER);

    /** One transaction seals this many rows. It is short, because it holds their locks. */
    static final int BATCH = 200;

    /** Only this many rows are in memory at once, because a kept answer can have megabytes. */
    private static final int FETCH = 8;

    /** Returns the place that the value in the row with this primary key is sealed for. */
    public String placeOf(String... key) {
        return place.apply(List.of(key));
    }

    /** Returns a primary key that sorts before that of every row. */
    List<String> start() {
        return Collections.nCopies(primaryKey.size(), "");
    }

    /**
     * Seals one batch of values with the key of that fingerprint. A value that no key opens is left as it is.
     *
     * @return the primary key of the batch's last row; empty if no row follows {@code after}
     */
    Optional<List<String>> reseal(Connection connection, List<String> after, MasterKey masterKey, String fingerprint)
            throws SQLException {
        String key = String.join(", ", primaryKey);
        String marks = String.join(", ", Collections.nCopies(primaryKey.size(), "?"));
        String select =
                "SELECT %1$s, %2$s FROM %3$s WHERE (%1$s) > (%4$s) AND %2$s IS NOT NULL ORDER BY %1$s LIMIT %5$d"
                        .formatted(key, column, table, marks, BATCH);
        // A value that has changed meanwhile was sealed with the new key.
        String replace =
                "UPDATE %1$s SET %2$s = ? WHERE %2$s = ? AND (%3$s) = (%4$s)".formatted(table, column, key, marks);
        Queries.Reader<Optional<List<String>>> resealAll = rows -> {
            Optional<List<String>> last = Optional.empty();
            while (rows.next()) {
                List<String> row = keyOf(rows);
                byte[] sealed = rows.getBytes(column);
                Optional<byte[]> resealed = masterKey.reseal(sealed, place.apply(row), fingerprint);
                if (resealed.isPresent()) {
                    update(
                            connection,
                            replace,
                            Stream.concat(Stream.of(resealed.get(), sealed), row.stream())
                                    .toArray());
                }
                last = Optional.of(row);
            }
            return last;
        };
        // The timeout is below deadlock_timeout, so that in a deadlock this transaction fails and not a user's.
        update(connection, "SET LOCAL lock_timeout = '500ms'");
        return scan(connection, FETCH, select, resealAll, after.toArray());
    }

    /**
     * Counts the values that the key opens, or those that it does not open. It takes no row locks.
     *
     * @param connection is in a transaction, because the driver otherwise fetches all rows at once
     * @param condition selects the rows, in SQL
     */
    long count(Connection connection, String condition, byte[] key, boolean opened) throws SQLException {
        String select = "SELECT %1$s, %2$s FROM %3$s WHERE %2$s IS NOT NULL AND %4$s"
                .formatted(String.join(", ", primaryKey), column, table, condition);
        return scan(connection, FETCH, select, rows -> {
            long count = 0;
            while (rows.next()) {
                if (MasterKey.opens(key, rows.getBytes(column), place.apply(keyOf(rows))) == opened) {
                    count++;
                }
            }
            return count;
        });
    }

    private List<String> keyOf(ResultSet row) throws SQLException {
        List<String> values = new ArrayList<>();
        for (String name : primaryKey) {
            values.add(row.getString(name));
        }
        return values;
    }
}
