package io.spg99.lifecycle.sql;

import io.spg99.gateway.wire.SqlText;
import java.util.List;

/** Divides the text of a request into its statements. */
final class Script {

    private Script() {}

    /** Stops after one statement more than a request may have. */
    static List<SqlStatement> split(String text) {
        return SqlText.split(text, SqlWork.MAX_STATEMENTS + 1).stream()
                .map(part -> SqlWork.statement(part.sql(), part.offset()))
                .toList();
    }
}
