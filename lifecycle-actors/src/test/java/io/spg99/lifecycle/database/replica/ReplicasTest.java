package io.spg99.lifecycle.database.replica;

import static io.spg99.lifecycle.database.DatabaseFixtures.advanced;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.placement.PeerNodes;
import io.spg99.compute.replica.Replica;
import io.spg99.compute.replica.ReplicaEvent;
import io.spg99.compute.replica.ReplicaHost;
import io.spg99.compute.replica.ReplicaPlacement;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.gateway.lease.ReplicaRoutes;
import io.spg99.lifecycle.database.DatabaseCatalog;
import io.spg99.lifecycle.database.DatabaseTimings;
import io.spg99.lifecycle.database.InternalMessage.ReplicaStatus;
import io.spg99.lifecycle.database.ReplicaServices;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.metrics.Meter;
import io.spg99.lifecycle.metrics.ReplicaMetrics;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.IdleActors;
import io.spg99.testrules.MutableClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** When replicas start, get transactions and end. The test plays their node, the quorum and a Gateway. */
class ReplicasTest {

    private static final Config CONFIG = ManualTime.config().withFallback(ConfigFactory.load());

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(CONFIG);

    private static final Lsn END = new Lsn(1000);
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);

    private final MutableClock clock = new MutableClock();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final TestProbe<ReplicaHost.Begin> host = KIT.createTestProbe();
    private final TestProbe<QuorumCommand> quorum = KIT.createTestProbe();
    private final TestProbe<ReplicaStatus> database = KIT.createTestProbe();
    private final ActorRef<Replicas.Command> replicas;

    private record Agent(ReplicaHost.Begin begin, TestProbe<Replica.Command> commands) {

        String id() {
            return begin.id();
        }

        Agent report(Lsn received, Lsn replayed) {
            begin.owner()
                    .tell(new ReplicaEvent.Replayed(
                            id(),
                            new WriterAddress("127.0.0.1", 1, null, false),
                            received,
                            replayed,
                            Optional.empty()));
            return this;
        }

        Agent report() {
            return report(END, END);
        }
    }

    ReplicasTest() {
        ReplicaPlacement placement = new ReplicaPlacement(
                KIT.system().address(), new PeerNodes() {}, writer -> Optional.empty(), node -> Optional.empty());
        placement.setHosts(List.of(host.getRef()));
        Replicas.Services services = new Replicas.Services(
                ReplicaServices.from(CONFIG, placement, new ReplicaMetrics(meters)),
                Meter.NONE,
                DatabaseCatalog.NONE,
                DatabaseTimings.from(CONFIG),
                clock);
        ReplicaDemand first =
                new ReplicaDemand("gw1", 1, 1, 1, List.of(), KIT.system().ignoreRef());
        replicas = KIT.spawn(Replicas.create("db", services, facts(1, 2), first, database.getRef()));
    }

    @AfterEach
    void stop() {
        KIT.stop(replicas);
    }

    private Replicas.Facts facts(int most, int generation) {
        GenerationSpec writer = new GenerationSpec(
                "db",
                "app",
                "owner",
                "image",
                Samples.BASE,
                generation,
                1,
                ServerProfile.L1,
                OptionalInt.empty(),
                0,
                Optional.empty(),
                0,
                "tenant",
                false,
                WriteLimits.NONE,
                Optional.empty(),
                List.of(),
                false,
                false);
        return new Replicas.Facts(
                most, IDLE_TIMEOUT, Optional.of(writer), Optional.of(quorum.getRef()), List.of(), Lsn.ZERO);
    }

    private Agent expectStart() {
        QuorumCommand.Confirm confirm = quorum.expectMessageClass(QuorumCommand.Confirm.class);
        int generation = confirm.generation();
        confirm.replyTo()
                .tell(Optional.of(advanced(generation, WalHistory.of(generation, Lsn.ZERO), END, List.of(), false)));
        Agent agent = new Agent(host.receiveMessage(), KIT.createTestProbe());
        agent.begin()
                .owner()
                .tell(new ReplicaEvent.Begun(agent.id(), agent.commands().getRef(), false));
        return agent;
    }

    /** Reports as the Gateway. The answer shows the effect of all earlier messages. */
    private ReplicaRoutes ask(int active, String... busy) {
        TestProbe<ReplicaRoutes> gateway = KIT.createTestProbe();
        replicas.tell(
                new Replicas.FromGateway(new ReplicaDemand("gw1", active, active, 0, List.of(busy), gateway.getRef())));
        return gateway.receiveMessage();
    }

    private static List<String> usable(ReplicaRoutes routes) {
        return routes.replicas().stream()
                .filter(ReplicaRoutes.Replica::usable)
                .map(ReplicaRoutes.Replica::id)
                .toList();
    }

    /** Lets time pass in steps after which the Gateway's last report is still valid. */
    private void pass(int seconds, Runnable everySecond, int active, String... busy) {
        for (int second = 0; second < seconds; second++) {
            ask(active, busy);
            IdleActors.await(KIT.system().executionContext());
            clock.advance(Duration.ofSeconds(1));
            everySecond.run();
        }
    }

    private void quorumReaches(Lsn position) {
        IdleActors.moveTime(
                KIT.system().executionContext(),
                () -> ManualTime.get(KIT.system()).timePasses(Duration.ofMillis(100)));
        quorum.expectMessageClass(QuorumCommand.GetPositions.class)
                .replyTo()
                .tell(new QuorumReply.Positions(2, position, Map.of()));
    }

    @Test
    void givenManySessions_whenTheSettingAllowsTwo_thenTwoRunUntilOneSessionIsLeft() {
        Agent first = expectStart();
        assertEquals(new ReplicaRoutes(List.of(), true), ask(9));
        first.report();
        assertFalse(ask(9).starting());

        replicas.tell(facts(2, 2));
        ask(9);
        Agent second = expectStart().report();
        assertEquals(List.of(first.id(), second.id()), usable(ask(9)));
        assertEquals(2, meters.get("spg99.replicas.running").gauge().value());

        pass(20, () -> List.of(first, second).forEach(Agent::report), 1, second.id());
        first.commands().expectMessage(Replica.Stop.INSTANCE);
        assertEquals(List.of(second.id()), usable(ask(1)));
    }

    @Test
    void givenAFullNode_thenAReplicaEndsBeforeItsIdleTimeoutOnlyIfItIsUnused() {
        Agent agent = expectStart().report();
        agent.begin().owner().tell(new ReplicaEvent.SleepWanted(agent.id()));
        pass(3, agent::report, 0);
        assertEquals(List.of(agent.id()), usable(ask(0)));

        agent.begin().owner().tell(new ReplicaEvent.SleepWanted(agent.id()));

        assertEquals(List.of(), usable(ask(0)));
        pass(2, agent::report, 0);
        ask(0);
        agent.commands().expectMessage(Replica.Stop.INSTANCE);
    }

    @Test
    void givenANewGeneration_whenItsReplicaIsReady_thenTheOldOneFinishesItsTransactionsWithinTheLimit() {
        Agent old = expectStart().report();
        replicas.tell(facts(1, 3));
        Agent next = expectStart();
        assertEquals(3, next.begin().from().parent());
        old.commands().expectMessage(new Replica.Follow(next.begin().from()));
        assertEquals(List.of(old.id()), usable(ask(1)));

        next.report();
        assertEquals(List.of(next.id()), usable(ask(1, old.id())));
        Runnable reports = () -> List.of(old, next).forEach(Agent::report);
        pass(15 * 60, reports, 1, old.id());
        assertEquals(2, ask(1, old.id()).replicas().size());

        pass(1, reports, 1, old.id());
        old.commands().expectMessage(Replica.Stop.INSTANCE);
    }

    @Test
    void givenPausedReplay_whenTheLagPassesTheLimit_thenTheReplicaIsUnusableUntilItHasCaughtUp() {
        Agent agent = expectStart().report();
        Lsn later = END.plus(8);
        quorumReaches(later);

        pass(5, () -> agent.report(later, END), 1);
        assertEquals(List.of(agent.id()), usable(ask(1)));
        pass(60, () -> agent.report(later, END), 1);
        assertEquals(List.of(), usable(ask(1)));
        assertFalse(ask(1).starting());

        agent.report(later, later);
        assertEquals(List.of(agent.id()), usable(ask(1)));
    }

    @Test
    void givenAReplica_whenNoWalArrives_thenItIsReplaced() {
        Agent agent = expectStart().report();
        quorumReaches(END.plus(8));

        pass(31, agent::report, 1);

        Agent next = expectStart().report(END.plus(8), END.plus(8));
        assertEquals(List.of(next.id()), usable(ask(1)));
    }

    @Test
    void givenAnIdleWriter_whenAReplicaIsSilent_thenItIsUnusableAndLaterReplaced() {
        Agent agent = expectStart().report();

        pass(6, () -> {}, 1);
        assertEquals(List.of(), usable(ask(1)));

        pass(20, () -> {}, 1);
        agent.commands().expectMessage(Replica.Stop.INSTANCE);
        expectStart();
    }

    @Test
    void givenStartsThatFail_whenTheSecondHasFailed_thenSessionsNoLongerWait() {
        Agent first = expectStart();
        first.begin().owner().tell(new ReplicaEvent.Failed(first.id(), "the disk is full", false));
        assertTrue(ask(1).starting());

        pass(3, () -> {}, 1);
        Agent second = expectStart();
        second.begin().owner().tell(new ReplicaEvent.Failed(second.id(), "the disk is full", false));

        assertEquals(ReplicaRoutes.NONE, ask(1));
        assertEquals(2, meters.get("spg99.replica.failures").counter().count());
    }

    @Test
    void givenAFullNode_whenTheFirstStartIsRefused_thenSessionsNoLongerWait() {
        Agent agent = expectStart();

        agent.begin().owner().tell(new ReplicaEvent.Failed(agent.id(), "no node has memory", true));

        assertEquals(ReplicaRoutes.NONE, ask(1));
    }

    @Test
    void givenStartsThatFailed_whenAReplicaServes_thenTheErrorEnds() {
        for (int failure = 0; failure < 2; failure++) {
            Agent agent = expectStart();
            agent.begin().owner().tell(new ReplicaEvent.Failed(agent.id(), "the disk is full", false));
            pass(10, () -> {}, 1);
        }
        assertEquals(
                Optional.of("a read replica has failed: the disk is full"),
                nextStatus(status -> status.trouble().isPresent()).trouble());

        expectStart().report();

        assertEquals(
                Optional.empty(), nextStatus(status -> status.running() == 1).trouble());
    }

    @Test
    void givenAReplicaThatAwaitsATransaction_thenItStaysAndIsReportedForAsLongAsItSaysSo() {
        Agent agent = expectStart();
        ReplicaEvent waits = new ReplicaEvent.Begun(agent.id(), agent.commands().getRef(), true);

        pass(11 * 60, () -> agent.begin().owner().tell(waits), 1);

        assertEquals(ReplicaRoutes.NONE, ask(1));
        agent.commands().expectNoMessage(Duration.ZERO);
        String trouble =
                nextStatus(status -> status.trouble().isPresent()).trouble().orElseThrow();
        assertTrue(trouble.contains("more than 64 subtransactions"), trouble);

        pass(21, () -> {}, 1);
        agent.commands().expectMessage(Replica.Stop.INSTANCE);
    }

    private ReplicaStatus nextStatus(Predicate<ReplicaStatus> wanted) {
        return Stream.generate(database::receiveMessage)
                .filter(wanted)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void givenAReplica_whenItsGatewayIsGone_thenEverythingEndsAfterTheIdleTimeout() {
        Agent agent = expectStart().report();
        ask(1, agent.id());

        IdleActors.await(KIT.system().executionContext());
        clock.advance(IDLE_TIMEOUT.plusSeconds(1));
        agent.report();

        agent.commands().expectMessage(Replica.Stop.INSTANCE);
        host.expectTerminated(replicas);
    }
}
