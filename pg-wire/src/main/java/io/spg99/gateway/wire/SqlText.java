package io.spg99.gateway.wire;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Divides a text into its statements, where psql would: at semicolons that are in no literal, quoted name, dollar quote, comment or
 * parenthesis, nor in the body of a function in SQL's own form ({@code BEGIN ATOMIC … END}).
 */
public final class SqlText {

    /** @param offset the number of characters before the statement, as PostgreSQL counts them */
    public record Part(String sql, int offset) {}

    /** Enough to know a {@code CREATE OR REPLACE FUNCTION}. */
    private static final int FIRST_WORDS = 4;

    private final String text;
    private final List<Part> statements = new ArrayList<>();

    private int at;
    /** Where the statement that is read begins; -1 before its first token. */
    private int begin = -1;

    private int parentheses;
    private int blocks;
    private final List<String> words = new ArrayList<>();

    /** Characters as PostgreSQL counts them, up to {@link #countedTo}. */
    private int counted;

    private int countedTo;

    private SqlText(String text) {
        this.text = text;
    }

    /** Returns at most {@code limit} statements. */
    public static List<Part> split(String text, int limit) {
        SqlText script = new SqlText(text);
        script.read(limit);
        return script.statements;
    }

    /** The first words, quoted names, literals and signs of the text, as they are written, without semicolons. */
    public static List<String> firstTokens(String text, int count) {
        SqlText script = new SqlText(text);
        List<String> tokens = new ArrayList<>();
        while (tokens.size() < count && script.skipToToken()) {
            int start = script.at;
            script.readToken(text.charAt(start));
            if (text.charAt(start) != ';') {
                tokens.add(text.substring(start, script.at));
            }
        }
        return tokens;
    }

    private void read(int limit) {
        while (statements.size() < limit && skipToToken()) {
            char c = text.charAt(at);
            if (c == ';' && parentheses == 0 && blocks == 0) {
                end();
                at++;
            } else {
                begin = begin < 0 ? at : begin;
                readToken(c);
            }
        }
        end();
    }

    /** Skips white space and comments, and returns whether a token follows. */
    private boolean skipToToken() {
        while (at < text.length()) {
            if (Character.isWhitespace(text.charAt(at))) {
                at++;
            } else if (text.startsWith("--", at)) {
                while (at < text.length() && text.charAt(at) != '\n' && text.charAt(at) != '\r') {
                    at++;
                }
            } else if (text.startsWith("/*", at)) {
                skipComment();
            } else {
                return true;
            }
        }
        return false;
    }

    private void end() {
        if (begin >= 0) {
            counted += text.codePointCount(countedTo, begin);
            countedTo = begin;
            statements.add(new Part(text.substring(begin, at), counted));
        }
        begin = -1;
        parentheses = 0;
        blocks = 0;
        words.clear();
    }

    private void readToken(char c) {
        switch (c) {
            case '\'' -> skipLiteral(false);
            case '"' -> at = after("\"", at + 1);
            case '$' -> skipDollar();
            case '(' -> {
                parentheses++;
                at++;
            }
            case ')' -> {
                parentheses = Math.max(0, parentheses - 1);
                at++;
            }
            default -> {
                if (isInName(c)) {
                    readWord();
                } else {
                    at++;
                }
            }
        }
    }

    private void readWord() {
        int start = at;
        while (at < text.length() && (isInName(text.charAt(at)) || text.charAt(at) == '$')) {
            at++;
        }
        String word = text.substring(start, at).toLowerCase(Locale.ROOT);
        if (word.equals("e") && at < text.length() && text.charAt(at) == '\'') {
            skipLiteral(true);
            return;
        }
        if (words.size() < FIRST_WORDS) {
            words.add(word);
        }
        if (parentheses == 0 && isRoutine()) {
            switch (word) {
                case "begin" -> blocks++;
                case "case" -> blocks += blocks > 0 ? 1 : 0;
                case "end" -> blocks = Math.max(0, blocks - 1);
                default -> {}
            }
        }
    }

    private boolean isRoutine() {
        return words.getFirst().equals("create") && (words.contains("function") || words.contains("procedure"));
    }

    private static boolean isInName(char c) {
        return Character.isLetterOrDigit(c) || c == '_' || c >= 0x80;
    }

    /** Two quotes are one in the literal: that reads as two literals side by side. */
    private void skipLiteral(boolean hasEscapes) {
        at++;
        while (at < text.length() && text.charAt(at) != '\'') {
            at += hasEscapes && text.charAt(at) == '\\' ? 2 : 1;
        }
        at = Math.min(at + 1, text.length());
        if (hasEscapes && at < text.length() && text.charAt(at) == '\'') {
            skipLiteral(true);
        }
    }

    private void skipDollar() {
        int end = at + 1;
        while (end < text.length() && isInName(text.charAt(end))) {
            end++;
        }
        boolean isQuote = end < text.length()
                && text.charAt(end) == '$'
                && (end == at + 1 || !Character.isDigit(text.charAt(at + 1)));
        at = isQuote ? after(text.substring(at, end + 1), end + 1) : at + 1;
    }

    private void skipComment() {
        int start = at;
        int depth = 0;
        do {
            if (text.startsWith("/*", at)) {
                depth++;
                at += 2;
            } else if (text.startsWith("*/", at)) {
                depth--;
                at += 2;
            } else {
                at++;
            }
        } while (depth > 0 && at < text.length());
        if (depth > 0 && begin < 0) {
            // A comment without an end may hide statements. It is sent, so that PostgreSQL reports it.
            begin = start;
        }
    }

    /** What has no end goes on to the end of the text: PostgreSQL says so. */
    private int after(String end, int from) {
        int found = text.indexOf(end, from);
        return found < 0 ? text.length() : found + end.length();
    }
}
