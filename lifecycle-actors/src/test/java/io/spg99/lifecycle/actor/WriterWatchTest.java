package io.spg99.lifecycle.actor;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.generation.GenerationEvent.Probed;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the actor has its writer probed, and what it does with the answers. The writer is generation 2. */
class WriterWatchTest {

    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);
    private static final Lsn END = Samples.BASE.end().plus(4096);
    private static final WalHistory LINEAGE =
            WalHistory.of(1, Samples.BASE.start()).append(2, Samples.BASE.end());
    private static final SafekeeperId SK2 = SafekeeperId.ALL.get(1);
    private static final SafekeeperId SK3 = SafekeeperId.ALL.get(2);
    private static final String REASON =
            "the writer cannot commit: PostgreSQL's write of WAL does not end (node node-1)";

    @AutoClose
    private final World world = new World(KIT);

    @BeforeEach
    void aWriter() {
        world.passesProbes.set(false);
        world.create();
        world.wake(2);
        advanced(END);
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    private void advanced(Lsn end) {
        world.say(DatabaseFixtures.advanced(2, LINEAGE, end, List.of(), false));
        world.awaitIdle();
    }

    private void seconds(int count) {
        for (int second = 0; second < count; second++) {
            world.timePasses(Duration.ofSeconds(1));
        }
        world.awaitIdle();
    }

    private void unanswered() {
        world.deliver(new Database.FromGateway(new LeaseCommand.Unanswered("gw1")));
    }

    private void checks(int count, Map<SafekeeperId, String> unable) {
        for (int check = 0; check < count; check++) {
            seconds(1);
            world.expectQuorum(QuorumCommand.Survey.class);
            world.report(new Probed(2, Probed.Stage.FLUSH, false, false));
            world.say(new QuorumEvent.Surveyed(2, Map.of(), unable));
            world.awaitIdle();
        }
    }

    private void passes() {
        world.report(new Probed(2, Probed.Stage.PASSED, false, false));
    }

    private void expectLastError(Optional<String> expected) {
        await().untilAsserted(() ->
                assertEquals(expected, world.catalog.views.getLast().lastError()));
    }

    @Test
    void givenOnlyIdleClients_thenTheWriterIsNotProbed() {
        world.renew(3, 3);
        seconds(12);

        assertEquals(List.of(), world.probed);
    }

    @Test
    void givenBusyClients_thenTheWriterIsProbedOnceItsCommitsHaveStopped() {
        world.renew(1, 0);
        seconds(1);
        advanced(END.plus(1));
        seconds(2);
        assertEquals(List.of(), world.probed);

        seconds(1);
        assertEquals(List.of(2), world.probed);

        passes();
        world.renew(1, 1);
        seconds(12);
        assertEquals(List.of(2), world.probed);
    }

    @Test
    void givenCommitsThatFlow_thenTheWriterIsProbedOnlyEveryFiveSeconds() {
        world.renew(1, 0);
        for (int second = 1; second <= 5; second++) {
            assertEquals(List.of(), world.probed);
            seconds(1);
            advanced(END.plus(second));
        }
        assertEquals(List.of(2), world.probed);
    }

    @Test
    void givenAWriterThatCannotCommit_thenItEndsWithoutAnswerToItsKill_andItsNodeIsAvoided() {
        unanswered();
        checks(6, Map.of());

        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        assertEquals(
                REASON, world.expectWritten(DatabaseEvent.GenerationEnded.class).reason());
        assertEquals(List.of(2), world.avoided);
    }

    @Test
    void givenAStandby_thenItTakesOverWithoutWaitingForTheKill() {
        world.database.tell(new Database.Change(
                StoredSettings.with(Samples.TUNABLES, DatabaseSetting.STANDBY, "true"),
                Optional.empty(),
                world.replies.getRef()));
        world.accepted();
        await("the standby").until(() -> {
            seconds(1);
            return world.recovering.contains(3);
        });
        world.report(new GenerationEvent.Followed(3, END, END, Optional.of(Samples.WRITER)));

        unanswered();
        checks(6, Map.of());

        assertEquals(3, world.expectQuorum(QuorumCommand.Prepare.class).generation());
        assertEquals(
                REASON, world.expectWritten(DatabaseEvent.TakeoverStarted.class).reason());
    }

    @Test
    void givenTwoSafekeepersDown_thenTheWriterStays_andTheCauseIsShownUntilTheProbePasses() {
        unanswered();
        checks(10, Map.of(SK2, "does not answer", SK3, "does not answer"));

        expectLastError(Optional.of("commits wait, because fewer than two Safekeepers can store WAL:"
                + " sk2 does not answer, sk3 does not answer"));
        assertTrue(world.written().getLast() instanceof DatabaseEvent.GenerationReady);

        passes();
        expectLastError(Optional.empty());
    }

    @Test
    void givenASafekeeperThatGetsNoWal_thenThatIsShownWhileItLasts() {
        world.say(new QuorumEvent.Missing(2, List.of(SK3)));
        expectLastError(
                Optional.of("Safekeeper sk3 gets no WAL from the writer, so commits depend on both of the others"));

        world.say(new QuorumEvent.Missing(2, List.of()));
        expectLastError(Optional.empty());
    }

    @Test
    void givenACheckpointThatHangs_thenThatIsShownWhileItLasts() {
        world.report(load(true));
        expectLastError(Optional.of("a checkpoint has not ended within 30 s, so no snapshot can be made"));

        world.report(load(false));
        expectLastError(Optional.empty());
    }

    private static GenerationEvent.Load load(boolean checkpointHangs) {
        return new GenerationEvent.Load(
                2,
                Duration.ZERO,
                0,
                0,
                0,
                false,
                Optional.empty(),
                Optional.empty(),
                checkpointHangs,
                Optional.empty(),
                0,
                Optional.empty(),
                Duration.ZERO,
                Optional.empty());
    }
}
