package io.spg99.control.sql.runner;

import java.util.List;
import java.util.Optional;

/**
 * One statement.
 *
 * @param parameters as text; empty for NULL
 * @param offset     characters before it in the text that it is a part of: PostgreSQL counts positions from its beginning
 * @param isAsked    whether its result belongs into the answer
 */
public record SqlStatement(String text, List<Optional<String>> parameters, int offset, boolean isAsked) {

    public SqlStatement {
        parameters = List.copyOf(parameters);
    }

    /** Whether it is COMMIT, ROLLBACK or PREPARE TRANSACTION, in any spelling. */
    public boolean endsTransaction() {
        return TransactionEffect.of(text).endsTransaction();
    }

    /** One that nobody asked for, but that those that were asked for need. */
    static SqlStatement around(String text) {
        return new SqlStatement(text, List.of(), 0, false);
    }
}
