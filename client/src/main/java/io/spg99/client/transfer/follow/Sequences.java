package io.spg99.client.transfer.follow;

import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The state of the source's sequences, which logical replication does not carry.
 *
 * @param calls a call of setval for each
 */
record Sequences(List<String> calls) {

    /** One statement locks this many sequences. */
    private static final int BATCH = 200;

    static Sequences of(Connection source, ImportOptions options) throws SQLException {
        List<String> calls = new ArrayList<>();
        for (List<String> batch : batches(FollowCheck.relations(source, options, "c.relkind = 'S'"))) {
            String query = batch.stream()
                    .map(name -> "SELECT %s, last_value, is_called FROM %s".formatted(Sql.literal(name), name))
                    .collect(Collectors.joining(" UNION ALL "));
            calls.addAll(Sql.list(
                    source,
                    query,
                    row -> "setval(%s, %s, %b)"
                            .formatted(
                                    Sql.literal(row.getString(1)), Sql.literal(row.getString(2)), row.getBoolean(3))));
        }
        return new Sequences(List.copyOf(calls));
    }

    void writeTo(Connection target) throws SQLException {
        for (List<String> batch : batches(calls)) {
            Sql.execute(target, "SELECT " + String.join(", ", batch));
        }
    }

    private static List<List<String>> batches(List<String> all) {
        List<List<String>> batches = new ArrayList<>();
        for (int from = 0; from < all.size(); from += BATCH) {
            batches.add(all.subList(from, Math.min(all.size(), from + BATCH)));
        }
        return batches;
    }
}
