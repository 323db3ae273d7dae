package io.spg99.tests.faults.combined;

import io.spg99.tests.support.FirstColumn;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** What a session sees: all tables with their rows, and the defaults that it got at its login. */
record Answers(List<String> rows, String databaseDefault, String roleDefault) {

    static final String DATABASE_PARAMETER = "app.region";
    static final String ROLE_PARAMETER = "app.mode";

    static Answers of(Connection session) throws SQLException {
        return new Answers(rows(session), setting(session, DATABASE_PARAMETER), setting(session, ROLE_PARAMETER));
    }

    /** Returns the name of each table, followed by its rows. */
    static List<String> rows(Connection session) throws SQLException {
        List<String> lines = new ArrayList<>();
        for (String table : FirstColumn.strings(
                session, "SELECT tablename FROM pg_tables WHERE schemaname = 'public' ORDER BY 1")) {
            lines.add(table);
            lines.addAll(FirstColumn.strings(session, "SELECT t::text FROM " + table + " t ORDER BY id"));
        }
        return lines;
    }

    private static String setting(Connection session, String name) throws SQLException {
        return FirstColumn.text(session, "SELECT coalesce(current_setting('" + name + "', true), '')");
    }
}
