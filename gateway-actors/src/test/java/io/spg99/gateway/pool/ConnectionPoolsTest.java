package io.spg99.gateway.pool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.WriterLocation;
import io.spg99.testrules.IdleActors;
import io.spg99.testrules.MutableClock;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ConnectionPoolsTest {

    private static final Duration TTL = Duration.ofSeconds(6);
    private static final Duration IDLE = Duration.ofSeconds(20);
    private static final Duration A_MOMENT = Duration.ofMillis(50);
    private static final LeaseEvent.Refused REFUSED = new LeaseEvent.Refused("57P03", "being deleted", "");

    @AutoClose("shutdownTestKit")
    private final ActorTestKit actors = ActorTestKit.create(ManualTime.config());

    private final ManualTime time = ManualTime.get(actors.system());
    private final MutableClock clock = new MutableClock();
    private final TestProbe<PoolsEvent> database = actors.createTestProbe();
    private final TestProbe<LeaseEvent> one = actors.createTestProbe();
    private final TestProbe<LeaseEvent> two = actors.createTestProbe();
    private final TestProbe<PoolsEvent.Activity> activities = actors.createTestProbe();
    private final ActorRef<PoolsCommand> pools =
            actors.spawn(ConnectionPools.create(database.ref(), new PoolsSettings(TTL, IDLE, 3, 90), clock));

    /** In steps, as time goes. */
    private void pass(Duration duration) {
        Duration step = Duration.ofSeconds(2);
        for (Duration done = Duration.ZERO; done.compareTo(duration) < 0; done = done.plus(step)) {
            IdleActors.moveTime(actors.system().executionContext(), () -> {
                clock.advance(step);
                time.timePasses(step);
            });
            activity();
        }
    }

    private PoolsEvent.Activity activity() {
        pools.tell(new PoolsCommand.GetActivity(activities.ref()));
        return activities.receiveMessage();
    }

    private void gateway(LeaseCommand command) {
        pools.tell(new PoolsCommand.FromGateway(command));
    }

    private void acquire(String gateway, TestProbe<LeaseEvent> probe) {
        gateway(new LeaseCommand.Acquire(gateway, false, Optional.empty(), probe.ref()));
    }

    private void renew(String gateway, int generation, int connections, TestProbe<LeaseEvent> probe) {
        gateway(new LeaseCommand.Renew(gateway, generation, connections, 0, 0, probe.ref()));
    }

    private void ready(int generation) {
        pools.tell(new PoolsCommand.WriterReady(generation, new WriterLocation("host", 5432, Optional.empty())));
    }

    private void coming(int generation) {
        pools.tell(new PoolsCommand.WriterComing(generation, new WriterLocation("host", 5432, Optional.empty())));
    }

    private static LeaseEvent said(int generation) {
        return new LeaseEvent.Coming(generation, new WriterLocation("host", 5432, Optional.empty()));
    }

    private static LeaseEvent granted(int generation) {
        return granted(generation, 90);
    }

    private static LeaseEvent granted(int generation, int share) {
        return new LeaseEvent.Granted(generation, new WriterLocation("host", 5432, Optional.empty()), TTL, share);
    }

    private static LeaseEvent lost(int generation) {
        return new LeaseEvent.Revoked(generation, LeaseEvent.Reason.WRITER_LOST);
    }

    @Test
    void givenConnectionsThatAskForNothing_thenTheDatabaseIsIdleAllTheSame() {
        ready(2);
        acquire("gw1", one);
        one.expectMessage(granted(2));
        gateway(new LeaseCommand.Renew("gw1", 2, 5, 0, 4, one.ref()));
        pass(IDLE.plus(TTL.dividedBy(2)));
        database.expectNoMessage(Duration.ZERO);
        for (Duration passed = Duration.ZERO; passed.compareTo(IDLE) <= 0; passed = passed.plus(TTL.dividedBy(2))) {
            gateway(new LeaseCommand.Renew("gw1", 2, 5, 0, 5, one.ref()));
            pass(TTL.dividedBy(2));
        }
        assertEquals(new PoolsEvent.Idle(2), database.receiveMessage());
        assertEquals(5, activity().connections());
    }

    private void askIfUnused() {
        pools.tell(PoolsCommand.ReportIfUnused.INSTANCE);
        activity();
    }

    @Test
    void givenAClientThatHasLeft_whenAskedIfUnused_thenTheDatabaseIsIdleOnceBeforeItsTimeout() {
        ready(2);
        acquire("gw1", one);
        renew("gw1", 2, 1, one);
        askIfUnused();
        renew("gw1", 2, 0, one);
        activity();

        pass(Duration.ofSeconds(2));
        database.expectNoMessage(Duration.ZERO);
        pass(Duration.ofSeconds(2));
        database.expectMessage(new PoolsEvent.Idle(2));
        pass(IDLE.dividedBy(2));
        database.expectNoMessage(Duration.ZERO);
    }

    @Test
    void givenAnIdleClient_whenAskedIfUnused_thenTheIdleTimeoutHoldsAlsoAfterItHasLeft() {
        ready(2);
        acquire("gw1", one);
        gateway(new LeaseCommand.Renew("gw1", 2, 1, 0, 1, one.ref()));
        askIfUnused();

        pass(Duration.ofSeconds(4));
        renew("gw1", 2, 0, one);
        pass(IDLE.dividedBy(2));
        database.expectNoMessage(Duration.ZERO);
    }

    @Test
    void givenAClientThatComesAndGoes_whenAskedIfUnusedBefore_thenTheIdleTimeoutHolds() {
        ready(2);
        askIfUnused();
        pass(Duration.ofSeconds(2));
        clock.advance(Duration.ofMillis(500));
        acquire("gw1", one);
        renew("gw1", 2, 1, one);
        renew("gw1", 2, 0, one);
        activity();

        IdleActors.moveTime(actors.system().executionContext(), () -> {
            clock.advance(Duration.ofMillis(500));
            time.timePasses(Duration.ofSeconds(1));
        });
        activity();
        pass(IDLE.dividedBy(2));
        database.expectNoMessage(Duration.ZERO);
    }

    @Test
    void givenAnotherWriterOrNoIdleTimeout_whenAskedIfUnused_thenNothingIsReported() {
        ready(2);
        askIfUnused();
        ready(3);
        pass(Duration.ofSeconds(4));
        pools.tell(new PoolsCommand.SetIdleTimeout(Duration.ZERO));
        askIfUnused();
        pass(Duration.ofSeconds(4));

        database.expectNoMessage(Duration.ZERO);
    }

    @Test
    void givenNoWriter_whenAHealthCheckComes_thenItIsRefusedAndWakesNothing() {
        gateway(new LeaseCommand.Acquire("gw1", true, Optional.empty(), one.ref()));
        assertEquals("57P03", one.expectMessageClass(LeaseEvent.Refused.class).sqlState());
        database.expectNoMessage(Duration.ZERO);
        ready(2);
        gateway(new LeaseCommand.Acquire("gw1", true, Optional.empty(), one.ref()));
        one.expectMessage(granted(2));
    }

    @Test
    void givenAFreezeThatIsNotDrained_whenResumed_thenWhoAskedHearsWhatWasInTheWay() {
        TestProbe<FreezeEvent> freezes = actors.createTestProbe();
        ready(2);
        acquire("gw1", one);
        one.expectMessage(granted(2));
        pools.tell(new PoolsCommand.Freeze(TTL, freezes.ref()));
        int freeze = one.expectMessageClass(LeaseEvent.Frozen.class).freeze();
        gateway(new LeaseCommand.Draining("gw1", 2, freeze, 1, 2, false));
        pools.tell(PoolsCommand.Resume.INSTANCE);
        freezes.expectMessage(new FreezeEvent.Thawed(2, 1, 2));
        one.expectMessage(new LeaseEvent.Resumed(2, freeze));
    }

    @Test
    void givenADrainLimit_whenItPassesJustAfterTheDrain_thenNoClientGetsToTheWriterThatStops() {
        TestProbe<FreezeEvent> freezes = actors.createTestProbe();
        ready(2);
        acquire("gw1", one);
        one.expectMessage(granted(2));
        pools.tell(new PoolsCommand.Freeze(TTL, freezes.ref()));
        int inVain = one.expectMessageClass(LeaseEvent.Frozen.class).freeze();
        pools.tell(PoolsCommand.ResumeUnlessDrained.INSTANCE);
        freezes.expectMessage(new FreezeEvent.Thawed(2, 0, 0));
        one.expectMessage(new LeaseEvent.Resumed(2, inVain));

        pools.tell(new PoolsCommand.Freeze(TTL, freezes.ref()));
        int freeze = one.expectMessageClass(LeaseEvent.Frozen.class).freeze();
        gateway(new LeaseCommand.Draining("gw1", 2, freeze, 0, 0, false));
        pools.tell(PoolsCommand.ResumeUnlessDrained.INSTANCE);
        freezes.expectMessage(new FreezeEvent.Drained(2));
        pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.WRITER_LOST));

        one.expectMessage(new LeaseEvent.Revoked(2, LeaseEvent.Reason.WRITER_LOST));
    }

    @Test
    void givenAFreezeForSleep_whenAnotherIsAskedFor_thenTheFirstHoldsUntilItIsDrained() {
        TestProbe<FreezeEvent> first = actors.createTestProbe();
        TestProbe<FreezeEvent> second = actors.createTestProbe();
        ready(2);
        acquire("gw1", one);
        one.expectMessage(granted(2));
        pools.tell(new PoolsCommand.FreezeForSleep(TTL, first.ref()));
        int freeze = one.expectMessageClass(LeaseEvent.Frozen.class).freeze();

        pools.tell(new PoolsCommand.FreezeForSleep(TTL, second.ref()));
        second.expectMessage(new FreezeEvent.Thawed(2, 0, 0));
        gateway(new LeaseCommand.Draining("gw1", 2, freeze, 0, 0, false));
        first.expectMessage(new FreezeEvent.Drained(2));
    }

    @Test
    void givenAListener_whenAllHaveDrained_thenASecondFreezeLetsItTakeTheLastNotifications() {
        TestProbe<FreezeEvent> freezes = actors.createTestProbe();
        ready(2);
        acquire("gw1", one);
        one.expectMessage(granted(2));
        pools.tell(new PoolsCommand.Freeze(TTL, freezes.ref()));
        LeaseEvent.Frozen first = one.expectMessageClass(LeaseEvent.Frozen.class);

        gateway(new LeaseCommand.Draining("gw1", 2, first.freeze(), 0, 0, true));

        LeaseEvent.Frozen second = one.expectMessageClass(LeaseEvent.Frozen.class);
        assertFalse(first.allDrained());
        assertTrue(second.allDrained());
        freezes.expectNoMessage(Duration.ZERO);
        gateway(new LeaseCommand.Draining("gw1", 2, second.freeze(), 0, 0, false));
        freezes.expectMessage(new FreezeEvent.Drained(2));
    }

    @Test
    void givenADatabaseThatHearsNothing_whenGatewaysAnswerWhoFroze_thenItIsDrained() {
        TestProbe<FreezeEvent> freezes = actors.createTestProbe();
        ready(2);
        acquire("gw1", one);
        one.expectMessage(granted(2));
        pools.tell(new PoolsCommand.Freeze(TTL, freezes.ref()));
        LeaseEvent.Frozen frozen = one.expectMessageClass(LeaseEvent.Frozen.class);
        frozen.askedBy().orElseThrow().tell(new LeaseCommand.Draining("gw1", 2, frozen.freeze(), 0, 0, false));
        freezes.expectMessage(new FreezeEvent.Drained(2));
    }

    @Test
    void givenAWriterOfAnotherProfile_whenItsConnectionsAreTold_thenEveryGatewayHasItsShare() {
        ready(2);
        acquire("gw1", one);
        one.expectMessage(granted(2));
        pools.tell(new PoolsCommand.SetServerConnections(180));
        one.expectMessage(granted(2, 180));
        pools.tell(new PoolsCommand.SetServerConnections(180));
        one.expectNoMessage(A_MOMENT);
    }

    @Test
    void givenNoWriter_whenManyAcquire_thenOneDemandAndAllAreGranted() {
        acquire("one", one);
        acquire("two", two);
        acquire("one", one);
        database.expectMessage(PoolsEvent.Demand.INSTANCE);
        database.expectNoMessage(A_MOMENT);
        assertEquals(2, activity().waiting());

        ready(2);
        one.expectMessage(granted(2, 45));
        two.expectMessage(granted(2, 45));
        one.expectNoMessage(A_MOMENT);
        assertEquals(0, activity().waiting());
        assertEquals(2, activity().leases());
    }

    @Test
    void givenGatewaysThatComeAndGo_thenEachIsToldItsShareOfTheConnections() {
        ready(2);
        acquire("one", one);
        one.expectMessage(granted(2, 90));
        acquire("two", two);
        two.expectMessage(granted(2, 45));
        one.expectMessage(granted(2, 45));
        gateway(new LeaseCommand.Release("two", 2));
        one.expectMessage(granted(2, 90));
        two.expectNoMessage(A_MOMENT);
    }

    @Test
    void givenWaiting_whenAWriterComes_thenAllAreToldAndStillWait() {
        acquire("one", one);
        coming(2);
        one.expectMessage(said(2));
        acquire("two", two);
        two.expectMessage(said(2));
        assertEquals(2, activity().waiting());
        assertEquals(0, activity().leases());
        ready(2);
        one.expectMessage(granted(2, 45));
        two.expectMessage(granted(2, 45));
        acquire("one", one);
        one.expectMessage(granted(2, 45));
        one.expectNoMessage(A_MOMENT);
    }

    @Test
    void givenAWriterThatComes_whenItIsGoneOrRefused_thenTheNextToWaitIsNotTold() {
        acquire("one", one);
        coming(2);
        one.expectMessage(said(2));
        pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.WRITER_LOST));
        acquire("two", two);
        two.expectNoMessage(A_MOMENT);
        coming(3);
        one.expectMessage(said(3));
        two.expectMessage(said(3));
        pools.tell(new PoolsCommand.Refuse(REFUSED));
        one.expectMessage(REFUSED);
        pools.tell(PoolsCommand.Admit.INSTANCE);
        acquire("one", one);
        one.expectNoMessage(A_MOMENT);
    }

    @Test
    void givenLease_whenAcquiredAgain_thenGrantedAgain() {
        ready(2);
        acquire("one", one);
        acquire("one", one);
        one.expectMessage(granted(2));
        one.expectMessage(granted(2));
        assertEquals(1, activity().leases());
    }

    @Test
    void givenLeases_whenWriterIsGone_thenRevokedAndTheNextAcquireDemands() {
        ready(2);
        acquire("one", one);
        one.expectMessage(granted(2));
        pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.WRITER_LOST));
        one.expectMessage(lost(2));
        acquire("one", one);
        database.expectMessage(PoolsEvent.Demand.INSTANCE);
        ready(3);
        one.expectMessage(granted(3));
    }

    @Test
    void givenLeases_whenTheNextWriterIsReady_thenTheOldOnesAreRevoked() {
        ready(2);
        acquire("one", one);
        one.expectMessage(granted(2));
        ready(3);
        one.expectMessage(lost(2));
        renew("two", 2, 1, two);
        two.expectMessage(lost(2));
    }

    @Test
    void givenPoolsThatBeginAfterAWriterWasLost_whenItsLeaseIsRenewed_thenRevoked() {
        pools.tell(new PoolsCommand.Ended(2));
        renew("one", 2, 5, one);
        one.expectMessage(lost(2));
    }

    @Test
    void givenForgottenLease_whenRenewed_thenItIsThereAgain() {
        renew("one", 2, 5, one);
        one.expectNoMessage(A_MOMENT);
        ready(2);
        renew("one", 2, 5, one);
        one.expectNoMessage(A_MOMENT);
        assertEquals(5, activity().connections());
    }

    @Test
    void givenLease_whenNotRenewed_thenItExpires() {
        ready(2);
        acquire("one", one);
        renew("one", 2, 1, one);
        pass(TTL.minusSeconds(2));
        renew("one", 2, 1, one);
        pass(TTL.minusSeconds(2));
        assertEquals(1, activity().connections());
        pass(Duration.ofSeconds(4));
        assertEquals(0, activity().leases());
    }

    @Test
    void givenWait_whenNotRepeated_thenForgottenAndTheNextOneDemandsAgain() {
        acquire("one", one);
        database.expectMessage(PoolsEvent.Demand.INSTANCE);
        pass(TTL.plusSeconds(3));
        assertEquals(0, activity().waiting());
        acquire("one", one);
        database.expectMessage(PoolsEvent.Demand.INSTANCE);
    }

    @Test
    void givenWait_whenWithdrawn_thenNoGrant() {
        acquire("one", one);
        gateway(new LeaseCommand.Release("one", LeaseCommand.Release.ANY_GENERATION));
        ready(2);
        one.expectNoMessage(A_MOMENT);
        assertEquals(0, activity().leases());
    }

    @Test
    void givenLateRelease_whenOfAnOlderGeneration_thenTheLeaseStays() {
        ready(3);
        acquire("one", one);
        gateway(new LeaseCommand.Release("one", 2));
        assertEquals(1, activity().leases());
        gateway(new LeaseCommand.Release("one", 3));
        assertEquals(0, activity().leases());
    }

    @Test
    void givenClientsThatWaitForServerConnections_thenTheirNumberIsToldWhenItChanges() {
        ready(2);
        acquire("one", one);
        acquire("two", two);
        gateway(new LeaseCommand.Renew("one", 2, 5, 2, 0, one.ref()));
        database.expectMessage(new PoolsEvent.Queue(2));
        gateway(new LeaseCommand.Renew("two", 2, 5, 1, 0, two.ref()));
        database.expectMessage(new PoolsEvent.Queue(3));
        gateway(new LeaseCommand.Renew("two", 2, 9, 1, 0, two.ref()));
        database.expectNoMessage(A_MOMENT);
        gateway(new LeaseCommand.Release("one", 2));
        database.expectMessage(new PoolsEvent.Queue(1));
        pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.WRITER_LOST));
        database.expectMessage(new PoolsEvent.Queue(0));
    }

    @Test
    void givenNoConnections_whenIdleTimeoutPasses_thenIdleAndAgainLater() {
        ready(2);
        pass(IDLE.plusSeconds(2));
        database.expectMessage(new PoolsEvent.Idle(2));
        database.expectNoMessage(A_MOMENT);
        pass(IDLE.plusSeconds(2));
        database.expectMessage(new PoolsEvent.Idle(2));
    }

    @Test
    void givenConnections_whenTheyEnd_thenTheIdleTimeoutBegins() {
        ready(2);
        acquire("one", one);
        for (Duration held = Duration.ZERO; held.compareTo(IDLE.multipliedBy(2)) < 0; held = held.plusSeconds(4)) {
            renew("one", 2, 1, one);
            pass(Duration.ofSeconds(4));
        }
        database.expectNoMessage(A_MOMENT);
        gateway(new LeaseCommand.Release("one", 2));
        pass(IDLE.minusSeconds(2));
        database.expectNoMessage(A_MOMENT);
        pass(Duration.ofSeconds(4));
        database.expectMessage(new PoolsEvent.Idle(2));
    }

    @Test
    void givenLeaseWithoutCountedConnections_thenItKeepsNothingAwake() {
        ready(2);
        acquire("exporter", one);
        for (Duration held = Duration.ZERO; held.compareTo(IDLE.plusSeconds(4)) < 0; held = held.plusSeconds(4)) {
            renew("exporter", 2, 0, one);
            acquire("exporter", one);
            pass(Duration.ofSeconds(4));
        }
        database.expectMessage(new PoolsEvent.Idle(2));
    }

    @Test
    void givenIdleTimeoutNever_thenNeverIdle() {
        pools.tell(new PoolsCommand.SetIdleTimeout(Duration.ZERO));
        ready(2);
        pass(IDLE.multipliedBy(2));
        database.expectNoMessage(A_MOMENT);
        pools.tell(new PoolsCommand.SetIdleTimeout(Duration.ofSeconds(10)));
        pass(Duration.ofSeconds(3));
        database.expectMessage(new PoolsEvent.Idle(2));
    }

    @Test
    void givenRefusal_whenAcquired_thenRefusedUntilAdmittedOrReady() {
        acquire("one", one);
        database.expectMessage(PoolsEvent.Demand.INSTANCE);
        pools.tell(new PoolsCommand.Refuse(REFUSED));
        one.expectMessage(REFUSED);
        acquire("two", two);
        two.expectMessage(REFUSED);
        pools.tell(PoolsCommand.Admit.INSTANCE);
        acquire("two", two);
        database.expectMessage(PoolsEvent.Demand.INSTANCE);
        pools.tell(new PoolsCommand.Refuse(REFUSED));
        two.expectMessage(REFUSED);
        ready(2);
        acquire("two", two);
        two.expectMessage(granted(2));
    }

    @Test
    void givenTooManyGateways_thenTheNextIsRefused() {
        acquire("a", two);
        acquire("b", two);
        acquire("c", two);
        acquire("one", one);
        assertEquals("53300", one.expectMessageClass(LeaseEvent.Refused.class).sqlState());
    }
}
