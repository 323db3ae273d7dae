package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.advanced;
import static io.spg99.lifecycle.database.DatabaseFixtures.load;
import static io.spg99.lifecycle.database.DatabaseFixtures.start;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.MoveKind;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.handoff.MoveRequest;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A change of profile, step by step, and what may come between, with fakes for everything around the actor. */
class HandoffTest {

    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    /** Where the writer, generation 2, is; and a bit further on. */
    private static final Lsn END = Samples.BASE.end().plus(4096);

    private static final WalHistory LINEAGE =
            WalHistory.of(1, Samples.BASE.start()).append(2, Samples.BASE.end());

    @AutoClose
    private final World world = new World(KIT);

    private final TestProbe<Database.Movable> node = KIT.createTestProbe();

    @BeforeEach
    void aWriterAndItsLineage() {
        world.create();
        world.wake(2);
        world.say(advanced(2, LINEAGE, END, List.of(), false));
        world.pageserver.expectMessageClass(PageserverCommand.Advance.class);
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    private void scale(Profile profile) {
        world.database.tell(new Database.Scale(profile, world.replies.getRef()));
        assertEquals(profile, world.accepted().targetProfile());
    }

    private void followed(int candidate) {
        world.say(new GenerationEvent.Followed(
                candidate, END, END, Optional.of(new WriterAddress("127.0.0.1", 40_000 + candidate, null, false))));
    }

    /** A candidate that has caught up, and a writer that is asked to get ready. */
    private void prepare(int candidate) {
        await("candidate " + candidate + " recovers").until(() -> world.recovering.contains(candidate));
        assertTrue(world.started.getLast().prepareOnly());
        assertEquals(GenerationCommand.ShareHot.INSTANCE, world.generation.receiveMessage());
        followed(candidate);
        assertEquals(
                candidate, world.expectPools(PoolsCommand.WriterComing.class).generation());
        world.timePasses(Duration.ofMillis(500));
        followed(candidate);
        assertEquals(GenerationCommand.PrepareHandOver.INSTANCE, world.generation.receiveMessage());
    }

    private PoolsCommand.Freeze freeze() {
        world.say(new GenerationEvent.HandOverPrepared(2, Optional.empty()));
        return world.expectPools(PoolsCommand.Freeze.class);
    }

    private void drained(PoolsCommand.Freeze freeze) {
        freeze.replyTo().tell(new FreezeEvent.Drained(2));
        assertEquals(GenerationCommand.HandOver.INSTANCE, world.generation.receiveMessage());
        world.expectPools(PoolsCommand.WriterGone.class);
    }

    private void takeOver(int candidate) {
        world.expectPrepareOf(candidate).replyTo().tell(new QuorumReply.Prepared(candidate, LINEAGE, END, List.of()));
        assertEquals(
                END,
                world.generation
                        .expectMessageClass(GenerationCommand.TakeOver.class)
                        .recovery()
                        .end());
        QuorumCommand.Follow follow = world.accepting(candidate);
        world.configured(candidate);
        world.following(follow);
    }

    private List<String> states() {
        return world.written().stream()
                .map(event -> event.getClass().getSimpleName())
                .dropWhile(name -> !name.equals("ProfileChosen"))
                .toList();
    }

    private void reportJobs(long number, String... running) {
        world.report(new GenerationEvent.Jobs(
                2, number, 0, false, JobSchedulerTest.report(world, Duration.ofHours(1), List.of(running), List.of())));
    }

    @Test
    void givenARunningJob_whenTheWriterIsReadyToHandOver_thenTheHandoffIsPostponed() {
        reportJobs(1, "job 7");
        scale(Profile.L3);
        prepare(3);
        world.say(new GenerationEvent.HandOverPrepared(2, Optional.empty()));
        assertEquals(
                "waiting for job 7, which is running",
                world.expectWritten(DatabaseEvent.HandoffPostponed.class).reason());

        // The job is due again when its run ends, but the handoff comes first.
        world.database.tell(new Database.JobsDue(world.clock.instant(), world.replies.getRef()));
        world.accepted();
        long order = world.generation
                .expectMessageClass(GenerationCommand.RunJobs.class)
                .number();
        world.report(new GenerationEvent.Jobs(
                2, 2, order, false, JobSchedulerTest.report(world, Duration.ZERO, List.of(), List.of())));
        world.timePasses(Duration.ofMillis(100));
        followed(3);
        world.generation.expectMessage(GenerationCommand.PrepareHandOver.INSTANCE);
    }

    /** Leaves job 7 due again while job 8 runs. */
    private void endFirstOfOverlappingJobs() {
        reportJobs(1, "job 7", "job 8");
        scale(Profile.L3);
        prepare(3);
        world.say(new GenerationEvent.HandOverPrepared(2, Optional.empty()));
        world.expectWritten(DatabaseEvent.HandoffPostponed.class);
        world.clockAdvances(Duration.ofMinutes(1));
        world.report(new GenerationEvent.Jobs(
                2, 2, 0, false, JobSchedulerTest.report(world, Duration.ZERO, List.of("job 8"), List.of())));
        world.clockAdvances(Duration.ofMinutes(1));
        reportJobs(3, "job 8");
        world.generation.expectNoMessage(Duration.ZERO);
    }

    @Test
    void givenOverlappingJobs_whenBothHaveEnded_thenTheHandoffComesBeforeTheirNextRuns() {
        endFirstOfOverlappingJobs();
        reportJobs(4);
        world.timePasses(Duration.ofMillis(100));
        followed(3);
        world.generation.expectMessage(GenerationCommand.PrepareHandOver.INSTANCE);
    }

    @Test
    void givenOverlappingJobs_whenOneTakesLong_thenTheOtherWaitsOnlyAsLongAsTheHandoffHas() {
        endFirstOfOverlappingJobs();
        world.clockAdvances(Duration.ofSeconds(6));
        reportJobs(4, "job 8");
        world.generation.expectMessageClass(GenerationCommand.RunJobs.class);
    }

    @Test
    void givenAWriterThatPreparesItsLastCommit_whenAJobIsDue_thenOnlyItsSuccessorClaimsIt() {
        reportJobs(1);
        scale(Profile.L3);
        prepare(3);
        world.database.tell(new Database.JobsDue(world.clock.instant(), world.replies.getRef()));
        world.accepted();
        drained(freeze());
        world.say(new GenerationEvent.HandedOver(2));
        takeOver(3);
        world.generation.expectMessageClass(GenerationCommand.RunJobs.class);
    }

    @Test
    void givenReady_whenAnotherProfileIsAskedFor_thenEveryStepInOrderAndTheCandidateIsTheWriter() {
        scale(Profile.L3);
        prepare(3);
        assertEquals("L3", world.started.getLast().profile().name());
        drained(freeze());
        world.say(new GenerationEvent.HandedOver(2));
        takeOver(3);
        assertEquals(world.started.getLast().profile().serverConnections(), world.expectServerConnections());
        assertEquals(3, world.expectPools(PoolsCommand.WriterReady.class).generation());
        world.expectWritten(DatabaseEvent.HandoffCompleted.class);
        world.timePasses(Duration.ofSeconds(31));
        world.expectWritten(DatabaseEvent.CooldownEnded.class);
        assertEquals(
                List.of(
                        "ProfileChosen",
                        "HandoffStarted",
                        "FreezeStarted",
                        "DrainStarted",
                        "WriterStopping",
                        "CandidateStarting",
                        "WriterSwitched",
                        "HandoffCompleted",
                        "CooldownEnded"),
                states());
        assertEquals(
                1,
                world.meters.get("spg99.handoff").tag("phase", "frozen").timer().count());
        // It is told after it is written.
        await("all states")
                .untilAsserted(() -> assertEquals(
                        List.of(
                                "PREPARING",
                                "FREEZING",
                                "DRAINING",
                                "STOPPING_OLD",
                                "STARTING_NEW",
                                "SWITCHING",
                                "COOLDOWN",
                                "STEADY"),
                        world.catalog.changes.stream()
                                .filter(change -> change.kind().equals("scale_state"))
                                .map(StateChange::to)
                                .toList()));
        // What is left of the old one ends without anybody minding.
        world.ended(2, "stopped");
        assertEquals(3, world.describe(1, END).generation());
    }

    @Test
    void givenALongTransaction_whenTheCandidateHasCaughtUp_thenNobodyIsFrozenAndItIsTriedAgain() {
        scale(Profile.L2);
        prepare(3);
        world.say(new GenerationEvent.HandOverPrepared(2, Optional.of(Duration.ofSeconds(12))));
        assertTrue(world.expectWritten(DatabaseEvent.HandoffPostponed.class)
                .reason()
                .contains("12000 ms"));
        assertEquals(PoolsCommand.Resume.INSTANCE, world.expectPools(PoolsCommand.Resume.class));
        world.timePasses(Duration.ofSeconds(1));
        followed(3);
        assertEquals(GenerationCommand.PrepareHandOver.INSTANCE, world.generation.receiveMessage());
        drained(freeze());
    }

    /** More than a candidate has to catch up. */
    @Test
    void givenATransactionOfElevenMinutes_whenItHasEnded_thenTheCandidateThatWaitedTakesOver() {
        scale(Profile.L2);
        prepare(3);
        for (int minute = 1; minute <= 11; minute++) {
            world.say(new GenerationEvent.HandOverPrepared(2, Optional.of(Duration.ofMinutes(minute))));
            assertEquals(PoolsCommand.Resume.INSTANCE, world.expectPools(PoolsCommand.Resume.class));
            world.timePasses(Duration.ofMinutes(1));
            followed(3);
            assertEquals(GenerationCommand.PrepareHandOver.INSTANCE, world.generation.receiveMessage());
        }
        drained(freeze());
        assertEquals(2, world.started.size(), "one candidate");
    }

    @Test
    void givenAWriterThatHangs_whenItIsToGetReady_thenNobodyIsFrozenAndItIsSaidAndTriedAgain() {
        scale(Profile.L2);
        prepare(3);
        world.timePasses(Duration.ofSeconds(5));
        assertEquals(
                "the writer has not answered within 5000 ms",
                world.expectWritten(DatabaseEvent.HandoffPostponed.class).reason());
        // That of the last time does not count.
        world.say(new GenerationEvent.HandOverPrepared(2, Optional.empty()));
        world.timePasses(Duration.ofSeconds(1));
        followed(3);
        assertEquals(GenerationCommand.PrepareHandOver.INSTANCE, world.generation.receiveMessage());
        assertEquals(PoolsCommand.Resume.INSTANCE, world.expectPools(PoolsCommand.Resume.class));
        drained(freeze());
    }

    @Test
    void givenClientsThatDoNotEnd_whenTheDrainLimitPasses_thenEverythingGoesOnAndSaysWhatWasInTheWay() {
        scale(Profile.L2);
        prepare(3);
        PoolsCommand.Freeze freeze = freeze();
        world.expectWritten(DatabaseEvent.DrainStarted.class);
        world.timePasses(Duration.ofMillis(500));
        world.expectPools(PoolsCommand.ResumeUnlessDrained.class);
        freeze.replyTo().tell(new FreezeEvent.Thawed(2, 0, 1));
        assertTrue(world.expectWritten(DatabaseEvent.HandoffPostponed.class)
                .reason()
                .contains("pinned_sessions=1"));
        assertEquals(2, world.started.size(), "the candidate follows on");
    }

    @Test
    void givenADrainThatEndsAtItsLimit_thenTheClientsStayHeldAndTheWriterHandsOver() {
        scale(Profile.L2);
        prepare(3);
        PoolsCommand.Freeze freeze = freeze();
        world.expectWritten(DatabaseEvent.DrainStarted.class);
        world.timePasses(Duration.ofMillis(500));
        world.expectPools(PoolsCommand.ResumeUnlessDrained.class);
        drained(freeze);
    }

    @Test
    void givenACandidateThatDies_whenItPrepares_thenTheWriterServesOnAndAnotherNumberIsTriedUntilTooMany() {
        scale(Profile.L2);
        for (int candidate = 3; candidate < 8; candidate++) {
            int now = candidate;
            await("candidate " + now).pollInterval(Duration.ofMillis(50)).until(() -> {
                boolean there = world.recovering.contains(now);
                if (!there) {
                    world.timePasses(Duration.ofSeconds(1)); // no more at once: the journal has time limits, too
                }
                return there;
            });
            world.ended(now, "disk full");
        }
        assertTrue(
                world.expectWritten(DatabaseEvent.HandoffFailed.class).reason().contains("disk full"));
        await("seen").until(() -> world.catalog.views.getLast().scaleState().equals("FAILED"));
        assertEquals("STEADY", resize(Profile.L2).scaleState());
        await("somebody has looked").until(() -> world.recovering.contains(8));
    }

    @Test
    void givenAnOldWriterThatDoesNotEnd_whenItsLimitPasses_thenItIsKilledAndTheCandidateGoesOn() {
        scale(Profile.L2);
        prepare(3);
        drained(freeze());
        world.timePasses(Duration.ofSeconds(2));
        assertEquals(GenerationCommand.Kill.INSTANCE, world.generation.receiveMessage());
        takeOver(3);
        assertEquals(3, world.expectPools(PoolsCommand.WriterReady.class).generation());
    }

    @Test
    void givenNoWriterAnyMore_whenTheCandidateDies_thenTheNextGenerationStartsAsAlwaysWithTheProfile() {
        scale(Profile.L2);
        prepare(3);
        drained(freeze());
        world.say(new GenerationEvent.HandedOver(2));
        world.expectPrepareOf(3);
        world.ended(3, "killed");
        world.expectActivityQuestion().tell(world.activity(1, 1, 1));
        await("cold start")
                .until(() -> world.written().getLast() instanceof DatabaseEvent.GenerationEnded
                        || world.started.getLast().generation() == 4);
    }

    @Test
    void givenAStop_whenTheCandidatePrepares_thenItIsKilledToo() {
        scale(Profile.L2);
        prepare(3);
        world.database.tell(new Database.Stop(world.replies.getRef()));
        assertEquals("STEADY", world.accepted().scaleState());
        // Two actors, in any order.
        assertEquals(
                Set.of(GenerationCommand.Kill.INSTANCE, GenerationCommand.Stop.INSTANCE),
                Set.copyOf(world.generation.receiveSeveralMessages(2)));
    }

    private DatabaseView resize(Profile size) {
        world.database.tell(new Database.Change(Samples.TUNABLES, Optional.of(size), world.replies.getRef()));
        return world.accepted();
    }

    @Test
    void givenAHandoff_whenTheFormerSizeIsSet_thenTheHandoffIsAbandoned() {
        world.database.tell(new Database.Scale(Profile.L2, world.replies.getRef()));
        assertEquals(Profile.L2, world.accepted().size());
        prepare(3);
        assertEquals(Profile.L1, resize(Profile.L1).targetProfile());
        assertEquals(
                "another profile was requested: L1",
                world.expectWritten(DatabaseEvent.HandoffAbandoned.class).reason());
    }

    @Test
    void givenAHandoffPastTheOldWriter_whenTheFormerSizeIsSet_thenAnotherHandoffFollows() {
        scale(Profile.L2);
        prepare(3);
        drained(freeze());
        resize(Profile.L1);
        world.say(new GenerationEvent.HandedOver(2));
        takeOver(3);
        world.expectWritten(DatabaseEvent.HandoffCompleted.class);
        world.timePasses(Duration.ofSeconds(31));
        await("the next candidate").until(() -> world.started.getLast().generation() == 4);
        assertEquals("L1", world.started.getLast().profile().name());
    }

    @Test
    void givenStopped_whenAProfileIsAskedFor_thenTheNextWriterHasIt() {
        world.database.tell(new Database.Stop(world.replies.getRef()));
        world.accepted();
        assertEquals(GenerationCommand.Stop.INSTANCE, world.generation.receiveMessage());
        world.ended(2, "stopped");
        world.expectWritten(DatabaseEvent.GenerationEnded.class);
        assertEquals(Profile.L3, resize(Profile.L3).currentProfile());
        scale(Profile.L4);
        world.database.tell(start(world.replies.getRef()));
        assertEquals(Profile.L4, world.accepted().currentProfile());
        await("started").until(() -> world.started.getLast().generation() == 3);
        assertEquals("L4", world.started.getLast().profile().name());
    }

    @Test
    void givenLoad_whenAutoscaleIsOn_thenAnotherProfileIsChosenAndExplained() {
        world.database.tell(new Database.Change(
                new io.spg99.lifecycle.model.Tunables(
                        Duration.ofMinutes(5), true, Profile.L1, Profile.L5, PoolMode.TRANSACTION),
                Optional.empty(),
                world.replies.getRef()));
        world.accepted();
        for (int second = 0; second < 8; second++) {
            world.timePasses(Duration.ofSeconds(1));
            world.report(load(2, Duration.ofMillis(600L * second), 100L << 20, 0, 0));
        }
        await("chosen")
                .until(() -> world.written().stream()
                        .anyMatch(event -> event instanceof DatabaseEvent.ProfileChosen chosen
                                && chosen.profile() == Profile.L2
                                && chosen.reason().contains("0.60 cpu of 0.50 cpu")));
        // The stored size is still L1, as it is after a scale by an earlier release.
        assertEquals(Profile.L1, resize(Profile.L1).targetProfile());
    }

    @Test
    void givenClientsThatWaitForServerConnections_whenAutoscaleIsOn_thenALargerProfileIsChosen() {
        world.database.tell(new Database.Change(
                new io.spg99.lifecycle.model.Tunables(
                        Duration.ofMinutes(5), true, Profile.L1, Profile.L5, PoolMode.TRANSACTION),
                Optional.empty(),
                world.replies.getRef()));
        world.accepted();
        world.say(new PoolsEvent.Queue(3));
        for (int second = 0; second < 8; second++) {
            world.timePasses(Duration.ofSeconds(1));
            world.report(load(2, Duration.ofMillis(10L * second), 100L << 20, 0, 0));
        }
        await("chosen")
                .until(() -> world.written().stream()
                        .anyMatch(event -> event instanceof DatabaseEvent.ProfileChosen chosen
                                && chosen.profile() == Profile.L2
                                && chosen.reason().contains("clients wait for server connections")));
    }

    // ---- moves to another node ----------------------------------------------------------------------------------

    private void askToMove(MoveKind kind, boolean urgent) {
        world.database.tell(new Database.Move(kind, kind == MoveKind.GENERATION ? 2 : 0, urgent, node.getRef()));
    }

    /** The node learns that the actor may move only when the candidate is ready, and no client waits until then. */
    private PoolsCommand.Freeze prepareAndLeave() {
        askToMove(MoveKind.ACTOR, false);
        prepare(3);
        node.expectNoMessage(Duration.ZERO);
        world.say(new GenerationEvent.HandOverPrepared(2, Optional.empty()));
        askToMove(MoveKind.ACTOR, false);
        node.expectMessage(new Database.Movable(world.id, 0));
        world.pools.expectNoMessage(Duration.ZERO);
        world.database.tell(Database.Leave.INSTANCE);
        return world.expectPools(PoolsCommand.Freeze.class);
    }

    private void stopAndStartAgain() {
        node.expectTerminated(world.database);
        world.quorum.expectNoMessage(Duration.ZERO);
        world.restart();
    }

    @Test
    void givenAMovingActor_whenItsWriterHasStopped_thenTheNextActorPromotesTheCandidate() {
        world.keepsCandidates.set(true);
        drained(prepareAndLeave());
        world.say(new GenerationEvent.HandedOver(2));
        stopAndStartAgain();
        await("the candidate is adopted").until(() -> world.started.size() == 3);
        takeOver(3);
        assertEquals(3, world.expectPools(PoolsCommand.WriterReady.class).generation());
        world.expectWritten(DatabaseEvent.HandoffCompleted.class);
        assertTrue(world.written().stream().noneMatch(DatabaseEvent.GenerationEnded.class::isInstance));
    }

    @Test
    void givenAMovingActor_whenTheCandidateIsGoneAfterwards_thenTheNextActorStartsAGenerationAfterIt() {
        drained(prepareAndLeave());
        world.say(new GenerationEvent.HandedOver(2));
        stopAndStartAgain();
        world.expectWritten(DatabaseEvent.GenerationEnded.class);
        world.wake(4);
    }

    @Test
    void givenAMovingActor_whenTransactionsDoNotFinish_thenTheWriterShutsDownCleanlyAndTheActorLeaves() {
        prepareAndLeave();
        world.expectWritten(DatabaseEvent.DrainStarted.class);
        world.timePasses(MoveRequest.LEAVE_DRAIN);
        assertEquals(GenerationCommand.Stop.INSTANCE, world.generation.receiveMessage());
        world.ended(2, "stopped");
        node.expectTerminated(world.database);
        assertTrue(world.written().getLast() instanceof DatabaseEvent.WriterStopping);
    }

    @Test
    void givenAMovingActor_whenTheCandidateFailsDuringTheFreeze_thenTheWriterIsStoppedAndTheActorLeaves() {
        prepareAndLeave();
        world.ended(3, "no room");
        world.expectPools(PoolsCommand.Resume.class);
        world.expectPools(PoolsCommand.Freeze.class).replyTo().tell(new FreezeEvent.Drained(2));
        assertEquals(GenerationCommand.Stop.INSTANCE, world.generation.receiveMessage());
        world.ended(2, "stopped");
        node.expectTerminated(world.database);
    }

    @Test
    void givenAMove_whenTheNodeStopsAsking_thenTheCandidateIsEndedAndTheWriterStays() {
        askToMove(MoveKind.ACTOR, false);
        prepare(3);
        world.say(new GenerationEvent.HandOverPrepared(2, Optional.empty()));
        askToMove(MoveKind.ACTOR, false);
        node.receiveMessage();
        world.timePasses(Duration.ofSeconds(4));
        followed(3);
        assertEquals(GenerationCommand.Kill.INSTANCE, world.generation.receiveMessage());
        world.expectPools(PoolsCommand.Resume.class);
        assertEquals(2, world.describe(1, END).generation());
    }

    @Test
    void givenAWriterOnADrainedNode_whenALongTransactionRuns_thenOnlyAnUrgentRequestMovesIt() {
        askToMove(MoveKind.GENERATION, false);
        prepare(3);
        world.say(new GenerationEvent.HandOverPrepared(2, Optional.of(Duration.ofSeconds(12))));
        world.expectPools(PoolsCommand.Resume.class);
        askToMove(MoveKind.GENERATION, true);
        world.timePasses(Duration.ofSeconds(1));
        followed(3);
        assertEquals(GenerationCommand.PrepareHandOver.INSTANCE, world.generation.receiveMessage());
        world.say(new GenerationEvent.HandOverPrepared(2, Optional.of(Duration.ofSeconds(13))));
        world.expectPools(PoolsCommand.Freeze.class);
        world.timePasses(MoveRequest.LEAVE_DRAIN);
        assertEquals(GenerationCommand.Stop.INSTANCE, world.generation.receiveMessage());
        world.ended(2, "stopped");
        takeOver(3);
        world.expectWritten(DatabaseEvent.HandoffCompleted.class);
        node.expectNoMessage(Duration.ZERO);
        askToMove(MoveKind.GENERATION, true);
        node.expectMessage(new Database.Movable(world.id, 2));
    }

    private void askToMoveForCpu() {
        world.report(new GenerationEvent.MoveWanted(2, 1, Optional.of("db2")));
    }

    private void prepareMoveForCpu() {
        world.hasRoomElsewhere.set(true);
        askToMoveForCpu();
        prepare(3);
    }

    private String expectToStay() {
        world.generation.expectMessage(GenerationCommand.Stay.INSTANCE);
        return world.expectWritten(DatabaseEvent.HandoffAbandoned.class).reason();
    }

    @Test
    void givenAShortageOfCpuTime_thenTheWriterMovesIfTheTargetSuitsIt_andNotAgainInTheCooldown() {
        askToMoveForCpu();
        world.generation.expectMessage(GenerationCommand.Stay.INSTANCE);

        prepareMoveForCpu();
        drained(freeze());
        world.say(new GenerationEvent.HandedOver(2));
        takeOver(3);
        world.expectWritten(DatabaseEvent.HandoffCompleted.class);

        world.say(new GenerationEvent.MoveWanted(3, 1, Optional.of("db1")));
        world.generation.expectMessage(GenerationCommand.Stay.INSTANCE);
    }

    @Test
    void givenAMoveForCpuTime_whenASessionIsPinned_thenItWaitsAsAChangeOfSizeDoes_andIsGivenUpAfterThreeFreezes() {
        prepareMoveForCpu();
        for (int attempt = 1; attempt <= 3; attempt++) {
            PoolsCommand.Freeze freeze = freeze();
            world.timePassesUntilItActs(Duration.ofMillis(500));
            world.expectPools(PoolsCommand.ResumeUnlessDrained.class);
            freeze.replyTo().tell(new FreezeEvent.Thawed(2, 0, 1));
            world.expectPools(PoolsCommand.Resume.class);
            if (attempt < 3) {
                askToMoveForCpu();
                world.timePasses(Duration.ofSeconds(attempt));
                followed(3);
                world.generation.expectMessage(GenerationCommand.PrepareHandOver.INSTANCE);
            }
        }

        assertTrue(expectToStay().endsWith("pinned_sessions=1"));
        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
    }

    @Test
    void givenAMoveForCpuTime_whenTheDatabaseWouldLoseSomething_thenItStaysWithoutAFreeze() {
        prepareMoveForCpu();

        world.say(new GenerationEvent.HandOverPrepared(2, Optional.empty(), true));

        assertTrue(expectToStay().contains("unlogged table"));
        assertTrue(world.written().stream().noneMatch(DatabaseEvent.FreezeStarted.class::isInstance));
    }

    @Test
    void givenAMoveForCpuTime_whenItsCandidateFails_thenALateRequestStartsNoOtherOne() {
        prepareMoveForCpu();
        world.ended(3, "its node is lost");
        expectToStay();
        world.timePasses(Duration.ofSeconds(2));

        askToMoveForCpu();

        world.generation.expectMessage(GenerationCommand.Stay.INSTANCE);
        world.awaitIdle();
        assertEquals(3, world.started.getLast().generation());
    }

    @Test
    void givenAMoveForCpuTime_whenADrainBegins_thenThatGetsACandidateOfItsOwn() {
        prepareMoveForCpu();
        askToMove(MoveKind.ACTOR, false);

        followed(3);

        world.generation.expectMessage(GenerationCommand.Stay.INSTANCE);
        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        world.timePassesUntilItActs(Duration.ofMillis(100));
        await().until(() -> world.started.getLast().generation() == 4);
    }

    @Test
    void givenNoNodeThatCouldRunIt_whenItIsToMove_thenItSaysSoAndBeginsNoHandoffUntilThereIsOne() {
        world.hasOpenNode.set(false);
        askToMove(MoveKind.ACTOR, true);
        node.expectMessage(new Database.Movable(world.id, 0, true, false));
        askToMove(MoveKind.GENERATION, true);
        node.expectMessage(new Database.Movable(world.id, 2, true, false));
        world.generation.expectNoMessage(Duration.ofMillis(50));
        assertEquals(1, world.started.size());

        world.hasOpenNode.set(true);
        askToMove(MoveKind.GENERATION, false);
        prepare(3);
    }

    @Test
    void givenReady_whenOnlySleepingDatabasesAreToMove_thenNothingHappens() {
        askToMove(MoveKind.ACTOR_IF_ASLEEP, false);
        assertEquals(ScaleState.STEADY.name(), world.describe(1, END).scaleState());
        node.expectNoMessage(Duration.ZERO);
    }
}
