package io.spg99.settings;

import java.util.regex.Pattern;

/** Writes a field of CSV as in RFC 4180, for the server and the client. The Console's {@code csv.js} has the same rules. */
public final class CsvField {

    /**
     * What a spreadsheet may evaluate as a formula. Some skip white space first. A text that already has
     * apostrophes in front gets one more, so that a reader can always remove one.
     */
    private static final Pattern FORMULA = Pattern.compile("'*+(?:[\\s\\p{Z}\\uFEFF]*+[=+\\-@]|[\\t\\r])");

    private CsvField() {}

    /** An apostrophe keeps text from being a formula. */
    public static String of(String value, boolean isNumeric) {
        // The digit excludes -Infinity, which is a formula to a spreadsheet.
        boolean isNumber = isNumeric && value.chars().anyMatch(Character::isDigit);
        return exact(!isNumber && FORMULA.matcher(value).lookingAt() ? "'" + value : value);
    }

    /** Adds no apostrophe. Without quotes, COPY would read an empty text as NULL, and a backslash with a dot as the end. */
    public static String exact(String text) {
        return text.isEmpty() || text.equals("\\.") || needsQuotes(text)
                ? '"' + text.replace("\"", "\"\"") + '"'
                : text;
    }

    /** In many languages a spreadsheet also splits at semicolons or tabs. */
    private static boolean needsQuotes(String text) {
        for (int i = 0; i < text.length(); i++) {
            char next = text.charAt(i);
            if (next == '"' || next == ',' || next == ';' || next == '\t' || next == '\r' || next == '\n') {
                return true;
            }
        }
        return false;
    }
}
