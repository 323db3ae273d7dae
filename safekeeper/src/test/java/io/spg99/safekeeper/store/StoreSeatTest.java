package io.spg99.safekeeper.store;

import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.safekeeper.serve.InactiveTimelines;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.testrules.IdleActors;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreSeatTest {

    private final ActorTestKit kit = ActorTestKit.create(ManualTime.config());
    private final ManualTime time = ManualTime.get(kit.system());

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void givenGreetingsThatComeOftenerThanItLooks_thenItFindsThatItHasCaughtUp(@TempDir Path directory)
            throws IOException {
        TestProbe<StoreMessage> peer = kit.createTestProbe(StoreMessage.class);
        TestProbe<String> node = kit.createTestProbe(String.class);
        ActorRef<StoreMessage> seat = kit.spawn(StoreSeat.create(new StoreSeat.Home(
                StoreSeat.open(directory, SafekeeperGroup.FIRST, SafekeeperId.ALL.getFirst(), true, false),
                Map.of(),
                new InactiveTimelines(timeline -> Optional.empty()),
                kit.system().ignoreRef(),
                () -> node.getRef().tell("caught up"))));

        for (int greeting = 0; greeting < 10; greeting++) {
            seat.tell(new StoreMessage.Hello("peer", Seats.NONE, false, true, Optional.of(0), peer.getRef()));
            peer.expectMessageClass(StoreMessage.Hello.class);
            IdleActors.moveTime(kit.system().executionContext(), () -> time.timePasses(Duration.ofMillis(100)));
        }

        node.expectMessage("caught up");
    }
}
