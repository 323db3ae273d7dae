package io.spg99.control.sibling;

import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingAnswer.Message;
import io.spg99.control.job.OwnerSession;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.model.ObjectName;
import java.sql.SQLException;
import java.util.Objects;
import java.util.function.Function;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** The error that a statement gets. Tools recognize PostgreSQL's codes and words, so the factories keep them. */
public final class StatementRefusal extends RuntimeException {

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

    public StatementRefusal(String sqlState, String message, String hint) {
        this(sqlState, message, "", hint);
    }

    public StatementRefusal(String sqlState, String message, String detail, String hint) {
        super(message, null, false, false);
        this.sqlState = sqlState;
        this.detail = detail;
        this.hint = hint;
    }

    static StatementRefusal unknown(String database) {
        return new StatementRefusal(UNKNOWN_DATABASE, "database \"" + database + "\" does not exist", "");
    }

    static StatementRefusal taken(String database) {
        return new StatementRefusal(DUPLICATE, "database \"" + database + "\" already exists", "");
    }

    /** Returns the error that a session gets for the failure of any step. */
    public static StatementRefusal of(Throwable failure) {
        return switch (Refused.cause(failure)) {
            case StatementRefusal refusal -> refusal;
            case SQLException refused -> fromSibling(refused);
            default -> inPostgresWords(Refused.from(failure));
        };
    }

    private static StatementRefusal inPostgresWords(Refused refused) {
        Refused.Words words = refused.words();
        String subject = words.subject();
        Function<String, StatementRefusal> as =
                code -> new StatementRefusal(code, String.valueOf(refused.getMessage()), words.detail(), words.hint());
        return switch (refused.kind()) {
            case INVALID -> as.apply(INVALID_VALUE);
            case INVALID_NAME ->
                new StatementRefusal(
                        "42602", "invalid database name \"" + subject + "\"", "Here " + ObjectName.RULE + ".");
            case RESERVED_NAME ->
                new StatementRefusal("42939", "database name \"" + subject + "\" is reserved", "Choose another name.");
            case FORBIDDEN -> as.apply(DENIED);
            case NOT_FOUND -> subject.isEmpty() ? as.apply(UNKNOWN_DATABASE) : unknown(subject);
            case NAME_TAKEN -> taken(subject);
            case PROTECTED -> denied(subject, words.detail(), words.hint());
            case UNKNOWN_ROLE -> as.apply("42704");
            case IS_TEMPLATE -> as.apply("42809");
            case IN_USE -> as.apply(IN_USE);
            case CONFLICT, STALE -> as.apply(WRONG_STATE);
            case LIMIT -> as.apply(LIMIT_EXCEEDED);
            case TOO_MANY, UNAVAILABLE -> as.apply(UNAVAILABLE);
            case INTERNAL -> as.apply("XX000");
        };
    }

    /** The session that asked stays open, so it must not get a code that makes its driver close it. */
    private static StatementRefusal fromSibling(SQLException refused) {
        ServerErrorMessage sent = refused instanceof PSQLException known ? known.getServerErrorMessage() : null;
        String code = Objects.requireNonNullElse(refused.getSQLState(), "08");
        String hint = sent == null ? "" : Objects.requireNonNullElse(sent.getHint(), "");
        String reason = OwnerSession.reason(refused);
        return new StatementRefusal(
                code.startsWith("08") || code.startsWith("57") ? UNAVAILABLE : code,
                reason,
                sent == null ? "" : Objects.requireNonNullElse(sent.getDetail(), ""),
                code.equals("42704") && reason.startsWith("role ")
                        ? "The other database lacks the role. GRANT ... ON DATABASE shares a role of this database with it."
                        : hint);
    }

    /** @param action such as "drop" */
    static StatementRefusal denied(String action, String detail, String hint) {
        return new StatementRefusal(DENIED, "permission denied to " + action + " database", detail, hint);
    }

    public String sqlState() {
        return sqlState;
    }

    SiblingAnswer answer() {
        return SiblingAnswer.of(new Message(sqlState, String.valueOf(getMessage()), detail, hint));
    }
}
