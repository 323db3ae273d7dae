package io.spg99.compute.slot;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.retention.WalHold;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** What the agent does for slots before a new writer admits its first client. Both methods block. */
public final class SlotSetup {

    private SlotSetup() {}

    /** Makes the stored slots. A consumer that found its slot missing would create it again, and so skip changes. */
    public static void restore(Connection agent, String database, String owner) throws SQLException {
        SlotSession session = new SlotSession(agent);
        if (!session.hasSchema()) {
            session.createSchema();
        }
        session.setReplication(owner, true);
        session.restoreAll(database);
        session.moveKeeperToStored();
    }

    /** Forgets the stored slots, because the WAL of a writer without logical replication cannot be decoded. */
    public static void remove(Connection agent, String owner, Optional<WalHold> hold) throws IOException, SQLException {
        SlotSession session = new SlotSession(agent);
        session.setReplication(owner, false);
        if (session.hasSchema()) {
            // The schema goes last, so that the next start repeats what a crash has interrupted.
            Lsn now = session.deleteAll();
            if (hold.isPresent()) {
                hold.get().release(now);
            }
            session.dropSchema();
        }
    }
}
