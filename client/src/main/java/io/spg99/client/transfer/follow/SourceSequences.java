package io.spg99.client.transfer.follow;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.transfer.ImportOptions;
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
record SourceSequences(List<String> calls) {

    /** One statement locks this many sequences. */
    private static final int BATCH = 200;

    /** The sequences whose values an extension has asked pg_dump to copy. */
    private static final String OF_EXTENSIONS = """
            SELECT c.oid::regclass::text
            FROM pg_extension JOIN pg_class c ON c.oid = ANY (extconfig) JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind = 'S' AND\s""";

    /** @param target tells which extensions have arrived */
    static SourceSequences of(Connection source, Connection target, ImportOptions options) throws SQLException {
        String ofExtensions = OF_EXTENSIONS + options.copiedSchema();
        List<String> names = new ArrayList<>(SmallQueries.strings(source, ofExtensions));
        names.retainAll(SmallQueries.strings(target, ofExtensions));
        names.addAll(FollowCheck.relations(source, options, "c.relkind = 'S'"));
        List<String> calls = new ArrayList<>();
        for (List<String> batch : batches(names)) {
            String query = batch.stream()
                    .map(name -> "SELECT %s, last_value, is_called FROM %s".formatted(Quoting.literal(name), name))
                    .collect(Collectors.joining(" UNION ALL "));
            calls.addAll(SmallQueries.list(
                    source,
                    query,
                    row -> "setval(%s, %s, %b)"
                            .formatted(
                                    Quoting.literal(row.getString(1)),
                                    Quoting.literal(row.getString(2)),
                                    row.getBoolean(3))));
        }
        return new SourceSequences(List.copyOf(calls));
    }

    void writeTo(Connection target) throws SQLException {
        for (List<String> batch : batches(calls)) {
            SmallQueries.execute(target, "SELECT " + String.join(", ", batch));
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
