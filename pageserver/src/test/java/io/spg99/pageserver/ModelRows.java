package io.spg99.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The rows that two tables must have, and the statements that change them. Two rows fill a block.
 *
 * @param tables by name: the value of each row, by its ID
 */
public record ModelRows(Map<String, Map<Integer, Integer>> tables) {

    static final ModelRows NONE = new ModelRows(Map.of());

    /** An update of nine blocks in ten is stored as patches. */
    private static final int ITEMS = 2400;

    private static final int OTHERS = 400;

    /** @param sql runs as one transaction */
    public record Change(String sql, ModelRows result) {}

    static Change creation() {
        Change item = NONE.load("item", ITEMS, 1);
        Change other = item.result().load("other", OTHERS, 1);
        return new Change(item.sql() + other.sql(), other.result());
    }

    private Change load(String table, int count, int value) {
        return with(
                table,
                ("DROP TABLE IF EXISTS %1$s; CREATE TABLE %1$s WITH (fillfactor = 20, autovacuum_enabled = off) AS"
                                + " SELECT id, %3$d AS n, repeat(md5(id::text), 20) AS body FROM generate_series(1, %2$d) id;")
                        .formatted(table, count, value),
                rows -> {
                    rows.clear();
                    IntStream.rangeClosed(1, count).forEach(id -> rows.put(id, value));
                });
    }

    /** Changes a few bytes in most blocks. The gaps give the file a run table, and the message is enough WAL for patches. */
    public Change scatteredUpdate(Random random) {
        int value = random.nextInt(1000);
        int gap = 2 * random.nextInt(10);
        return with(
                "item",
                "UPDATE item SET n = %d WHERE id %% 2 = 0 AND id %% 20 <> %d;".formatted(value, gap)
                        + "SELECT pg_logical_emit_message(true, 'filler', repeat('x', 100000));",
                rows -> rows.replaceAll((id, old) -> id % 2 == 0 && id % 20 != gap ? value : old));
    }

    /** Changes blocks too much for patches, which leaves unused blocks in the earlier layers. */
    public Change rewrite(String table, int from, int to, int value) {
        return with(
                table,
                ("UPDATE %s SET n = %d, body = (SELECT string_agg(md5(id || '/%2$d/' || i), '') FROM generate_series(1, 20) i)"
                                + " WHERE id BETWEEN %d AND %d AND id %% 2 = 1;")
                        .formatted(table, value, from, to),
                rows -> rows.replaceAll((id, old) -> id >= from && id <= to && id % 2 == 1 ? value : old));
    }

    public Change anyWrite(Random random) {
        int value = random.nextInt(1000);
        int id = 1 + random.nextInt(OTHERS);
        return switch (random.nextInt(5)) {
            case 0 -> load("other", OTHERS, value);
            case 1 ->
                with(
                        "other",
                        "DELETE FROM other WHERE id > %d;".formatted(id),
                        rows -> rows.keySet().removeIf(one -> one > id));
            case 2 -> rewrite("other", id, id + random.nextInt(OTHERS / 2), value);
            default -> rewrite("item", id, id + random.nextInt(ITEMS * 3 / 4), value);
        };
    }

    private Change with(String table, String sql, Consumer<Map<Integer, Integer>> change) {
        Map<Integer, Integer> rows = new HashMap<>(tables.getOrDefault(table, Map.of()));
        change.accept(rows);
        Map<String, Map<Integer, Integer>> all = new TreeMap<>(tables);
        all.put(table, rows);
        return new Change(sql, new ModelRows(all));
    }

    /**
     * Fails if a server returns other rows.
     *
     * @return by table, the error of each one that cannot be read
     */
    Map<String, String> compareWith(TestTimelines.Timeline server) {
        return compareWith(server.socket(), server.database);
    }

    Map<String, String> compareWith(Path socket, String database) {
        Map<String, String> errors = new TreeMap<>();
        tables.forEach((table, rows) -> {
            long sum = rows.entrySet().stream()
                    .mapToLong(row -> (long) row.getKey() * row.getValue())
                    .sum();
            try (Connection connection = TestTimelines.connect(socket, database)) {
                assertEquals(
                        rows.size() + " rows with the sum " + sum,
                        Workload.ask(
                                connection,
                                "SELECT count(*) || ' rows with the sum ' || coalesce(sum(id::bigint * n), 0) FROM "
                                        + table),
                        "the table " + table + " has wrong rows");
            } catch (SQLException e) {
                // A catalog that has lost rows says that the table does not exist.
                assertNotEquals("42P01", e.getSQLState(), e::toString);
                errors.put(table, e.toString());
            }
        });
        return errors;
    }

    /** Returns the same error for each table. */
    Map<String, String> failed(String error) {
        return tables.keySet().stream().collect(Collectors.toMap(table -> table, table -> error));
    }
}
