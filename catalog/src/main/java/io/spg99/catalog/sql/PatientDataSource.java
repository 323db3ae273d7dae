package io.spg99.catalog.sql;

import io.spg99.base.time.SteadyClock;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Gives a connection pool its connections to the PostgreSQL of the journal and the catalog. It retries constantly, so
 * there is a connection as soon as the server is back. A pool that got the failure at once would back off for longer
 * and longer instead. The pools create this class by its name.
 */
public final class PatientDataSource extends PGSimpleDataSource {

    private static final long serialVersionUID = 1;

    /** The pool tries again after this time. It only bounds the wait of the pool's thread for new connections. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** The limit of the login and of each answer, unless the URL has one. */
    private static final int ANSWER_LIMIT_SECONDS = 30;

    private static final Duration PAUSE = Duration.ofMillis(50);

    /**
     * Returns true if the server is unavailable, starting or stopping, or was lost during the request. A retry may then
     * succeed.
     */
    public static boolean isAway(SQLException e) {
        String state = e.getSQLState();
        return panicIn(e).isPresent()
                || (state != null && (state.startsWith("08") || state.startsWith("57P0") || state.equals("53300")));
    }

    /** Returns the function of PostgreSQL that has ended the whole server with this error, if one has. */
    static Optional<String> panicIn(SQLException e) {
        Throwable error = e instanceof BatchUpdateException ? e.getNextException() : e;
        return error instanceof PSQLException postgres
                ? Optional.ofNullable(postgres.getServerErrorMessage())
                        .filter(message -> "PANIC".equals(message.getSeverity()))
                        .map(ServerErrorMessage::getRoutine)
                : Optional.empty();
    }

    @Override
    public Connection getConnection(@Nullable String user, @Nullable String password) throws SQLException {
        if (getSocketTimeout() == 0) {
            setSocketTimeout(ANSWER_LIMIT_SECONDS);
        }
        Instant end = SteadyClock.CLOCK.instant().plus(LIMIT);
        while (true) {
            try {
                return super.getConnection(user, password);
            } catch (SQLException e) {
                if (!isAway(e) || SteadyClock.CLOCK.instant().isAfter(end)) {
                    throw e;
                }
                pause(e);
            }
        }
    }

    private static void pause(SQLException reason) throws SQLException {
        try {
            Thread.sleep(PAUSE);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw reason;
        }
    }
}
