package io.spg99.pgwire;

import io.spg99.pgwire.SqlSplitter.Kind;
import java.util.ArrayList;
import java.util.List;

/** Applies {@link SqlSplitter} to a text in memory. */
public final class SqlText implements SqlSplitter.Source<RuntimeException> {

    /** @param offset the number of characters before the statement, as PostgreSQL counts them */
    public record Part(String sql, int offset) {}

    private final String text;
    private int at;

    private SqlText(String text) {
        this.text = text;
    }

    /** Returns at most {@code limit} statements. The last one needs no semicolon. */
    public static List<Part> split(String text, int limit) {
        SqlText source = new SqlText(text);
        List<Part> statements = new ArrayList<>();
        int previous = 0;
        int offset = 0;
        while (statements.size() < limit && source.at < text.length()) {
            SqlSplitter<RuntimeException> splitter = new SqlSplitter<>(source, true);
            int begin = source.nextToken(splitter);
            if (begin >= 0) {
                while (source.nextToken(splitter) >= 0) {}
                offset += text.codePointCount(previous, begin);
                previous = begin;
                statements.add(new Part(text.substring(begin, source.at), offset));
            }
            source.take();
        }
        return statements;
    }

    /** The first words, quoted names, literals and signs of the text, as they are written, without semicolons. */
    public static List<String> firstTokens(String text, int count) {
        SqlText source = new SqlText(text);
        SqlSplitter<RuntimeException> splitter = new SqlSplitter<>(source, true);
        List<String> tokens = new ArrayList<>();
        while (tokens.size() < count && source.at < text.length()) {
            int start = source.nextToken(splitter);
            if (start < 0) {
                source.take();
            } else if (text.charAt(start) != ';') {
                tokens.add(text.substring(start, source.at));
            }
        }
        return tokens;
    }

    /** Consumes the statement's next token, and returns where it begins, or -1 if the statement has ended. */
    private int nextToken(SqlSplitter<RuntimeException> splitter) {
        while (at < text.length() && !splitter.isAtSemicolon()) {
            int start = at;
            // Pasted text can have other spaces than those of ASCII between its statements.
            if (Character.isWhitespace(text.charAt(at))) {
                at++;
            } else if (splitter.next() != Kind.BLANK) {
                return start;
            }
        }
        return -1;
    }

    @Override
    public int peek(int ahead) {
        return at + ahead < text.length() ? text.charAt(at + ahead) : SqlSplitter.END;
    }

    @Override
    public int take() {
        return at < text.length() ? text.charAt(at++) : SqlSplitter.END;
    }
}
