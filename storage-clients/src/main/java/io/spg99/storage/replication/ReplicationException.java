package io.spg99.storage.replication;

import java.io.IOException;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** The server or the connection to it has failed. Another server may work, and so may the same one later. */
public final class ReplicationException extends IOException {

    /** SQLSTATE of "requested WAL segment has already been removed" (undefined_file). */
    private static final String UNDEFINED_FILE = "58P01";

    /** SQLSTATE of "replication slot is active" (object_in_use). */
    private static final String OBJECT_IN_USE = "55006";

    private final @Nullable String sqlState;

    public ReplicationException(String message) {
        super(message);
        this.sqlState = null;
    }

    /** Creates the exception for an error that the server has reported. */
    public ReplicationException(String message, String sqlState) {
        super(message);
        this.sqlState = sqlState;
    }

    ReplicationException(String message, SQLException cause) {
        super(message + ": " + cause.getMessage(), cause);
        this.sqlState = cause.getSQLState();
    }

    /** Returns the server's SQLSTATE, or that of internal_error if it gave none. */
    public String sqlState() {
        return sqlState == null ? "XX000" : sqlState;
    }

    /** True if the server says that it no longer has the WAL that was asked for. */
    public boolean walRemoved() {
        return UNDEFINED_FILE.equals(sqlState);
    }

    /** True if another connection uses the replication slot. */
    public boolean slotInUse() {
        return OBJECT_IN_USE.equals(sqlState);
    }
}
