package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.load;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.gateway.lease.ReplicaRoutes;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.MoveKind;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.StopCause;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Readers;
import io.spg99.lifecycle.model.Tunables;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a Database actor does when its node, or every node, lacks memory. */
class CapacityTest {

    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);
    private static final String REASON = "no node has memory";

    @AutoClose
    private final World world = new World(KIT);

    private final TestProbe<Database.Movable> node = KIT.createTestProbe();

    @BeforeEach
    void create() {
        world.create();
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    /** The generation reports each second that it waits, and the actor has handled the last report afterwards. */
    private void waitForRoom(int generation, int seconds) {
        world.report(new GenerationEvent.AwaitsRoom(generation, REASON, false));
        for (int second = 0; second < seconds; second++) {
            world.timePasses(Duration.ofSeconds(1));
            world.report(new GenerationEvent.AwaitsRoom(generation, REASON, false));
        }
    }

    private long count(Class<? extends DatabaseEvent> kind) {
        return world.written().stream().filter(kind::isInstance).count();
    }

    /** Returns when the promises of generation 2 hold. */
    private void beginWake() {
        world.demand(Optional.of(world.clock.instant()));
        world.prepared(world.expectPrepare(2));
    }

    /** Returns the Gateway, which gets its answer when the replicas have noted the session. */
    private TestProbe<ReplicaRoutes> beginReadSession() {
        Tunables tunables = new Tunables(Duration.ofMinutes(5), false, Profile.L1, Profile.L1, PoolMode.TRANSACTION);
        world.database.tell(
                new Database.Change(tunables.with(new Readers(false, 1)), Optional.empty(), world.replies.getRef()));
        world.accepted();
        TestProbe<ReplicaRoutes> gateway = KIT.createTestProbe();
        world.database.tell(new Database.FromReaders(new ReplicaDemand("gw1", 1, 1, 1, List.of(), gateway.getRef())));
        return gateway;
    }

    @Test
    void givenAFullCluster_whenAWakeHasWaitedForTheTimeout_thenItsClientsGet53000AndLaterOnesMayTry() {
        beginWake();
        waitForRoom(2, 19);
        world.generation.expectNoMessage(Duration.ZERO);

        waitForRoom(2, 1);
        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        world.ended(2, "killed on request");

        LeaseEvent.Refused refused =
                world.expectPools(PoolsCommand.Refuse.class).answer();
        assertEquals("53000", refused.sqlState());
        assertEquals(1, world.refusals.get());
        assertEquals("database \"app\" cannot wake, because " + REASON, refused.message());
        world.expectPools(PoolsCommand.Admit.class);
        world.expectState("stopped");
        assertTrue(world.expectWritten(DatabaseEvent.GenerationEnded.class)
                .reason()
                .contains(REASON));
        assertEquals(0, count(DatabaseEvent.GenerationFailed.class));
    }

    @Test
    void givenAWakeForAReadSession_whenItIsRefused_thenTheDatabaseStaysStopped() {
        beginReadSession();
        world.prepared(world.expectPrepare(2));

        world.say(new GenerationEvent.AwaitsRoom(2, REASON, true));
        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        world.ended(2, "killed on request");

        world.expectRelease(2);
        world.quorum.expectNoMessage(Duration.ofMillis(300));
        assertInstanceOf(DatabaseEvent.GenerationEnded.class, world.written().getLast());
    }

    @Test
    void givenAProfileThatNoNodeCanHold_thenTheWakeIsRefusedAtOnce() {
        beginWake();
        world.say(new GenerationEvent.AwaitsRoom(2, REASON, true));
        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        world.ended(2, "killed on request");

        assertTrue(world.expectPools(PoolsCommand.Refuse.class).answer().hint().contains("smaller size"));
        assertEquals(0, world.refusals.get());
    }

    @Test
    void givenAWakeThatWaits_whenAnotherNodeHasRoom_thenItGoesOnThereInItsOldPlace() {
        beginWake();
        world.hasRoomElsewhere.set(true);
        waitForRoom(2, 2);

        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        world.ended(2, "killed on request");
        world.expectRelease(2);
        world.boot(3);

        assertEquals(
                world.started.getFirst().wantedSince(), world.started.getLast().wantedSince());
        assertEquals(0, world.started.getLast().failures());
        assertEquals(0, count(DatabaseEvent.GenerationFailed.class));
    }

    @Test
    void givenALostWriter_whenItIsReplaced_thenOnlyThatStartComesFirst() {
        world.wake(2);
        world.restart();
        world.expectWritten(DatabaseEvent.GenerationEnded.class);
        world.wake(3);
        world.database.tell(new Database.Stop(world.replies.getRef()));
        world.expectPools(PoolsCommand.WriterGone.class);
        world.ended(3, "stopped");
        world.expectRelease(3);
        world.expectState("stopped");
        world.wake(4);

        assertEquals(
                List.of(false, true, false),
                world.started.stream()
                        .map(spec -> spec.wantedSince().equals(Optional.of(GenerationSpec.FIRST)))
                        .toList());
    }

    @Test
    void givenAFullNode_whenThePoolsConfirmThatTheDatabaseIsIdle_thenItStopsWithoutTheLongMaintenance() {
        world.wake(2);
        world.timePasses(Duration.ofSeconds(15));

        world.say(new GenerationEvent.SleepWanted(2));
        world.expectPools(PoolsCommand.ReportIfIdle.class);
        world.generation.expectNoMessage(Duration.ZERO);
        world.say(new PoolsEvent.Idle(2));

        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        assertEquals(
                StopCause.IDLE,
                world.expectWritten(DatabaseEvent.StoppingStarted.class).cause());
    }

    @ParameterizedTest
    @CsvSource({"3, true", "60, false"})
    void givenARequestToSleepIfUnused_thenTheWriterStopsOnlyWhenThePoolsReportIt(int seconds, boolean early) {
        world.wake(2);
        world.timePasses(Duration.ofSeconds(15));

        world.database.tell(new Database.SleepIfUnused(world.replies.getRef()));
        world.accepted();
        world.expectPools(PoolsCommand.ReportIfUnused.class);
        world.generation.expectNoMessage(Duration.ZERO);
        world.timePasses(Duration.ofSeconds(seconds));
        world.say(new PoolsEvent.Idle(2));
        world.generation.expectMessage(GenerationCommand.Maintain.INSTANCE);
        world.say(new GenerationEvent.Maintained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.ended(2, "stopped");
        world.expectState("stopped");

        world.awaitIdle();
        assertEquals(
                early,
                world.catalog.changes.stream()
                        .anyMatch(change -> change.reason().endsWith("an early sleep was requested")));
    }

    @Test
    void givenReadersThatHaveLeft_whenTheNodeIsFull_thenTheReplicasEndAndTheWriterSleepsAfterThem() {
        world.wake(2);
        world.countsMemory.set(true);
        GenerationCommand.LastUsed read = new GenerationCommand.LastUsed(Optional.of(world.clock.instant()));
        beginReadSession().receiveMessage();
        world.generation.expectMessage(read);
        world.timePasses(Duration.ofSeconds(15));

        world.say(new GenerationEvent.SleepWanted(2));

        world.generation.expectMessage(read);
        world.say(new PoolsEvent.Idle(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
    }

    @Test
    void givenAReadSession_whenTheNodeIsShortOfCpuTime_thenTheWriterStays() {
        world.wake(2);
        world.hasRoomElsewhere.set(true);
        beginReadSession().receiveMessage();

        world.report(new GenerationEvent.MoveWanted(2, 1, Optional.of("db2")));

        world.generation.expectMessage(GenerationCommand.Stay.INSTANCE);
    }

    @Test
    void givenANodeThatCountsMemory_thenItLearnsOfEachUseAndOfNever() {
        world.wake(2);
        world.countsMemory.set(true);
        for (int use = 0; use < 2; use++) {
            world.timePasses(Duration.ofSeconds(5));
            world.renew(1, 0);
            world.generation.expectMessage(new GenerationCommand.LastUsed(Optional.of(world.clock.instant())));
        }

        Tunables never = new Tunables(Duration.ZERO, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION);
        world.database.tell(new Database.Change(never, Optional.empty(), world.replies.getRef()));
        world.accepted();
        world.say(load(2, Duration.ZERO, 0, 0, 0));

        world.generation.expectMessage(new GenerationCommand.LastUsed(Optional.empty()));
    }

    @Test
    void givenSmallNodes_thenADatabaseMayShrinkButNotGrowBeyondThem() {
        world.database.tell(new Database.Scale(Profile.L3, world.replies.getRef()));
        world.accepted();
        world.hasSmallNodes.set(true);
        world.database.tell(new Database.Scale(Profile.L2, world.replies.getRef()));
        world.accepted();
        Tunables tunables = new Tunables(Duration.ofMinutes(5), false, Profile.L1, Profile.L3, PoolMode.TRANSACTION);

        world.database.tell(new Database.Scale(Profile.L3, world.replies.getRef()));
        world.database.tell(new Database.Change(tunables, Optional.of(Profile.L3), world.replies.getRef()));

        world.replies.expectMessageClass(DatabaseReply.Conflict.class);
        world.replies.expectMessageClass(DatabaseReply.Conflict.class);
        assertEquals(2, count(DatabaseEvent.SizeChanged.class));
    }

    @Test
    void givenSmallNodes_thenTheAutoscalerWaitsForALargerOne() {
        world.wake(2);
        world.hasSmallNodes.set(true);
        Tunables larger = new Tunables(Duration.ofMinutes(5), true, Profile.L3, Profile.L3, PoolMode.TRANSACTION);
        world.database.tell(new Database.Change(larger, Optional.empty(), world.replies.getRef()));
        world.accepted();
        GenerationEvent.Load load = load(2, Duration.ZERO, 0, 0, 0);

        world.report(load);
        assertEquals(0, count(DatabaseEvent.ProfileChosen.class));

        world.hasSmallNodes.set(false);
        world.say(load);
        assertEquals(
                Profile.L3,
                world.expectWritten(DatabaseEvent.HandoffStarted.class).profile());
    }

    @Test
    void givenAFullCluster_whenADatabaseIsToGrow_thenTheHandoffWaitsWithoutFailing() {
        world.wake(2);
        world.database.tell(new Database.Scale(Profile.L3, world.replies.getRef()));
        world.generation.expectMessage(GenerationCommand.ShareHot.INSTANCE);
        for (int minute = 0; minute < 30; minute++) {
            world.report(new GenerationEvent.AwaitsRoom(3, REASON, false));
            world.timePasses(Duration.ofMinutes(1));
        }
        assertTrue(world.expectWritten(DatabaseEvent.HandoffPostponed.class)
                .reason()
                .contains(REASON));
        assertEquals(1, count(DatabaseEvent.HandoffPostponed.class));

        world.hasRoomElsewhere.set(true);
        world.say(new GenerationEvent.AwaitsRoom(3, REASON, false));

        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        world.timePassesUntilItActs(Duration.ofMillis(100));
        await().until(() -> world.started.getLast().generation() == 4);
        assertEquals(0, world.started.getLast().failures());
    }

    @Test
    void givenGrowthThatWaitsForRoom_whenTheLoadIsLow_thenTheAutoscalerWithdrawsIt() {
        world.wake(2);
        Tunables scaling = new Tunables(Duration.ofMinutes(5), true, Profile.L1, Profile.L2, PoolMode.TRANSACTION);
        world.database.tell(new Database.Change(scaling, Optional.of(Profile.L2), world.replies.getRef()));
        world.generation.expectMessage(GenerationCommand.ShareHot.INSTANCE);

        for (int second = 0; second < 70; second++) {
            world.say(new GenerationEvent.AwaitsRoom(3, REASON, false));
            world.report(load(2, Duration.ZERO, 0, 0, 0));
            world.timePasses(Duration.ofSeconds(1));
        }

        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        assertEquals(1, count(DatabaseEvent.HandoffAbandoned.class));
    }

    @Test
    void givenADrain_whenNoOtherNodeHasRoom_thenTheDatabaseSaysThatItStays() {
        world.wake(2);
        Database.Move move = new Database.Move(MoveKind.ACTOR, 0, false, node.getRef());
        for (int second = 0; second < 6; second++) {
            world.deliver(move);
            world.report(new GenerationEvent.AwaitsRoom(3, REASON, false));
            world.timePasses(Duration.ofSeconds(1));
        }
        node.expectNoMessage(Duration.ZERO);

        world.deliver(move);

        node.expectMessage(new Database.Movable(world.id, 0, true, true));
    }

    @Test
    void givenAnOutgrownNode_thenTheWriterMovesOnlyIfAnotherNodeHasRoom() {
        world.wake(2);
        world.report(new GenerationEvent.MoveWanted(2, 1, Optional.empty()));
        world.report(new GenerationEvent.MoveWanted(2, 1, Optional.empty()));
        assertEquals(0, count(DatabaseEvent.HandoffStarted.class));

        world.hasRoomElsewhere.set(true);
        world.say(new GenerationEvent.MoveWanted(2, 1, Optional.empty()));

        assertEquals(
                Profile.L1,
                world.expectWritten(DatabaseEvent.HandoffStarted.class).profile());
    }
}
