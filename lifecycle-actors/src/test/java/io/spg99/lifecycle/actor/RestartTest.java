package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.delete;
import static io.spg99.lifecycle.database.DatabaseFixtures.restore;
import static io.spg99.lifecycle.database.DatabaseFixtures.start;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.view.DatabaseView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A restart on request in each state. The writer is generation 2, and {@link StandbyTest} has the takeover. */
class RestartTest {

    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    @AutoClose
    private final World world = new World(KIT, new FakeHistories().services(0));

    private final TestProbe<DatabaseReply> caller = KIT.createTestProbe();

    @BeforeEach
    void create() {
        world.create();
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    private void restart(int generation) {
        world.deliver(new Database.Restart(generation, caller.getRef()));
    }

    private void drained() {
        world.expectPools(PoolsCommand.Freeze.class).replyTo().tell(new FreezeEvent.Drained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.awaitIdle();
    }

    private DatabaseView expectAnswer(String state, int generation) {
        DatabaseView view =
                caller.expectMessageClass(DatabaseReply.Accepted.class).view();
        assertEquals(List.of(state, generation), List.of(view.state(), view.generation()));
        return view;
    }

    private String refusal() {
        return caller.expectMessageClass(DatabaseReply.Conflict.class).message();
    }

    @Test
    void givenAYoungWriterWithoutClients_thenItStopsCleanlyAndTheNextStartsWithoutAPauseOrAnError() {
        world.wake(2);
        restart(2);
        drained();
        assertEquals(
                LeaseEvent.Reason.WRITER_LOST,
                world.expectPools(PoolsCommand.WriterGone.class).reason());

        world.ended(2, "stopped");

        assertEquals(Optional.empty(), expectAnswer("booting", 3).lastError());
    }

    @Test
    void givenAHangingWriter_thenTheNextStartsWithoutWaitingForItsEnd() {
        world.wake(2);
        restart(2);

        world.timePasses(Duration.ofSeconds(1));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.timePasses(Duration.ofSeconds(3));

        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        assertTrue(expectAnswer("booting", 3).lastError().orElseThrow().contains("did not stop within 3 s"));
    }

    @Test
    void givenTwoRequests_thenBothGetTheSameNewWriter() {
        world.wake(2);
        restart(2);
        drained();
        restart(2);

        world.ended(2, "stopped");

        expectAnswer("booting", 3);
        expectAnswer("booting", 3);
    }

    @Test
    void givenAReplacedWriter_whenTheRequestIsRepeated_thenItsSuccessorStays() {
        world.wake(2);

        restart(1);

        expectAnswer("ready", 2);
        assertEquals(2, world.expectWritten(DatabaseEvent.GenerationReady.class).generation());
    }

    @Test
    void givenARestart_whenItsActorIsLost_thenTheRepetitionStartsOneWriter() {
        world.wake(2);
        restart(2);
        drained();

        world.restart();
        assertTrue(caller.expectMessageClass(DatabaseReply.Unavailable.class).interrupted());
        restart(2);

        assertEquals(
                "booting",
                caller.expectMessageClass(DatabaseReply.Accepted.class).view().state());
        assertEquals(2, world.started.size());
    }

    @Test
    void givenASleepingDatabase_thenItStarts_andASecondRequestLeavesThatStartAlone() {
        restart(1);
        expectAnswer("booting", 2);

        restart(1);

        expectAnswer("booting", 2);
        assertEquals(1, world.started.size());
    }

    @Test
    void givenAnActorThatLeaves_thenAStartAndARestartAreLeftToTheNextOne() {
        world.wake(2);
        world.deliver(Database.Leave.INSTANCE);

        world.deliver(start(world.replies.getRef()));
        restart(2);
        world.close();

        assertTrue(world.replies
                .expectMessageClass(DatabaseReply.Unavailable.class)
                .interrupted());
        assertTrue(caller.expectMessageClass(DatabaseReply.Unavailable.class).interrupted());
        assertEquals(1, world.started.size());
    }

    @Test
    void givenTheStateError_thenItStartsAndClientsAreAdmittedAgain() {
        World failed = World.after(
                KIT,
                new DatabaseEvent.DatabaseCreated(Samples.spec("db1"), Samples.AT),
                DatabaseEvent.BaseMade.of(new Base("image", Samples.BASE), Samples.AT),
                new DatabaseEvent.TimelineCreated(Samples.AT),
                new DatabaseEvent.GenerationStarting(2, Samples.AT),
                new DatabaseEvent.WakeFailed("out of luck", Samples.AT));
        failed.acquire();

        failed.deliver(new Database.Restart(2, failed.replies.getRef()));

        assertEquals("booting", failed.accepted().state());
        failed.expectPools(PoolsCommand.Admit.class);
        failed.close();
    }

    @Test
    void givenAStopThatHangs_thenTheWriterIsKilledAndTheNextStarts() {
        world.wake(2);
        world.deliver(new Database.Stop(world.replies.getRef()));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        restart(2);

        world.timePasses(Duration.ofSeconds(3));
        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        world.ended(2, "killed");

        expectAnswer("booting", 3);
    }

    @Test
    void givenARestart_whenAStopIsRequested_thenTheDatabaseStaysAsleep() {
        world.wake(2);
        restart(2);
        drained();

        world.deliver(new Database.Stop(world.replies.getRef()));
        world.ended(2, "stopped");

        assertEquals("the database was stopped during its restart", refusal());
        world.expectState("stopped");
        assertEquals(1, world.started.size());
    }

    @Test
    void givenAChangeOfSizeThatWaits_thenTheNewWriterHasTheNewSize() {
        world.wake(2);
        world.deliver(new Database.Scale(Profile.L2, world.replies.getRef()));
        world.expectWritten(DatabaseEvent.HandoffStarted.class);
        restart(2);

        world.timePasses(Duration.ofSeconds(1));
        world.timePasses(Duration.ofSeconds(3));

        expectAnswer("booting", 4);
        world.awaitIdle();
        assertEquals("L2", world.started.getLast().profile().name());
        assertFalse(world.started.getLast().prepareOnly());
    }

    @Test
    void givenARestoreOrADeletion_thenItIsRefused() {
        world.wake(2);
        world.deliver(restore(new Copy(Samples.SOURCE, false), world.replies.getRef()));
        restart(2);
        assertTrue(refusal().contains("being restored"));

        world.deliver(delete(true, world.replies.getRef()));
        restart(2);
        assertEquals("the database is being deleted", refusal());
    }
}
