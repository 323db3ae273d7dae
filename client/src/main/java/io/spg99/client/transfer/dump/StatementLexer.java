package io.spg99.client.transfer.dump;

import io.spg99.client.transfer.dump.Statement.Kind;
import io.spg99.client.transfer.dump.Statement.Token;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Reads one statement. It ends at a semicolon outside quotes, comments, parentheses and the body of a function that
 * begins with BEGIN ATOMIC.
 */
final class StatementLexer {

    /** The driver holds several copies of a statement. A row of COPY has no limit. */
    static final int MAX_BYTES = 32 << 20;

    /** A token takes more memory than its text. This allows 200,000 rows in one INSERT. */
    private static final int MAX_TOKENS = 400_100;

    private final Input input;
    private final boolean standardStrings;
    private final long line;
    private final List<Token> tokens = new ArrayList<>();
    private byte[] bytes = new byte[256];
    private int size;

    /** The length of the bytes as a Java string. */
    private int chars;

    private int parentheses;
    private int parenthesesStart;

    /** How many ENDs are due: one for BEGIN ATOMIC, and one for each CASE in it. */
    private int blocks;

    private String previous = "";

    /** @param standardStrings whether a backslash in a plain string is an ordinary character */
    StatementLexer(Input input, boolean standardStrings) {
        this.input = input;
        this.standardStrings = standardStrings;
        this.line = input.line();
    }

    static boolean isSpace(int next) {
        return next == ' ' || (next >= '\t' && next <= '\r');
    }

    private static boolean isLetter(int next) {
        return (next >= 'a' && next <= 'z') || (next >= 'A' && next <= 'Z') || next == '_' || next >= 0x80;
    }

    private static boolean isDigit(int next) {
        return next >= '0' && next <= '9';
    }

    Statement read() throws IOException {
        while (true) {
            int next = input.peek(0);
            if (parentheses == 0 && blocks == 0 && next == ';') {
                input.read();
                return new Statement(line, text(), tokens);
            } else if (isSpace(next)) {
                take();
            } else if (input.isAt('-', '-')) {
                while (take() != '\n') {}
            } else if (input.isAt('/', '*')) {
                blockComment();
            } else if (next == '\\') {
                throw BadDump.at(
                        input.line(),
                        "a psql command is inside the statement that begins on line %d; import runs only SQL"
                                .formatted(line));
            } else {
                token(next);
            }
        }
    }

    private void token(int first) throws IOException {
        int start = chars;
        int startByte = size;
        Kind kind = takeToken(first);
        if (first == '(') {
            if (parentheses++ == 0) {
                parenthesesStart = start;
            }
        } else if (first == ')' && parentheses > 0) {
            if (--parentheses == 0) {
                add(Kind.PARENTHESES, parenthesesStart, "");
            }
        } else if (parentheses == 0) {
            boolean named = kind == Kind.WORD || kind == Kind.OTHER;
            add(kind, start, named ? new String(bytes, startByte, size - startByte, StandardCharsets.UTF_8) : "");
        }
    }

    private Kind takeToken(int first) throws IOException {
        if (first == '"') {
            quoted('"', false);
            return Kind.QUOTED_NAME;
        }
        if (first == '\'') {
            quoted('\'', !standardStrings);
            return Kind.STRING;
        }
        if ((first == 'E' || first == 'e') && input.peek(1) == '\'') {
            take();
            quoted('\'', true);
            return Kind.STRING;
        }
        if (first == '$' && dollarQuoted()) {
            return Kind.STRING;
        }
        take();
        if (isLetter(first)) {
            for (int next = input.peek(0); isLetter(next) || isDigit(next) || next == '$'; next = input.peek(0)) {
                take();
            }
            return Kind.WORD;
        }
        while (isDigit(first) && isDigit(input.peek(0))) {
            take();
        }
        return Kind.OTHER;
    }

    private void add(Kind kind, int start, String word) throws BadDump {
        if (tokens.size() == MAX_TOKENS) {
            throw tooLong();
        }
        tokens.add(new Token(kind, start, chars));
        // After a dot or AS, even a reserved word is a name.
        boolean keyword = !previous.equals(".") && !previous.equalsIgnoreCase("AS");
        if (blocks == 0) {
            if (previous.equalsIgnoreCase("BEGIN") && word.equalsIgnoreCase("ATOMIC")) {
                blocks = 1;
            }
        } else if (keyword && word.equalsIgnoreCase("CASE")) {
            blocks++;
        } else if (keyword && word.equalsIgnoreCase("END")) {
            blocks--;
        }
        // The dot of a number such as 1. is not followed by a name.
        previous = word.equals(".") && !previous.isEmpty() && isDigit(previous.charAt(0)) ? "" : word;
    }

    private void quoted(char quote, boolean backslashEscapes) throws IOException {
        take();
        while (true) {
            int next = take();
            if ((next == '\\' && backslashEscapes) || (next == quote && input.peek(0) == quote)) {
                take();
            } else if (next == quote) {
                return;
            }
        }
    }

    /** Returns false, and takes nothing, if the dollar sign begins no quote. */
    private boolean dollarQuoted() throws IOException {
        int last = 1;
        while (isLetter(input.peek(last)) || (last > 1 && isDigit(input.peek(last)))) {
            last++;
        }
        if (input.peek(last) != '$') {
            return false;
        }
        int length = last + 1;
        int opening = size;
        for (int i = 0; i < length; i++) {
            take();
        }
        int body = size;
        while (take() != '$'
                || size - length < body
                || !Arrays.equals(bytes, opening, body, bytes, size - length, size)) {}
        return true;
    }

    void blockComment() throws IOException {
        int depth = 0;
        do {
            int change = input.isAt('/', '*') ? 1 : input.isAt('*', '/') ? -1 : 0;
            if (change != 0) {
                take();
            }
            take();
            depth += change;
        } while (depth > 0);
    }

    private int take() throws IOException {
        int next = input.read();
        if (next == Input.END) {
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
