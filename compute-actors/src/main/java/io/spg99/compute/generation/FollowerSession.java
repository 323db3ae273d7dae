package io.spg99.compute.generation;

import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The agent's session in the server of a {@link Follower}. One thread at a time may use it, and any may close it. */
public final class FollowerSession implements AutoCloseable {

    /** A server that takes longer to answer counts as frozen. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(15);

    private volatile @Nullable Connection session;
    private volatile boolean closed;

    /** Opens the session if the last one has ended. Blocks. */
    public Statement statement(WriterAddress server) throws SQLException {
        Connection current = session;
        if (current == null || current.isClosed()) {
            current = AgentSession.open(server.socket().orElseThrow(), ANSWER_LIMIT);
            session = current;
        }
        if (closed) {
            close();
        }
        return current.createStatement();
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
