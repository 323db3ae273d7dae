package io.spg99.compute.log;

import io.spg99.base.message.MessageBounds;
import java.time.Instant;

/**
 * A message of a server, as its tenant may see it.
 *
 * @param at when it was read
 * @param severity PostgreSQL's word: {@code ERROR}, {@code LOG}
 * @param code SQLSTATE; empty if it has none
 * @param process id of the process that logged it; 0 for the platform
 * @param message its text, with line feeds but no other control characters
 */
public record LogLine(Instant at, String severity, String code, int process, String message) {

    /** The SQLSTATE of the lines that say who has ended a session. */
    public static final String SESSION_ENDED = "57P01";

    /** The message can end with a statement. */
    private static final int MESSAGE_BYTES = 16_000;

    public LogLine {
        message = MessageBounds.text(message, MESSAGE_BYTES);
    }
}
