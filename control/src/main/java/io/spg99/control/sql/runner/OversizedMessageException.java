package io.spg99.control.sql.runner;

/** A message of the server is longer than its limit. */
final class OversizedMessageException extends Exception {
    private static final long serialVersionUID = 1L;

    OversizedMessageException() {
        super("message too long");
    }
}
