package io.spg99.control.sql.runner;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.util.ByteString;

/** What became of a request. */
public sealed interface SqlOutcome {

    /** @param scriptError the SQLSTATE of the error that ended a script, whose answer contains that error */
    record Answered(ByteString json, Optional<String> scriptError) implements SqlOutcome {}

    /**
     * PostgreSQL's or the Gateway's error, with the field names of node-postgres. The most important field comes first.
     */
    record Failed(Map<String, String> error) implements SqlOutcome {
        public Failed {
            error = Collections.unmodifiableMap(new LinkedHashMap<>(error));
        }
    }

    /** The request was rolled back, or not begun, because of a limit of {@link SqlSettings}. Nothing was committed. */
    enum Limited implements SqlOutcome {
        ANSWER_TOO_LARGE,
        OUT_OF_TIME,
        TOO_MANY,
        TOO_MANY_OF_USER,
        TOO_MANY_OF_WRONG_PASSWORD,
        NO_MEMORY
    }

    /** The Gateway cannot be reached, or has gone away. Nothing was committed. */
    record Lost(String why) implements SqlOutcome {}
}
