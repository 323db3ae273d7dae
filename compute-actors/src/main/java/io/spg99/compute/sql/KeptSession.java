package io.spg99.compute.sql;

import io.spg99.storage.agent.AgentSession;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A session of the agent that stays open for a moment, so that steps which follow each other share one backend. A new
 * backend costs far more than their queries. It is thread-safe.
 */
public final class KeptSession implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KeptSession.class);

    /** Covers a short wake from its first statistics to its stop. */
    private static final Duration AGENT_KEPT = Duration.ofSeconds(3);

    /** After this wait a step opens a session of its own, so that a hanging step holds up no other. */
    private static final Duration TURN_LIMIT = Duration.ofMillis(250);

    private static final int CHECK_SECONDS = 1;

    /** It must leave the session without a transaction, and may be given one in which other work has run. */
    @FunctionalInterface
    public interface Work<T> {
        T run(Connection connection) throws IOException, SQLException;
    }

    /** One period without use. The timer of an earlier period finds another instance, and so closes nothing. */
    private record Unused(Connection connection) {}

    private final Path socket;
    private final String database;
    private final String options;
    private final Duration kept;
    private final Semaphore turn = new Semaphore(1);
    private final AtomicReference<@Nullable Unused> unused = new AtomicReference<>();

    /** @param kept how long the session stays open without use */
    KeptSession(Path socket, String database, String options, Duration kept) {
        this.socket = socket;
        this.database = database;
        this.options = options;
        this.kept = kept;
    }

    /** Returns a session in the agent's own database. The first call opens it. */
    public static KeptSession ofAgent(Path socket) {
        return new KeptSession(socket, AgentSession.DATABASE, "", AGENT_KEPT);
    }

    Path socket() {
        return socket;
    }

    /**
     * Runs the work. Any failure or interrupt closes the session, because its state is unknown then. Blocks.
     *
     * @param limit of each answer
     */
    public <T> T call(Duration limit, Work<T> work) throws IOException, SQLException {
        boolean hasTurn = awaitTurn();
        try {
            Connection connection = takeOrOpen();
            boolean succeeded = false;
            try {
                connection.setNetworkTimeout(Runnable::run, Math.toIntExact(limit.toMillis()));
                T result = work.run(connection);
                succeeded = true;
                return result;
            } finally {
                if (!succeeded || !keep(connection)) {
                    closeQuietly(connection);
                }
            }
        } finally {
            if (hasTurn) {
                turn.release();
            }
        }
    }

    /** Closes the session unless a step uses it. A later call opens a new one. It does not wait for the server. */
    @Override
    public void close() {
        Unused last = unused.getAndSet(null);
        if (last != null) {
            closeQuietly(last.connection());
        }
    }

    private boolean awaitTurn() throws InterruptedIOException {
        try {
            return turn.tryAcquire(TURN_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the wait for the agent's session was interrupted");
        }
    }

    /** The backend may have been ended or stopped since its last use. */
    private Connection takeOrOpen() throws SQLException {
        Unused last = unused.getAndSet(null);
        if (last != null) {
            if (last.connection().isValid(CHECK_SECONDS)) {
                return last.connection();
            }
            closeQuietly(last.connection());
        }
        return AgentSession.open(socket, database, options, AgentSession.ANSWER_LIMIT);
    }

    /** Returns false if another session is kept already. */
    private boolean keep(Connection connection) {
        Unused period = new Unused(connection);
        if (!unused.compareAndSet(null, period)) {
            return false;
        }
        CompletableFuture.delayedExecutor(kept.toMillis(), TimeUnit.MILLISECONDS, Runnable::run)
                .execute(() -> {
                    if (unused.compareAndSet(period, null)) {
                        closeQuietly(connection);
                    }
                });
        return true;
    }

    private static void closeQuietly(Connection connection) {
        try {
            connection.close();
        } catch (SQLException e) {
            LOG.debug("the session is gone already", e);
        }
    }
}
