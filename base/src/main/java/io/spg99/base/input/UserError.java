package io.spg99.base.input;

/** An error that the user must correct. The message is one line that says what to change. */
public final class UserError extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public UserError(String message) {
        super(message);
    }
}
