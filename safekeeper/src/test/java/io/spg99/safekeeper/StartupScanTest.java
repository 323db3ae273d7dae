package io.spg99.safekeeper;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.store.StoreMessage;
import io.spg99.safekeeper.store.StoreSeat;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.testrules.IdleActors;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class StartupScanTest {

    @AutoClose("shutdownTestKit")
    private final ActorTestKit kit = ActorTestKit.create(ManualTime.config());

    private final ManualTime time = ManualTime.get(kit.system());
    private final TestProbe<SafekeeperCommand> safekeeper = kit.createTestProbe(SafekeeperCommand.class);
    private final TestProbe<StoreMessage> seat = kit.createTestProbe(StoreMessage.class);

    private void timePasses(Duration step) {
        IdleActors.moveTime(kit.system().executionContext(), () -> time.timePasses(step));
    }

    private static List<TimelineId> timelines(int count) {
        return IntStream.range(0, count)
                .mapToObj(number -> new TimelineId("%032x".formatted(number)))
                .toList();
    }

    private SafekeeperCommand.GetPosition expectAsked(TimelineId timeline) {
        SafekeeperCommand.GetPosition asked = safekeeper.expectMessageClass(SafekeeperCommand.GetPosition.class);
        assertEquals(timeline, asked.timeline());
        return asked;
    }

    private static void answer(SafekeeperCommand.GetPosition asked) {
        asked.replyTo().tell(new SafekeeperReply.UnknownTimeline(SafekeeperId.ALL.getFirst(), asked.timeline()));
    }

    @Test
    void givenNoTimelines_thenTheSeatKnowsAtOnce() {
        kit.spawn(StartupScan.create(List.of(), timeline -> false, safekeeper.getRef(), seat.getRef()));

        seat.expectMessage(StoreSeat.OPEN);
    }

    @Test
    void givenOneWithoutAnAnswer_thenTheOthersHaveTheirTurn() {
        List<TimelineId> known = timelines(3);
        kit.spawn(StartupScan.create(known, timeline -> false, safekeeper.getRef(), seat.getRef()));

        answer(expectAsked(known.get(0)));
        expectAsked(known.get(1));
        timePasses(Duration.ofSeconds(4));
        safekeeper.expectNoMessage(Duration.ZERO);
        seat.expectNoMessage(Duration.ZERO);
        timePasses(Duration.ofSeconds(1));
        answer(expectAsked(known.get(2)));

        seat.expectMessage(StoreSeat.OPEN);
    }

    @Test
    void givenHundreds_thenItRestsBetweenThem() {
        List<TimelineId> known = timelines(250);
        kit.spawn(StartupScan.create(known, timeline -> false, safekeeper.getRef(), seat.getRef()));

        for (int number = 0; number < known.size(); number++) {
            TimelineId next = known.get(number);
            if (number > 0 && number % 100 == 0) {
                // A later rest lasts as long as the work before it took on the real clock.
                timePasses(HANG);
            }
            answer(expectAsked(next));
        }

        seat.expectMessage(StoreSeat.OPEN);
    }

    @Test
    void givenHundreds_thenAllButTheFirstWaitUntilTheNodeHasStarted() {
        List<TimelineId> known = timelines(101);
        TimelineId last = known.getLast();
        kit.spawn(StartupScan.create(known, timeline -> !timeline.equals(last), safekeeper.getRef(), seat.getRef()));

        timePasses(Duration.ofSeconds(2));
        safekeeper.expectNoMessage(Duration.ofMillis(100));

        timePasses(Duration.ofSeconds(1));
        answer(expectAsked(last));
        seat.expectMessage(StoreSeat.OPEN);
    }

    @Test
    void givenSomeAtRest_thenOnlyTheOthersAreOpened() {
        List<TimelineId> known = timelines(50);
        kit.spawn(StartupScan.create(
                known, timeline -> !timeline.equals(known.get(7)), safekeeper.getRef(), seat.getRef()));

        answer(expectAsked(known.get(7)));

        seat.expectMessage(StoreSeat.OPEN);
        safekeeper.expectNoMessage(Duration.ofMillis(10));
    }
}
