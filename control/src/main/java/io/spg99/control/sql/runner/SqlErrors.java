package io.spg99.control.sql.runner;

import io.spg99.pgwire.BackendMessage.Report;
import java.util.LinkedHashMap;
import java.util.Map;

/** Writes PostgreSQL's errors as JSON, with the field names of node-postgres. */
public final class SqlErrors {

    /** The field that an error has if its statement may have committed something. Its value is {@code unknown}. */
    public static final String OUTCOME = "outcome";

    static final String UNKNOWN = "unknown";
    static final String RESOLUTION_UNKNOWN = "08007";
    static final String CHECK_FIRST = "Check the data before you retry.";

    private static final Map<Character, String> NAMES = new LinkedHashMap<>();

    static {
        NAMES.put('V', "severity");
        NAMES.put('C', "code");
        NAMES.put('M', "message");
        NAMES.put('D', "detail");
        NAMES.put('H', "hint");
        NAMES.put('P', "position");
        NAMES.put('p', "internalPosition");
        NAMES.put('q', "internalQuery");
        NAMES.put('W', "where");
        NAMES.put('s', "schema");
        NAMES.put('t', "table");
        NAMES.put('c', "column");
        NAMES.put('d', "dataType");
        NAMES.put('n', "constraint");
        NAMES.put('F', "file");
        NAMES.put('L', "line");
        NAMES.put('R', "routine");
    }

    private SqlErrors() {}

    static Report report(String sqlState, String message) {
        return new Report(true, Map.of('V', "ERROR", 'C', sqlState, 'M', message));
    }

    /** The error for a commit that was requested and neither confirmed nor refused. */
    public static Map<String, String> outcomeUnknown(String cause) {
        Map<String, String> json = json(
                report(
                        RESOLUTION_UNKNOWN,
                        "the outcome is unknown: the transaction may or may not have been committed"),
                0);
        json.put("detail", "Cause: " + cause + ".");
        json.put("hint", CHECK_FIRST);
        json.put(OUTCOME, UNKNOWN);
        return json;
    }

    /** @param offset the statement's position in the text that its author knows, in characters */
    static Map<String, String> json(Report report, int offset) {
        Map<String, String> json = new LinkedHashMap<>();
        NAMES.forEach((letter, name) -> {
            String value = report.field(letter);
            if (!value.isEmpty()) {
                json.put(name, letter == 'P' && offset > 0 ? moved(value, offset) : value);
            }
        });
        return json;
    }

    private static String moved(String position, int offset) {
        try {
            return String.valueOf(Integer.parseInt(position) + offset);
        } catch (NumberFormatException e) {
            return position;
        }
    }
}
