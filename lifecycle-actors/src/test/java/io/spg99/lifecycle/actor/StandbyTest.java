package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.load;
import static io.spg99.lifecycle.database.DatabaseFixtures.snapshot;
import static io.spg99.lifecycle.database.DatabaseFixtures.start;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.MoveKind;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.handoff.MoveRequest;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Readers;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rules of a standby and of its takeover, with fakes for everything around the actor. The writer is generation 2. */
class StandbyTest {

    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private static final Lsn END = Samples.BASE.end().plus(4096);
    private static final WalHistory LINEAGE =
            WalHistory.of(1, Samples.BASE.start()).append(2, Samples.BASE.end());
    private static final Tunables ON = StoredSettings.with(Samples.TUNABLES, DatabaseSetting.STANDBY, "true");
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final long MB = 1 << 20;

    @AutoClose
    private final World world = new World(KIT);

    @BeforeEach
    void aWriterWithTheSetting() {
        world.create();
        change(ON);
        world.wake(2);
        advanced(END);
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    private DatabaseView change(Tunables tunables) {
        world.database.tell(new Database.Change(tunables, Optional.empty(), world.replies.getRef()));
        return world.accepted();
    }

    private void advanced(Lsn end) {
        world.say(DatabaseFixtures.advanced(2, LINEAGE, end, List.of(), false));
        world.awaitIdle();
    }

    private void seconds(int count) {
        for (int second = 0; second < count; second++) {
            world.timePasses(SECOND);
        }
        world.awaitIdle();
    }

    private void replayed(int standby, Lsn position) {
        world.report(new GenerationEvent.Followed(standby, position, position, Optional.of(Samples.WRITER)));
    }

    /** The standby reports this position before each check. */
    private void reportsFor(int count, Lsn position) {
        for (int second = 0; second < count; second++) {
            replayed(3, position);
            seconds(1);
        }
    }

    private GenerationSpec starts(int standby) {
        seconds(2);
        await("the standby").until(() -> world.recovering.contains(standby));
        GenerationSpec spec = world.started.getLast();
        assertEquals(standby, spec.generation());
        assertTrue(spec.standby());
        return spec;
    }

    private void follows() {
        starts(3);
        replayed(3, END);
        assertEquals("following", state());
    }

    private DatabaseView view() {
        world.awaitIdle();
        return world.catalog.views.getLast();
    }

    private String state() {
        return view().readers().standbyState();
    }

    private double missing() {
        return world.meters.get("spg99.standbys.missing").gauge().value();
    }

    private double takeovers(String outcome) {
        return world.meters
                .get("spg99.takeovers")
                .tag("outcome", outcome)
                .counter()
                .count();
    }

    private QuorumCommand.Prepare writerCrashes() {
        world.ended(2, "it crashed");
        world.expectPools(PoolsCommand.WriterGone.class);
        QuorumCommand.Prepare prepare = world.expectQuorum(QuorumCommand.Prepare.class);
        assertEquals(3, prepare.generation());
        return prepare;
    }

    private void promised(QuorumCommand.Prepare prepare, Lsn end) {
        prepare.replyTo().tell(new QuorumReply.Prepared(3, LINEAGE, end, List.of()));
        assertEquals(
                end,
                world.generation
                        .expectMessageClass(GenerationCommand.TakeOver.class)
                        .recovery()
                        .end());
        world.awaitIdle();
    }

    private void promoted() {
        QuorumCommand.Follow follow = world.accepting(3);
        world.configured(3);
        assertEquals(3, world.expectPools(PoolsCommand.WriterReady.class).generation());
        world.following(follow);
        world.expectWritten(DatabaseEvent.WriterSwitched.class);
    }

    /** Returns the reason of the writer's end. */
    private String expectOrdinaryStart(int generation) {
        String reason = world.expectWritten(DatabaseEvent.GenerationEnded.class).reason();
        world.expectActivityQuestion().tell(world.activity(1, 1, 1));
        // The answer reaches the actor through another thread, and only then does the back-off begin.
        await("the next writer").until(() -> {
            seconds(1);
            return world.started.getLast().generation() == generation;
        });
        assertEquals(generation, world.expectQuorum(QuorumCommand.Prepare.class).generation());
        assertFalse(world.started.getLast().prepareOnly());
        return reason;
    }

    private void expectKilled() {
        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
    }

    @Test
    void givenARestart_thenTheStandbyTakesOverAfterACleanStop_andOnlyThenIsTheCallerAnswered() {
        follows();
        world.deliver(new Database.Restart(2, world.replies.getRef()));
        seconds(1);
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.expectPools(PoolsCommand.Freeze.class);
        world.expectPools(PoolsCommand.WriterGone.class);

        world.ended(2, "stopped");
        world.expectPools(PoolsCommand.WriterGone.class);
        promised(world.expectQuorum(QuorumCommand.Prepare.class), END);
        promoted();

        DatabaseView answer = world.accepted();
        assertEquals(List.of("ready", 3), List.of(answer.state(), answer.generation()));
    }

    // ---- while it follows ---------------------------------------------------------------------------------------

    @Test
    void givenAWake_thenTheStandbyStartsLaterWithAPersistedNumberThatIsNotPromised() {
        assertEquals(List.of(1, "none", 1.0), List.of(world.started.size(), state(), missing()));

        GenerationSpec spec = starts(3);

        assertEquals(3, world.expectWritten(DatabaseEvent.StandbyStarted.class).generation());
        assertEquals(OptionalInt.of(2), spec.writer());
        assertEquals("starting", state());

        replayed(3, END);

        assertEquals("following", state());
        assertEquals(Optional.of("node-1"), view().readers().standbyNode());
        assertEquals(Optional.of(0.0), view().readers().standbyLagSeconds());
        assertEquals("STEADY", view().scaleState());
        assertEquals(0, missing());
        world.quorum.expectNoMessage(Duration.ZERO);
        // No Gateway learns its address.
        world.pools.expectNoMessage(Duration.ZERO);
    }

    @Test
    void givenAnUnavailableCatalog_thenTheActorDoesNotWaitForTheJournalToStartAStandby() {
        world.catalog.failures.set(Integer.MAX_VALUE);
        seconds(6);
        assertEquals(1, world.started.size());
        assertTrue(world.written().stream().noneMatch(DatabaseEvent.StandbyStarted.class::isInstance));

        world.catalog.failures.set(0);

        starts(3);
    }

    @Test
    void givenAStandby_thenItHearsOfSnapshotsIsMeteredAndGetsTheWorkingSetOfAUsedWriter() {
        follows();
        world.pageserver
                .expectMessageClass(PageserverCommand.Advance.class)
                .replyTo()
                .tell(snapshot(Samples.TIMELINE, END, END, 1));

        reportsFor(10, END);

        assertEquals(new GenerationCommand.TimelineAt(END, List.of(), END), world.timelines.getLast());
        assertEquals(List.of(2), world.shared);

        world.renew(1, 0);
        reportsFor(10, END);

        assertEquals(List.of(2, 2), world.shared);
        world.meter.flush().toCompletableFuture().join();
        assertEquals(20 * world.started.getLast().profile().cpus(), world.metered.cuSeconds(), 0.001);
    }

    @Test
    void givenAStandbyThatStaysBehindTheNewestSnapshot_thenItIsReplaced() {
        follows();
        advanced(END.plus(MB));
        world.pageserver
                .expectMessageClass(PageserverCommand.Advance.class)
                .replyTo()
                .tell(snapshot(Samples.TIMELINE, END.plus(MB), END, 1));

        for (int second = 1; second <= 30; second++) {
            reportsFor(1, END.plus(second));
        }
        world.generation.expectMessageClass(GenerationCommand.SnapshotPublished.class);
        world.generation.expectNoMessage(Duration.ZERO);
        assertEquals(30, world.meters.get("spg99.standby.lag.seconds").gauge().value(), 1);
        reportsFor(1, END.plus(31));

        expectKilled();
        starts(4);
    }

    @Test
    void givenAStandbyThatReplaysNothingOrIsSilent_thenItIsReplaced() {
        follows();
        reportsFor(40, END);
        advanced(END.plus(8));
        reportsFor(31, END);
        expectKilled();

        starts(4);
        replayed(4, END.plus(8));
        seconds(21);

        expectKilled();
    }

    @Test
    void givenStandbysThatKeepFailing_thenTheRecordSaysWhyUntilOneFollows() {
        starts(3);
        world.report(new GenerationEvent.Ended(3, false, "disk full"));
        assertEquals(Optional.empty(), view().lastError());
        starts(4);
        world.report(new GenerationEvent.Ended(4, false, "disk full"));

        assertEquals(Optional.of("the database has no standby: disk full"), view().lastError());
        assertEquals(List.of("none", "ready", 1.0), List.of(state(), view().state(), missing()));

        assertEquals(2, starts(5).failures());
        replayed(5, END);
        assertEquals(Optional.empty(), view().lastError());
    }

    @Test
    void givenNoNodeThatTakesAStandby_thenTheRecordSaysSoUntilOneStarts() {
        follows();
        world.hasOpenNode.set(false);
        world.report(new GenerationEvent.Ended(3, false, "disk full"));
        seconds(5);

        String error = view().lastError().orElseThrow();
        assertTrue(error.startsWith("the database has no standby: no compute node "), error);
        assertTrue(error.endsWith("; the last standby has failed: disk full"), error);

        world.hasOpenNode.set(true);
        starts(4);
        assertEquals(Optional.empty(), view().lastError());
    }

    @Test
    void givenNoNodeForTheFirstStandby_thenTheRecordSaysSoUntilTheSettingIsOff() {
        world.hasOpenNode.set(false);
        seconds(2);
        assertTrue(view().lastError().orElseThrow().contains("no compute node "));

        change(Samples.TUNABLES);

        assertEquals(Optional.empty(), view().lastError());
    }

    @Test
    void givenAStandbyThatDoesNotCatchUp_thenTheRecordSaysSoAfterAMinute() {
        starts(3);
        reportsFor(59, Lsn.ZERO);
        assertEquals(Optional.empty(), view().lastError());

        reportsFor(2, Lsn.ZERO);
        assertEquals(
                Optional.of("the database has no standby: it started more than 60 s ago, and has not caught up"),
                view().lastError());

        replayed(3, END);
        assertEquals(Optional.empty(), view().lastError());
    }

    @Test
    void givenNoMemory_thenTheStandbyWaitsUntilAnotherNodeHasSome() {
        starts(3);
        // A wake could get the memory of the other nodes' standbys.
        world.hasRoomElsewhere.set(true);
        for (int second = 0; second < 20; second++) {
            world.hasFreeNodeForStandby.set(second >= 15);
            world.generation.expectNoMessage(Duration.ZERO);
            world.report(new GenerationEvent.AwaitsRoom(3, "no memory", false));
            assertEquals(Optional.of("the database has no standby: no memory"), view().lastError());
            seconds(1);
        }

        expectKilled();
        starts(4);
    }

    @Test
    void givenABetterNode_orADrainedOne_thenTheStandbyIsReplaced() {
        follows();
        world.hasBetterNodeForStandby.set(true);
        reportsFor(20, END);
        expectKilled();
        starts(4);

        TestProbe<Database.Movable> node = KIT.createTestProbe();
        world.database.tell(new Database.Move(MoveKind.GENERATION, 4, false, node.getRef()));

        node.expectMessage(new Database.Movable(world.id, 4));
        expectKilled();
        starts(5);
    }

    @Test
    void givenANodeThatIsBetterOnlyForAMoment_thenTheStandbyStays() {
        follows();

        for (boolean isBetter : List.of(true, false, true)) {
            world.hasBetterNodeForStandby.set(isBetter);
            reportsFor(10, END);
        }

        world.generation.expectNoMessage(Duration.ZERO);
        assertEquals("following", state());
    }

    @Test
    void givenChangedLimits_thenTheStandbyGetsThemToo() {
        follows();

        change(ON.with(new Limits(Optional.of(10_000_000_000L), Optional.empty())));

        world.generation.expectMessageClass(GenerationCommand.SetLimits.class);
        world.generation.expectMessageClass(GenerationCommand.SetLimits.class);
    }

    @Test
    void whenTheSettingIsTurnedOff_thenTheStandbyEndsAndACrashNeedsAnOrdinaryStart() {
        follows();

        change(Samples.TUNABLES);

        expectKilled();
        assertEquals(List.of("none", 0.0), List.of(state(), missing()));
        world.ended(2, "it crashed");
        expectOrdinaryStart(4);
    }

    @Test
    void whenTheDatabaseSleeps_thenTheStandbyEndsAndTheNextWakeFindsTheLastWritersStartObject() {
        follows();

        world.database.tell(new Database.Stop(world.replies.getRef()));

        assertEquals(
                Set.of(GenerationCommand.Kill.INSTANCE, GenerationCommand.Stop.INSTANCE),
                Set.copyOf(world.generation.receiveSeveralMessages(2)));
        world.ended(2, "stopped");
        seconds(5);
        assertEquals(List.of(2, "none", 0.0), List.of(world.started.size(), state(), missing()));

        world.database.tell(start(world.replies.getRef()));
        world.expectWritten(DatabaseEvent.GenerationStarting.class);
        assertEquals(
                List.of(4, 2),
                List.of(
                        world.started.getLast().generation(),
                        world.started.getLast().previous()));
    }

    @Test
    void whenAHandoffBegins_thenItsCandidateReplacesTheStandby() {
        follows();

        world.database.tell(new Database.Scale(Profile.L2, world.replies.getRef()));

        assertEquals(
                Set.of(GenerationCommand.Kill.INSTANCE, GenerationCommand.ShareHot.INSTANCE),
                Set.copyOf(world.generation.receiveSeveralMessages(2)));
        seconds(5);
        assertEquals(
                List.of(4, false, "none"),
                List.of(
                        world.started.getLast().generation(),
                        world.started.getLast().standby(),
                        state()));
        world.ended(2, "it crashed");
        expectOrdinaryStart(5);
    }

    @Test
    void givenASettingThatTheWriterDoesNotHaveYet_thenNoStandbyStartsWithIt() {
        change(ON.with(new Readers(true, 0)));
        for (int candidate = 3; !view().scaleState().equals("FAILED"); candidate++) {
            int next = candidate;
            await("the candidate").until(() -> {
                seconds(1);
                return world.started.getLast().generation() >= next;
            });
            world.report(new GenerationEvent.Ended(next, false, "disk full"));
        }
        seconds(5);
        assertTrue(world.started.stream().noneMatch(GenerationSpec::standby));
        assertTrue(view().lastError().orElseThrow().contains("disk full"), view().lastError()::toString);

        change(ON);

        assertFalse(starts(world.started.getLast().generation() + 1).logical());
    }

    @Test
    void givenAnActorThatLeavesItsNode_whenTheWriterCrashes_thenNoStandbyTakesOver() {
        follows();

        world.database.tell(Database.Leave.INSTANCE);

        expectKilled();
        world.ended(2, "it crashed");
        world.expectStopped();
        assertTrue(world.written().stream().noneMatch(DatabaseEvent.TakeoverStarted.class::isInstance));
    }

    // ---- the takeover -------------------------------------------------------------------------------------------

    @Test
    void whenTheWriterCrashes_thenTheStandbyTakesOverUnseenByScaleStateAndAnotherOneStarts() {
        follows();

        QuorumCommand.Prepare prepare = writerCrashes();
        world.generation.expectNoMessage(Duration.ZERO);
        promised(prepare, END);
        world.pools.expectNoMessage(Duration.ZERO);
        promoted();

        assertEquals(
                List.of("StandbyStarted", "TakeoverStarted", "WriterSwitched"),
                world.written().stream()
                        .map(event -> event.getClass().getSimpleName())
                        .dropWhile(name -> !name.equals("StandbyStarted"))
                        .toList());
        assertTrue(world.catalog.views.stream()
                .allMatch(view -> view.scaleState().equals("STEADY") && !view.freezeNewCheckouts()));
        assertEquals(Map.of(), world.catalog.operations);
        StateChange event = world.catalog.changes.getLast();
        assertEquals(
                List.of("takeover", "generation 2", "generation 3"), List.of(event.kind(), event.from(), event.to()));
        assertTrue(event.reason().contains("it crashed"), event::reason);
        assertTrue(
                world.catalog.changes.stream().noneMatch(change -> change.kind().equals("scale_state")));
        assertEquals(List.of(3, "ready", 1.0), List.of(view().generation(), view().state(), takeovers("completed")));

        world.say(DatabaseFixtures.advanced(3, LINEAGE.append(3, END), END.plus(100), List.of(), false));
        assertEquals(OptionalInt.of(3), starts(4).writer());
    }

    /** A timer that fires while the actor waits for the journal is delivered afterwards, although it was replaced. */
    @Test
    void givenALateCheckOfTheStandbyThatHasTakenOver_thenThePauseGoesOnAndNoProblemIsReported() {
        follows();
        promised(writerCrashes(), END);
        promoted();

        world.deliver(new InternalMessage.Elapsed(DatabaseTimer.STANDBY_CHECK));

        assertEquals(Optional.empty(), view().lastError().filter(error -> error.contains("no standby")));
    }

    @Test
    void givenAStandbyThatHasNotCaughtUp_whenTheWriterCrashes_thenAnOrdinaryStartFollowsAtOnce() {
        starts(3);
        replayed(3, END.plus(-8));

        world.ended(2, "it crashed");

        expectKilled();
        assertEquals("it crashed", expectOrdinaryStart(4));
    }

    @Test
    void whenThePromiseIsRefused_thenTheStandbyIsNeverPromoted() {
        follows();

        writerCrashes().replyTo().tell(new QuorumReply.Superseded(3, 3));

        expectKilled();
        assertTrue(expectOrdinaryStart(4).startsWith("it crashed; the takeover failed: "));
        assertEquals(1, takeovers("failed"));
    }

    @Test
    void whenTheStandbyEndsDuringTheTakeover_thenAnOrdinaryStartFollowsWhichCountsOnItsWal() {
        follows();
        promised(writerCrashes(), END);

        world.ended(3, "recovery did not end where the timeline ends");

        expectOrdinaryStart(4);
        assertEquals(3, world.started.getLast().previous());
    }

    @Test
    void whenTheSafekeepersDoNotFollowThePromotedStandby_thenItIsKilled() {
        follows();
        promised(writerCrashes(), END);

        world.accepting(3).replyTo().tell(new QuorumReply.Unavailable("no quorum"));

        expectKilled();
        expectOrdinaryStart(4);
    }

    @Test
    void givenAFrozenStandby_whenTheWriterCrashes_thenTheOrdinaryStartIsLessThanTwoSecondsLate() {
        follows();
        promised(writerCrashes(), END.plus(MB));

        for (int tenth = 0; tenth < 16; tenth++) {
            replayed(3, END);
            world.timePasses(Duration.ofMillis(100));
        }

        expectKilled();
        assertTrue(expectOrdinaryStart(4).contains("no progress"));
    }

    private void lacksTwentyMegabytes(Duration ordinaryStart) {
        starts(3);
        world.report(load(2, SECOND, 1, 0, 0, false, Optional.of(ordinaryStart)));
        replayed(3, END);
        promised(writerCrashes(), END.plus(20 * MB));
        replayed(3, END);
    }

    /** The standby reports every half second, and has then replayed {@code step} more bytes. */
    private void replays(long from, long step, int reports) {
        for (int report = 1; report <= reports; report++) {
            world.timePasses(SECOND.dividedBy(2));
            replayed(3, END.plus(from + report * step));
        }
    }

    @Test
    void givenABacklogThatIsFasterThanAnOrdinaryStart_thenTheTimeLimitFollowsTheProgress() {
        lacksTwentyMegabytes(Duration.ofSeconds(50));

        replays(0, MB / 2, 40);

        promoted();
    }

    @Test
    void givenAStandbyThatWaitsForItsFirstBlocks_thenItsSlowBeginningDoesNotEndTheTakeover() {
        lacksTwentyMegabytes(Duration.ofSeconds(5));

        replays(0, 100, 2);
        replays(0, 10 * MB, 2);

        promoted();
    }

    @Test
    void givenABacklogThatIsSlowerThanAnOrdinaryStart_thenTheStandbyIsGivenUpWithinTwoSeconds() {
        lacksTwentyMegabytes(Duration.ofSeconds(5));

        replays(0, MB / 2, 2);
        replays(MB, 0, 1);

        expectKilled();
        assertTrue(expectOrdinaryStart(4).contains("an ordinary start is faster"));
    }

    @Test
    void givenAStandbyThatAlmostStopsAfterAFastBeginning_thenItIsGivenUpWithinTwoSeconds() {
        lacksTwentyMegabytes(Duration.ofSeconds(50));
        replays(0, MB / 2, 36);

        replays(18 * MB, 100, 3);

        expectKilled();
        assertTrue(expectOrdinaryStart(4).contains("an ordinary start is faster"));
    }

    @Test
    void givenAStopDuringTheTakeover_thenTheNewWriterStopsCleanly() {
        follows();
        promised(writerCrashes(), END);
        world.database.tell(new Database.Stop(world.replies.getRef()));
        world.accepted();

        QuorumCommand.Follow follow = world.accepting(3);
        world.configured(3);
        world.following(follow);

        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
    }

    @Test
    void whenTheActorMustLeaveDuringTheTakeover_thenTheStandbyIsPromotedAndStopsCleanly() {
        follows();
        promised(writerCrashes(), END);

        world.database.tell(Database.Leave.INSTANCE);
        seconds(1);

        world.pools.expectNoMessage(Duration.ZERO);
        promoted();
        world.timePasses(MoveRequest.LEAVE_DRAIN);
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.ended(3, "stopped");
        world.expectStopped();
    }

    @Test
    void givenARunningJob_whenTheStandbyTakesOver_thenTheJobsAreInDoubtAndTheNewWriterIsAsked() {
        follows();
        world.report(new GenerationEvent.Jobs(
                2, 1, 0, false, JobSchedulerTest.report(world, Duration.ofHours(1), List.of("job 7"), List.of())));

        promised(writerCrashes(), END);
        promoted();

        assertEquals(List.of(2), world.catalog.jobsInDoubt);
        world.generation.expectMessageClass(GenerationCommand.RunJobs.class);
    }

    @Test
    void whenTheActorIsLost_thenTheNextOneAdoptsTheStandbyAndPromotesIt() {
        follows();
        world.keepsCandidates.set(true);

        world.restart();

        world.generation.expectMessageClass(GenerationCommand.SetLimits.class);
        promised(world.expectPrepareOf(3), END);
        promoted();
        assertTrue(world.written().stream().noneMatch(DatabaseEvent.GenerationEnded.class::isInstance));
    }

    @Test
    void givenABacklog_whenTheActorIsLost_thenTheNextOneWaitsForAsLongAsTheStandbyProgresses() {
        follows();
        world.keepsCandidates.set(true);
        world.restart();
        world.generation.expectMessageClass(GenerationCommand.SetLimits.class);
        promised(world.expectPrepareOf(3), END.plus(20 * MB));
        replayed(3, END);

        replays(0, MB / 2, 40);

        world.generation.expectNoMessage(Duration.ZERO);
        promoted();
    }

    @Test
    void whenTheActorIsLostDuringTheTakeover_thenTheNextOneGetsNoPromiseForTheSameNumber() {
        follows();
        world.keepsCandidates.set(true);
        writerCrashes();

        world.restart();

        world.generation.expectMessageClass(GenerationCommand.SetLimits.class);
        world.expectPrepareOf(3).replyTo().tell(new QuorumReply.Superseded(3, 3));
        expectKilled();
        world.expectWritten(DatabaseEvent.GenerationEnded.class);
        world.wake(4);
    }

    @Test
    void whenTheActorAndTheStandbyAreLost_thenTheNextWriterHasAHigherNumber() {
        follows();

        world.restart();

        world.expectWritten(DatabaseEvent.GenerationEnded.class);
        world.wake(4);
    }
}
