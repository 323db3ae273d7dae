package io.spg99.client.transfer.dump;

import io.spg99.pgwire.SqlSplitter.Kind;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;

/**
 * One SQL statement. The methods accept any index, and find no token beyond the ends.
 *
 * @param text without the semicolon at its end
 * @param tokens those outside parentheses; a pair of parentheses with its content is one token
 */
public record DumpStatement(long line, String text, List<Token> tokens) implements ScriptItem {

    /** A range of the statement's text. */
    public record Token(Kind kind, int start, int end) {}

    public boolean startsWith(String words) {
        return has(0, words);
    }

    /** Whether these keywords or symbols, separated by spaces, follow each other from {@code index} on. */
    public boolean has(int index, String words) {
        int from = 0;
        for (int i = index; i >= 0 && i < tokens.size(); i++) {
            int space = words.indexOf(' ', from);
            int length = (space < 0 ? words.length() : space) - from;
            Token token = tokens.get(i);
            if (token.end - token.start != length || !text.regionMatches(true, token.start, words, from, length)) {
                return false;
            }
            if (space < 0) {
                return true;
            }
            from = space + 1;
        }
        return false;
    }

    /** Returns the index of the first of these words, or -1. The word after a dot is a name, and never matches. */
    public int indexOf(String words) {
        for (int i = 0; i < tokens.size(); i++) {
            if (has(i, words) && !has(i - 1, ".")) {
                return i;
            }
        }
        return -1;
    }

    public boolean contains(String words) {
        return indexOf(words) >= 0;
    }

    public boolean is(int index, Kind kind) {
        return index >= 0 && index < tokens.size() && tokens.get(index).kind == kind;
    }

    /** Returns what a token stands for: a name as PostgreSQL stores it, or the content of a plain string. */
    public String value(int index) {
        String written = written(index);
        if (is(index, Kind.WORD)) {
            return foldedToLowerCase(written);
        }
        if (written.startsWith("\"") || written.startsWith("'")) {
            String quote = written.substring(0, 1);
            return written.substring(1, written.length() - 1).replace(quote + quote, quote);
        }
        return written;
    }

    /** Returns the name at this index, with its schema if one is written. */
    public String qualifiedName(int index) {
        return name(index, this::value);
    }

    /** Like {@link #qualifiedName}, but spelled as in the statement. */
    public String writtenName(int index) {
        return name(index, this::written);
    }

    private String name(int index, IntFunction<String> part) {
        return part.apply(index) + (has(index + 1, ".") ? "." + part.apply(index + 2) : "");
    }

    /** PostgreSQL folds only ASCII letters. */
    private static String foldedToLowerCase(String word) {
        char[] letters = word.toCharArray();
        for (int i = 0; i < letters.length; i++) {
            if (letters[i] >= 'A' && letters[i] <= 'Z') {
                letters[i] = Character.toLowerCase(letters[i]);
            }
        }
        return new String(letters);
    }

    public String written(int index) {
        return index >= 0 && index < tokens.size()
                ? text.substring(tokens.get(index).start, tokens.get(index).end)
                : "";
    }

    /** Returns the text with {@code replacement} in place of the tokens {@code first} to {@code last}. */
    public String replace(int first, int last, String replacement) {
        return text.substring(0, tokens.get(first).start) + replacement + text.substring(tokens.get(last).end);
    }

    /** Returns the first keywords, for a message. The rest of a statement can hold a password. */
    public String keywords() {
        String first = is(0, Kind.WORD) ? written(0).toUpperCase(Locale.ROOT) : "the statement";
        return List.of("CREATE", "ALTER", "DROP").contains(first) && is(1, Kind.WORD)
                ? first + " " + (has(1, "OR REPLACE") ? written(3) : written(1))
                : first;
    }

    /** Whether rows follow it in the script. */
    public boolean isCopyFromStdin() {
        return startsWith("COPY") && contains("FROM STDIN");
    }
}
