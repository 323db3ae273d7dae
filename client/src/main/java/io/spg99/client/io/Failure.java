package io.spg99.client.io;

/** Ends a command with one line for the user and an exit code for scripts. */
public final class Failure extends RuntimeException {

    public static final int FAILED = 1;
    public static final int WRONG_CALL = 2;
    public static final int DIFFERENT = 3;
    public static final int NOT_ALLOWED = 4;
    public static final int WAITED_IN_VAIN = 5;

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
    public static Failure unavailable(String message) {
        return new Failure(FAILED, message, true);
    }

    public static Failure failed(String message) {
        return new Failure(FAILED, message);
    }

    public static Failure wrongCall(String message) {
        return new Failure(WRONG_CALL, message);
    }

    /** A comparison has succeeded, and has found differences. */
    public static Failure different(String message) {
        return new Failure(DIFFERENT, message);
    }

    public static Failure notAllowed(String message) {
        return new Failure(NOT_ALLOWED, message);
    }

    public static Failure waitedInVain(String message) {
        return new Failure(WAITED_IN_VAIN, message);
    }

    /** Returns the same failure with the name of its subject in front. */
    public Failure about(String subject) {
        return new Failure(exitCode, subject + ": " + getMessage(), temporary);
    }

    /** Returns the same failure with a remark at its end. */
    public Failure with(String remark) {
        return new Failure(exitCode, "%s (%s)".formatted(getMessage(), remark), temporary);
    }

    public boolean isTemporary() {
        return temporary;
    }

    public int exitCode() {
        return exitCode;
    }
}
