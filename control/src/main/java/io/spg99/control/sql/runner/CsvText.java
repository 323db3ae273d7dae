package io.spg99.control.sql.runner;

import io.spg99.settings.CsvField;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Fields of CSV as in RFC 4180. */
final class CsvText {

    /** PostgreSQL's types of numbers: int8, int2, int4, oid, float4, float8, money, numeric. */
    private static final Set<Integer> NUMBERS = Set.of(20, 21, 23, 26, 700, 701, 790, 1700);

    private CsvText() {}

    static boolean isNumeric(int typeOid) {
        return NUMBERS.contains(typeOid);
    }

    static String field(String value, boolean isNumeric) {
        return CsvField.of(value, isNumeric);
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
