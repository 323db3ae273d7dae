package io.spg99.client;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/** Prints data, in the form that was asked for, and nothing but data. */
record Output(Caller caller, String format) {

    boolean isTable() {
        return format.equals("table");
    }

    /**
     * Objects of one kind.
     *
     * @param columns of a table, each {@code TITLE=path} for {@link Json#at}; the other forms have every field
     */
    void list(List<Json> rows, String... columns) {
        if (isTable()) {
            if (!rows.isEmpty()) {
                caller.out().print(table(rows, columns));
            }
        } else {
            value(Json.list(rows));
        }
        check();
    }

    private String table(List<Json> rows, String... columns) {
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
        return Cells.align(cells, caller.colours());
    }

    /** One object: in a table, a line for each field that has a value. */
    void one(Json object) {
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
        check();
    }

    /** What has a text of its own, which others read: a DSN, a script. */
    void text(String text, Json object) {
        if (isTable()) {
            caller.out().print(Cells.plainLines(text.endsWith("\n") ? text : text + "\n"));
        } else {
            value(object);
        }
        check();
    }

    /** One of a stream of objects, each printed at once: lines, JSON lines, or YAML documents. */
    void next(String line, Json object) {
        switch (format) {
            case "json" -> caller.out().println(object.line());
            case "yaml" -> caller.out().print("---\n" + yaml(object));
            default -> caller.out().println(line);
        }
        check();
    }

    void raw(String text) {
        caller.out().print(text);
        check();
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
        // The library takes direction characters for printable, unless it has to write ASCII.
        options.setAllowUnicode(false);
        return new Yaml(options).dump(value.toJava());
    }

    /** Who reads has had enough, as {@code head} does: that is no error, but the end. */
    private void check() {
        if (caller.out().checkError()) {
            throw new ReaderGone();
        }
    }

    static final class ReaderGone extends RuntimeException {}
}
