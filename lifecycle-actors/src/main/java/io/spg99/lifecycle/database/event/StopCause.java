package io.spg99.lifecycle.database.event;

/** Why a writer is stopped. */
public enum StopCause {
    IDLE("no client has used it for its idle timeout"),
    REQUESTED("a stop was requested"),
    MOVING("the database leaves its node"),
    RESTORE("the database gets another timeline");

    private final String reason;

    StopCause(String reason) {
        this.reason = reason;
    }

    /** Returns the cause as the log and the event feed give it. */
    public String reason() {
        return reason;
    }
}
