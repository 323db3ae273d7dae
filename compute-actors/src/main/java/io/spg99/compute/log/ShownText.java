package io.spg99.compute.log;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Prepares statements and messages for readers who must see no password, or no row. */
public final class ShownText {

    /** A statement with one of these words may have a secret after it. */
    private static final Pattern ABOUT_PASSWORDS =
            Pattern.compile("password|scram-sha-256\\$", Pattern.CASE_INSENSITIVE);

    /** A constant may begin with any of these. The statement may be cut off, and end within one. */
    private static final Pattern CONSTANT = Pattern.compile("'|\\$(?:[\\p{L}_][\\p{L}\\p{N}_]*)?\\$");

    private static final Pattern ABOUT_LOGINS = Pattern.compile("password|identified", Pattern.CASE_INSENSITIVE);

    /** The group matches if a string begins in the token. */
    private static final Pattern QUOTED_TOKEN = Pattern.compile(" at or near \"(\\$\\D|[^']*')?");

    private static final Pattern IN_ADDRESS = Pattern.compile("(://[^\\s/:@']*:)[^\\s'@]++@");

    /** An error can quote a connection string or a mapping's options. A password can contain any character. */
    private static final Pattern IN_OPTIONS =
            Pattern.compile("(password\\s*=\\s*+)(?!'|\\$\\d+\\b).+", Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    /** These are a string, a number that is neither in a name nor a parameter, and a comment. */
    private static final Pattern VALUE = Pattern.compile("'|\\$(?!\\d)|(?<![\\p{L}\\p{N}_$])\\d|--|/\\*");

    private static final Pattern FIRST_COMMENT = Pattern.compile("^\\s*+/\\*[^*]*+(?<!/)\\*/\\s*+");

    /** Control characters other than the line feed, and the characters that change the direction of text. */
    private static final Pattern HARMFUL = Pattern.compile("[\\p{Cc}\\u2028-\\u202e\\u2066-\\u2069&&[^\\n]]");

    private ShownText() {}

    /** If the text mentions a password, removes everything from its first constant on. */
    public static String withoutSecrets(String text) {
        String shown =
                IN_OPTIONS.matcher(IN_ADDRESS.matcher(text).replaceAll("$1…@")).replaceFirst("$1…");
        if (ABOUT_PASSWORDS.matcher(shown).find()) {
            Matcher constant = CONSTANT.matcher(shown);
            if (constant.find()) {
                return shown.substring(0, constant.start()) + "'…'";
            }
        }
        return shown;
    }

    /**
     * Returns a statement up to its first constant or comment. The rest is not searched for more to show, because a value
     * with a quote in it can look like SQL.
     */
    public static String withoutValues(String statement) {
        String shown = FIRST_COMMENT.matcher(statement).replaceFirst("");
        Matcher value = VALUE.matcher(shown);
        return value.find() ? shown.substring(0, value.start()) + "…" : shown;
    }

    /**
     * Removes the token that a syntax error quotes, if that is a string or if the statement speaks of a password. The
     * token may then be the password itself, even without quotes.
     */
    static String withoutSecretToken(String message, String statement) {
        Matcher token = QUOTED_TOKEN.matcher(message);
        if (token.find()
                && (token.group(1) != null || ABOUT_LOGINS.matcher(statement).find())) {
            return message.substring(0, token.start()) + " at or near \"…\"";
        }
        return message;
    }

    /** Replaces each character that could control a terminal with a mark. */
    public static String harmless(String text) {
        return HARMFUL.matcher(text.replace("\t", "    ")).replaceAll("\ufffd");
    }

    /** Returns the first {@code limit} characters, with a mark if there were more. */
    public static String shortened(String text, int limit) {
        if (text.length() <= limit) {
            return text;
        }
        int end = Character.isHighSurrogate(text.charAt(limit - 1)) ? limit - 1 : limit;
        return text.substring(0, end) + "…";
    }
}
