package io.spg99.lifecycle.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Changes for which nobody waits share a commit of the catalog, and a crash in their delay loses no event. */
class CatalogDelayTest {

    private static final Duration DELAY = Duration.ofMillis(200);

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    @AutoClose
    private final World world = new World(KIT);

    @BeforeEach
    void create() {
        world.catalog.delay = DELAY;
        world.create();
        world.expectState("stopped");
        world.catalog.changes.clear();
    }

    @Test
    void givenAnIdleDatabase_whenItSleepsQuickly_thenOneWriteHasBothStepsAndNeedsNoDelay() {
        beginSleep();
        int before = world.catalog.views.size();
        assertEquals("ready", world.catalog.last());

        world.ended(2, "stopped");

        world.expectState("stopped");
        assertEquals(before + 1, world.catalog.views.size());
        assertEquals(List.of("booting", "ready", "stopping", "stopped"), feed());
    }

    @Test
    void givenASleepThatTakesLonger_whenTheDelayHasPassed_thenTheCatalogHearsOfIt() {
        beginSleep();

        world.timePasses(DELAY);

        world.expectState("stopping");
        assertEquals(List.of("booting", "ready", "stopping"), feed());
    }

    @Test
    void givenASleepThatTheCatalogHasNotHeardOf_whenTheActorCrashes_thenTheFeedGetsEveryStepOnce() {
        beginSleep();

        crash();
        crash();

        assertEquals(List.of("booting", "ready", "stopping", "stopped"), feed());
    }

    @Test
    void givenAWakeThatTheCatalogHasNotHeardOf_whenTheActorCrashes_thenTheFeedGetsEveryStepOnce() {
        world.demand(Optional.of(Samples.AT));
        world.expectWritten(DatabaseEvent.GenerationStarting.class);
        assertEquals(List.of(), feed());

        crash();

        assertEquals(List.of("booting", "stopped"), feed());
    }

    @Test
    void givenAWriteThatFails_whenItIsRepeated_thenTheFeedGetsItsEvents() {
        beginSleep();
        world.catalog.failures.set(1);
        world.ended(2, "stopped");
        world.expectWritten(DatabaseEvent.GenerationEnded.class);

        world.timePasses(Duration.ofSeconds(2));

        world.expectState("stopped");
        assertEquals(List.of("booting", "ready", "stopping", "stopped"), feed());
    }

    @Test
    void givenAWriteThatFails_whenTheDatabaseWakesBeforeItIsRepeated_thenTheFeedGetsItsEventsToo() {
        beginSleep();
        world.catalog.failures.set(1);
        world.ended(2, "stopped");
        world.expectWritten(DatabaseEvent.GenerationEnded.class);
        world.awaitIdle();

        world.database.tell(DatabaseFixtures.start(world.replies.getRef()));
        world.accepted();

        world.expectState("booting");
        assertEquals(List.of("booting", "ready", "stopping", "stopped", "booting"), feed());
    }

    /** The API stores the view of such an answer, and a recovered actor would take the feed for complete. */
    @Test
    void givenAnEventThatIsHeldBack_whenARequestIsAccepted_thenTheFeedHasItWithoutTheDelay() {
        beginSleep();

        world.database.tell(new Database.Stop(world.replies.getRef()));
        world.accepted();

        assertEquals(List.of("booting", "ready", "stopping"), feed());
    }

    @Test
    void givenMeasuresAfterAStop_whenTheDelayHasPassed_thenTheCatalogGetsThemInOneWrite() {
        sleep();
        int before = world.catalog.views.size();

        measure(5000);
        measure(6000);
        DatabaseView meanwhile = world.catalog.views.getLast();
        assertEquals(before, world.catalog.views.size());
        assertEquals(Optional.of(meanwhile.createdAt()), meanwhile.history().historyDueAt(), "due after a crash");
        world.timePasses(DELAY);
        world.awaitIdle();

        assertEquals(before + 1, world.catalog.views.size());
        assertEquals(Optional.of("0/1770"), world.catalog.views.getLast().walLsn());
    }

    @Test
    void givenMeasuresThatAreHeldBack_whenTheActorLeaves_thenTheCatalogGetsThem() {
        sleep();
        measure(6000);

        world.database.tell(Database.Leave.INSTANCE);

        world.expectStopped();
        assertEquals(Optional.of("0/1770"), world.catalog.views.getLast().walLsn());
    }

    private void beginSleep() {
        world.wake(2);
        world.timePasses(Duration.ofSeconds(15));
        world.say(new GenerationEvent.SleepWanted(2));
        world.expectPools(PoolsCommand.ReportIfIdle.class);
        world.say(new PoolsEvent.Idle(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.expectWritten(DatabaseEvent.StoppingStarted.class);
    }

    private void sleep() {
        beginSleep();
        world.ended(2, "stopped");
        world.expectState("stopped");
    }

    private void measure(long end) {
        WalHistory history = WalHistory.of(1, new Lsn(0)).append(2, new Lsn(100));
        world.say(DatabaseFixtures.advanced(2, history, new Lsn(end), List.of(), true));
        world.expectWritten(DatabaseEvent.TimelineMeasured.class);
    }

    private void crash() {
        world.restart();
        world.expectWritten(DatabaseEvent.GenerationEnded.class);
        world.expectState("stopped");
    }

    private List<String> feed() {
        return world.catalog.changes.stream().map(StateChange::to).toList();
    }
}
