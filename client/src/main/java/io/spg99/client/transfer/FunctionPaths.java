package io.spg99.client.transfer;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.transfer.SourceSettings.Setting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lends the database's search_path to the functions that name objects without their schema. A dump and a subscription
 * run with an empty path, under which such a function fails in a generated column, a constraint or an index.
 */
public final class FunctionPaths {

    /** The statements that lend one function the path, and take it away. */
    public record Loan(String give, String takeBack) {}

    /** No schema has this name. It ends a path that is only lent. */
    private static final String MARK = "spg99_import";

    /** A word without a dot before it that is also the name of an object. A false match does no harm. */
    private static final String NAMES_AN_OBJECT = """
            EXISTS (SELECT FROM regexp_matches(prosrc, '(?<![.\\w"])"?(\\w+)', 'g') word WHERE lower(word[1]) IN (
                SELECT lower(proname) FROM pg_proc WHERE oid >= 16384
                UNION SELECT lower(typname) FROM pg_type WHERE oid >= 16384))""";

    private static final String RELYING = """
            SELECT p.oid::regprocedure::text FROM pg_proc p
            WHERE p.oid >= 16384 AND prokind = 'f' AND pg_has_role(proowner, 'USAGE')
                AND prorettype NOT IN ('trigger'::regtype, 'event_trigger'::regtype) AND prolang NOT IN (12, 13)
                AND NOT EXISTS (SELECT FROM unnest(proconfig) setting WHERE starts_with(setting, 'search_path='))
                AND (%s OR EXISTS (SELECT FROM pg_operator WHERE oid >= 16384 AND strpos(prosrc, oprname) > 0
                    AND provolatile = 'i'))""".formatted(NAMES_AN_OBJECT);

    /** From 17 on, PostgreSQL hides the session's path whenever it builds or analyzes an index, or refreshes a view. */
    private static final String LENT = """
            WITH RECURSIVE maintained (oid) AS (
                SELECT refobjid FROM pg_depend WHERE refclassid = 'pg_proc'::regclass AND refobjid >= 16384
                    AND (classid IN ('pg_class'::regclass, 'pg_statistic_ext'::regclass)
                        OR classid = 'pg_rewrite'::regclass AND objid IN (
                            SELECT r.oid FROM pg_rewrite r JOIN pg_class c ON c.oid = ev_class WHERE relkind = 'm'))
                UNION
                SELECT called.oid FROM maintained JOIN pg_proc caller USING (oid) JOIN pg_proc called
                    ON called.oid >= 16384 AND strpos(lower(caller.prosrc), lower(called.proname)) > 0)
            SELECT oid::regprocedure::text, oid IN (TABLE maintained) AND %s FROM pg_proc
            WHERE EXISTS (SELECT FROM unnest(proconfig) setting WHERE setting LIKE 'search_path=%%, %s') ORDER BY 1""".formatted(NAMES_AN_OBJECT, MARK);

    private FunctionPaths() {}

    /** The session's own path must be empty or {@code pg_catalog}. */
    public static List<Loan> needed(Connection target) throws SQLException {
        List<String> functions = SmallQueries.strings(target, RELYING);
        String path = functions.isEmpty() ? "" : path(target, ", " + MARK);
        return functions.stream()
                .map(function -> new Loan(set(function, path), reset(function)))
                .toList();
    }

    /** Call it again when there are more functions, or more objects that they can name. */
    public static void lend(Connection target) throws SQLException {
        for (Loan loan : needed(target)) {
            SmallQueries.execute(target, loan.give());
        }
    }

    /** A function keeps the path if an index or a materialized view would not work without it. */
    static void takeBack(Connection target, Progress progress) throws SQLException {
        List<String> statements = new ArrayList<>();
        List<String> keeping = new ArrayList<>();
        String path = path(target, "");
        for (Map.Entry<String, Boolean> function :
                SmallQueries.list(target, LENT, row -> Map.entry(row.getString(1), row.getBoolean(2)))) {
            statements.add(function.getValue() ? set(function.getKey(), path) : reset(function.getKey()));
            if (function.getValue()) {
                keeping.add(function.getKey());
            }
        }
        SmallQueries.inTransaction(target, statements);
        if (!keeping.isEmpty()) {
            progress.say("These functions have got the database's search_path as their own, because PostgreSQL now"
                    + " runs them for indexes and materialized views without it: " + ImportFinding.some(keeping) + ".");
        }
    }

    private static String path(Connection target, String suffix) throws SQLException {
        String path = SourceSettings.ofOwner(target, "search_path").orElse(SourceSettings.DEFAULT_PATH);
        return new Setting(Optional.empty(), "search_path", path + suffix).sqlValue();
    }

    private static String set(String function, String path) {
        return "ALTER FUNCTION " + function + " SET search_path = " + path;
    }

    private static String reset(String function) {
        return "ALTER FUNCTION " + function + " RESET search_path";
    }
}
