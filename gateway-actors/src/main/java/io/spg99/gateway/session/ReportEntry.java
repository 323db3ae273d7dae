package io.spg99.gateway.session;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** One entry of a backend's report, such as {@code s3,2:foo42}: a kind, two lengths in bytes, a name and a value. */
record ReportEntry(char kind, String name, String value) {

    /** Throws {@link IndexOutOfBoundsException} or {@link NumberFormatException} if the text is damaged. */
    static List<ReportEntry> parseAll(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        List<ReportEntry> entries = new ArrayList<>();
        int at = 0;
        while (at < bytes.length) {
            int comma = indexOf(bytes, ',', at);
            int colon = indexOf(bytes, ':', comma);
            int nameBytes = number(bytes, at + 1, comma);
            int valueBytes = number(bytes, comma + 1, colon);
            int valueAt = colon + 1 + nameBytes;
            entries.add(new ReportEntry(
                    (char) bytes[at],
                    new String(bytes, colon + 1, nameBytes, StandardCharsets.UTF_8),
                    new String(bytes, valueAt, valueBytes, StandardCharsets.UTF_8)));
            at = valueAt + valueBytes;
        }
        return entries;
    }

    private static int number(byte[] bytes, int from, int to) {
        return Integer.parseInt(new String(bytes, from, to - from, StandardCharsets.US_ASCII));
    }

    private static int indexOf(byte[] bytes, char wanted, int from) {
        int at = from;
        while (bytes[at] != wanted) {
            at++;
        }
        return at;
    }
}
