package io.spg99.base.text;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/** Quotes a text, so that its reader takes all of it as one name or value. */
public final class Quoting {

    private Quoting() {}

    /** Returns a name for SQL. Lists in PostgreSQL's settings, and its rules for logins, quote their words in the same way. */
    public static String identifier(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    /** Returns a string for SQL, whose meaning does not depend on {@code standard_conforming_strings}. */
    public static String literal(String text) {
        return "E" + setting(text);
    }

    /** Returns a value for {@code postgresql.conf}. */
    public static String setting(String value) {
        return "'" + value.replace("\\", "\\\\").replace("'", "''") + "'";
    }

    /** Returns a value for a connection string of libpq. */
    public static String conninfo(String value) {
        return "'" + value.replace("\\", "\\\\").replace("'", "\\'") + "'";
    }

    /** Returns a text in double quotes with backslash escapes, as for an element of a PostgreSQL array. */
    public static String backslashed(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    /** Returns a word for a POSIX shell. */
    public static String shell(String word) {
        return "'" + word.replace("'", "'\\''") + "'";
    }

    /** Returns a part of a URL. A space does not become a plus, because only the readers of forms decode that. */
    public static String url(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
