package io.spg99.compute.generation;

import io.spg99.compute.server.FollowerSession;
import io.spg99.compute.slot.StandbySlots;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WriterAddress;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The agent's SQL in a database's standby. One thread at a time may poll, and any may call the other methods. */
final class StandbyMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(StandbyMonitor.class);

    /** A server that has not answered for this long counts as frozen. */
    private static final Duration SILENCE_LIMIT = Duration.ofSeconds(20);

    /** A logical slot is stored only when its creation has ended, and then needs the WAL from that creation's start. */
    private static final long KEEPER_DISTANCE = 128 << 20;

    private final FollowerSession session = new FollowerSession();
    private final StandbySlots slots;

    private volatile Lsn replayed = Lsn.ZERO;
    private volatile long answeredNanos;
    private volatile boolean lacksWalOfSlot;

    StandbyMonitor(boolean logical) {
        this.slots = new StandbySlots(logical, KEEPER_DISTANCE);
    }

    /** Blocks. */
    void poll(WriterAddress server, boolean movesSlots) throws SQLException {
        try (Statement statement = session.statement(server)) {
            try (ResultSet row = statement.executeQuery("SELECT pg_last_wal_replay_lsn()")) {
                row.next();
                onAnswer(Lsn.parse(row.getString(1)));
            }
            if (movesSlots && !slots.advance(statement, replayed)) {
                lacksWalOfSlot = true;
            }
        }
    }

    void onAnswer(Lsn position) {
        answeredNanos = System.nanoTime();
        replayed = position;
    }

    /** Returns the end of the last record that was replayed, or zero until the server has answered. */
    Lsn replayed() {
        return replayed;
    }

    Optional<String> failure() {
        if (lacksWalOfSlot) {
            return Optional.of("it has removed WAL that a new logical slot needs");
        }
        return !replayed.equals(Lsn.ZERO) && System.nanoTime() - answeredNanos >= SILENCE_LIMIT.toNanos()
                ? Optional.of("PostgreSQL does not respond: limit=" + SILENCE_LIMIT)
                : Optional.empty();
    }

    /** Does not block. */
    void close() {
        try {
            session.close();
        } catch (SQLException e) {
            LOG.debug("the session in the standby is gone already", e);
        }
    }
}
