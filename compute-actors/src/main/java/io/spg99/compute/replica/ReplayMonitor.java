package io.spg99.compute.replica;

import io.spg99.compute.role.ClosedRoles;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.storage.wal.Lsn;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The agent's session in a replica's server. Every method blocks, and one thread at a time may call them. */
public final class ReplayMonitor implements AutoCloseable {

    /** A server that takes longer to answer counts as frozen. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(15);

    private @Nullable Connection session;

    ReplayMonitor() {}

    /** Returns the end of the last WAL record that the server has replayed. It ends the sessions of closed roles. */
    Lsn replayed(WriterAddress server) throws SQLException {
        try (Statement statement = statement(server);
                ResultSet row = statement.executeQuery("SELECT pg_last_wal_replay_lsn(), " + ClosedRoles.EXIST)) {
            row.next();
            if (row.getBoolean(2)) {
                ClosedRoles.endSessions(statement.getConnection());
            }
            return Lsn.parse(row.getString(1));
        }
    }

    /** The caller limits the wait by an interrupt. */
    void awaitReplay(WriterAddress server, Lsn position) throws SQLException, InterruptedException {
        while (replayed(server).isBefore(position)) {
            TimeUnit.MILLISECONDS.sleep(5);
        }
    }

    private Statement statement(WriterAddress server) throws SQLException {
        if (session == null || session.isClosed()) {
            session = AgentSession.open(server.socket().orElseThrow(), ANSWER_LIMIT);
        }
        return session.createStatement();
    }

    /** The server has been killed by now, so the driver's own close would fail to send its last message. */
    @Override
    public void close() throws SQLException {
        if (session != null) {
            session.abort(Runnable::run);
        }
    }
}
