package io.spg99.client.command.cluster;

import io.spg99.client.io.Cells;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.client.option.LabelOptions;
import io.spg99.settings.CsvField;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Prints a usage report as one table, document or CSV file while its rows arrive, and keeps none of them. */
final class UsagePrinter {

    /** No database can have this name. */
    private static final String TOTAL = "(total)";

    private static final List<String> TITLES =
            List.of("TENANT", "NAME", "CU HOURS", "STORAGE", "EGRESS", "DELETED", "LABELS");

    private static final List<String> TABLE_FIELDS =
            List.of("tenant", "name", "cu_hours", "storage_bytes", "egress_bytes", "deleted_at", "labels");

    private static final List<String> CSV_FIELDS = Stream.concat(
                    Stream.of("tenant", "name", "id", "parent_id", "labels", "deleted_at"),
                    UsageTotals.AMOUNTS.stream())
            .toList();

    private final Output output;
    private final boolean addsApostrophes;

    /** A later page with a wider cell moves the columns. */
    private final int[] widths = new int[TITLES.size()];

    private boolean hasBegun;
    private long printed;

    UsagePrinter(Output output, boolean addsApostrophes) {
        this.output = output;
        this.addsApostrophes = addsApostrophes;
    }

    long printed() {
        return printed;
    }

    /** @param name what the table calls the tenant of the last total */
    void whole(Json summary, String name) {
        List<Json> rows = summary.items("databases");
        if (output.isTable()) {
            table(Stream.concat(rows.stream(), totals(summary, name).stream()).toList());
        } else {
            output.one(summary);
        }
        printed = rows.size();
    }

    void rows(List<Json> rows) {
        switch (output.format()) {
            case "table" -> table(rows);
            case "csv" -> csv(rows);
            case "json" -> {
                StringBuilder text = new StringBuilder(hasBegun ? "" : "{\n  \"databases\": [");
                for (int i = 0; i < rows.size(); i++) {
                    text.append(printed + i == 0 ? "\n    " : ",\n    ")
                            .append(rows.get(i).line());
                }
                output.raw(text.toString());
            }
            default -> {
                if (!rows.isEmpty()) {
                    output.raw(printed == 0 ? "databases:\n" : "");
                    output.list(rows);
                }
            }
        }
        hasBegun = true;
        printed += rows.size();
    }

    /** Prints the rest of a report whose rows are printed. */
    void end(Json totals, String name) {
        switch (output.format()) {
            case "table" -> table(totals(totals, name));
            case "json" -> output.raw("\n  ]," + totals.pretty().substring("{".length()) + "\n");
            default -> output.one(printed == 0 ? totals.with("databases", Json.list(List.of())) : totals);
        }
    }

    private static List<Json> totals(Json summary, String name) {
        List<Json> rows = new ArrayList<>();
        if (summary.items("tenants").size() > 1) {
            summary.items("tenants").forEach(one -> rows.add(one.with("name", TOTAL)));
        }
        rows.add(summary.with("tenant", name).with("name", TOTAL));
        return rows;
    }

    /** The CU hours keep all their digits. With two decimals, many small rows would not add up to the total. */
    private void table(List<Json> rows) {
        List<List<String>> lines = new ArrayList<>(hasBegun ? List.of() : List.of(TITLES));
        for (Json row : rows) {
            lines.add(TABLE_FIELDS.stream()
                    .map(field -> Cells.text(field, value(row, field)))
                    .toList());
        }
        if (!lines.isEmpty()) {
            output.raw(Cells.align(lines, widths, false));
        }
    }

    private void csv(List<Json> rows) {
        String lineEnd = output.caller().terminal().isPresent() ? "\n" : "\r\n";
        StringBuilder text = new StringBuilder(hasBegun ? "" : String.join(",", CSV_FIELDS) + lineEnd);
        for (Json row : rows) {
            StringJoiner line = new StringJoiner(",", "", lineEnd);
            CSV_FIELDS.forEach(field -> line.add(csvField(value(row, field))));
            text.append(line);
        }
        output.raw(output.caller().terminal().isPresent() ? Cells.plainLines(text.toString()) : text.toString());
    }

    private String csvField(Json value) {
        if (value.isNull()) {
            return "";
        }
        return addsApostrophes ? CsvField.of(value.text(), value.node().isNumber()) : CsvField.exact(value.text());
    }

    private static Json value(Json row, String field) {
        Json value = row.get(field);
        if (!field.equals("labels")) {
            return value;
        }
        return value.node().isEmpty() ? Json.NULL : Json.of(LabelOptions.text(value));
    }
}
