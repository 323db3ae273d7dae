package io.spg99.cluster.pacing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.cluster.pacing.GossipPacer.Message;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.junit.jupiter.api.Test;

class GossipPacerTest {

    private boolean settled;
    private boolean agreed = true;
    private int rounds;
    private int otherTicks;

    private final BehaviorTestKit<Message> pacer = BehaviorTestKit.create(GossipPacer.create(new GossipPacer.Gossip() {
        @Override
        public boolean isSettled() {
            return settled;
        }

        @Override
        public boolean isAgreed() {
            return agreed;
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
        assertEquals(0, rounds, "gossip causes events, so events must not cause more gossip");
        assertEquals(GossipPacer.SETTLED_ROUNDS, gossipsIn(100));
        pacer.run(Message.SPEEDUP);
        pacer.run(Message.RECEPTIONIST_ROUND);
        assertEquals(2, otherTicks);
    }

    @Test
    void membersThatDoNotAgreeGossipSlowlyUntilTheyDo() {
        agreed = false;
        pacer.run(Message.CHANGED);
        assertEquals(GossipPacer.ROUNDS_TO_AGREE - 1, gossipsIn(GossipPacer.ROUNDS_TO_AGREE - 1));
        pacer.run(Message.CHANGED);
        assertEquals(1, gossipsIn(100), "an event does not begin the count again");

        rounds = 0;
        for (Message message : Message.values()) {
            pacer.run(message);
        }
        assertEquals(1, rounds, "only the slow round gossips");
        assertEquals(0, otherTicks);

        agreed = true;
        pacer.run(Message.SLOW_ROUND);
        assertEquals(100, gossipsIn(100));
    }
}
