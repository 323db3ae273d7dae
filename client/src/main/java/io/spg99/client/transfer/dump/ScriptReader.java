package io.spg99.client.transfer.dump;

import io.spg99.pgwire.SqlSplitter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Splits an SQL script into statements, as psql does, but runs nothing. It holds one statement at a time, and never a
 * whole row of COPY.
 */
public final class ScriptReader {

    /** Comments and meta-commands are cut off here. Those that matter are far shorter. */
    private static final int MAX_LINE_BYTES = 1000;

    /** Takes COPY's data in pieces, which need not end with a row. The bytes are valid only during the call. */
    public interface Rows<E extends Exception> {
        void write(byte[] bytes, int offset, int length) throws E;
    }

    private final ScriptInput input;
    private boolean standardStrings = true;

    /** The line of the COPY statement whose rows come next, or 0. */
    private long copyLine;

    /** @param script in UTF-8 */
    public ScriptReader(InputStream script) {
        this.input = new ScriptInput(script);
    }

    /** Returns the next item, or nothing at the end. It skips the rows of a COPY that the caller has not read. */
    public Optional<ScriptItem> next() throws IOException {
        if (copyLine > 0) {
            copyRows((bytes, offset, length) -> {});
        }
        while (true) {
            long line = input.line();
            int next = input.peek(0);
            if (next == ScriptInput.END) {
                return Optional.empty();
            } else if (next == ';' || SqlSplitter.isSpace(next)) {
                input.read();
            } else if (next == 0xEF && input.peek(1) == 0xBB && input.peek(2) == 0xBF) {
                // Each of several joined files can begin with a byte order mark.
                input.read();
                input.read();
                input.read();
            } else if (input.isAt('-', '-')) {
                return Optional.of(
                        new ScriptItem.Comment(line, restOfLine().substring(2).strip()));
            } else if (input.isAt('/', '*')) {
                new StatementReader(input, standardStrings).skipComment();
            } else if (next == '\\') {
                String[] words = restOfLine().split("\\s+", 2);
                return Optional.of(
                        new ScriptItem.MetaCommand(line, words[0], words.length > 1 ? words[1].strip() : ""));
            } else {
                return Optional.of(statement());
            }
        }
    }

    private DumpStatement statement() throws IOException {
        DumpStatement statement = new StatementReader(input, standardStrings).read();
        if (statement.startsWith("SET standard_conforming_strings")) {
            standardStrings = !statement.value(3).matches("(?i)off|false|no|0");
        } else if (statement.isCopyFromStdin()) {
            String rest = restOfLine().strip();
            if (!rest.isEmpty() && !rest.startsWith("--")) {
                throw BadDump.at(statement.line(), "COPY … FROM stdin must be the last statement on its line");
            }
            copyLine = statement.line();
        }
        return statement;
    }

    /**
     * Passes on the rows that follow the COPY statement which {@link #next} has just returned.
     *
     * @return the number of lines
     */
    public <E extends Exception> long copyRows(Rows<E> rows) throws IOException, E {
        long first = input.line();
        boolean lineBegins = true;
        while (!(lineBegins && isAtEndOfRows())) {
            if (input.peek(0) == ScriptInput.END) {
                throw BadDump.truncated("no line \\. ends the rows of the COPY on line " + copyLine);
            }
            lineBegins = input.passRows(rows);
        }
        long count = input.line() - first;
        restOfLine();
        copyLine = 0;
        return count;
    }

    private boolean isAtEndOfRows() throws IOException {
        if (!input.isAt('\\', '.')) {
            return false;
        }
        int after = input.peek(input.peek(2) == '\r' ? 3 : 2);
        return after == '\n' || after == ScriptInput.END;
    }

    private String restOfLine() throws IOException {
        ByteArrayOutputStream kept = new ByteArrayOutputStream();
        for (int next = input.read(); next != '\n' && next != ScriptInput.END; next = input.read()) {
            if (kept.size() < MAX_LINE_BYTES) {
                kept.write(next);
            }
        }
        return kept.toString(StandardCharsets.UTF_8);
    }
}
