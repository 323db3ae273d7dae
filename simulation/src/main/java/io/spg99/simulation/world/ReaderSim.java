package io.spg99.simulation.world;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.replication.ReplicationTarget;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.time.Duration;
import java.util.Optional;

/** A reader that follows the timeline and is no Safekeeper, such as a stock standby (rule W4). */
final class ReaderSim {

    private static final Duration PATIENCE = Duration.ofSeconds(3);

    private final WalSimulation world;
    private final SimScheduler scheduler;
    private final SimProcess instance = new SimProcess("reader", "reader");

    ReaderSim(WalSimulation world) {
        this.world = world;
        this.scheduler = world.scheduler();
        new Fiber(scheduler, instance, 0, this::run);
    }

    private void run() {
        while (true) {
            try {
                read(SafekeeperId.ALL.get(scheduler.random().nextInt(SafekeeperId.ALL.size())));
            } catch (ReplicationException e) {
                scheduler.say(() -> "cannot read: " + e.getMessage());
            }
            scheduler.ownFiber().pause(scheduler.between(50, 1500) * SimScheduler.MILLI);
        }
    }

    private void read(SafekeeperId from) throws ReplicationException {
        ReplicationTarget target = new ReplicationTarget(
                from.value(),
                1,
                world.base().timeline().value(),
                "reader",
                SafekeeperSim.COMPUTE,
                Duration.ofSeconds(1),
                PATIENCE,
                Optional.empty(),
                SafekeeperGroup.FIRST);
        try (ReplicationConnection connection =
                world.network().connector(instance).open(target)) {
            ReplicationConnection.Identity identity = connection.identify();
            Lsn start = world.base().start();
            long length = identity.position().equals(Lsn.ZERO)
                    ? 0
                    : Math.max(0, identity.position().minus(start));
            connection.start(start.plus(Math.max(0, length - scheduler.between(0, 8000))), identity.generation());
            long until = scheduler.now() + scheduler.between(1, 3) * SimScheduler.SECOND;
            while (connection.receive() != null && scheduler.now() < until) {
                // The served WAL is checked on the Safekeeper's side.
            }
        }
    }
}
