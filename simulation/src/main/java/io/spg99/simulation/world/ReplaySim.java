package io.spg99.simulation.world;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.MalformedWalException;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** The WAL that a server has replayed since its snapshot. It gets that WAL with the production fetch. */
final class ReplaySim {

    private final WalSimulation world;
    private final WalHistory history;
    private final Lsn snapshot;
    private final WalRecordWalker walker;

    private Lsn received;

    /** The snapshot must not lie beyond {@code end}. */
    ReplaySim(WalSimulation world, SimProcess server, ArchiveSim.Snapshot from, WalHistory history, Lsn end) {
        this.world = world;
        this.history = history;
        this.snapshot = from.position();
        this.received = from.horizon();
        if (!from.history().commonEnd(snapshot, history, end).equals(snapshot)) {
            throw new Violation("one history", server + " does not begin with what a snapshot holds: " + snapshot);
        }
        TimelineBase base = world.base();
        this.walker =
                new WalRecordWalker(base.systemIdentifier(), base.segmentSize(), history, snapshot, from.record());
    }

    WalHistory history() {
        return history;
    }

    Lsn received() {
        return received;
    }

    WalRecordWalker walker() {
        return walker;
    }

    /** Runs in a fiber of {@code server}. */
    void fetch(SimProcess server, List<WalSource> sources, Lsn to) throws IOException {
        WalFetch fetch = new WalFetch(
                world.base().timeline(),
                SafekeeperSim.COMPUTE,
                server.toString(),
                world.network().connector(server),
                new SimThreads(world.scheduler(), server, () -> 0));
        try {
            fetch.fetch(sources, history, received, to, this::accept);
        } catch (MalformedWalException e) {
            throw new Violation("one history", server + " cannot read its WAL: " + e.getMessage(), e);
        }
    }

    private void accept(Lsn at, ByteBuffer bytes) throws IOException {
        world.checker().right(history, at, bytes);
        received = at.plus(bytes.remaining());
        long known = snapshot.minus(at);
        if (known < bytes.remaining()) {
            bytes.position(bytes.position() + (int) Math.max(known, 0));
            walker.accept(bytes);
        }
    }
}
