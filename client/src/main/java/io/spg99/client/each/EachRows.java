package io.spg99.client.each;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.each.ReadOnlyQuery.Column;
import io.spg99.client.each.ReadOnlyQuery.Kind;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Output;
import io.spg99.settings.CsvField;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Prints the rows of many databases as one result, whose first column names the database. It keeps few rows. */
final class EachRows {

    private static final String DATABASE = "database";

    /** A table waits for this many rows to choose its widths. A later row that is wider moves the columns. */
    private static final int FIRST_ROWS = 50;

    /** Later rows are not padded beyond this for the sake of one long value. */
    private static final int MOST_WIDTH = 200;

    private final Output output;
    private final int nameWidth;
    private final boolean addsApostrophes;

    /** The names of the first database's columns; empty until it has answered. */
    private Optional<List<String>> header = Optional.empty();

    private final List<List<String>> waiting = new ArrayList<>();

    /** Empty until the table has begun. */
    private int[] widths = {};

    /** @param addsApostrophes whether CSV keeps a spreadsheet from running a text as a formula */
    EachRows(Output output, List<DatabaseName> databases, boolean addsApostrophes) {
        this.addsApostrophes = addsApostrophes;
        this.output = output;
        this.nameWidth = databases.stream()
                .mapToInt(name -> name.toString().length())
                .max()
                .orElse(0);
    }

    /** @throws Failure if the columns do not fit the header that is printed already */
    void print(DatabaseName database, List<Column> columns, List<List<Optional<String>>> rows) {
        List<String> names = names(columns);
        switch (output.format()) {
            case "table" -> {
                if (isFirst(names)) {
                    waiting.add(names.stream().map(Cells::plain).toList());
                }
                rows.forEach(row -> waiting.add(Stream.concat(
                                Stream.of(database.toString()),
                                row.stream()
                                        .map(value -> value.map(Cells::plain).orElse("-")))
                        .toList()));
                boolean hasLongValue =
                        waiting.stream().flatMap(List::stream).anyMatch(cell -> cell.length() > MOST_WIDTH);
                if (widths.length > 0 || waiting.size() > FIRST_ROWS || hasLongValue) {
                    flush();
                }
            }
            case "csv" -> {
                StringBuilder text = new StringBuilder();
                if (isFirst(names)) {
                    text.append(names.stream()
                            .map(name -> field(name, false))
                            .collect(Collectors.joining(",", "", "\r\n")));
                }
                rows.forEach(row -> text.append(csv(database, columns, row)));
                printCsv(text.toString());
            }
            default -> rows.forEach(row -> output.next("", json(database, names, columns, row)));
        }
    }

    private String field(String value, boolean isNumeric) {
        return addsApostrophes ? CsvField.of(value, isNumeric) : CsvField.exact(value);
    }

    private void printCsv(String text) {
        output.raw(output.caller().terminal().isPresent() ? Cells.plainLines(text) : text);
    }

    /**
     * Prints the next row in parts. The row is closed also if its end does not arrive, so that later rows stay apart.
     */
    void printWide(DatabaseName database, QueryRows result) {
        List<Column> columns = result.columns();
        switch (output.format()) {
            case "table" -> {
                flush();
                output.raw(database + " ".repeat(nameWidth - database.toString().length()));
                printValues(result, "\n", (i, value) -> {
                    output.raw(value.isEmpty() ? "  -" : "  ");
                    value.ifPresent(parts -> parts.forEachRemaining(part -> output.raw(Cells.plain(part))));
                });
            }
            case "csv" -> {
                printCsv(field(database.toString(), false));
                printValues(result, output.caller().terminal().isPresent() ? "\n" : "\r\n", (i, value) -> {
                    printCsv(",");
                    value.ifPresent(parts -> printCsvParts(columns.get(i).kind(), parts));
                });
            }
            default -> {
                // YAML includes JSON.
                List<String> names = names(columns);
                output.raw((output.format().equals("yaml") ? "---\n" : "") + "{" + quoted(DATABASE) + ":"
                        + quoted(database.toString()));
                printValues(result, "}\n", (i, value) -> {
                    output.raw("," + quoted(names.get(i + 1)) + (value.isEmpty() ? ":null" : ":"));
                    value.ifPresent(parts -> printJsonParts(columns.get(i).kind(), parts));
                });
            }
        }
    }

    private void printValues(QueryRows result, String end, BiConsumer<Integer, Optional<Iterator<String>>> print) {
        try {
            result.readWideRow(print);
        } finally {
            output.raw(end);
        }
    }

    private void printCsvParts(Kind kind, Iterator<String> parts) {
        String first = parts.next();
        if (!parts.hasNext()) {
            printCsv(field(first, kind == Kind.NUMBER));
            return;
        }
        // The two added characters stand for the later parts, which could begin a formula and need quotes.
        String field = field(first + "=,", false);
        printCsv(kind == Kind.NUMBER ? '"' + first : field.substring(0, field.length() - "=,\"".length()));
        try {
            parts.forEachRemaining(part -> printCsv(part.replace("\"", "\"\"")));
        } finally {
            printCsv("\"");
        }
    }

    private void printJsonParts(Kind kind, Iterator<String> parts) {
        String first = parts.next();
        if (!parts.hasNext()) {
            output.raw(json(kind, first).line());
            return;
        }
        // PostgreSQL has checked a JSON value, so its line ends and tabs are outside of its strings.
        Consumer<String> print = kind == Kind.TEXT
                ? part -> output.raw(unquoted(part))
                : part -> output.raw(Json.printable(part.replaceAll("[\\n\\r\\t]", " ")));
        String quote = kind == Kind.TEXT ? "\"" : "";
        output.raw(quote);
        try {
            print.accept(first);
            parts.forEachRemaining(print);
        } finally {
            output.raw(quote);
        }
    }

    private static String quoted(String text) {
        return Json.of(text).line();
    }

    private static String unquoted(String text) {
        String quoted = quoted(text);
        return quoted.substring(1, quoted.length() - 1);
    }

    /** A name that is taken gets a number, because JSON would lose one of the two columns. */
    private static List<String> names(List<Column> columns) {
        Set<String> names = new LinkedHashSet<>(List.of(DATABASE));
        for (Column column : columns) {
            String name = column.name();
            for (int number = 2; !names.add(name); number++) {
                name = column.name() + "_" + number;
            }
        }
        return List.copyOf(names);
    }

    private boolean isFirst(List<String> names) {
        if (header.isEmpty()) {
            header = Optional.of(names);
            return true;
        }
        if (!header.get().equals(names)) {
            throw Failure.failed("its columns differ from those of the first database: "
                    + String.join(", ", names.subList(1, names.size())));
        }
        return false;
    }

    private String csv(DatabaseName database, List<Column> columns, List<Optional<String>> row) {
        Stream<String> values = IntStream.range(0, row.size())
                .mapToObj(i -> row.get(i)
                        .map(value -> field(value, columns.get(i).kind() == Kind.NUMBER))
                        .orElse(""));
        return Stream.concat(Stream.of(field(database.toString(), false)), values)
                .collect(Collectors.joining(",", "", "\r\n"));
    }

    private static Json json(
            DatabaseName database, List<String> names, List<Column> columns, List<Optional<String>> row) {
        Json object = Json.object().with(DATABASE, database.toString());
        for (int i = 0; i < row.size(); i++) {
            Kind kind = columns.get(i).kind();
            object.with(
                    names.get(i + 1), row.get(i).map(text -> json(kind, text)).orElse(Json.NULL));
        }
        return object;
    }

    private static Json json(Kind kind, String text) {
        try {
            return switch (kind) {
                case BOOLEAN -> Json.of(text.startsWith("t"));
                case NUMBER, JSON -> Json.parse(text);
                case TEXT -> Json.of(text);
            };
        } catch (Failure e) {
            // JSON has no NaN or Infinity, and the parser has limits that PostgreSQL lacks.
            return Json.of(text);
        }
    }

    /** Prints the rows of a table that are still waiting. */
    void flush() {
        if (waiting.isEmpty()) {
            return;
        }
        if (widths.length == 0) {
            widths = new int[waiting.getFirst().size()];
            widths[0] = nameWidth;
        }
        output.raw(Cells.align(waiting, widths, false));
        waiting.clear();
        Arrays.setAll(widths, i -> Math.min(widths[i], MOST_WIDTH));
    }
}
