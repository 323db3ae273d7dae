package io.spg99.simulation.world;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WriterAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A second group of Safekeepers with the same three IDs. Its members get messages that were meant for the timeline's
 * group, and connect to the timeline's writers.
 *
 * <p>They have a timeline of their own with the same system identifier and the same WAL. So no check but that of the
 * group can keep them from following a writer.
 */
final class OtherGroupSim {

    private final WalSimulation world;
    private final SimScheduler scheduler;
    private final TimelineBase twin;
    private final Map<SafekeeperId, SafekeeperSim> members = new TreeMap<>();

    /** Sends the commands that the twin's own proposer would send. */
    private final SimProcess owner = new SimProcess("other-db", "other-compute");

    /** The share of an owner's requests that go to this group. */
    private final double misrouting;

    OtherGroupSim(WalSimulation world, SafekeeperGroup group) {
        this.world = world;
        this.scheduler = world.scheduler();
        this.twin = GenerationWal.baseIn(group, world.base());
        this.misrouting = scheduler.chance(0.3) ? 0 : scheduler.random().nextDouble(0.4);
        for (SafekeeperId seat : SafekeeperId.ALL) {
            // A name that says "I have replaced sk1" must not make an owner give up the sk1 of its own group.
            SafekeeperId store = scheduler.chance(0.3) ? seat.store(99, "ffffffff") : seat;
            SafekeeperSim member = SafekeeperSim.ofOtherGroup(store, twin.timeline(), world);
            member.start();
            members.put(seat, member);
        }
    }

    /** Replaces some of the Safekeepers that an owner has looked up by their namesakes in this group. */
    void misroute(Map<SafekeeperId, ActorRef<SafekeeperCommand>> reachable) {
        members.forEach((seat, member) -> {
            if (scheduler.chance(misrouting)) {
                reachable.put(seat, member.address());
            }
        });
    }

    /** Brings some members to the writer's first position, and then gives them its address. */
    void follow(QuorumReply.Prepared start, WriterAddress writer) {
        members.values().stream()
                .filter(member -> scheduler.chance(0.5))
                .forEach(member -> new Stray(member, start, writer).begin());
    }

    /** Takes one member through the steps of a generation. It gives up when a message is lost or refused. */
    private final class Stray {
        private final SafekeeperSim member;
        private final QuorumReply.Prepared start;
        private final WriterAddress writer;
        private final ActorRef<SafekeeperReply> replies = new SimRef<>("other-db", this::onReply);

        Stray(SafekeeperSim member, QuorumReply.Prepared start, WriterAddress writer) {
            this.member = member;
            this.start = start;
            this.writer = writer;
        }

        void begin() {
            send(new SafekeeperCommand.Create(twin, replies));
        }

        private void onReply(SafekeeperReply reply) {
            int generation = start.generation();
            if (reply instanceof SafekeeperReply.Created) {
                send(new SafekeeperCommand.Promise(twin.timeline(), generation, 1, false, replies));
            } else if (reply instanceof SafekeeperReply.Promised) {
                Lsn horizon = Lsn.min(
                        world.archive().newest().horizon(), start.end().segmentStart(GenerationWal.SEGMENT_SIZE));
                send(new SafekeeperCommand.Establish(
                        twin.timeline(),
                        generation,
                        1,
                        start.history(),
                        start.end(),
                        horizon,
                        start.sources(),
                        true,
                        replies));
            } else if (reply instanceof SafekeeperReply.Established) {
                send(new SafekeeperCommand.Attach(
                        twin.timeline(), generation, writer, start.sources(), member.id(), List.of(), replies));
            }
        }

        private void send(SafekeeperCommand command) {
            scheduler.at(owner, 0, () -> member.address().tell(command));
        }
    }
}
