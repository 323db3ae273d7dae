package io.spg99.pgwire;

import java.util.Locale;

/**
 * Reads one statement, token by token. The statement ends at a semicolon outside quotes, comments, parentheses and the
 * body of a function that begins with BEGIN ATOMIC. The splitter keeps no text, so its input can be a stream. The
 * client uses it too, and has no Netty.
 *
 * @param <E> what reading the input can throw
 */
public final class SqlSplitter<E extends Exception> {

    public static final int END = -1;

    /** The characters of a text, or its bytes in an encoding that a database can have. */
    public interface Source<E extends Exception> {

        /** Returns the unit that is {@code ahead} places after the next one, or {@link #END}. */
        int peek(int ahead) throws E;

        /** Consumes the next unit and returns it. It is called at the end only if a quote or a comment is open. */
        int take() throws E;
    }

    public enum Kind {
        WORD,
        QUOTED_NAME,
        STRING,
        /** An opening parenthesis, or the one that closes it. */
        PARENTHESIS,
        /** A number, a sign, or a comment without an end, which PostgreSQL must report because it may hide statements. */
        OTHER,
        /** White space or a comment. */
        BLANK
    }

    /** One more than the length of PROCEDURE, which is the longest word that matters here. */
    private static final int KEPT_LETTERS = 10;

    /** How far a statement has come on the way to the body of a function, and through it. */
    private enum Place {
        START,
        AFTER_CREATE,
        IN_ROUTINE,
        AFTER_BEGIN,
        /** An END closes the body only here. Elsewhere it closes a CASE, or is a name. */
        BETWEEN_BODY_STATEMENTS,
        IN_BODY_STATEMENT,
        ELSEWHERE
    }

    private final Source<E> source;
    private final boolean standardStrings;
    private final StringBuilder word = new StringBuilder();
    private Place place = Place.START;
    private int parentheses;

    /** @param standardStrings whether a backslash in a plain string is an ordinary character */
    public SqlSplitter(Source<E> source, boolean standardStrings) {
        this.source = source;
        this.standardStrings = standardStrings;
    }

    public static boolean isSpace(int next) {
        return next == ' ' || (next >= '\t' && next <= '\r');
    }

    private static boolean isLetter(int next) {
        return (next >= 'a' && next <= 'z') || (next >= 'A' && next <= 'Z') || next == '_' || next >= 0x80;
    }

    private static boolean isDigit(int next) {
        return next >= '0' && next <= '9';
    }

    /** Whether the semicolon that ends the statement comes next. The caller consumes it. */
    public boolean isAtSemicolon() throws E {
        boolean inBody = place == Place.BETWEEN_BODY_STATEMENTS || place == Place.IN_BODY_STATEMENT;
        return source.peek(0) == ';' && parentheses == 0 && !inBody;
    }

    public boolean isInParentheses() {
        return parentheses > 0;
    }

    /** Consumes the next token. A quote without an end goes on to the end of the input. */
    public Kind next() throws E {
        word.setLength(0);
        int first = source.peek(0);
        Kind kind = token(first);
        if (kind != Kind.BLANK && parentheses == 0 && place != Place.ELSEWHERE) {
            place = after(first == ';' ? ";" : word.toString().toUpperCase(Locale.ROOT));
        }
        return kind;
    }

    private Place after(String token) {
        return switch (place) {
            case START -> token.equals("CREATE") ? Place.AFTER_CREATE : Place.ELSEWHERE;
            case AFTER_CREATE ->
                switch (token) {
                    case "OR", "REPLACE" -> Place.AFTER_CREATE;
                    case "FUNCTION", "PROCEDURE" -> Place.IN_ROUTINE;
                    default -> Place.ELSEWHERE;
                };
            case IN_ROUTINE, AFTER_BEGIN -> {
                if (place == Place.AFTER_BEGIN && token.equals("ATOMIC")) {
                    yield Place.BETWEEN_BODY_STATEMENTS;
                }
                yield token.equals("BEGIN") ? Place.AFTER_BEGIN : Place.IN_ROUTINE;
            }
            case BETWEEN_BODY_STATEMENTS, IN_BODY_STATEMENT -> {
                if (place == Place.BETWEEN_BODY_STATEMENTS && token.equals("END")) {
                    yield Place.ELSEWHERE;
                }
                yield token.equals(";") ? Place.BETWEEN_BODY_STATEMENTS : Place.IN_BODY_STATEMENT;
            }
            case ELSEWHERE -> Place.ELSEWHERE;
        };
    }

    private Kind token(int first) throws E {
        if (isAt('/', '*')) {
            return blockComment() ? Kind.BLANK : Kind.OTHER;
        }
        if (first == '$' && dollarQuoted()) {
            return Kind.STRING;
        }
        source.take();
        if (isSpace(first)) {
            return Kind.BLANK;
        }
        if (first == '-' && source.peek(0) == '-') {
            restOfLine();
            return Kind.BLANK;
        }
        if (first == '"') {
            restOfQuote('"', false);
            return Kind.QUOTED_NAME;
        }
        if (first == '\'') {
            restOfQuote('\'', !standardStrings);
            return Kind.STRING;
        }
        if ((first == 'E' || first == 'e') && source.peek(0) == '\'') {
            source.take();
            restOfQuote('\'', true);
            return Kind.STRING;
        }
        if (first == '(' || (first == ')' && parentheses > 0)) {
            parentheses += first == '(' ? 1 : -1;
            return Kind.PARENTHESIS;
        }
        if (isLetter(first)) {
            restOfWord(first);
            return Kind.WORD;
        }
        while (isDigit(first) && isDigit(source.peek(0))) {
            source.take();
        }
        return Kind.OTHER;
    }

    private boolean isAt(char first, char second) throws E {
        return source.peek(0) == first && source.peek(1) == second;
    }

    private void restOfLine() throws E {
        for (int next = source.peek(0); next != '\n' && next != '\r' && next != END; next = source.peek(0)) {
            source.take();
        }
    }

    private void restOfWord(int first) throws E {
        word.append((char) first);
        for (int next = source.peek(0); isLetter(next) || isDigit(next) || next == '$'; next = source.peek(0)) {
            source.take();
            if (word.length() < KEPT_LETTERS) {
                word.append((char) next);
            }
        }
    }

    private void restOfQuote(char quote, boolean backslashEscapes) throws E {
        for (int next = source.take(); next != END; next = source.take()) {
            if ((next == '\\' && backslashEscapes) || (next == quote && source.peek(0) == quote)) {
                source.take();
            } else if (next == quote) {
                return;
            }
        }
    }

    /** Returns false, and consumes nothing, if the dollar sign begins no quote. */
    private boolean dollarQuoted() throws E {
        int last = 1;
        while (isLetter(source.peek(last)) || (last > 1 && isDigit(source.peek(last)))) {
            last++;
        }
        if (source.peek(last) != '$') {
            return false;
        }
        char[] tag = new char[last + 1];
        for (int i = 0; i < tag.length; i++) {
            tag[i] = (char) source.take();
        }
        // A tag has no dollar sign inside, so after a mismatch only the current unit can begin the closing tag.
        int matched = 0;
        while (matched < tag.length) {
            int next = source.take();
            if (next == END) {
                break;
            }
            matched = next == tag[matched] ? matched + 1 : next == '$' ? 1 : 0;
        }
        return true;
    }

    /** Returns whether the comment has an end. */
    private boolean blockComment() throws E {
        int depth = 0;
        do {
            int change = isAt('/', '*') ? 1 : isAt('*', '/') ? -1 : 0;
            if (change != 0) {
                source.take();
            }
            if (source.take() == END) {
                return false;
            }
            depth += change;
        } while (depth > 0);
        return true;
    }
}
