package io.spg99.lifecycle.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Fields of CSV as in RFC 4180. The Console's {@code csv.js} writes the rows on its screen by the same rules. */
final class CsvText {

    /** PostgreSQL's types of numbers: int8, int2, int4, oid, float4, float8, money, numeric. */
    private static final Set<Integer> NUMBERS = Set.of(20, 21, 23, 26, 700, 701, 790, 1700);

    /** What a spreadsheet may evaluate as a formula. Some skip white space first. */
    private static final Pattern FORMULA = Pattern.compile("[\\s\\p{Z}\\uFEFF]*+[=+\\-@]|[\\t\\r]");

    private CsvText() {}

    static boolean isNumeric(int typeOid) {
        return NUMBERS.contains(typeOid);
    }

    /** An empty text is quoted, because an empty field is NULL. An apostrophe keeps text from being a formula. */
    static String field(String value, boolean isNumeric) {
        // The digit excludes -Infinity, which is a formula to a spreadsheet.
        boolean isNumber = isNumeric && value.chars().anyMatch(Character::isDigit);
        String text = !isNumber && FORMULA.matcher(value).lookingAt() ? "'" + value : value;
        return text.isEmpty() || needsQuotes(text) ? quoted(text) : text;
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

    /** Quotes a field of CSV, or an identifier of SQL: the rule is the same. */
    static String quoted(String text) {
        return '"' + text.replace("\"", "\"\"") + '"';
    }

    /**
     * Splits the first record as COPY does.
     *
     * @param isWhole whether {@code text} is the whole file, whose last record needs no line break
     * @return empty if the record does not end in {@code text}
     */
    static Optional<List<String>> firstRecord(String text, boolean isWhole) {
        List<String> fields = new ArrayList<>();
        StringBuilder field = new StringBuilder();
        boolean inQuotes = false;
        int at = text.startsWith("\uFEFF") ? 1 : 0;
        for (; at < text.length() && (inQuotes || "\r\n".indexOf(text.charAt(at)) < 0); at++) {
            char next = text.charAt(at);
            if (inQuotes && text.startsWith("\"\"", at)) {
                field.append('"');
                at++;
            } else if (next == '"') {
                inQuotes = !inQuotes;
            } else if (next == ',' && !inQuotes) {
                fields.add(field.toString());
                field.setLength(0);
            } else {
                field.append(next);
            }
        }
        fields.add(field.toString());
        return inQuotes || (at == text.length() && !isWhole) ? Optional.empty() : Optional.of(fields);
    }
}
