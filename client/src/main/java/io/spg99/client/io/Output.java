package io.spg99.client.io;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/** Prints data, in the form that was asked for, and nothing but data. */
public record Output(ShellCaller caller, String format) {

    private static final int NARROW = 100;

    public boolean isTable() {
        return format.equals("table");
    }

    /**
     * Prints objects of one kind.
     *
     * @param columns the columns of a table, each as {@code TITLE=path} for {@link Json#at}; the other formats print
     *     every field
     */
    public void list(List<Json> rows, String... columns) {
        if (isTable()) {
            if (!rows.isEmpty()) {
                caller.out().print(Cells.align(cells(rows, columns), caller.colours()));
            }
        } else {
            value(Json.list(rows));
        }
    }

    /** Prints a table for a terminal. It leaves out each column that does not fit, apart from the first two. */
    public void listNarrow(List<Json> rows, List<String> columns) {
        List<String> fitting = new ArrayList<>();
        int used = -Cells.GAP;
        for (String column : columns) {
            int width = Cells.GAP
                    + cells(rows, column).stream()
                            .mapToInt(line -> Cells.width(line.getFirst()))
                            .max()
                            .orElse(0);
            if (fitting.size() < 2 || used + width <= NARROW) {
                fitting.add(column);
                used += width;
            }
        }
        list(rows, fitting.toArray(String[]::new));
    }

    private static List<List<String>> cells(List<Json> rows, String... columns) {
        List<List<String>> cells = new ArrayList<>();
        cells.add(Stream.of(columns)
                .map(column -> column.substring(0, column.indexOf('=')))
                .toList());
        for (Json row : rows) {
            List<String> line = new ArrayList<>();
            for (String column : columns) {
                String field = column.substring(column.indexOf('=') + 1);
                line.add(Cells.text(field, row.at(field)));
            }
            cells.add(line);
        }
        return cells;
    }

    /** Prints one object. A table has a line for each field that has a value. */
    public void one(Json object) {
        if (isTable()) {
            List<List<String>> cells = new ArrayList<>();
            object.fields().forEach((field, value) -> {
                if (!value.isNull()) {
                    cells.add(List.of(field, Cells.text(field, value)));
                }
            });
            caller.out().print(Cells.align(cells, caller.colours()));
        } else {
            value(object);
        }
    }

    /** Prints a text that other programs read, such as a DSN or a script. JSON and YAML print the object instead. */
    public void text(String text, Json object) {
        if (isTable()) {
            caller.out().print(Cells.plainLines(text.endsWith("\n") ? text : text + "\n"));
        } else {
            value(object);
        }
    }

    /** Prints one object of a stream at once, as a line, a JSON line or a YAML document. */
    public void next(String line, Json object) {
        switch (format) {
            case "json" -> caller.out().println(object.line());
            case "yaml" -> caller.out().print("---\n" + yaml(object));
            default -> caller.out().println(line);
        }
        requireOpen();
    }

    public void raw(String text) {
        caller.out().print(text);
    }

    private void value(Json value) {
        caller.out().print(format.equals("json") ? value.pretty() + "\n" : yaml(value));
    }

    private static String yaml(Json value) {
        DumperOptions options = new DumperOptions();
        options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
        options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
        options.setSplitLines(false);
        options.setAllowUnicode(true);
        String text = new Yaml(options).dump(value.toJava());
        if (text.chars()
                .noneMatch(c -> Cells.isDirection(c) || (Character.isISOControl(c) && c != '\n' && c != '\t'))) {
            return text;
        }
        // The library treats direction characters as printable, unless it has to write ASCII.
        options.setAllowUnicode(false);
        return new Yaml(options).dump(value.toJava());
    }

    /**
     * Ends a command whose only work is to go on printing. Any other command finishes its work, so that its exit code
     * is right also if {@code head} has taken only the first lines.
     */
    public void requireOpen() {
        if (caller.out().checkError()) {
            throw new Closed();
        }
    }

    /** Says that the output is closed. {@code Main} decides whether that is a failure. */
    public static final class Closed extends RuntimeException {}
}
