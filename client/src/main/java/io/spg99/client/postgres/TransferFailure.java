package io.spg99.client.postgres;

import java.sql.SQLException;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Ends an import, an export or {@code spg99 each} with a message for the user. The message never contains a password.
 */
public final class TransferFailure extends RuntimeException {

    public TransferFailure(String message) {
        super(message);
    }

    /** @param doing what failed, such as "cannot read the source's roles" */
    public static TransferFailure of(String doing, SQLException cause) {
        return new TransferFailure(doing + ": " + Errors.text(cause));
    }

    /** The server's message and hint, without the statement, which may hold a secret. */
    public static String reason(SQLException cause) {
        return Errors.text(cause);
    }

    /** This is a separate class, so that a command that only catches the failure does not load the driver. */
    private static final class Errors {
        static String text(SQLException cause) {
            ServerErrorMessage error = cause instanceof PSQLException known ? known.getServerErrorMessage() : null;
            if (error == null) {
                return String.valueOf(cause.getMessage());
            }
            return error.getMessage() + (error.getHint() == null ? "" : " (" + error.getHint() + ")");
        }
    }
}
