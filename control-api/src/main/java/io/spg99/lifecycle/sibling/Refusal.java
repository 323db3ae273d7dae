package io.spg99.lifecycle.sibling;

import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingAnswer.Message;

/** The error that a statement gets. Tools recognize PostgreSQL's codes and words, so the factories keep them. */
public final class Refusal extends RuntimeException {

    public static final String NOT_SUPPORTED = "0A000";
    public static final String INVALID_VALUE = "22023";
    public static final String UNKNOWN_DATABASE = "3D000";
    public static final String DENIED = "42501";
    public static final String DUPLICATE = "42P04";
    public static final String LIMIT_EXCEEDED = "53400";
    public static final String WRONG_STATE = "55000";
    public static final String IN_USE = "55006";
    public static final String UNAVAILABLE = "57P03";

    private final String sqlState;
    private final String detail;
    private final String hint;

    public Refusal(String sqlState, String message, String hint) {
        this(sqlState, message, "", hint);
    }

    public Refusal(String sqlState, String message, String detail, String hint) {
        super(message, null, false, false);
        this.sqlState = sqlState;
        this.detail = detail;
        this.hint = hint;
    }

    static Refusal unknown(String database) {
        return new Refusal(UNKNOWN_DATABASE, "database \"" + database + "\" does not exist", "");
    }

    static Refusal duplicate(String database) {
        return new Refusal(DUPLICATE, "database \"" + database + "\" already exists", "");
    }

    static Refusal inUse(String database, String hint) {
        return new Refusal(IN_USE, "database \"" + database + "\" is being accessed by other users", hint);
    }

    /** @param action such as "drop" */
    static Refusal denied(String action, String detail, String hint) {
        return new Refusal(DENIED, "permission denied to " + action + " database", detail, hint);
    }

    public String sqlState() {
        return sqlState;
    }

    SiblingAnswer answer() {
        return SiblingAnswer.of(new Message(sqlState, String.valueOf(getMessage()), detail, hint));
    }
}
