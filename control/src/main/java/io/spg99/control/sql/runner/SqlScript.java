package io.spg99.control.sql.runner;

import io.spg99.pgwire.SqlText;
import java.util.List;

/** Divides the text of a request into its statements. */
final class SqlScript {

    private SqlScript() {}

    /** Stops after one statement more than a request may have. */
    static List<SqlStatement> split(String text) {
        return SqlText.split(text, SqlWork.MAX_STATEMENTS + 1).stream()
                .map(part -> SqlWork.statement(part.sql(), part.offset()))
                .toList();
    }
}
