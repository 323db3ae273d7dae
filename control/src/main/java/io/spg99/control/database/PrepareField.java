package io.spg99.control.database;

import io.spg99.control.http.ApiError;
import io.spg99.control.http.JsonBody;
import io.spg99.pgwire.SqlText;
import io.spg99.storage.history.Preparation;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** The fields of {@code from} that ask for a masked or schema-only branch. */
final class PrepareField {

    static final String PREPARE = "from.prepare";
    static final String SCHEMA_ONLY = "from.schema_only";

    /** A script must fit into a request's body, and two of them into a message between nodes. */
    static final int MAX_BYTES = 48 * 1024;

    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private PrepareField() {}

    static Optional<Preparation> read(JsonBody from) {
        Optional<String> script = script(from, PREPARE);
        boolean schemaOnly = from.bool(SCHEMA_ONLY).orElse(false);
        return script.isPresent() || schemaOnly
                ? Optional.of(new Preparation(Optional.empty(), schemaOnly, script))
                : Optional.empty();
    }

    /** Reads a script. An empty one is refused, because it usually comes from a missing file and would mask nothing. */
    static Optional<String> script(JsonBody body, String field) {
        return body.text(field).map(text -> {
            String script = text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
            String subject = "field \"" + field + "\" ";
            if (script.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
                throw ApiError.badField(
                        field,
                        subject + "is longer than " + MAX_BYTES / 1024
                                + " KiB: keep the SQL in a procedure of the parent, and CALL that");
            }
            if (script.indexOf('\0') >= 0) {
                throw ApiError.badField(field, subject + "contains a zero byte: save the script as UTF-8");
            }
            if (SqlText.firstTokens(script, 1).isEmpty()) {
                throw ApiError.badField(field, subject + "has no SQL statement: send a script, or leave the field out");
            }
            return script;
        });
    }
}
