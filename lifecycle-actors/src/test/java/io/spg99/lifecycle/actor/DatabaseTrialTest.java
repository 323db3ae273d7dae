package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.restore;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.slot.SlotReport;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.Kind;
import io.spg99.lifecycle.view.LongOperation.State;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.SealRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A trial never closes its database, and its timeline is deleted however it ends. */
class DatabaseTrialTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private static final Optional<String> BUILD = Optional.of("18-icu");
    private static final HistoryReply RUNNING = new HistoryReply.Tried(false, List.of());

    private final FakeHistories histories = new FakeHistories();
    private final World world = new World(KIT, histories.services(0));

    @BeforeEach
    void create() {
        histories.passesTrials = false;
        world.create();
    }

    private FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> upgrade() {
        Copy to = new Copy(Samples.SOURCE, true, BUILD).withMaxPause(Optional.of(Duration.ofSeconds(5)));
        world.database.tell(restore(to, world.replies.getRef()));
        world.replies.expectMessageClass(DatabaseReply.Accepted.class);
        return histories.nextSeal();
    }

    private HistoryReply check(String id, Optional<String> build) {
        TestProbe<HistoryReply> caller = KIT.createTestProbe();
        world.database.tell(new Database.Try(id, build, caller.getRef()));
        return caller.receiveMessage();
    }

    private void awaitDeletion(SealRequest trial) {
        Awaitility.await("the trial's timeline is deleted")
                .until(() -> world.written().stream()
                        .anyMatch(event -> event instanceof DatabaseEvent.FormerTimelineDeleted deleted
                                && deleted.timelineId().equals(trial.timeline().value())));
    }

    private void assertUndisturbed() {
        assertFalse(world.written().stream().anyMatch(DatabaseEvent.StoppingStarted.class::isInstance));
        assertEquals("ready", world.catalog.views.getLast().state());
    }

    @Test
    void aDatabaseWakesDuringItsTrial_andGoesOnIfThatFails() {
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> trial = upgrade();
        world.wake(2);

        trial.answer().complete(new HistoryAnswer.SealRefused("the index words fails"));

        String error =
                world.catalog.awaitOperation(Kind.UPGRADE, State.FAILED).error().orElseThrow();
        assertTrue(error.endsWith("in its trial, and the database is unchanged: the index words fails"), error);
        awaitDeletion(trial.request());
        assertUndisturbed();
    }

    @Test
    void aFirstSlotThatIsCreatedDuringTheTrialIsNotDropped() {
        world.wake(2);
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> trial = upgrade();
        createSlot();

        assertFailsForTheSlot(trial);
        assertUndisturbed();
    }

    @Test
    void aFirstSlotIsAlsoKeptByTheNextIncarnationOfTheActor() {
        world.wake(2);
        upgrade();
        createSlot();

        world.restart();
        world.deliver(new Database.Describe(world.replies.getRef()));

        assertFailsForTheSlot(histories.nextSeal());
    }

    private void createSlot() {
        SlotReport.Slot slot = new SlotReport.Slot(
                "feed", "pgoutput", false, new Lsn(1), new Lsn(1), 0, 0, new SlotReport.Usage(0, ""));
        world.say(new GenerationEvent.Slots(2, new SlotReport(List.of(slot), Map.of())));
        Awaitility.await("the slot is known")
                .until(() -> !world.catalog.views.getLast().readers().slots().isEmpty());
    }

    private void assertFailsForTheSlot(FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> trial) {
        trial.answer().complete(FakeHistories.passed(trial.request()));
        world.awaitEvent(HistoryEvent.SealEnded.class);
        world.awaitIdle();

        assertTrue(world.written().stream()
                .anyMatch(event -> event instanceof DatabaseEvent.RestoreFailed failed
                        && failed.reason().contains("it has got a replication slot")));
        world.catalog.awaitOperation(Kind.UPGRADE, State.FAILED);
    }

    @Test
    void aTrialCanBeCancelled() {
        world.wake(2);
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> trial = upgrade();

        world.deliver(new Database.Cancel(
                world.catalog.awaitOperation(Kind.UPGRADE, State.RUNNING).id(), world.replies.getRef()));
        trial.answer().complete(FakeHistories.passed(trial.request()));

        world.catalog.awaitOperation(Kind.UPGRADE, State.CANCELLED);
        awaitDeletion(trial.request());
        assertUndisturbed();
    }

    @Test
    void aTrialDoesNotCountAsPause_andClientsWaitOnlyAfterIt() {
        world.wake(2);
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> trial = upgrade();
        world.timePasses(Duration.ofSeconds(10));

        trial.answer().complete(FakeHistories.passed(trial.request()));

        world.expectPools(PoolsCommand.Freeze.class);
        world.timePasses(Duration.ofSeconds(1));
        world.awaitIdle();
        assertFalse(world.written().stream().anyMatch(DatabaseEvent.RestoreFailed.class::isInstance));
    }

    @Test
    void aLostActorRepeatsARunningTrial_butNotOneThatHasPassed() {
        SealRequest first = upgrade().request();
        world.restart();
        world.deliver(new Database.Describe(world.replies.getRef()));
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> second = histories.nextSeal();
        assertEquals(first.timeline(), second.request().timeline());
        assertEquals(Optional.of(SealRequest.Trial.WHOLE), second.request().trial());

        second.answer().complete(FakeHistories.passed(first));
        SealRequest move = histories.nextSeal().request();
        world.restart();
        world.deliver(InternalMessage.Wake.INSTANCE);

        LongOperation upgrade = world.catalog.awaitOperation(Kind.UPGRADE, State.RUNNING);
        assertEquals(upgrade.id(), histories.nextSeal().request().timeline().value());
        assertNotEquals(first.timeline(), move.timeline());
        assertTrue(move.rebuilds() && world.started.isEmpty());
    }

    @Test
    void aCheckKeepsItsResult_andItsTimelineOnlyWhileItRuns() {
        world.wake(2);
        assertEquals(RUNNING, check("a", BUILD));
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> trial = histories.nextSeal();
        assertFalse(trial.request().rebuilds());
        world.awaitIdle();
        assertEquals(RUNNING, check("a", BUILD));
        assertEquals(0, world.store.deleted.get());

        trial.answer().complete(FakeHistories.passed(trial.request()));
        world.awaitEvent(HistoryEvent.CheckSealEnded.class);

        assertEquals(new HistoryReply.Tried(true, List.of()), check("a", Optional.empty()));
        awaitDeletion(trial.request());
        assertUndisturbed();
    }

    @Test
    void aCheckThatWasReplacedOrLostDoesNotPass() {
        check("a", BUILD);
        SealRequest replaced = histories.nextSeal().request();
        check("b", BUILD);
        SealRequest lost = histories.nextSeal().request();
        assertInstanceOf(HistoryReply.Conflict.class, check("a", Optional.empty()));

        world.restart();

        assertInstanceOf(HistoryReply.Conflict.class, check("b", Optional.empty()));
        awaitDeletion(replaced);
        awaitDeletion(lost);
    }

    @Test
    void theActorOfASleepingDatabaseStaysForAsLongAsSomebodyAsksForItsCheck() {
        world.expectState("stopped");
        check("a", BUILD);
        for (int minute = 0; minute < 12; minute++) {
            world.timePasses(Duration.ofMinutes(1));
            assertEquals(RUNNING, check("a", Optional.empty()));
        }
        world.awaitIdle();
        world.shard.expectNoMessage(Duration.ZERO);

        world.timePasses(Duration.ofMinutes(5));

        world.expectPassivation();
    }

    @Test
    void checksThatReplaceEachOtherLeaveOnlyTheRunningOnesTimeline() {
        List<SealRequest> trials = Stream.of("a", "b", "c")
                .map(id -> {
                    check(id, BUILD);
                    return histories.nextSeal().request();
                })
                .toList();
        world.awaitIdle();

        DatabaseState.Existing state =
                assertInstanceOf(DatabaseState.Existing.class, StoredDatabase.stateAfter(List.copyOf(world.written())));
        assertEquals(
                List.of(trials.getLast().timeline().value()), state.timelines().abandoned());
    }

    /** Only a writer runs jobs, and the server of a seal is none. */
    @Test
    void aJobThatIsDueDuringATrialRunsOnTheDatabase_andNotOnTheHiddenBranch() {
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> trial = upgrade();

        world.database.tell(new Database.JobsDue(world.clock.instant(), world.replies.getRef()));
        world.boot(2);
        world.generation.expectMessageClass(GenerationCommand.RunJobs.class);
        trial.answer().complete(FakeHistories.passed(trial.request()));
        world.expectPools(PoolsCommand.Freeze.class);
        world.awaitIdle();

        assertEquals(
                List.of(Samples.TIMELINE),
                world.started.stream().map(spec -> spec.base().timeline()).toList());
        assertNotEquals(Samples.TIMELINE, trial.request().timeline());
        assertFalse(world.written().stream().anyMatch(DatabaseEvent.TimelineReplaced.class::isInstance));
    }
}
