package io.spg99.client.command.monitoring;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.database.DatabaseListing;
import io.spg99.client.database.DatabaseTable;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** The list of {@code spg99 top}: the databases that do not sleep, with how much of its machine each uses. */
public final class AwakeDatabases {

    /** The Safekeepers and the Pageserver work for a writer outside its processes. So this rate counts as one CPU. */
    private static final double WAL_RATE_OF_A_CPU = 30e6;

    private static final List<String> LOAD_COLUMNS =
            List.of("CPU=cpu_used", "WAL=wal_bytes_per_second", "MEMORY=memory_bytes", "DISK=local_disk_bytes");

    /** The values of {@code --sort}. */
    public enum Order {
        LOAD(row -> figure(row, "cpu_used") + figure(row, "wal_bytes_per_second") / WAL_RATE_OF_A_CPU),
        CPU(row -> figure(row, "cpu_used")),
        WAL(row -> figure(row, "wal_bytes_per_second")),
        MEMORY(row -> figure(row, "memory_bytes")),
        DISK(row -> figure(row, "local_disk_bytes")),
        CONNECTIONS(row -> figure(row, "active_connections"));

        @SuppressWarnings("ImmutableEnumChecker") // The lambdas have no state.
        private final ToDoubleFunction<Json> figure;

        Order(ToDoubleFunction<Json> figure) {
            this.figure = figure;
        }

        static Order parse(String typed) {
            return Arrays.stream(values())
                    .filter(order -> order.name().equalsIgnoreCase(typed.strip()))
                    .findFirst()
                    .orElseThrow(() -> Failure.wrongCall("--sort %s: must be one of %s"
                            .formatted(
                                    typed,
                                    Arrays.stream(values())
                                            .map(order -> order.name().toLowerCase(Locale.ROOT))
                                            .collect(Collectors.joining(", ")))));
        }
    }

    private AwakeDatabases() {}

    /** A database without the figure comes last. */
    private static double figure(Json row, String field) {
        return row.isNull(field) ? -1 : row.number(field);
    }

    static void print(Call call, Output output, Order order) {
        List<Json> rows = read(call).stream()
                .filter(database -> !database.text("state").equals("stopped"))
                .sorted(Comparator.comparingDouble(order.figure)
                        .thenComparingDouble(Order.CONNECTIONS.figure)
                        .reversed())
                .toList();
        output.list(rows, columns(rows));
    }

    /** Reads no sleeping database, except with a branch key, which may not search but sees few databases. */
    private static List<Json> read(Call call) {
        Optional<Json> counts = call.api().getIfAllowed("/v2/dbs?limit=1");
        if (counts.isEmpty()) {
            return DatabaseListing.databases(call, Optional.empty());
        }
        // A database that changes its state between two requests is in both answers.
        Map<String, Json> byId = counts.get().get("states").fields().keySet().stream()
                .filter(state -> !state.equals("stopped"))
                .flatMap(state -> call.api().all(Api.query("/v2/dbs", "state", state, "sort", "tenant")).stream())
                .collect(Collectors.toMap(
                        row -> row.text("id"), Function.identity(), (older, newer) -> newer, LinkedHashMap::new));
        return List.copyOf(byId.values());
    }

    /** The columns of {@code db list} come first, because scripts may cut them out by their position. */
    private static String[] columns(List<Json> rows) {
        List<String> columns = new ArrayList<>(DatabaseTable.COLUMNS);
        columns.addAll(LOAD_COLUMNS);
        if (rows.stream()
                        .filter(row -> !row.isNull("worker_id"))
                        .map(row -> row.text("worker_id"))
                        .distinct()
                        .count()
                > 1) {
            columns.add("NODE=worker_id");
        }
        if (rows.stream().anyMatch(row -> !row.isNull("held_back"))) {
            columns.add("HELD BACK=held_back");
        }
        return columns.toArray(String[]::new);
    }
}
