package io.spg99.control.sql.runner;

import io.netty.buffer.ByteBuf;
import io.spg99.pgwire.BackendMessage.Report;
import java.nio.charset.StandardCharsets;

/** The mode of the library {@code spg99_read_only}, in which no statement can make a session writable. */
public final class ReadOnlyMode {

    private static final String PARAMETER = "spg99.read_only";

    static final Report NOT_CONFIRMED =
            SqlErrors.report("0A000", "the database cannot enforce read-only mode, so no statement was run");

    private ReadOnlyMode() {}

    /** The mode lasts as long as the server connection, so the Gateway must not pool it. */
    public static SqlLogin requestIn(SqlLogin login) {
        return login.with(PARAMETER, "on").with("spg99.pool_mode", "session");
    }

    static boolean isRequestedIn(SqlLogin login) {
        return login.settings().containsKey(PARAMETER);
    }

    static boolean isConfirmedBy(ByteBuf parameterStatus) {
        return parameterStatus.toString(StandardCharsets.UTF_8).equals(PARAMETER + "\0on\0");
    }
}
