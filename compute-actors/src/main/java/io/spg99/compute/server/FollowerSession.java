package io.spg99.compute.server;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The agent's session in the server of a {@link Follower}. One thread at a time may use it, and any may close it. */
public final class FollowerSession implements AutoCloseable {

    /** A server that takes longer to answer counts as frozen. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(15);

    /** A session keeps answering when its postmaster hangs, so only a new login shows that the whole server works. */
    private static final Duration LIFETIME = Duration.ofSeconds(5);

    /** See add_replay_position in spg99_guard.c. */
    private static final Pattern POSITION = Pattern.compile("spg99_guard: replayed=(\\d+)");

    private volatile @Nullable Connection session;
    private volatile boolean closed;
    private volatile long openedNanos;

    /** Opens the session if the last one has ended or is too old. Blocks. */
    public Statement statement(WriterAddress server) throws SQLException {
        Connection current = session;
        if (current != null && System.nanoTime() - openedNanos >= LIFETIME.toNanos()) {
            current.close();
        }
        if (current == null || current.isClosed()) {
            current = AgentSession.open(server.socket().orElseThrow(), ANSWER_LIMIT);
            session = current;
            openedNanos = System.nanoTime();
        }
        if (closed) {
            close();
        }
        return current.createStatement();
    }

    /** Tries a login, and returns the position of replay that the refusal names. Is empty if the login succeeds. Blocks. */
    static Optional<Lsn> positionInRefusal(WriterAddress server) throws SQLException {
        try {
            AgentSession.open(server.socket().orElseThrow(), ANSWER_LIMIT).close();
            return Optional.empty();
        } catch (SQLException refusal) {
            Matcher position = POSITION.matcher(String.valueOf(refusal.getMessage()));
            if (!position.find()) {
                throw refusal;
            }
            return Optional.of(new Lsn(Long.parseLong(position.group(1))));
        }
    }

    /** The server may be frozen or gone, so the driver's own close could fail to send its last message. */
    @Override
    public void close() throws SQLException {
        closed = true;
        Connection current = session;
        if (current != null) {
            current.abort(Runnable::run);
        }
    }
}
