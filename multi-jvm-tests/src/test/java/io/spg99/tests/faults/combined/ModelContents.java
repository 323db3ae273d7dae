package io.spg99.tests.faults.combined;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/** The model of what a database's history keeps. A branch and a restore copy all of it. */
final class ModelContents {

    /** No step drops or renames this table. */
    static final String MAIN_TABLE = "person";

    static final String COLUMNS = "(id int PRIMARY KEY, mail text)";

    /** {@link #masked} predicts what this script does. */
    static final String MASK_SCRIPT = """
            DO $$ DECLARE name text; BEGIN
                FOR name IN SELECT tablename FROM pg_tables WHERE schemaname = 'public' LOOP
                    EXECUTE format('UPDATE %I SET mail = ''masked''', name);
                END LOOP;
            END $$""";

    private static final String MASKED = "masked";

    static final class Table {
        final NavigableMap<Integer, String> mails = new TreeMap<>();

        /** The default of a third column, which all rows have. It is empty while there is no such column. */
        String extra = "";

        Table copy() {
            Table copy = new Table();
            copy.mails.putAll(mails);
            copy.extra = extra;
            return copy;
        }
    }

    final NavigableMap<String, Table> tables = new TreeMap<>(Map.of(MAIN_TABLE, new Table()));
    String build = "";
    String readerPassword = "";
    String databaseDefault = "";
    String readerDefault = "";
    boolean hasJob;

    ModelContents copy() {
        ModelContents copy = new ModelContents();
        tables.forEach((name, table) -> copy.tables.put(name, table.copy()));
        copy.build = build;
        copy.readerPassword = readerPassword;
        copy.databaseDefault = databaseDefault;
        copy.readerDefault = readerDefault;
        copy.hasJob = hasJob;
        return copy;
    }

    ModelContents masked() {
        ModelContents copy = copy();
        copy.tables.values().forEach(table -> table.mails.replaceAll((id, mail) -> MASKED));
        return copy;
    }

    Table table(String name) {
        return Objects.requireNonNull(tables.get(name), name);
    }

    /** Returns the values that {@link #MASK_SCRIPT} removes. */
    List<String> privateValues() {
        return tables.values().stream()
                .flatMap(table -> table.mails.values().stream())
                .filter(mail -> !mail.equals(MASKED))
                .toList();
    }

    /** Returns the tables and their rows in the form of {@link Answers#rows}. */
    List<String> rows() {
        List<String> lines = new ArrayList<>();
        tables.forEach((name, table) -> {
            lines.add(name);
            table.mails.forEach((id, mail) ->
                    lines.add("(" + id + "," + mail + (table.extra.isEmpty() ? "" : "," + table.extra) + ")"));
        });
        return lines;
    }
}
