package io.spg99.compute.replica;

import io.spg99.compute.role.ClosedRoles;
import io.spg99.compute.server.FollowerSession;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WriterAddress;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.TimeUnit;

/** The agent's session in a replica's server. Every method blocks, and one thread at a time may call them. */
public final class ReplayMonitor implements AutoCloseable {

    private final FollowerSession session = new FollowerSession();

    ReplayMonitor() {}

    /** Returns the end of the last WAL record that the server has replayed. It ends the sessions of closed roles. */
    Lsn replayed(WriterAddress server) throws SQLException {
        try (Statement statement = session.statement(server);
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

    @Override
    public void close() throws SQLException {
        session.close();
    }
}
