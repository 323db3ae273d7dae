package io.spg99.simulation.world;

import io.spg99.simulation.world.Coverage.Visited;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumProtocol;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.quorum.WalQuorumSettings;
import io.spg99.storage.safekeeper.SafekeeperReply;

/**
 * A new store that refills itself from the others, as it does while a database sleeps. Here it does so at any time. It
 * may then disturb a writer, but must do no other harm.
 */
final class RefillSim implements Owner {

    private final WalSimulation world;
    private final SimProcess instance;
    private final QuorumProtocol quorum;
    private final long ownerToken;

    /** @param generation the number that the refill takes for itself */
    RefillSim(WalSimulation world, SafekeeperSim of, int number, int generation) {
        SimScheduler scheduler = world.scheduler();
        this.world = world;
        this.instance = new SimProcess("refill-" + number, of.machine());
        this.ownerToken = scheduler.random().nextLong();
        this.quorum = new QuorumProtocol(
                world.base(),
                world::reachable,
                WalQuorumSettings.DEFAULT,
                ownerToken,
                new SimTimers<>(scheduler, instance, this::command),
                new SimRef<>(instance.toString(), this::fromSafekeeper),
                world::logger);
        scheduler.at(
                instance,
                0,
                () -> command(new QuorumCommand.Refill(generation, new SimRef<>(instance + "-ask", reply -> {
                    scheduler.say(() -> "refill: " + reply);
                    if (reply instanceof QuorumReply.Whole) {
                        world.coverage().count(Visited.TIMELINES_REFILLED);
                    }
                    scheduler.at(null, 0, this::end);
                }))));
    }

    private void end() {
        world.scheduler().kill(instance);
    }

    @Override
    public SimProcess instance() {
        return instance;
    }

    @Override
    public long ownerToken() {
        return ownerToken;
    }

    private void command(QuorumCommand command) {
        quorum.onCommand(command);
    }

    private void fromSafekeeper(SafekeeperReply reply) {
        world.leaves(reply, this);
        world.network().send(instance, () -> {
            world.scheduler().say(() -> "<- " + reply);
            quorum.onReply(reply);
        });
    }
}
