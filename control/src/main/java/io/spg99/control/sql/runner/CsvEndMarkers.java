package io.spg99.control.sql.runner;

import org.apache.pekko.util.ByteString;
import org.apache.pekko.util.ByteStringBuilder;

/**
 * PostgreSQL 17 ends a COPY at a line {@code \.}, ignores the rest of the file, and reports a success. For 18, that
 * line is a row. An empty pair of quotes before it makes it a row for 17 too, and changes no value.
 */
final class CsvEndMarkers {

    private boolean inQuotes;
    private boolean atLineStart = true;

    /**
     * Takes the pieces of one file in their order. It quotes each leading backslash, so it never needs the next piece.
     */
    ByteString quoted(ByteString piece) {
        byte[] bytes = piece.toArrayUnsafe();
        ByteStringBuilder out = new ByteStringBuilder();
        int copied = 0;
        for (int at = 0; at < bytes.length; at++) {
            byte next = bytes[at];
            if (atLineStart && next == '\\') {
                out.putBytes(bytes, copied, at - copied).putByte((byte) '"').putByte((byte) '"');
                copied = at;
            }
            inQuotes ^= next == '"';
            atLineStart = !inQuotes && (next == '\n' || next == '\r');
        }
        return out.result().concat(piece.drop(copied));
    }
}
