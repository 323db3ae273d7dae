package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.advanced;
import static io.spg99.lifecycle.database.DatabaseFixtures.historyServices;
import static io.spg99.lifecycle.database.DatabaseFixtures.load;
import static io.spg99.lifecycle.database.DatabaseFixtures.points;
import static io.spg99.lifecycle.database.DatabaseFixtures.snapshot;
import static io.spg99.lifecycle.database.event.EventFixtures.replacement;
import static io.spg99.lifecycle.database.event.EventFixtures.restoreStarted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.DeletionTime;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.slot.SlotReport;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DatabaseProblems;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DeletionPolicy;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.HistoryServices;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.StorageLags;
import io.spg99.lifecycle.database.StoredArchive;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.BaseMade;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.DeletionStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationReady;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineReplaced;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.event.StopCause;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.metrics.RoutineCommits;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.HistoryView;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.Kind;
import io.spg99.lifecycle.view.LongOperation.State;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.agent.BuildEffect;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.history.AmbiguousTime;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.Preparation;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.MutableClock;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The Database actor archives, restores, recovers and expires in the order that keeps commits safe. */
class DatabaseHistoryTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private static final Lsn END = Samples.BASE.end().plus(5000);
    private static final WalHistory LINEAGE = Samples.BASE.history().append(2, Samples.BASE.end());

    private final FakeHistories histories = new FakeHistories();
    private final TestProbe<HistoryReply> answers = KIT.createTestProbe();

    private World running() {
        World world = new World(KIT, histories.services(0));
        world.create();
        world.wake(2);
        return world;
    }

    /** The journal ends with a writer that was ready. */
    private World afterACrash(int recovery) {
        Instant at = new MutableClock().instant();
        return World.after(
                KIT,
                histories.services(recovery),
                new DatabaseCreated(Samples.spec("db1"), at),
                BaseMade.of(new Base("image", Samples.BASE), at),
                new TimelineCreated(at),
                new GenerationStarting(2, at),
                new GenerationReady(2, Samples.WRITER, 1, Optional.empty(), at));
    }

    @Test
    void givenARecoveredPlatformWithoutTheDatabasesGroup_thenClientsLearnThatUntilTheGroupIsThere() {
        Instant at = new MutableClock().instant();
        TimelineId timeline = Samples.TIMELINE.in(new SafekeeperGroup(2));
        World world = World.after(
                KIT,
                new HistoryServices(
                        histories,
                        1,
                        DatabaseFixtures.unboundLags(),
                        SafekeeperGroup::isFirst,
                        DeletionPolicy.FINAL,
                        Optional.empty(),
                        DeletionTime::of),
                new DatabaseCreated(Samples.spec("db1").withTimeline(timeline.value()), at),
                BaseMade.of(new Base("image", Samples.BASE), at),
                new TimelineCreated(at));
        seal();

        String told = world.expectPools(PoolsCommand.Refuse.class).answer().message();
        assertTrue(told.endsWith("Safekeeper group 2 is not running"), told);

        world.expectQuorum(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());
        world.expectPools(PoolsCommand.Admit.class);
    }

    private static void promise(World world, int generation) {
        QuorumCommand.Prepare prepare = world.expectQuorum(QuorumCommand.Prepare.class);
        assertEquals(generation, prepare.generation());
        prepare.replyTo().tell(new QuorumReply.Prepared(generation, LINEAGE, END, List.of()));
    }

    private void archive(Lsn end) {
        FakeHistories.Call<Lsn, HistoryAnswer.Archived> call = histories.nextArchive();
        assertEquals(end, call.request());
        call.answer().complete(new HistoryAnswer.Archived(Optional.empty()));
    }

    private SealRequest seal() {
        return seal(List.of());
    }

    private SealRequest seal(List<BuildEffect> effects) {
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> call = histories.nextSeal();
        TimelineBase base = Samples.RESTORED.timeline();
        TimelineBase made = new TimelineBase(
                call.request().timeline(), base.systemIdentifier(), base.segmentSize(), base.start(), base.firstWal());
        Sealed sealed = new Sealed("image", made, END, Optional.empty(), List.of(), 10, 0, List.of(), effects);
        call.answer().complete(new HistoryAnswer.SealMade(sealed));
        return call.request();
    }

    private static void restore(World world) {
        world.database.tell(DatabaseFixtures.restore(new Copy(Samples.SOURCE, false), world.replies.getRef()));
    }

    private static boolean wrote(World world, Class<? extends DatabaseEvent> kind) {
        return world.written().stream().anyMatch(kind::isInstance);
    }

    private static QuorumEvent.Advanced walAt(Lsn end) {
        return advanced(2, LINEAGE, end, List.of(), false);
    }

    /** Reports a position, and returns the request with which the next regular upload begins. */
    private static QuorumCommand.Confirm report(World world, Lsn end) {
        world.say(walAt(end));
        world.pageserver.expectMessageClass(PageserverCommand.Advance.class);
        world.timePasses(Duration.ofSeconds(3));
        return world.expectQuorum(QuorumCommand.Confirm.class);
    }

    private HistoryView archived(World world, Lsn end) {
        archive(end);
        return Awaitility.await("the upload's end is shown")
                .until(
                        () -> world.describe(0, end).history(),
                        view -> view.archivedLsn().equals(Optional.of(end.toString())));
    }

    @Test
    void givenAWriterWithoutCommits_whenTenMinutesPass_thenTheJournalSaysThatItsArchiveIsStillComplete() {
        World world = running();
        report(world, END).replyTo().tell(Optional.of(walAt(END)));
        Instant uploaded = archived(world, END).archivedAt().orElseThrow();

        world.timePasses(Duration.ofMinutes(10));
        world.expectQuorum(QuorumCommand.Confirm.class).replyTo().tell(Optional.of(walAt(END)));
        archive(END);

        Awaitility.await("the journal has the later time")
                .until(() -> StoredArchive.replay(List.<Object>copyOf(world.written()))
                        .filter(stored -> stored.end().equals(END) && !stored.complete())
                        .filter(stored -> stored.at().isAfter(uploaded.plus(Duration.ofMinutes(9))))
                        .isPresent());
    }

    /** Like the system database, it asks before each upload whether that has only routine commits. */
    private World runningWithRoutine(AtomicBoolean routine) {
        HistoryServices services =
                historyServices(histories, 0, new StorageLags(Clock.systemUTC(), 16_000, new DatabaseProblems()));
        World world = new World(
                KIT,
                services.withRoutine(
                        mark -> CompletableFuture.completedStage(new RoutineCommits.Answer(routine.get(), mark))));
        world.create();
        world.wake(2);
        return world;
    }

    @Test
    void givenOnlyRoutineCommits_thenTheUploadWaitsWithoutALagUntilThereIsAnotherCommit() {
        AtomicBoolean routine = new AtomicBoolean(true);
        World world = runningWithRoutine(routine);
        world.say(walAt(END));
        world.pageserver.expectMessageClass(PageserverCommand.Advance.class);
        for (int check = 0; check < 3; check++) {
            world.timePasses(Duration.ofSeconds(3));
            world.awaitEvent(HistoryEvent.CommitsChecked.class);
            // An upload would have asked the quorum before this does.
            assertEquals(0, world.describe(0, END).history().archiveLagSeconds());
        }

        routine.set(false);
        world.timePasses(Duration.ofSeconds(3));
        world.expectQuorum(QuorumCommand.Confirm.class).replyTo().tell(Optional.of(walAt(END)));
        archive(END);
    }

    @Test
    void givenTheSystemDatabase_whenLittleWalFollowsItsSnapshot_thenThePageserverIsNotTold() {
        World world = runningWithRoutine(new AtomicBoolean(true));
        world.say(walAt(END));
        PageserverCommand.Advance first = world.pageserver.expectMessageClass(PageserverCommand.Advance.class);
        first.replyTo().tell(snapshot(first.timeline(), END, Samples.BASE.start(), 1));
        world.expectQuorum(QuorumCommand.Horizon.class);

        world.say(walAt(END.plus(8)));
        world.say(walAt(END.plus(992)));
        world.say(walAt(END.plus(1000)));
        assertEquals(
                END.plus(1000),
                world.pageserver
                        .expectMessageClass(PageserverCommand.Advance.class)
                        .end());
    }

    @Test
    void givenAWriter_whenAnUploadFails_thenItIsRepeatedWithTheNewestWal() {
        World world = running();
        report(world, END).replyTo().tell(Optional.of(walAt(END)));
        FakeHistories.Call<Lsn, HistoryAnswer.Archived> first = histories.nextArchive();

        world.say(walAt(END.plus(8)));
        world.pageserver.expectMessageClass(PageserverCommand.Advance.class);
        first.answer().completeExceptionally(new IOException("no bucket"));

        world.timePassesUntilItActs(Duration.ofMillis(100));
        world.expectQuorum(QuorumCommand.Confirm.class).replyTo().tell(Optional.empty());
        archive(END.plus(8));
    }

    @Test
    void givenCommitsAfterTheLastReport_whenTheUploadIsDue_thenTheArchiveHasThemAndTheTimeOfTheRequest() {
        World world = running();
        QuorumCommand.Confirm confirm = report(world, END);
        Instant asked = world.clock.instant();
        world.timePasses(Duration.ofMillis(200));

        confirm.replyTo().tell(Optional.of(walAt(END.plus(8))));

        assertEquals(Optional.of(asked), archived(world, END.plus(8)).archivedAt());
    }

    @Test
    void givenAPositionThatIsNotConfirmed_whenItIsArchived_thenTheArchivesTimeStays() {
        World world = running();
        report(world, END).replyTo().tell(Optional.of(walAt(END)));
        Optional<Instant> confirmedAt = archived(world, END).archivedAt();
        world.timePasses(Duration.ofSeconds(1));

        report(world, END.plus(8)).replyTo().tell(Optional.empty());

        HistoryView view = archived(world, END.plus(8));
        assertEquals(confirmedAt, view.archivedAt());
        assertEquals(0, view.archiveLagSeconds());
    }

    @Test
    void givenADatabaseWithUnmaskedHistory_whenAResetNamesAScript_thenItIsRefused() {
        World world = running();
        Preparation steps = new Preparation(Optional.empty(), false, Optional.of("DELETE FROM card"));
        LocatedMoment other =
                new LocatedMoment("db2", "other", Samples.SOURCE.base(), END, Optional.empty(), Optional.empty());

        world.database.tell(
                DatabaseFixtures.restore(new Copy(other, false).with(Optional.of(steps)), world.replies.getRef()));

        assertTrue(world.replies
                .expectMessageClass(DatabaseReply.Conflict.class)
                .message()
                .contains("unmasked rows"));
        assertFalse(wrote(world, DatabaseEvent.RestoreStarted.class));
    }

    /** The journal ends with a stop whose WAL is archived, and of which no snapshot is known. */
    private World stoppedWithoutSnapshot(Duration ago) {
        Instant at = new MutableClock().instant().minus(ago);
        Measures archived = Measures.NONE.withWalEnd(END).with(new Measures.Archive(END, at, 2, 3));
        return World.after(
                KIT,
                histories.services(0),
                new DatabaseCreated(Samples.spec("db1"), at),
                BaseMade.of(new Base("image", Samples.BASE), at),
                new TimelineCreated(at),
                new GenerationStarting(2, at),
                new GenerationReady(2, Samples.WRITER, 1, Optional.empty(), at),
                new DatabaseEvent.StoppingStarted(2, StopCause.REQUESTED, at),
                new DatabaseEvent.GenerationEnded(
                        2, true, "stopped", Optional.of(at), Optional.of(archived), at, Optional.empty()));
    }

    /** Unfinished work is due since the database's creation. The expiry of its history has a later time. */
    private static boolean isDue(World world) {
        Instant created = ((DatabaseCreated) world.written().getFirst()).at();
        return world.catalog.views.getLast().history().historyDueAt().equals(Optional.of(created));
    }

    @Test
    void givenAStopWhoseSnapshotWasLostWithTheActor_whenTheActorStarts_thenItIsDueUntilAPageserverHasMadeIt() {
        World world = stoppedWithoutSnapshot(Duration.ZERO);
        world.expectState("stopped");
        assertTrue(isDue(world));

        world.timePassesUntilItActs(Duration.ofSeconds(2));
        promise(world, 4);

        PageserverCommand.Advance advance = world.pageserver.expectMessageClass(PageserverCommand.Advance.class);
        assertEquals(END, advance.end());
        assertTrue(advance.over());
        advance.replyTo().tell(snapshot(advance.timeline(), END, Samples.BASE.start(), 1));
        Awaitility.await("nothing is due").until(() -> !isDue(world));
    }

    @Test
    void givenAStopWithoutASnapshot_whenTheDatabaseWasLastUsedDaysAgo_thenItIsLeftToItsNextWake() {
        World world = stoppedWithoutSnapshot(Duration.ofHours(25));
        world.expectState("stopped");

        assertFalse(isDue(world));
    }

    /** The actor is told to leave, and its writer stops. The quorum has not reported the end of the WAL yet. */
    private World leaving() {
        World world = running();
        world.database.tell(Database.Leave.INSTANCE);
        world.expectPools(PoolsCommand.Freeze.class).replyTo().tell(new FreezeEvent.Drained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.ended(2, "stopped");
        world.expectWritten(DatabaseEvent.GenerationEnded.class);
        return world;
    }

    @Test
    void givenAWriter_whenTheActorLeaves_thenItStaysUntilTheLastWalIsArchived() {
        World world = leaving();

        world.say(advanced(2, LINEAGE, END, List.of(), true));
        FakeHistories.Call<Lsn, HistoryAnswer.Archived> first = histories.nextArchive();
        world.say(advanced(2, LINEAGE, END.plus(120), List.of(), true));
        first.answer().complete(new HistoryAnswer.Archived(Optional.empty()));

        archive(END.plus(120));
        world.expectStopped();
    }

    @Test
    void givenALastUploadThatFails_whenTheActorLeaves_thenItGoesAtOnce() {
        World world = leaving();
        world.say(advanced(2, LINEAGE, END, List.of(), true));

        histories.nextArchive().answer().completeExceptionally(new IOException("no bucket"));

        world.expectStopped();
    }

    @Test
    void givenALastUploadThatHangs_whenTheActorLeaves_thenItGoesAfterASecond() {
        World world = leaving();
        world.say(advanced(2, LINEAGE, END, List.of(), true));
        histories.nextArchive();

        world.timePasses(Duration.ofSeconds(1));

        world.expectStopped();
    }

    @Test
    void givenAWriter_whenNowIsLocated_thenTheAnswerWaitsForAConfirmedPositionInTheArchive() {
        World world = running();

        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));

        world.expectQuorum(QuorumCommand.Confirm.class).replyTo().tell(Optional.of(walAt(END)));
        FakeHistories.Call<Lsn, HistoryAnswer.Archived> upload = histories.nextArchive();
        answers.expectNoMessage(Duration.ofMillis(20));
        upload.answer().complete(new HistoryAnswer.Archived(Optional.empty()));
        assertEquals(
                END,
                answers.expectMessageClass(HistoryReply.Located.class).source().limit());
    }

    private World locatingNowOnABusyWriter() {
        World world = running();
        world.say(load(2, Duration.ZERO, 0, 0, 0, false, Optional.of(Duration.ofSeconds(5))));
        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));
        world.generation.expectMessage(GenerationCommand.Checkpoint.INSTANCE);
        return world;
    }

    @Test
    void givenALongRecovery_whenNowIsLocated_thenThePositionIsConfirmedAfterACheckpoint() {
        World world = locatingNowOnABusyWriter();

        world.say(new GenerationEvent.Checkpointed(2));

        world.expectQuorum(QuorumCommand.Confirm.class).replyTo().tell(Optional.of(walAt(END)));
        archive(END);
        answers.expectMessageClass(HistoryReply.Located.class);
    }

    @Test
    void givenALongRecovery_whenNowIsLocatedAgain_thenOnlyNewWalGetsAnotherCheckpoint() {
        World world = running();
        world.say(load(2, Duration.ZERO, 0, 0, 0, false, Optional.of(Duration.ofSeconds(5))));
        world.say(walAt(END));
        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));
        world.generation.expectMessage(GenerationCommand.Checkpoint.INSTANCE);
        world.say(new GenerationEvent.Checkpointed(2));
        locateAt(world, END.plus(208));

        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));
        locateAt(world, END.plus(2 << 20));

        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));
        world.generation.expectMessage(GenerationCommand.Checkpoint.INSTANCE);
    }

    private void locateAt(World world, Lsn end) {
        world.expectQuorum(QuorumCommand.Confirm.class).replyTo().tell(Optional.of(walAt(end)));
        archive(end);
        answers.expectMessageClass(HistoryReply.Located.class);
    }

    @Test
    void givenAWriterThatMakesNoCheckpoint_thenNowIsLocatedWithoutOne() {
        World world = locatingNowOnABusyWriter();

        world.timePasses(Duration.ofSeconds(1));

        world.expectQuorum(QuorumCommand.Confirm.class).replyTo().tell(Optional.of(walAt(END)));
        archive(END);
        answers.expectMessageClass(HistoryReply.Located.class);
    }

    @Test
    void givenAnUploadThatDoesNotEnd_whenNowIsLocated_thenObjectStorageIsBlamed() {
        World world = running();
        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));
        world.expectQuorum(QuorumCommand.Confirm.class).replyTo().tell(Optional.of(walAt(END)));
        assertEquals(END, histories.nextArchive().request());

        world.timePasses(Duration.ofSeconds(9));

        assertEquals(
                "the database's latest commits are not in object storage yet: their upload has not ended, so object"
                        + " storage is probably slow or throttles requests. Try again, or choose an earlier moment",
                answers.expectMessageClass(HistoryReply.Unavailable.class).message());
    }

    @Test
    void givenACallerThatWaitsForTheArchive_whenTheActorStops_thenItIsToldToTryAgain() {
        World world = running();
        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));
        world.expectQuorum(QuorumCommand.Confirm.class);

        KIT.stop(world.database);

        answers.expectMessageClass(HistoryReply.Unavailable.class);
    }

    @Test
    void givenALostWriter_whenItsEndIsArchived_thenLaterActorsNeedNoSafekeeperAndSkipThePromisedNumber() {
        World world = afterACrash(0);
        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));
        QuorumCommand.Prepare first = world.expectQuorum(QuorumCommand.Prepare.class);
        first.replyTo().tell(new QuorumReply.Superseded(first.generation(), 6));
        world.timePassesUntilItActs(Duration.ofMillis(100));
        promise(world, 7);
        archive(END);
        answers.expectMessageClass(HistoryReply.Located.class);

        world.restart();
        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));

        assertEquals(
                END,
                answers.expectMessageClass(HistoryReply.Located.class).source().limit());
        world.demand();
        world.expectPrepare(8);
    }

    @Test
    void givenAWriter_whenRestored_thenTheOldTimelineIsFencedAndArchivedBeforeAnyWriterStarts() {
        World world = running();

        restore(world);
        SealRequest request = seal();
        world.expectPools(PoolsCommand.Freeze.class).replyTo().tell(new FreezeEvent.Drained(2));
        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        world.ended(2, "killed");
        world.say(PoolsEvent.Demand.INSTANCE);
        promise(world, 3);
        FakeHistories.Call<Lsn, HistoryAnswer.Archived> upload = histories.nextArchive();
        assertFalse(wrote(world, TimelineReplaced.class));
        assertEquals(1, world.started.size());
        upload.answer().complete(new HistoryAnswer.Archived(Optional.empty()));
        world.expectQuorum(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());

        DatabaseView view = world.accepted();
        assertEquals(request.timeline().value(), view.timelineId());
        assertFalse(view.history().restoring());
        QuorumCommand.Prepare first = world.expectQuorum(QuorumCommand.Prepare.class);
        assertEquals(4, first.generation());
        assertTrue(first.first());
        assertTrue(request.notBefore().isAfter(END));
    }

    private static DatabaseReply repeatRestore(World world, TimelineId timeline) {
        TestProbe<DatabaseReply> caller = KIT.createTestProbe();
        world.database.tell(
                new Database.Restore(new Copy(Samples.SOURCE, false), List.of(), timeline, caller.getRef()));
        return caller.receiveMessage();
    }

    private World restoringTo(TimelineId timeline) {
        World world = new World(KIT, histories.services(0));
        world.create();
        world.deliver(
                new Database.Restore(new Copy(Samples.SOURCE, false), List.of(), timeline, world.replies.getRef()));
        return world;
    }

    @Test
    void givenAFinishedRestore_whenTheNextActorGetsItAgain_thenItReportsTheSuccessAndRestoresNothing() {
        TimelineId timeline = Samples.RESTORED.timeline().timeline();
        World world = restoringTo(timeline);
        seal();
        world.expectQuorum(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());
        world.accepted();
        world.restart();

        DatabaseReply.Accepted again = (DatabaseReply.Accepted) repeatRestore(world, timeline);

        assertFalse(again.view().history().restoring());
        assertEquals(timeline.value(), again.operation().orElseThrow().id());
        assertEquals(
                LongOperation.State.SUCCEEDED, again.operation().orElseThrow().state());
    }

    @Test
    void givenALaterPointOfTheSameName_whenADeletionIsRepeated_thenThatPointStays() {
        World world = new World(KIT, histories.services(0));
        world.create();
        world.deliver(points(new PointRequest.Create("v1", Samples.SOURCE, Optional.empty()), answers.getRef()));

        world.deliver(
                new Database.Points(new PointRequest.Delete("v1"), Optional.of(Samples.TIMELINE), answers.getRef()));

        answers.expectMessage(new HistoryReply.NoSuchPoint());
        assertFalse(wrote(world, DatabaseEvent.RestorePointRemoved.class));
    }

    @Test
    void givenAFailedRestore_whenTheNextActorGetsItAgain_thenItReportsTheFailure() {
        TimelineId timeline = Samples.RESTORED.timeline().timeline();
        World world = restoringTo(timeline);
        histories.nextSeal().answer().complete(new HistoryAnswer.SealRefused("the WAL is damaged"));
        DatabaseReply failure = world.replies.expectMessageClass(DatabaseReply.Conflict.class);
        world.restart();

        assertEquals(failure, repeatRestore(world, timeline));
    }

    @Test
    void givenChangedLogins_whenResetWithPasswords_thenTheCatalogHasTheParentsBeforeTheAnswerNamesThem() {
        World world = new World(KIT, histories.services(0));
        world.create();
        world.catalog.logins.addAll(List.of(
                new GenerationEvent.Login("app", "new", Optional.empty()),
                new GenerationEvent.Login("later", "new", Optional.empty())));
        world.store.sealedLogins = List.of(
                new RoleLogin("app", "old", Optional.empty()), new RoleLogin("leaver", "old", Optional.empty()));
        world.catalog.loginFailures.set(1);
        Optional<BroughtBack> expected =
                Optional.of(new BroughtBack(List.of("leaver"), List.of("app"), List.of(), List.of(), 0));

        world.database.tell(DatabaseFixtures.restore(new Copy(Samples.SOURCE, true), world.replies.getRef()));
        seal();
        Awaitility.await("the failed write").until(() -> world.catalog.loginFailures.get() == 0);
        assertFalse(world.written().getLast() instanceof TimelineCreated, "the restore waits for the catalog");
        assertEquals(List.of(1), world.discarded, "no node keeps the rows from before the reset");
        world.restart();
        QuorumCommand.Create create = world.expectQuorum(QuorumCommand.Create.class);

        assertEquals(
                world.store.sealedLogins.stream().map(GenerationEvent.Login::of).toList(), world.catalog.logins);
        create.replyTo().tell(new QuorumReply.Created());
        Awaitility.await("the end of the restore")
                .until(() -> !world.catalog.views.getLast().history().restoring());
        assertEquals(expected, world.catalog.views.getLast().history().broughtBack());
        assertEquals(
                List.of("login later"),
                world.catalog.changes.stream()
                        .filter(change -> change.kind().equals("loss"))
                        .map(change -> change.from() + " " + change.reason().split(" ", -1)[2])
                        .toList());
        world.catalog.awaitOperation(Kind.RESET, State.SUCCEEDED);
    }

    @Test
    void givenWalThatIsOlderThanTheRetention_whenItsLsnIsLocated_thenItIsOutsideTheHistory() {
        World world = afterACrash(0);
        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));
        promise(world, 3);
        archive(END);
        answers.expectMessageClass(HistoryReply.Located.class);
        world.clockAdvances(Duration.ofDays(2));
        Lsn lastCommit = END.plus(-1000);
        histories.earliest = Optional.of(lastCommit);

        world.database.tell(new Database.Locate(Moment.at(lastCommit.plus(-8)), answers.getRef()));
        assertEquals(
                lastCommit.toString(),
                answers.expectMessageClass(HistoryReply.Outside.class).earliestLsn());
        world.database.tell(new Database.Locate(Moment.at(lastCommit), answers.getRef()));
        assertEquals(
                lastCommit,
                answers.expectMessageClass(HistoryReply.Located.class).source().limit());
        world.database.tell(new Database.ShowHistory(Optional.empty(), 1, answers.getRef()));
        assertEquals(
                lastCommit.toString(),
                answers.expectMessageClass(HistoryReply.Shown.class).history().earliestLsn());
    }

    @Test
    void givenCommitsOfAClockThatWasBehind_whenTheActorHasMoved_thenTheyStayForTheRetentionAndThenExpire() {
        World world = running();
        Duration behind = Duration.ofDays(30);
        world.clockAdvances(Duration.ofHours(12));
        Instant committed = world.clock.instant();
        Instant dated = committed.minus(behind);
        Duration others = ClusterClock.OF_PROCESS.leadOf(Instant.now().plus(behind));
        ClusterClock.OF_PROCESS.compareWith(List.of(others, others));
        try {
            world.say(walAt(END));
            world.pageserver.expectMessageClass(PageserverCommand.Advance.class);
            world.awaitIdle();
        } finally {
            ClusterClock.OF_PROCESS.compareWith(List.of());
        }
        world.restart();
        world.clockAdvances(Duration.ofHours(23));
        world.database.tell(new Database.Locate(Moment.NOW, answers.getRef()));
        promise(world, 3);
        archive(END);
        answers.expectMessageClass(HistoryReply.Located.class);

        Awaitility.await("a collection").until(() -> histories.keptFrom.isAfter(Instant.MIN));
        assertTrue(histories.keptFrom.isBefore(dated), histories.keptFrom::toString);
        assertInstanceOf(HistoryReply.Located.class, locate(world, Moment.at(END.plus(-8))));
        assertTrue(histories.listedFrom.isBefore(dated), histories.listedFrom::toString);
        world.database.tell(new Database.ShowHistory(Optional.empty(), 1, answers.getRef()));
        answers.expectMessageClass(HistoryReply.Shown.class);
        assertTrue(histories.listedFrom.isBefore(dated), histories.listedFrom::toString);

        world.timePasses(Duration.ofHours(2));
        locate(world, Moment.at(END.plus(-8)));
        Instant usual = committed.plus(Duration.ofHours(1));
        assertEquals(usual, histories.listedFrom);
        world.awaitIdle();
        assertEquals(usual, histories.keptFrom);
    }

    @Test
    void givenARestore_whenTheActorIsLost_thenTheNextAsksForTheSameSeal() {
        World world = running();
        restore(world);
        TimelineId timeline = histories.nextSeal().request().timeline();

        world.restart();

        world.replies.expectMessageClass(DatabaseReply.Unavailable.class);
        assertEquals(timeline, histories.nextSeal().request().timeline());
        restore(world);
        world.replies.expectMessageClass(DatabaseReply.Conflict.class);
    }

    private World creatingAPoint(Optional<Duration> life) {
        World world = new World(KIT, histories.services(0));
        world.create();
        world.database.tell(points(
                new PointRequest.Create("v1", Samples.SOURCE, life.map(world.clock.instant()::plus)),
                answers.getRef()));
        return world;
    }

    private HistoryReply locatePoint(World world) {
        TestProbe<HistoryReply> probe = KIT.createTestProbe();
        world.database.tell(new Database.Locate(Moment.named("v1"), probe.getRef()));
        return probe.receiveMessage();
    }

    @Test
    void givenARestorePointThatIsBeingSealed_whenTheActorIsLost_thenTheNextFinishesIt() {
        World world = creatingAPoint(Optional.empty());
        SealRequest first = histories.nextSeal().request();
        assertInstanceOf(HistoryReply.Unavailable.class, locatePoint(world));

        world.restart();

        assertEquals(first.timeline(), seal().timeline());
        HistoryReply.Located point = (HistoryReply.Located) Awaitility.await("the point is ready")
                .until(() -> locatePoint(world), HistoryReply.Located.class::isInstance);
        assertEquals(first.timeline().value(), point.source().base().timelineId());
        assertEquals(Optional.of(END), point.source().pointLsn());
        assertTrue(world.started.isEmpty());
    }

    @Test
    void givenARestorePoint_whenItsSealIsRefused_thenItsCreatorLearnsWhyAndItsTimelineIsDeleted() {
        World world = creatingAPoint(Optional.empty());

        histories.nextSeal().answer().complete(new HistoryAnswer.SealRefused("the moment is gone"));

        assertTrue(answers.expectMessageClass(HistoryReply.Conflict.class)
                .message()
                .endsWith("the moment is gone"));
        assertTrue(world.catalog
                .awaitOperation(Kind.RESTORE_POINT, State.FAILED)
                .error()
                .orElseThrow()
                .endsWith("the moment is gone"));
        world.expectWritten(DatabaseEvent.FormerTimelineDeleted.class);
        assertEquals(1, world.store.deleted.get());
        assertInstanceOf(HistoryReply.NoSuchPoint.class, locatePoint(world));
    }

    @Test
    void givenARestorePointWithASlowSeal_thenItsCreatorIsAnsweredAndItStillExpires() {
        World world = creatingAPoint(Optional.of(Duration.ofSeconds(20)));
        histories.nextSeal();

        world.timePasses(Duration.ofSeconds(16));
        assertEquals(
                "creating",
                answers.expectMessageClass(HistoryReply.Points.class)
                        .points()
                        .getFirst()
                        .state());

        Awaitility.await("the point's timeline is deleted").until(() -> {
            world.timePasses(Duration.ofSeconds(5));
            return world.store.deleted.get() == 1;
        });
    }

    @Test
    void givenABranchThatAResetHasMasked_thenOnlyLaterPointsAndMomentsAreRestored() {
        Instant at = new MutableClock().instant();
        LocatedMoment own = Samples.SOURCE;
        Copy parent = new Copy(
                new LocatedMoment("parent", "shop", own.base(), END, Optional.empty(), Optional.empty()), false);
        StoredBase masked = StoredBase.of(Samples.RESTORED);
        Replacement reset = replacement(Replacement.Kind.RESET, "parent", "shop", Optional.empty(), END, List.of());
        World world = World.after(
                KIT,
                histories.services(0),
                new DatabaseCreated(Samples.spec("db1").withFrom(parent), at),
                BaseMade.of(new Base("image", Samples.BASE), at),
                new TimelineCreated(at),
                restoreStarted(
                        masked.timelineId(),
                        parent.with(
                                Optional.of(new Preparation(Optional.of("TRUNCATE person"), false, Optional.empty()))),
                        at),
                new TimelineReplaced(masked, 0, 1, END, 0, reset, Measures.NONE, at),
                new TimelineCreated(at));

        for (LocatedMoment earlier : List.of(own, Samples.POINT.source().orElseThrow())) {
            world.database.tell(DatabaseFixtures.restore(new Copy(earlier, true), world.replies.getRef()));
            assertTrue(world.replies
                    .expectMessageClass(DatabaseReply.Conflict.class)
                    .message()
                    .contains("before the branch was masked"));
        }

        LocatedMoment later = new LocatedMoment(
                "db1", "app", masked, Samples.RESTORED.timeline().end(), Optional.empty(), Optional.empty());
        world.database.tell(DatabaseFixtures.restore(new Copy(later, true), world.replies.getRef()));
        assertEquals(
                masked.timelineId(),
                histories.nextSeal().request().source().timeline().value());
    }

    /** Asks for a move, and returns its seal, which must wait until the writer's last WAL is in the archive. */
    private FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> move(World world) {
        world.database.tell(DatabaseFixtures.restore(
                new Copy(Samples.SOURCE, true, Optional.of("bundled")), world.replies.getRef()));
        world.expectPools(PoolsCommand.Freeze.class).replyTo().tell(new FreezeEvent.Drained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.ended(2, "stopped");
        world.say(PoolsEvent.Demand.INSTANCE);
        promise(world, 3);
        archive(END);
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> seal = histories.nextSeal();
        assertEquals(Optional.of(END), seal.request().cut().lsn());
        assertEquals(Optional.of("bundled"), seal.request().build());
        return seal;
    }

    @Test
    void givenAMove_whenTheActorIsLost_thenTheNextStartsNoWriterAndAsksForTheSameSeal() {
        World world = running();
        SealRequest first = move(world).request();

        world.restart();
        world.say(PoolsEvent.Demand.INSTANCE);

        SealRequest second = histories.nextSeal().request();
        assertEquals(first.timeline(), second.timeline());
        assertEquals(first.cut(), second.cut());
        assertEquals(first.build(), second.build());
        assertEquals(1, world.started.size());
    }

    private static final SafekeeperGroup SECOND = new SafekeeperGroup(2);

    private static void changeGroup(World world, SafekeeperGroup from, SafekeeperGroup to, boolean lost) {
        world.database.tell(new Database.ChangeGroup(
                new GroupMove(from, to, lost), DatabaseFixtures.newTimeline(), world.replies.getRef()));
    }

    private static void endWriterForMove(World world, boolean lost) {
        changeGroup(world, SafekeeperGroup.FIRST, SECOND, lost);
        world.expectPools(PoolsCommand.Freeze.class).replyTo().tell(new FreezeEvent.Drained(2));
        world.generation.expectMessage(lost ? GenerationCommand.Kill.INSTANCE : GenerationCommand.Stop.INSTANCE);
        world.ended(2, "ended");
    }

    private static Replacement.Kind awaitReplacement(World world) {
        Awaitility.await("the timeline is replaced").until(() -> wrote(world, DatabaseEvent.TimelineReplaced.class));
        return world.written().stream()
                .flatMap(event ->
                        event instanceof DatabaseEvent.TimelineReplaced replaced ? Stream.of(replaced) : Stream.empty())
                .findFirst()
                .orElseThrow()
                .replacement()
                .kind();
    }

    @Test
    void givenAMoveToAnotherGroup_whenTheActorIsLostInTheSeal_thenTheNextSealsAllWalIntoThatGroup() {
        World world = running();
        endWriterForMove(world, false);
        promise(world, 3);
        archive(END);
        SealRequest first = histories.nextSeal().request();

        world.restart();
        world.say(PoolsEvent.Demand.INSTANCE);

        assertEquals(first.timeline(), seal().timeline());
        assertEquals(SECOND, first.timeline().group());
        assertEquals(Optional.of(END), first.cut().lsn());
        assertEquals(SealRequest.Contents.MOVED, first.contents());
        assertEquals(Replacement.Kind.MOVE, awaitReplacement(world));
        assertEquals(1, world.started.size());
    }

    @Test
    void givenAGroupThatGivesNoPromises_whenADatabaseMovesOut_thenTheMoveFailsWithoutASeal() {
        World world = running();
        endWriterForMove(world, false);
        world.expectQuorum(QuorumCommand.Prepare.class);

        world.timePasses(Duration.ofSeconds(26));

        Awaitility.await("the move fails").until(() -> wrote(world, DatabaseEvent.RestoreFailed.class));
        assertFalse(wrote(world, DatabaseEvent.TimelineReplaced.class));
    }

    @Test
    void givenALostGroup_whenItGivesNoPromises_thenTheDatabaseContinuesFromTheArchive() {
        World world = running();
        endWriterForMove(world, true);
        world.expectQuorum(QuorumCommand.Prepare.class);

        world.timePasses(Duration.ofSeconds(4));

        assertEquals(Optional.empty(), seal().cut().lsn());
        assertEquals(Replacement.Kind.RECOVERY, awaitReplacement(world));
    }

    @Test
    void givenAGroupThatWasDeclaredLost_whenItAnswersAfterAll_thenTheSealWaitsForItsLastWal() {
        World world = running();
        endWriterForMove(world, true);
        promise(world, 3);
        FakeHistories.Call<Lsn, HistoryAnswer.Archived> upload = histories.nextArchive();

        world.timePasses(Duration.ofSeconds(4));
        upload.answer().complete(new HistoryAnswer.Archived(Optional.empty()));

        assertEquals(END, seal().cut().archived());
    }

    @Test
    void givenALateRequestToLeaveAnotherGroup_thenTheDatabaseStays() {
        World world = running();

        changeGroup(world, SECOND, new SafekeeperGroup(3), true);

        world.replies.expectMessageClass(DatabaseReply.Conflict.class);
        assertFalse(wrote(world, DatabaseEvent.RestoreStarted.class));
    }

    @Test
    void givenABucketThatIsAwayOrAPageserverWithoutTheBuild_whenADatabaseMoves_thenItsWriterGoesOn() {
        World world = running();
        histories.bucketAway = true;
        changeGroup(world, SafekeeperGroup.FIRST, SECOND, false);
        assertTrue(world.replies
                .expectMessageClass(DatabaseReply.Conflict.class)
                .message()
                .endsWith("the bucket is away"));

        histories.bucketAway = false;
        histories.builds = Optional.of(Map.of("17-other", Set.of()));
        world.database.tell(DatabaseFixtures.restore(
                new Copy(Samples.SOURCE, true, Optional.of("bundled")), world.replies.getRef()));
        assertTrue(world.replies
                .expectMessageClass(DatabaseReply.Conflict.class)
                .message()
                .contains("no Pageserver of this database has the build bundled"));

        histories.builds = Optional.of(Map.of("bundled", Set.of("plpgsql")));
        world.database.tell(new Database.Restore(
                new Copy(Samples.SOURCE, true, Optional.of("bundled")),
                List.of("plpgsql", "vector"),
                DatabaseFixtures.newTimeline(),
                world.replies.getRef()));
        assertTrue(world.replies
                .expectMessageClass(DatabaseReply.Conflict.class)
                .message()
                .contains("that the database uses (vector)"));

        world.catalog.awaitOperation(Kind.MOVE, State.FAILED);
        world.catalog.awaitOperation(Kind.BUILD_CHANGE, State.FAILED);
        assertFalse(wrote(world, DatabaseEvent.StoppingStarted.class));
    }

    @Test
    void givenSlots_whenTheBuildChanges_thenTheAnswerAndTheRecordAndAnEventNameThem() {
        World world = running();
        world.say(new GenerationEvent.Slots(
                2,
                new SlotReport(
                        List.of(new SlotReport.Slot(
                                "feed", "pgoutput", false, END, END, 0, 0, new SlotReport.Usage(0, ""))),
                        Map.of())));
        Awaitility.await("the slot is known")
                .until(() -> !world.catalog.views.getLast().readers().slots().isEmpty());

        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> seal = move(world);
        TimelineBase base = Samples.RESTORED.timeline();
        seal.answer()
                .complete(new HistoryAnswer.SealMade(new Sealed(
                        "image-on-bundled",
                        new TimelineBase(
                                seal.request().timeline(),
                                base.systemIdentifier(),
                                base.segmentSize(),
                                base.start(),
                                base.firstWal()),
                        END,
                        Optional.empty(),
                        List.of(),
                        10)));
        world.expectQuorum(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());

        LongOperation answered = world.replies
                .expectMessageClass(DatabaseReply.Accepted.class)
                .operation()
                .orElseThrow();
        assertEquals(List.of("feed"), answered.losses().stream().map(Loss::name).toList());
        assertEquals(answered, world.catalog.awaitOperation(Kind.BUILD_CHANGE, State.SUCCEEDED));
        assertEquals(
                List.of(Optional.of(answered.id())),
                world.catalog.changes.stream()
                        .filter(change -> change.kind().equals("loss"))
                        .map(StateChange::operationId)
                        .toList());
    }

    @Test
    void givenAFailedMove_thenItsErrorOutlastsTheNextWakeAndTheActor_andEndsWithTheNextSleep() {
        Instant at = new MutableClock().instant();
        DatabaseEvent[] journal = {
            new DatabaseCreated(Samples.spec("db1"), at),
            BaseMade.of(new Base("image", Samples.BASE), at),
            new TimelineCreated(at),
            restoreStarted("1".repeat(32), new Copy(Samples.SOURCE, true), at),
            new DatabaseEvent.RestoreFailed("no vector", at, false)
        };
        World world = World.after(KIT, histories.services(0), journal);

        world.wake(2);

        assertEquals(Optional.of("no vector"), world.catalog.views.getLast().lastError());
        assertEquals(
                Map.of("1".repeat(32), "no vector"),
                world.catalog.reportsAfterStart.getFirst().errors());
        world.database.tell(new Database.Stop(world.replies.getRef()));
        world.expectState("stopping");
        world.ended(2, "stopped");
        world.expectState("stopped");
        assertEquals(Optional.empty(), world.catalog.views.getLast().lastError());
    }

    @Test
    void givenARefusedSeal_whenRestoring_thenTheWriterGoesOnAndTheNewTimelineIsDeleted() {
        World world = running();
        restore(world);

        histories.nextSeal().answer().complete(new HistoryAnswer.SealRefused("the moment is gone"));

        assertTrue(world.replies
                .expectMessageClass(DatabaseReply.Conflict.class)
                .message()
                .endsWith("the moment is gone"));
        world.expectWritten(DatabaseEvent.FormerTimelineDeleted.class);
        assertEquals(1, world.store.deleted.get());
        world.generation.expectNoMessage(Duration.ofMillis(20));
    }

    /** The journal refuses the event of an actor whose successor has completed the restore. */
    @Test
    void givenAnActorThatCannotPersist_whenItsRestoreFails_thenItDeletesNothing() {
        World world = running();
        restore(world);
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> seal = histories.nextSeal();
        world.journal.failNextPersisted("Database|" + world.id);

        seal.answer().complete(new HistoryAnswer.SealRefused("the moment is gone"));

        Awaitility.await("the actor's restart").until(() -> {
            world.timePasses(Duration.ofSeconds(1));
            return wrote(world, DatabaseEvent.GenerationEnded.class);
        });
        assertEquals(0, world.store.deleted.get());
    }

    @Test
    void givenARecoveredPlatform_whenAClientComes_thenItWaitsForASealAndNoSafekeeperHearsOfTheOldTimeline() {
        World world = afterACrash(1);
        world.demand();

        SealRequest request = seal();

        assertEquals(Optional.empty(), request.cut().lsn());
        world.quorum.expectMessageClass(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());
        assertTrue(world.expectPrepare(3).first());
        Awaitility.await("the writer").until(() -> !world.started.isEmpty());
        assertEquals(request.timeline(), world.started.getFirst().base().timeline());
    }

    @Test
    void givenARecoveredPlatformWithoutTheDatabasesBuild_whenTheSealFails_thenClientsLearnThat() {
        World world = afterACrash(1);
        world.demand();

        histories.nextSeal().answer().completeExceptionally(new MissingBuildException("bundled"));

        assertEquals(
                "The operator must run 'spg99 postgres add'.",
                world.expectPools(PoolsCommand.Refuse.class).answer().hint());
    }

    /** Returns the request for the promises of the wake that follows the creation. */
    private QuorumCommand.Prepare copyATemplate(World world) {
        DatabaseSpec copy = Samples.spec(world.id).withFrom(Copy.ofTemplate(Samples.SOURCE));
        world.database.tell(new Database.Create(copy, world.replies.getRef()));
        seal();
        world.expectQuorum(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());
        assertEquals("stopped", world.accepted().state());
        return world.expectQuorum(QuorumCommand.Prepare.class);
    }

    @Test
    void givenACopyOfATemplate_whenItsStepsAreShort_thenTheCatalogGetsNoViewBetweenThem() {
        World world = new World(KIT, histories.services(0));
        QuorumCommand.Prepare prepare = copyATemplate(world);

        assertEquals(List.of(1L), world.catalog.sequences);
        assertEquals(
                List.of("creating", "stopped"),
                world.catalog.changes.stream().map(StateChange::to).toList());

        world.prepared(prepare);
        world.following(world.accepting(2));
        world.configured(2);
        world.expectState("ready");
        world.catalog.awaitOperation(Kind.BRANCH, State.SUCCEEDED);
    }

    @Test
    void givenACopyOfATemplate_whenItsWakeTakesLonger_thenTheCatalogGetsItsView() {
        World world = new World(KIT, histories.services(0));
        copyATemplate(world);

        world.timePasses(Duration.ofMillis(200));

        world.expectState("booting");
        world.catalog.awaitOperation(Kind.BRANCH, State.SUCCEEDED);
    }

    @Test
    void givenABranch_whenItsSealFindsALoss_thenTheCatalogHearsOfItBeforeTheNextStep() {
        World world = new World(KIT, histories.services(0));
        DatabaseSpec branch = Samples.spec(world.id).withFrom(new Copy(Samples.SOURCE, false));
        world.database.tell(new Database.Create(branch, world.replies.getRef()));

        seal(List.of(new BuildEffect("extension", "old", "It stays.")));

        Awaitility.await()
                .until(() -> !world.catalog
                        .awaitOperation(Kind.BRANCH, State.RUNNING)
                        .losses()
                        .isEmpty());
    }

    @Test
    void givenABranch_whenItsSealIsRefused_thenItIsDeleted() {
        World world = new World(KIT, histories.services(0));
        DatabaseSpec plain = Samples.spec(world.id);
        DatabaseSpec branch = new DatabaseSpec(
                plain.databaseId(),
                "preview",
                plain.tenantId(),
                plain.tenant(),
                plain.roleName(),
                plain.size(),
                plain.timelineId(),
                plain.tunables(),
                Optional.of(new Copy(Samples.SOURCE, false)),
                Optional.empty());
        world.database.tell(new Database.Create(branch, world.replies.getRef()));

        histories.nextSeal().answer().complete(new HistoryAnswer.SealRefused("the parent was deleted"));

        world.replies.expectMessageClass(DatabaseReply.Conflict.class);
        world.catalog.awaitOperation(Kind.BRANCH, State.FAILED);
        world.expectWritten(DatabaseEvent.DatabaseDeleted.class);
        assertEquals(1, world.store.deleted.get());
    }

    @Test
    void givenAnExpiry_whenItsTimeComes_thenTheDatabaseIsDeleted() {
        World world = new World(KIT, histories.services(0));
        world.create();
        Instant expiry = world.clock.instant().plusSeconds(90);
        world.database.tell(new Database.Change(
                Samples.TUNABLES.with(new Retention(Duration.ZERO, Optional.of(expiry))),
                Optional.empty(),
                world.replies.getRef()));
        assertEquals(Optional.of(expiry), world.accepted().history().historyDueAt());

        Awaitility.await("the deletion").until(() -> {
            world.timePasses(Duration.ofSeconds(10));
            return wrote(world, DeletionStarted.class);
        });

        assertFalse(world.written().getLast().at().isBefore(expiry));
    }

    private HistoryReply locate(World world, Moment moment) {
        world.database.tell(new Database.Locate(moment, answers.getRef()));
        return answers.receiveMessage();
    }

    @Test
    void givenADatabaseOfAClockThatWasAhead_whenItIsCorrected_thenANewTimeIsArchivedAndFound() {
        World world = afterACrash(0);
        world.clockAdvances(Duration.ofDays(-30));
        Instant wanted = world.clock.instant().minusSeconds(5);

        world.database.tell(new Database.Locate(Moment.at(wanted), answers.getRef()));
        promise(world, 3);
        archive(END);

        assertEquals(
                END,
                answers.expectMessageClass(HistoryReply.Located.class).source().limit());
    }

    @Test
    void givenACreationOfAClockThatWasAhead_whenItsDateHasPassed_thenAnEarlierTimeWithCommitsIsAmbiguous() {
        Instant wrong = new MutableClock().instant().minusSeconds(5);
        World world = World.after(
                KIT,
                histories.services(0),
                new DatabaseCreated(Samples.spec("db1"), wrong),
                BaseMade.of(new Base("image", Samples.BASE), wrong),
                new TimelineCreated(wrong));
        Instant time = wrong.minusSeconds(65);
        assertInstanceOf(HistoryReply.Outside.class, locate(world, Moment.at(time)));

        histories.cuts = Map.of(Samples.BASE.timeline(), List.of(END));
        histories.setBackTo = Optional.of(time.minusSeconds(1));
        HistoryReply ambiguous =
                new HistoryReply.Conflict(AmbiguousTime.message(time, List.of(Samples.BASE.end(), END)));
        assertEquals(ambiguous, locate(world, Moment.at(time)));

        // There is no setback if the first commit came after the correction.
        histories.setBackTo = Optional.empty();
        histories.earliest = Optional.of(END);
        assertEquals(ambiguous, locate(world, Moment.at(time)));

        assertInstanceOf(HistoryReply.Outside.class, locate(world, Moment.at(time.minus(Duration.ofDays(400)))));
        histories.bucketAway = true;
        assertInstanceOf(HistoryReply.Outside.class, locate(world, Moment.at(time)));
    }

    private World afterRestores(Instant createdAt, Instant restoredAt, Base... bases) {
        Replacement replacement = Samples.EVENTS.stream()
                .filter(TimelineReplaced.class::isInstance)
                .map(event -> ((TimelineReplaced) event).replacement())
                .findFirst()
                .orElseThrow();
        List<DatabaseEvent> events = new ArrayList<>(List.of(
                new DatabaseCreated(Samples.spec("db1"), createdAt),
                BaseMade.of(new Base("image", Samples.BASE), createdAt),
                new TimelineCreated(createdAt)));
        Lsn end = END;
        for (Base base : bases) {
            StoredBase restored = StoredBase.of(base);
            events.addAll(List.of(
                    restoreStarted(restored.timelineId(), new Copy(Samples.SOURCE, true), restoredAt),
                    new TimelineReplaced(restored, 0, 1, end, 0, replacement, Measures.NONE, restoredAt),
                    new TimelineCreated(restoredAt)));
            end = base.timeline().end();
        }
        return World.after(KIT, histories.services(0), events.toArray(DatabaseEvent[]::new));
    }

    @Test
    void givenARestoreOfAClockThatWasBehind_whenATimeIsJustBeforeTheFormerLastCommit_thenItIsAmbiguous() {
        Instant now = new MutableClock().instant();
        Instant wrong = now.minus(Duration.ofHours(3));
        World world = afterRestores(now.minus(Duration.ofHours(5)), wrong, Samples.RESTORED);
        Instant lastCommit = now.minusSeconds(600);
        Instant time = lastCommit.minusSeconds(1);
        Lsn cut = Samples.BASE.end().plus(800);
        histories.earliest = Optional.of(cut);
        histories.lastCommits = Map.of(Samples.BASE.timeline(), lastCommit);

        assertEquals(
                new HistoryReply.Conflict(AmbiguousTime.message(
                        time, List.of(cut, Samples.RESTORED.timeline().end()))),
                locate(world, Moment.at(time)));
        assertInstanceOf(HistoryReply.Located.class, locate(world, Moment.at(lastCommit)));

        // The clocks of a writer and of the actor may differ a little.
        histories.lastCommits = Map.of(Samples.BASE.timeline(), wrong.plusSeconds(5));
        assertInstanceOf(HistoryReply.Located.class, locate(world, Moment.at(wrong.plusSeconds(1))));
    }

    @Test
    void givenTwoRestoresOfAClockThatWasBehind_whenATimeHasLaterCommitsBeforeBoth_thenItIsAmbiguous() {
        Instant now = new MutableClock().instant();
        Instant wrong = now.minus(Duration.ofHours(3));
        TimelineBase first = Samples.RESTORED.timeline();
        TimelineBase second = new TimelineBase(
                new TimelineId("ab".repeat(16)),
                first.systemIdentifier(),
                first.segmentSize(),
                Lsn.parse("4/0"),
                first.firstWal());
        World world = afterRestores(now.minus(Duration.ofHours(5)), wrong, Samples.RESTORED, new Base("image", second));
        Instant lastCommit = now.minusSeconds(600);
        Instant time = lastCommit.minusSeconds(60);
        Lsn cut = Samples.BASE.end().plus(800);
        histories.earliest = Optional.of(cut);
        histories.lastCommits = Map.of(Samples.BASE.timeline(), lastCommit, first.timeline(), wrong);

        assertEquals(
                new HistoryReply.Conflict(AmbiguousTime.message(time, List.of(cut, second.end()))),
                locate(world, Moment.at(time)));
        assertInstanceOf(HistoryReply.Located.class, locate(world, Moment.at(lastCommit)));
    }

    @Test
    void givenARestoreOfAClockThatWasAhead_whenItIsCorrected_thenNoMomentIsTakenFromTheFormerTimeline() {
        Instant at = new MutableClock().instant().minusSeconds(600);
        Instant wrong = at.plus(Duration.ofHours(9));
        StoredBase restored = StoredBase.of(Samples.RESTORED);
        World world = afterRestores(at, wrong, Samples.RESTORED);
        Moment time = Moment.at(at.plusSeconds(300));

        assertInstanceOf(HistoryReply.Conflict.class, locate(world, time));
        Lsn commit = Samples.RESTORED.timeline().end().plus(800);
        histories.earliest = Optional.of(commit);
        for (Moment moment : List.of(Moment.NOW, time)) {
            assertEquals(
                    restored.timelineId(),
                    assertInstanceOf(HistoryReply.Located.class, locate(world, moment))
                            .source()
                            .base()
                            .timelineId());
        }
        world.clockAdvances(Duration.ofHours(10));
        assertEquals(
                new HistoryReply.Conflict(AmbiguousTime.message(at.plusSeconds(300), List.of(END, commit))),
                locate(world, time));

        // The refusal also offers the cut in the former timeline, and the one after a setback in the new timeline.
        Lsn inFormer = Samples.BASE.end().plus(8);
        Lsn corrected = commit.plus(800);
        histories.cuts = Map.of(
                Samples.BASE.timeline(),
                List.of(inFormer),
                Samples.RESTORED.timeline().timeline(),
                List.of(commit, corrected));
        assertEquals(
                new HistoryReply.Conflict(
                        AmbiguousTime.message(at.plusSeconds(300), List.of(inFormer, END, commit, corrected))),
                locate(world, time));

        // A search that has only skipped damaged WAL has found no commit.
        histories.firstReadable = histories.earliest;
        assertEquals(
                END,
                assertInstanceOf(HistoryReply.Located.class, locate(world, time))
                        .source()
                        .limit());
    }
}
