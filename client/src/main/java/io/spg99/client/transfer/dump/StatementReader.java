package io.spg99.client.transfer.dump;

import io.spg99.client.transfer.dump.DumpStatement.Token;
import io.spg99.pgwire.SqlSplitter;
import io.spg99.pgwire.SqlSplitter.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Reads one statement of a dump into memory, with its tokens. */
final class StatementReader implements SqlSplitter.Source<IOException> {

    /** The driver holds several copies of a statement. A row of COPY has no limit. */
    static final int MAX_BYTES = 32 << 20;

    /** A token takes more memory than its text. This allows 200,000 rows in one INSERT. */
    private static final int MAX_TOKENS = 400_100;

    private final ScriptInput input;
    private final SqlSplitter<IOException> splitter;
    private final long line;
    private final List<Token> tokens = new ArrayList<>();
    private byte[] bytes = new byte[256];
    private int size;

    /** The length of the bytes as a Java string. */
    private int chars;

    /** @param standardStrings whether a backslash in a plain string is an ordinary character */
    StatementReader(ScriptInput input, boolean standardStrings) {
        this.input = input;
        this.splitter = new SqlSplitter<>(this, standardStrings);
        this.line = input.line();
    }

    DumpStatement read() throws IOException {
        int start = 0;
        while (!splitter.isAtSemicolon()) {
            if (input.peek(0) == '\\') {
                throw BadDump.at(
                        input.line(),
                        "a psql command is inside the statement that begins on line %d; import runs only SQL"
                                .formatted(line));
            }
            if (!splitter.isInParentheses()) {
                start = chars;
            }
            Kind kind = splitter.next();
            if (kind != Kind.BLANK && !splitter.isInParentheses()) {
                if (tokens.size() == MAX_TOKENS) {
                    throw tooLong();
                }
                tokens.add(new Token(kind, start, chars));
            }
        }
        input.read();
        return new DumpStatement(line, text(), tokens);
    }

    void skipComment() throws IOException {
        splitter.next();
    }

    @Override
    public int peek(int ahead) throws IOException {
        return input.peek(ahead);
    }

    @Override
    public int take() throws IOException {
        int next = input.read();
        if (next == ScriptInput.END) {
            throw BadDump.truncated("it ends in the statement or comment that begins on line " + line
                    + " (a last statement needs its semicolon too)");
        }
        if (next == 0) {
            throw BadDump.at(input.line(), "there is a zero byte, so the file is damaged or is no SQL script");
        }
        if (size == bytes.length) {
            if (size == MAX_BYTES) {
                throw tooLong();
            }
            bytes = Arrays.copyOf(bytes, size * 2);
        }
        bytes[size++] = (byte) next;
        // In UTF-8, 10xxxxxx continues a character, and 11110xxx begins one that takes two chars.
        chars += (next & 0xC0) == 0x80 ? 0 : next >= 0xF0 ? 2 : 1;
        return next;
    }

    private BadDump tooLong() {
        return BadDump.at(
                line,
                "the statement has more than %d MiB or 200,000 rows; make the dump without --inserts"
                        .formatted(MAX_BYTES >> 20));
    }

    private String text() throws BadDump {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes, 0, size))
                    .toString();
        } catch (CharacterCodingException e) {
            throw BadDump.at(line, ScriptText.NOT_UTF8);
        }
    }
}
