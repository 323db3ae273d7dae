package io.spg99.client.transfer.dump;

import io.spg99.pgwire.SqlSplitter;
import java.io.IOException;
import java.io.InputStream;

/** The bytes of a script, with a look ahead and the number of the current line. */
final class ScriptInput {

    static final int END = SqlSplitter.END;

    /** This is also the limit of the look-ahead. */
    static final int BUFFER_BYTES = 1 << 16;

    private final InputStream in;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int limit;
    private long line = 1;

    ScriptInput(InputStream in) {
        this.in = in;
    }

    long line() {
        return line;
    }

    /** Returns the byte at this distance ahead, or {@link #END}. */
    int peek(int ahead) throws IOException {
        while (position + ahead >= limit) {
            if (ahead >= buffer.length || !fill()) {
                return END;
            }
        }
        return buffer[position + ahead] & 0xFF;
    }

    boolean isAt(char first, char second) throws IOException {
        return peek(0) == first && peek(1) == second;
    }

    int read() throws IOException {
        int next = peek(0);
        if (next != END) {
            position++;
            if (next == '\n') {
                line++;
            }
        }
        return next;
    }

    /**
     * Passes on buffered bytes, at least one, and stops before the next line that begins with a backslash and a dot.
     * A line whose beginning is not yet buffered also stays, so the caller sees each line that may end COPY's data.
     *
     * @return whether the next byte begins a line
     */
    <E extends Exception> boolean passRows(ScriptReader.Rows<E> rows) throws E {
        int start = position;
        int end = start;
        boolean lineBegins = false;
        while (end < limit && !lineBegins) {
            if (buffer[end++] == '\n') {
                line++;
                lineBegins = end + 1 >= limit || (buffer[end] == '\\' && buffer[end + 1] == '.');
            }
        }
        position = end;
        rows.write(buffer, start, end - start);
        return lineBegins;
    }

    private boolean fill() throws IOException {
        System.arraycopy(buffer, position, buffer, 0, limit - position);
        limit -= position;
        position = 0;
        int count = in.read(buffer, limit, buffer.length - limit);
        limit += Math.max(count, 0);
        return count >= 0;
    }
}
