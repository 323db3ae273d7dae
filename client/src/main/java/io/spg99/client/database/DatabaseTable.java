package io.spg99.client.database;

import io.spg99.client.io.Cells;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.option.HistoryRetention;
import io.spg99.client.option.LabelOptions;
import io.spg99.client.option.PostgresOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The table of {@code db list}. Scripts get every column, and a terminal gets a short form for people. */
public final class DatabaseTable {

    /** The words of the Console and the manual for two states. */
    public static final Map<String, String> STATE_WORDS = Map.of("stopped", "asleep", "ready", "awake");

    public static final List<String> COLUMNS = List.of(
            "DATABASE=tenant/name",
            "STATE=state",
            "SIZE=size",
            "PROFILE=current_profile",
            "CONNECTIONS=active_connections",
            "STORAGE=storage_bytes",
            "LAST USED=last_used_at");

    public static final String LABELS = "LABELS=" + LabelOptions.FIELD;

    private static final List<String> OPTIONAL_COLUMNS = List.of(
            "HISTORY=history_bytes",
            "RETENTION=" + HistoryRetention.FIELD,
            "ARCHIVE LAG (S)=archive_lag_seconds",
            "PARENT=parent",
            "EXPIRES=expires_at",
            "IMPORT=import_status",
            "POSTGRES=" + PostgresOptions.VERSION,
            LABELS,
            "DATA=database_bytes",
            "CHANGED=changed_at");

    /** The last columns are left out if long names need the room. */
    private static final List<String> SHORT_COLUMNS = List.of(
            "DATABASE=tenant/name",
            "STATE=shown_state",
            "SIZE=current_profile",
            "EXPIRES=expiry",
            "STORAGE=storage_bytes",
            "CLIENTS=active_connections",
            "LAST USED=last_use",
            "PARENT=parent",
            LABELS,
            "DATA=database_bytes",
            "CHANGED=last_change");

    private DatabaseTable() {}

    public static void printWide(Output output, List<Json> databases) {
        if (output.isTable()) {
            databases.forEach(database -> database.with("import_status", Cells.importStatus(database.get("import"))));
            databases.forEach(DatabaseTable::showLabels);
        }
        output.list(
                databases,
                Stream.concat(COLUMNS.stream(), used(OPTIONAL_COLUMNS, databases))
                        .toArray(String[]::new));
    }

    public static void printShort(Output output, List<Json> databases, Instant now) {
        List<Json> rows = databases.stream()
                .map(database -> showLabels(database)
                        .with("shown_state", state(database))
                        .with("last_use", relative(database.get("last_used_at"), now))
                        .with("last_change", relative(database.get("changed_at"), now))
                        .with(
                                "expiry",
                                database.isTrue("protected") ? Json.NULL : relative(database.get("expires_at"), now)))
                .sorted(Comparator.comparing((Json database) -> database.text("tenant"))
                        .thenComparing(database -> database.text("name")))
                .toList();
        output.listNarrow(rows, used(SHORT_COLUMNS, rows).toList());
    }

    /** Replaces the database's object of labels with its text. */
    public static Json showLabels(Json database) {
        return database.with(LabelOptions.FIELD, LabelOptions.cell(database.get(LabelOptions.FIELD)));
    }

    /** Leaves out the columns in which no database has a value. */
    public static Stream<String> used(List<String> columns, List<Json> databases) {
        return columns.stream()
                .filter(column -> databases.stream()
                        .anyMatch(database -> !database.at(column.substring(column.indexOf('=') + 1))
                                .isNull()));
    }

    private static String state(Json database) {
        String state = database.text("state");
        return database.isNull("import")
                ? STATE_WORDS.getOrDefault(state, state)
                : "import " + Cells.importStatus(database.get("import")).text();
    }

    private static Json relative(Json time, Instant now) {
        if (time.isNull()) {
            return time;
        }
        Duration ago = Duration.between(Instant.parse(time.text()), now);
        Duration span = ago.abs();
        if (span.toMinutes() == 0) {
            return Json.of("now");
        }
        String text = span.toDays() > 1
                ? span.toDays() + "d"
                : span.toHours() > 1 ? span.toHours() + "h" : span.toMinutes() + "m";
        return Json.of(ago.isNegative() ? "in " + text : text + " ago");
    }
}
