package io.spg99.lifecycle.database;

import static io.spg99.lifecycle.database.DatabaseFixtures.acquire;
import static io.spg99.lifecycle.database.DatabaseFixtures.historyServices;
import static io.spg99.lifecycle.database.DatabaseFixtures.load;
import static java.util.stream.Collectors.toMap;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.actor.FakeHistories;
import io.spg99.lifecycle.actor.World;
import io.spg99.lifecycle.database.DatabaseProblems.Affected;
import io.spg99.lifecycle.database.DatabaseProblems.Cause;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node knows the problems of its databases for exactly as long as they last. */
class DatabaseProblemsTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final DatabaseProblems problems = new DatabaseProblems();
    private final StorageLags lags = new StorageLags(Clock.systemUTC(), 0, problems);
    private final World world = new World(KIT, historyServices(new FakeHistories(), 0, lags));

    @BeforeEach
    void wake() {
        lags.bindTo(meters);
        world.create();
        world.wake(2);
    }

    private void letCommitsWait() {
        world.say(new QuorumEvent.Waiting(2, Optional.of("commits wait")));
        awaitSentences(Cause.COMMITS_WAIT, "commits wait");
    }

    private void awaitSentences(Cause cause, String... expected) {
        await().untilAsserted(() -> assertEquals(
                List.of(expected),
                problems.affectedBy(cause).stream().map(Affected::sentence).toList()));
        assertEquals(
                expected.length,
                meters.get("spg99.database.problems")
                        .tag("cause", cause.word())
                        .gauge()
                        .value());
    }

    private void reportLoad() {
        world.report(load(2, Duration.ZERO, 0, 0, 0));
    }

    /** A connect of the Gateway times out, and the Gateway asks for its lease again. */
    private void failToConnect(boolean writerReports) {
        world.clockAdvances(Duration.ofSeconds(3));
        if (writerReports) {
            reportLoad();
        }
        world.deliver(new Database.FromGateway(new LeaseCommand.Unanswered("gw1")));
        world.deliver(new Database.FromGateway(acquire("gw1", world.gateway.getRef())));
        world.awaitIdle();
    }

    @Test
    void givenARunningWriter_whenAGatewayKeepsFailingToConnect_thenItsClientsAreToldAndTheCauseIsShownForAWhile() {
        failToConnect(true);
        failToConnect(true);
        awaitSentences(Cause.WRITER_UNREACHABLE);

        failToConnect(true);
        assertEquals(
                "57P03",
                world.gateway.expectMessageClass(LeaseEvent.Refused.class).sqlState());
        String cause = "the Gateway at node-1 cannot connect to the writer on node-1";
        awaitSentences(Cause.WRITER_UNREACHABLE, cause);
        reportLoad();
        await().untilAsserted(() ->
                assertEquals(Optional.of(cause), world.catalog.views.getLast().lastError()));

        world.clockAdvances(Duration.ofSeconds(20));
        reportLoad();
        awaitSentences(Cause.WRITER_UNREACHABLE);
        await().untilAsserted(() ->
                assertEquals(Optional.empty(), world.catalog.views.getLast().lastError()));
    }

    @Test
    void givenAWriterThatIsAtFault_whenAGatewayKeepsFailingToConnect_thenItsClientsWaitForTheReplacement() {
        letCommitsWait();
        for (int i = 0; i < 4; i++) {
            failToConnect(true);
            awaitSentences(Cause.WRITER_UNREACHABLE);
            world.expectPools(PoolsCommand.FromGateway.class);
        }
    }

    @Test
    void givenAWriterThatIsReplacedForHanging_thenItIsCounted() {
        world.passesProbes.set(false);
        world.deliver(new Database.FromGateway(new LeaseCommand.Unanswered("gw1")));
        for (int check = 0; check < 6; check++) {
            world.report(new GenerationEvent.Probed(2, GenerationEvent.Probed.Stage.DISK, false, false));
            world.say(new QuorumEvent.Surveyed(2, Map.of(), Map.of()));
            world.awaitIdle();
        }

        assertEquals(1, meters.get("spg99.hanging.writers").functionCounter().count());
    }

    @Test
    void givenAWriterWhoseNodeIsSilent_whenAGatewayKeepsFailingToConnect_thenItsClientsWaitForTheFailover() {
        reportLoad();
        for (int i = 0; i < 4; i++) {
            failToConnect(false);
            world.expectPools(PoolsCommand.FromGateway.class);
        }
        awaitSentences(Cause.WRITER_UNREACHABLE);
    }

    @Test
    void givenACause_whenItEnds_thenItIsGone() {
        letCommitsWait();
        world.say(new QuorumEvent.Waiting(2, Optional.empty()));
        awaitSentences(Cause.COMMITS_WAIT);
    }

    @Test
    void givenACause_whenTheDatabaseFallsAsleep_thenItIsGone() {
        letCommitsWait();
        world.database.tell(new Database.Stop(world.replies.getRef()));
        world.accepted();
        world.ended(2, "stopped");
        awaitSentences(Cause.COMMITS_WAIT);
    }

    @Test
    void givenACause_whenTheActorEndsAbruptly_thenItIsGone() {
        letCommitsWait();
        KIT.stop(world.database);
        awaitSentences(Cause.COMMITS_WAIT);
    }

    @Test
    void givenAProbeThatWaitsForFullSafekeepers_whenTheWriterIsLost_thenNoCauseStays() {
        world.passesProbes.set(false);
        world.deliver(new Database.FromGateway(new LeaseCommand.Unanswered("gw1")));
        world.awaitIdle();
        Map<SafekeeperId, String> unable = SafekeeperId.ALL.stream().collect(toMap(seat -> seat, seat -> "is full"));
        for (int check = 0; check < 10; check++) {
            world.say(new QuorumEvent.Surveyed(2, Map.of(), unable));
        }
        world.awaitIdle();

        world.report(new GenerationEvent.Ended(2, false, "crashed"));
        world.expectWritten(DatabaseEvent.GenerationEnded.class);
        world.awaitIdle();

        awaitSentences(Cause.COMMITS_WAIT);
    }
}
