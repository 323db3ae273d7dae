package io.spg99.compute.slot;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WriterNames;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;

/**
 * Moves the physical slots of a database's standby, which would otherwise keep all WAL on its disk. A replica lets
 * PostgreSQL invalidate them, but a standby needs them once it is the writer. One thread at a time may call it.
 */
public final class StandbySlots {

    private final boolean logical;
    private final long keeperDistance;

    private Lsn handled = Lsn.ZERO;
    private Lsn keeper = Lsn.ZERO;

    /** @param keeperDistance how many bytes the keeper stays behind replay */
    public StandbySlots(boolean logical, long keeperDistance) {
        this.keeperDistance = keeperDistance;
        this.logical = logical;
    }

    /**
     * Blocks. Returns false if a stored slot needs WAL before the keeper. PostgreSQL refuses to read a segment that it
     * has once removed, so the standby must then be replaced.
     */
    public boolean advance(Statement agent, Lsn replayed) throws SQLException {
        if (replayed.equals(handled)) {
            return true;
        }
        // Two Safekeepers have all WAL that a standby gets.
        move(agent, WriterNames.QUORUM_SLOT, replayed);
        if (logical) {
            Lsn needed = oldestStored(agent).orElse(replayed);
            if (needed.isBefore(keeper)) {
                return false;
            }
            keeper = Lsn.max(keeper, Lsn.min(needed, new Lsn(Math.max(0, replayed.value() - keeperDistance))));
            move(agent, KeeperSlot.NAME, keeper);
        }
        handled = replayed;
        return true;
    }

    private static Optional<Lsn> oldestStored(Statement agent) throws SQLException {
        SlotSession session = new SlotSession(agent.getConnection());
        return session.hasSchema()
                ? session.stored().stream().map(SlotState::restart).reduce(Lsn::min)
                : Optional.empty();
    }

    private static void move(Statement agent, String slot, Lsn to) throws SQLException {
        agent.execute("""
                SELECT pg_replication_slot_advance(slot_name, '%2$s') FROM pg_replication_slots
                WHERE slot_name = '%1$s' AND restart_lsn < '%2$s'""".formatted(slot, to));
    }
}
