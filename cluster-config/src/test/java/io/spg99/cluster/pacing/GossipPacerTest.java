package io.spg99.cluster.pacing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.cluster.pacing.GossipPacer.Message;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.junit.jupiter.api.Test;

class GossipPacerTest {

    private boolean settled;
    private int rounds;
    private int otherTicks;

    private final BehaviorTestKit<Message> pacer = BehaviorTestKit.create(GossipPacer.create(new GossipPacer.Gossip() {
        @Override
        public boolean isSettled() {
            return settled;
        }

        @Override
        public void round() {
            rounds++;
        }

        @Override
        public void speedup() {
            otherTicks++;
        }

        @Override
        public void receptionistRound() {
            otherTicks++;
        }
    }));

    /** Returns how often the member has gossiped in this many rounds. */
    private int gossipsIn(int count) {
        rounds = 0;
        for (int round = 0; round < count; round++) {
            pacer.run(Message.ROUND);
        }
        return rounds;
    }

    @Test
    void aMemberGossipsAtOnceAfterAnEventAndInEveryRoundUntilTheClusterHasSettled() {
        assertEquals(0, gossipsIn(100));
        pacer.run(Message.CHANGED);
        assertEquals(1, rounds);
        assertEquals(100, gossipsIn(100));
        pacer.run(Message.SPEEDUP);
        pacer.run(Message.RECEPTIONIST_ROUND);
        assertEquals(2, otherTicks);

        settled = true;
        assertEquals(GossipPacer.SETTLED_ROUNDS - 1, gossipsIn(GossipPacer.SETTLED_ROUNDS - 1));
        rounds = 0;
        pacer.run(Message.CHANGED);
        pacer.run(Message.CHANGED);
        assertEquals(1, rounds, "the events of one change cause one round");
        assertEquals(GossipPacer.SETTLED_ROUNDS, gossipsIn(100));
        pacer.run(Message.SPEEDUP);
        pacer.run(Message.RECEPTIONIST_ROUND);
        assertEquals(2, otherTicks);
    }
}
