package io.spg99.lifecycle.sql;

/** An answer, or a part of it, is larger than its limit. */
final class TooLargeException extends Exception {
    private static final long serialVersionUID = 1L;

    TooLargeException() {
        super("answer too large");
    }
}
