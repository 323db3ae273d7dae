package io.spg99.simulation.world;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * A database's standby. Its number is in the journal, but nobody has promised it. It outlives its owner, and two owners
 * may both try to promote it.
 */
final class StandbySim {

    private static final Lsn NEVER = new Lsn(Long.MAX_VALUE);

    private final WalSimulation world;
    private final SimProcess instance;
    private final ReplaySim replay;

    private List<WalSource> sources;

    /** The snapshot must not lie beyond the end of {@code wal}. */
    StandbySim(WalSimulation world, int generation, ArchiveSim.Snapshot snapshot, QuorumEvent.Advanced wal) {
        this.world = world;
        this.instance = new SimProcess("standby-" + generation, world.anyCompute(), generation);
        this.replay = new ReplaySim(world, instance, snapshot, wal.history(), wal.end());
        this.sources = wal.sources();
        new Fiber(world.scheduler(), instance, 0, this::run);
    }

    int generation() {
        return instance.generation();
    }

    boolean isAlive() {
        return instance.isAlive();
    }

    void expect(List<WalSource> serving) {
        sources = serving;
    }

    private void run() {
        SimScheduler scheduler = world.scheduler();
        while (true) {
            try {
                replay.fetch(instance, sources, NEVER);
            } catch (IOException e) {
                scheduler.say(() -> "gets no more WAL now: " + e.getMessage());
            }
            scheduler.ownFiber().pause(200 * SimScheduler.MILLI);
        }
    }

    /**
     * Ends the stream. Returns what it has replayed, unless it is gone or has followed another writer than the last.
     */
    Optional<ReplaySim> takeOver(QuorumReply.Prepared start) {
        if (!isAlive()) {
            return Optional.empty();
        }
        kill();
        world.checker().keeps(start, replay.history(), replay.received());
        return Optional.of(replay)
                .filter(any -> replay.history().last().equals(start.history().last()));
    }

    void kill() {
        if (isAlive()) {
            world.scheduler().say(() -> instance + " ends");
            world.network().instanceDied(instance, false);
            world.scheduler().kill(instance);
        }
    }
}
