package io.spg99.control.sql.runner;

import java.util.List;
import java.util.Optional;

/**
 * One statement.
 *
 * @param parameters their values as text; empty for NULL
 * @param offset the number of characters before it in its script, because PostgreSQL counts positions from the
 *     statement's beginning
 * @param isAsked whether its result belongs in the answer
 */
public record SqlStatement(String text, List<Optional<String>> parameters, int offset, boolean isAsked) {

    public SqlStatement {
        parameters = List.copyOf(parameters);
    }

    /** Whether it is COMMIT, ROLLBACK or PREPARE TRANSACTION, in any spelling. */
    public boolean endsTransaction() {
        return TransactionEffect.of(text).endsTransaction();
    }

    /** Returns a statement that the client did not send, but that the client's statements need. */
    static SqlStatement around(String text) {
        return new SqlStatement(text, List.of(), 0, false);
    }
}
