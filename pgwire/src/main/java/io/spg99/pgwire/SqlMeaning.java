package io.spg99.pgwire;

import io.spg99.pgwire.SqlWord.Keyword;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Takes the tokens of one SQL text, and finds what they mean for the transaction and for the session. */
final class SqlMeaning {

    /** Receives each statement of SQL's PREPARE that the text executes or deallocates. */
    interface References {
        void found(String name, boolean deallocates);
    }

    private final @Nullable References references;

    // ---- the current statement

    /** Whether it has had no token yet. */
    private boolean empty;

    private int words;
    private Keyword statementWord = Keyword.NONE;
    private Keyword previous = Keyword.NONE;

    // ---- the whole text

    private int statements;
    private TransactionControl firstKind = TransactionControl.OTHER;
    private boolean commit;

    /** Whether a statement begins a transaction or rolls one back. */
    private boolean leaves;

    private int effects;

    SqlMeaning(@Nullable References references) {
        this.references = references;
    }

    void reset() {
        statements = 0;
        firstKind = TransactionControl.OTHER;
        commit = false;
        leaves = false;
        effects = 0;
        beginStatement();
    }

    TransactionControl verdict() {
        return commit || (leaves && statements > 1) ? TransactionControl.COMMIT : firstKind;
    }

    int statements() {
        return statements;
    }

    int effects() {
        return effects;
    }

    void addEffects(int more) {
        effects |= more;
    }

    // ---- tokens

    void beginStatement() {
        empty = true;
        words = 0;
        previous = Keyword.NONE;
        statementWord = Keyword.NONE;
    }

    /** Takes a token that is no word. The first word may still follow, as in "(SELECT ...". */
    void token() {
        countStatement();
        previous = Keyword.NONE;
    }

    void comma() {
        previous = Keyword.NONE;
    }

    void word(SqlWord word) {
        countStatement();
        words++;
        Keyword meaning = word.keyword();
        if (meaning == Keyword.NONE && word.isLongSystemName()) {
            onSystemName(word.text(StandardCharsets.ISO_8859_1));
        }
        if (words == 1) {
            statementWord = meaning;
            onFirst(word, meaning);
        } else {
            onFurther(word, meaning);
        }
        previous = meaning;
    }

    private void countStatement() {
        if (empty) {
            empty = false;
            statements++;
        }
    }

    /** Recognises families of names, such as {@code pg_temp_3} and {@code pg_try_advisory_lock_shared}. */
    private void onSystemName(String name) {
        if (name.startsWith("pg_advisory_unlock")) {
            effects |= SqlEffects.UNDO;
        } else if (name.startsWith("pg_advisory_lock") || name.startsWith("pg_try_advisory_lock")) {
            effects |= SqlEffects.ADVISORY;
        } else if (name.startsWith("pg_temp_")) {
            effects |= SqlEffects.TEMPORARY;
        } else if (name.equals("pg_export_snapshot")) {
            effects |= SqlEffects.EXPORTS_SNAPSHOT;
        }
    }

    private void onFirst(SqlWord word, Keyword meaning) {
        TransactionControl kind = switch (meaning) {
            case BEGIN -> TransactionControl.BEGIN;
            case COMMIT, PREPARE -> TransactionControl.COMMIT;
            case ROLLBACK -> TransactionControl.ROLLBACK;
            default -> TransactionControl.OTHER;
        };
        if (statements == 1) {
            firstKind = kind;
        }
        commit |= kind == TransactionControl.COMMIT;
        leaves |= kind == TransactionControl.BEGIN || kind == TransactionControl.ROLLBACK;
        switch (meaning) {
            case RESET -> effects |= SqlEffects.SETTINGS;
            case FIRST_LISTEN -> effects |= SqlEffects.LISTEN;
            case FIRST_PREPARE -> effects |= SqlEffects.PREPARE;
            case FIRST_LOAD -> effects |= SqlEffects.LOAD;
            case FIRST_OPAQUE -> effects |= SqlEffects.OPAQUE;
            case FIRST_UNDO -> effects |= SqlEffects.UNDO;
            case FIRST_DISCARD -> effects |= SqlEffects.SETTINGS | SqlEffects.UNDO;
            default -> anywhere(word, meaning);
        }
    }

    private void reportReference(References listener, SqlWord word, Keyword meaning) {
        boolean deallocates = statementWord == Keyword.FIRST_PREPARE && (words > 2 || meaning != Keyword.PREPARE);
        boolean mayExecute = statementWord == Keyword.EXECUTE
                ? words == 2
                : statementWord == Keyword.EXPLAIN || statementWord == Keyword.BEFORE_TEMP;
        if (deallocates || (mayExecute && previous == Keyword.EXECUTE)) {
            listener.found(word.text(StandardCharsets.UTF_8), deallocates);
        }
    }

    private void onFurther(SqlWord word, Keyword meaning) {
        if (references != null) {
            reportReference(references, word, meaning);
        }
        if (words == 2 && statementWord == Keyword.SET && meaning != Keyword.LOCAL && meaning != Keyword.TRANSACTION) {
            effects |= SqlEffects.SETTINGS;
        }
        if (words == 2 && statementWord == Keyword.PREPARE && meaning != Keyword.TRANSACTION) {
            effects |= SqlEffects.PREPARE;
        }
        if (meaning == Keyword.TEMP && (previous == Keyword.BEFORE_TEMP || previous == Keyword.LOCAL)) {
            effects |= SqlEffects.TEMPORARY;
        }
        if (meaning == Keyword.HOLD && previous == Keyword.WITH) {
            effects |= SqlEffects.HOLD;
        }
        anywhere(word, meaning);
    }

    private void anywhere(SqlWord word, Keyword meaning) {
        switch (meaning) {
            case SET_CONFIG -> effects |= SqlEffects.SET_CONFIG;
            case HIDDEN -> effects |= SqlEffects.HIDDEN;
            default -> {}
        }
        if (word.isPgTemp()) {
            effects |= SqlEffects.TEMPORARY;
        }
    }
}
