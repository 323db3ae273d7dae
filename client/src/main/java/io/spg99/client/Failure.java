package io.spg99.client;

/** Ends a command with one line for the user and an exit code for scripts. */
final class Failure extends RuntimeException {

    static final int FAILED = 1;
    static final int WRONG_CALL = 2;
    static final int DIFFERENT = 3;
    static final int NOT_ALLOWED = 4;
    static final int WAITED_IN_VAIN = 5;

    private final int exitCode;
    private final boolean temporary;

    private Failure(int exitCode, String message, boolean temporary) {
        super(message);
        this.exitCode = exitCode;
        this.temporary = temporary;
    }

    private Failure(int exitCode, String message) {
        this(exitCode, message, false);
    }

    /** The server cannot answer now; the same request may succeed later. */
    static Failure unavailable(String message) {
        return new Failure(FAILED, message, true);
    }

    static Failure failed(String message) {
        return new Failure(FAILED, message);
    }

    static Failure wrongCall(String message) {
        return new Failure(WRONG_CALL, message);
    }

    /** A comparison has succeeded, and has found differences. */
    static Failure different(String message) {
        return new Failure(DIFFERENT, message);
    }

    static Failure notAllowed(String message) {
        return new Failure(NOT_ALLOWED, message);
    }

    static Failure waitedInVain(String message) {
        return new Failure(WAITED_IN_VAIN, message);
    }

    /** Returns the same failure with the name of its subject in front. */
    Failure about(String subject) {
        return new Failure(exitCode, subject + ": " + getMessage(), temporary);
    }

    /** Returns the same failure with a remark at its end. */
    Failure with(String remark) {
        return new Failure(exitCode, "%s (%s)".formatted(getMessage(), remark), temporary);
    }

    boolean isTemporary() {
        return temporary;
    }

    int exitCode() {
        return exitCode;
    }
}
