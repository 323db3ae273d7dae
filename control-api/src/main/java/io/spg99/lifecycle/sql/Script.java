package io.spg99.lifecycle.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Divides a text into its statements, where psql would: at semicolons that are in no literal, quoted name, dollar quote, comment or
 * parenthesis, nor in the body of a function in SQL's own form ({@code BEGIN ATOMIC … END}).
 */
final class Script {

    /** Enough to know a {@code CREATE OR REPLACE FUNCTION}. */
    private static final int FIRST_WORDS = 4;

    private final String text;
    private final List<SqlStatement> statements = new ArrayList<>();

    private int at;
    /** Where the statement that is read begins; -1 before its first token. */
    private int begin = -1;

    private int parentheses;
    private int blocks;
    private final List<String> words = new ArrayList<>();

    /** Characters as PostgreSQL counts them, up to {@link #countedTo}. */
    private int counted;

    private int countedTo;

    private Script(String text) {
        this.text = text;
    }

    static List<SqlStatement> split(String text) {
        Script script = new Script(text);
        script.read();
        return script.statements;
    }

    private void read() {
        while (at < text.length() && statements.size() <= SqlWork.MAX_STATEMENTS) {
            char c = text.charAt(at);
            if (Character.isWhitespace(c)) {
                at++;
            } else if (text.startsWith("--", at)) {
                at = after("\n", at + 2);
            } else if (text.startsWith("/*", at)) {
                skipComment();
            } else if (c == ';' && parentheses == 0 && blocks == 0) {
                end();
                at++;
            } else {
                begin = begin < 0 ? at : begin;
                readToken(c);
            }
        }
        end();
    }

    private void end() {
        if (begin >= 0) {
            counted += text.codePointCount(countedTo, begin);
            countedTo = begin;
            statements.add(SqlWork.statement(text.substring(begin, at), counted));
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
    }

    /** What has no end goes on to the end of the text: PostgreSQL says so. */
    private int after(String end, int from) {
        int found = text.indexOf(end, from);
        return found < 0 ? text.length() : found + end.length();
    }
}
