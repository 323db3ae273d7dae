package io.spg99.safekeeper.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.WaitLimits;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class RefillTest {

    private static final TimelineId DELETED = new TimelineId("1".repeat(32));
    private static final TimelineId KEPT = new TimelineId("2".repeat(32));

    @AutoClose("shutdownTestKit")
    private final ActorTestKit kit = ActorTestKit.create();

    private final Set<TimelineId> stored = new CopyOnWriteArraySet<>(List.of(DELETED, KEPT));

    @Test
    void givenATimelineThatIsDeletedWhileItIsCopied_thenTheNextOneIsCopied() {
        TestProbe<TimelineId> copied = kit.createTestProbe();
        Map<SafekeeperId, ActorRef<StoreMessage>> others =
                Map.of(SafekeeperId.ALL.get(0), otherStore(), SafekeeperId.ALL.get(1), otherStore());
        kit.spawn(Refill.create(new Refill.World(
                () -> others,
                timeline -> false,
                base -> Behaviors.receiveMessage(neverAnswered -> {
                    copied.ref().tell(base.timeline());
                    return Behaviors.same();
                }),
                kit.system().ignoreRef())));
        assertEquals(DELETED, copied.receiveMessage(WaitLimits.HANG));

        stored.remove(DELETED);

        assertEquals(KEPT, copied.receiveMessage(WaitLimits.HANG));
    }

    private ActorRef<StoreMessage> otherStore() {
        return kit.spawn(Behaviors.receiveMessage(message -> {
            if (message instanceof StoreMessage.Ask ask) {
                ask.replyTo().tell(new StoreMessage.Listed(List.copyOf(stored), false));
            } else if (message instanceof StoreMessage.Describe describe) {
                Optional<TimelineBase> base = Optional.of(describe.timeline())
                        .filter(stored::contains)
                        .map(timeline -> new TimelineBase(timeline, 1, 1 << 20, new Lsn(0), new byte[0]));
                describe.replyTo().tell(new StoreMessage.Described(base, 1, true));
            }
            return Behaviors.same();
        }));
    }
}
