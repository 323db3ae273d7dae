package io.spg99.lifecycle.sql;

/** A message of the server is longer than its limit. */
final class TooLargeException extends Exception {
    private static final long serialVersionUID = 1L;

    TooLargeException() {
        super("message too long");
    }
}
