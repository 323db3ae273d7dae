package io.spg99.pgwire;

import io.netty.buffer.ByteBuf;
import io.netty.util.ByteProcessor;
import java.util.function.Consumer;

/**
 * Reads SQL text byte by byte, and divides it as PostgreSQL's lexer does. {@link SqlMeaning} gets the tokens, and finds
 * what they mean for the transaction ({@link #verdict}) and for the session ({@link #effects}). Where the text could be
 * read in two ways, the scanner assumes the worse.
 */
public final class SqlScanner {

    private enum State {
        /** Between tokens. */
        TEXT,
        WORD,
        NUMBER,
        /** The last character may begin a comment, a parameter or a dollar quote. */
        SLASH,
        DASH,
        DOLLAR,
        LINE_COMMENT,
        BLOCK_COMMENT,
        BLOCK_COMMENT_STAR,
        BLOCK_COMMENT_SLASH,
        LITERAL,
        /** The last character was a quote in a literal. It ends the literal, or is the first of two. */
        LITERAL_QUOTE,
        ESCAPE_LITERAL,
        ESCAPE_LITERAL_BACKSLASH,
        ESCAPE_LITERAL_QUOTE,
        QUOTED_NAME,
        /** The last character was a quote in a quoted name. It ends the name, or is the first of two. */
        QUOTED_NAME_QUOTE,
        DOLLAR_TAG,
        DOLLAR_BODY,
        /** The last character was a dollar sign in a dollar quote, which may begin its end. */
        DOLLAR_END
    }

    private static final int MAX_TAG = 64;

    private State state = State.TEXT;
    private int commentDepth;
    private final SqlWord word = new SqlWord();
    private final byte[] tag = new byte[MAX_TAG];
    private int tagLength;
    private int tagMatched;
    /** The last byte of a literal was a backslash. */
    private boolean backslash;

    /** The text could be divided in two ways, depending on a setting or on a tag that is too long. */
    private boolean ambiguous;

    private final SqlMeaning meaning;
    private final ByteProcessor processor = this::accept;

    /**
     * A use of a statement of SQL's PREPARE.
     *
     * @param name        as PostgreSQL reads it: in lower case unless it is quoted
     * @param deallocates true for DEALLOCATE, false for EXECUTE
     */
    public record Reference(String name, boolean deallocates) {}

    public SqlScanner() {
        meaning = new SqlMeaning(null);
        reset();
    }

    /** @param references is told of each prepared statement that the text executes or deallocates */
    public SqlScanner(Consumer<Reference> references) {
        meaning = new SqlMeaning((name, deallocates) -> references.accept(new Reference(name, deallocates)));
        reset();
    }

    /** Prepares for another text. */
    public void reset() {
        state = State.TEXT;
        commentDepth = 0;
        backslash = false;
        ambiguous = false;
        meaning.reset();
    }

    /** Reads a part of the text. */
    public void scan(ByteBuf in, int index, int length) {
        in.forEachByte(index, length, processor);
    }

    private boolean accept(byte b) {
        switch (state) {
            case TEXT -> onText(b);
            case WORD -> onWord(b);
            case NUMBER -> {
                if (!isWordByte(b) && b != '.') {
                    state = State.TEXT;
                    onText(b);
                }
            }
            case SLASH -> {
                if (b == '*') {
                    commentDepth = 1;
                    state = State.BLOCK_COMMENT;
                } else {
                    symbol();
                    onText(b);
                }
            }
            case DASH -> {
                if (b == '-') {
                    state = State.LINE_COMMENT;
                } else {
                    symbol();
                    onText(b);
                }
            }
            case LINE_COMMENT -> {
                if (b == '\n' || b == '\r') {
                    state = State.TEXT;
                }
            }
            case BLOCK_COMMENT -> state = inComment(b);
            case BLOCK_COMMENT_STAR -> {
                if (b == '/') {
                    commentDepth--;
                    state = commentDepth == 0 ? State.TEXT : State.BLOCK_COMMENT;
                } else {
                    state = inComment(b);
                }
            }
            case BLOCK_COMMENT_SLASH -> {
                if (b == '*') {
                    commentDepth++;
                    state = State.BLOCK_COMMENT;
                } else {
                    state = inComment(b);
                }
            }
            case LITERAL -> {
                if (b == '\'') {
                    // Without standard_conforming_strings, this quote would be part of the literal.
                    ambiguous |= backslash;
                    state = State.LITERAL_QUOTE;
                }
                backslash = b == '\\';
            }
            case LITERAL_QUOTE -> afterQuote(b, State.LITERAL);
            case ESCAPE_LITERAL -> {
                if (b == '\\') {
                    state = State.ESCAPE_LITERAL_BACKSLASH;
                } else if (b == '\'') {
                    state = State.ESCAPE_LITERAL_QUOTE;
                }
            }
            case ESCAPE_LITERAL_BACKSLASH -> state = State.ESCAPE_LITERAL;
            case ESCAPE_LITERAL_QUOTE -> afterQuote(b, State.ESCAPE_LITERAL);
            case QUOTED_NAME -> {
                if (b == '"') {
                    state = State.QUOTED_NAME_QUOTE;
                } else {
                    word.add(b);
                }
            }
            case QUOTED_NAME_QUOTE -> afterNameQuote(b);
            case DOLLAR -> onDollar(b);
            case DOLLAR_TAG -> onDollarTag(b);
            case DOLLAR_BODY -> {
                if (b == '$') {
                    tagMatched = 0;
                    state = State.DOLLAR_END;
                }
            }
            case DOLLAR_END -> onDollarEnd(b);
        }
        return true;
    }

    private void afterQuote(byte b, State inside) {
        if (b == '\'') {
            state = inside;
        } else {
            backslash = false;
            state = State.TEXT;
            onText(b);
        }
    }

    private void afterNameQuote(byte b) {
        if (b == '"') {
            word.add(b);
            state = State.QUOTED_NAME;
        } else {
            state = State.TEXT;
            meaning.word(word);
            onText(b);
        }
    }

    private static State inComment(byte b) {
        return b == '*' ? State.BLOCK_COMMENT_STAR : b == '/' ? State.BLOCK_COMMENT_SLASH : State.BLOCK_COMMENT;
    }

    private void onText(byte b) {
        if (isWordStart(b)) {
            word.begin();
            state = State.WORD;
            word.add(lower(b));
            return;
        }
        switch (b) {
            case ' ', '\t', '\n', '\r', '\f', 0x0b -> {}
            case '\'' -> {
                meaning.token();
                state = State.LITERAL;
            }
            case '"' -> {
                word.begin();
                state = State.QUOTED_NAME;
            }
            case '/' -> state = State.SLASH;
            case '-' -> state = State.DASH;
            case '$' -> {
                meaning.token();
                state = State.DOLLAR;
            }
            case ';' -> meaning.beginStatement();
            case '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' -> {
                meaning.token();
                state = State.NUMBER;
            }
            case ',' -> meaning.comma();
            default -> symbol();
        }
    }

    private void symbol() {
        state = State.TEXT;
        meaning.token();
    }

    private void onWord(byte b) {
        if (isWordByte(b) || b == '$') {
            word.add(lower(b));
            return;
        }
        if (b == '\'' && word.length() == 1) {
            // E'...' has escapes; B, N and X are plain.
            meaning.token();
            state = word.firstByte() == 'e' ? State.ESCAPE_LITERAL : State.LITERAL;
            return;
        }
        state = State.TEXT;
        meaning.word(word);
        onText(b);
    }

    private void onDollar(byte b) {
        if (b == '$') {
            tagLength = 0;
            state = State.DOLLAR_BODY;
        } else if (isWordStart(b)) {
            tag[0] = b;
            tagLength = 1;
            state = State.DOLLAR_TAG;
        } else {
            // A parameter's number.
            state = State.NUMBER;
            accept(b);
        }
    }

    private void onDollarTag(byte b) {
        if (b == '$') {
            state = State.DOLLAR_BODY;
        } else if (isWordByte(b) && tagLength < MAX_TAG) {
            tag[tagLength++] = b;
        } else {
            ambiguous = true;
            state = State.TEXT;
            onText(b);
        }
    }

    private void onDollarEnd(byte b) {
        if (b == '$') {
            if (tagMatched == tagLength) {
                state = State.TEXT;
            } else {
                tagMatched = 0;
            }
        } else if (tagMatched < tagLength && tag[tagMatched] == b) {
            tagMatched++;
        } else {
            state = State.DOLLAR_BODY;
        }
    }

    /** The caller calls this once, after the last byte. */
    public void end() {
        if (state == State.WORD || state == State.QUOTED_NAME_QUOTE) {
            state = State.TEXT;
            meaning.word(word);
        }
        boolean open = state != State.TEXT
                && state != State.NUMBER
                && state != State.LINE_COMMENT
                && state != State.LITERAL_QUOTE
                && state != State.ESCAPE_LITERAL_QUOTE;
        if (ambiguous) {
            meaning.addEffects(SqlEffects.OPAQUE | SqlEffects.UNDO);
        } else if (open) {
            // PostgreSQL will refuse this text.
            meaning.addEffects(SqlEffects.OPAQUE);
        }
    }

    /** Returns what the text means for the transaction. */
    public TransactionControl verdict() {
        return ambiguous ? TransactionControl.COMMIT : meaning.verdict();
    }

    /** How many statements the text holds. */
    public int statements() {
        return meaning.statements();
    }

    /** Returns the bits of {@link SqlEffects} that the text may have. */
    public int effects() {
        return meaning.effects();
    }

    private static byte lower(byte b) {
        return b >= 'A' && b <= 'Z' ? (byte) (b | 0x20) : b;
    }

    /** Letters, underscore, and any byte of a character beyond ASCII. */
    private static boolean isWordStart(byte b) {
        int lower = b | 0x20;
        return (lower >= 'a' && lower <= 'z') || b == '_' || b < 0;
    }

    private static boolean isWordByte(byte b) {
        return isWordStart(b) || (b >= '0' && b <= '9');
    }
}
