package io.spg99.control.sql.runner;

import io.spg99.pgwire.SqlText;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * What a statement can do to its transaction, as far as its text tells. The kind decides when the commit is requested,
 * and what can be said about a statement that did not end well. In case of doubt, the more careful kind is chosen.
 *
 * @param mayReturnRows whether the result can be of any size, so that the commit must wait for it
 * @param commitsByItself whether it can commit a part of its work while it runs, outside a transaction block
 * @param savepoint the name in a statement about a savepoint, else empty
 */
record TransactionEffect(Control control, boolean mayReturnRows, boolean commitsByItself, String savepoint) {

    enum Control {
        NONE,
        BEGIN,
        COMMIT,
        /** PREPARE TRANSACTION. */
        PREPARE,
        ROLLBACK,
        SAVEPOINT,
        RELEASE,
        ROLLBACK_TO
    }

    /** Enough for {@code ROLLBACK TRANSACTION TO SAVEPOINT name}. */
    private static final int TOKENS = 8;

    /** The first tokens of all statements of PostgreSQL 17 and 18 that send data without a RETURNING clause. */
    private static final Set<String> QUERIES =
            Set.of("(", "select", "with", "values", "table", "show", "explain", "fetch", "execute", "call", "copy");

    private static final Pattern RETURNING = Pattern.compile("returning", Pattern.CASE_INSENSITIVE);
    private static final Pattern COMMIT_OR_CALL = Pattern.compile("\\b(commit|call)\\b", Pattern.CASE_INSENSITIVE);
    private static final Pattern CONCURRENTLY = Pattern.compile("\\bconcurrently\\b", Pattern.CASE_INSENSITIVE);

    static TransactionEffect of(String text) {
        List<String> tokens = SqlText.firstTokens(text, TOKENS).stream()
                .map(token -> token.startsWith("\"") ? token : token.toLowerCase(Locale.ROOT))
                .toList();
        Control control = control(tokens);
        return new TransactionEffect(
                control,
                mayReturnRows(at(tokens, 0), text),
                commitsByItself(at(tokens, 0), text),
                savepoint(control, tokens));
    }

    /** PostgreSQL answers ROLLBACK to a COMMIT or PREPARE TRANSACTION that had no usable transaction. */
    TransactionEffect answeredWith(String tag) {
        return makesDurable() && tag.equals("ROLLBACK") ? of(tag) : this;
    }

    boolean endsTransaction() {
        return makesDurable() || control == Control.ROLLBACK;
    }

    boolean makesDurable() {
        return control == Control.COMMIT || control == Control.PREPARE;
    }

    private static Control control(List<String> tokens) {
        String second = at(tokens, 1);
        return switch (at(tokens, 0)) {
            case "begin", "start" -> Control.BEGIN;
            case "commit", "end" -> second.equals("prepared") ? Control.NONE : Control.COMMIT;
            case "rollback", "abort" ->
                tokens.contains("to")
                        ? Control.ROLLBACK_TO
                        : second.equals("prepared") ? Control.NONE : Control.ROLLBACK;
            // A prepared statement may be named "transaction".
            case "prepare" ->
                second.equals("transaction") && !Set.of("as", "(").contains(at(tokens, 2))
                        ? Control.PREPARE
                        : Control.NONE;
            case "savepoint" -> Control.SAVEPOINT;
            case "release" -> Control.RELEASE;
            default -> Control.NONE;
        };
    }

    private static boolean mayReturnRows(String first, String text) {
        return switch (first) {
            case "insert", "update", "delete", "merge" ->
                RETURNING.matcher(text).find();
            default -> QUERIES.contains(first);
        };
    }

    /** VACUUM and similar commands commit too, but repeating them does nothing twice and does not fail. */
    private static boolean commitsByItself(String first, String text) {
        return switch (first) {
            case "call" -> true;
            case "do" -> COMMIT_OR_CALL.matcher(text).find();
            case "create", "drop", "alter", "reindex" ->
                CONCURRENTLY.matcher(text).find();
            default -> false;
        };
    }

    private static String savepoint(Control control, List<String> tokens) {
        if (control != Control.SAVEPOINT && control != Control.RELEASE && control != Control.ROLLBACK_TO) {
            return "";
        }
        int start = control == Control.ROLLBACK_TO ? tokens.indexOf("to") + 1 : 1;
        if (at(tokens, start).equals("savepoint") && start + 1 < tokens.size()) {
            start++;
        }
        // A name with Unicode escapes has several tokens.
        String name = String.join("", tokens.subList(start, tokens.size()));
        return name.length() > 1 && name.startsWith("\"") ? name.substring(1, name.length() - 1) : name;
    }

    private static String at(List<String> tokens, int index) {
        return index < tokens.size() ? tokens.get(index) : "";
    }
}
