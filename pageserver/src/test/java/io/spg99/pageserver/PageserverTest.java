package io.spg99.pageserver;

import static io.spg99.pageserver.PageserverFixtures.pageserverSettings;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.SnapshotCost;
import io.spg99.pageserver.redo.SnapshotMaker;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.Manifest;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorIdentity;
import org.apache.pekko.actor.Identify;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** When the Pageserver makes snapshots; what makes them is played. */
class PageserverTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    /** For the Pageserver's own limits, which must not end a wait of a test. */
    private static final Duration NEVER = Duration.ofDays(1);

    private static final TimelineBase BASE = new TimelineBase(
            new TimelineId("0123456789abcdef0123456789abcdef"), 7, 4 << 20, new Lsn(0x1000000), new byte[160]);

    /** A segment of WAL is enough, and age never comes. */
    private static final PageserverSettings SETTINGS = pageserverSettings(
            1, 16, NEVER, 1, 4 << 20, NEVER, Duration.ofMillis(1), NEVER, Duration.ofMillis(10), NEVER);

    private final Maker maker = new Maker();
    private final TestProbe<PageserverReply> asker = KIT.createTestProbe(PageserverReply.class);
    private final ActorRef<PageserverCommand> pageserver =
            KIT.spawn(Pageserver.create(SETTINGS, maker, Clock.systemUTC()));

    /** Makes a snapshot of everything at once, or fails, or waits for an interrupt. */
    private static final class Maker implements SnapshotMaker {
        final BlockingQueue<RedoJob> jobs = new LinkedBlockingQueue<>();
        final AtomicInteger failures = new AtomicInteger();
        final AtomicInteger errors = new AtomicInteger();
        final BlockingQueue<TimelineId> collections = new LinkedBlockingQueue<>();
        final AtomicInteger collectionFailures = new AtomicInteger();
        final AtomicInteger left = new AtomicInteger();
        volatile boolean blocked;

        /** Whether the server of a blocked run uses no CPU time. */
        volatile boolean frozen;

        volatile Optional<SnapshotCost> cost = Optional.empty();

        volatile long storedBytes = 1000;
        volatile Optional<Lsn> newest = Optional.empty();
        final CountDownLatch interrupted = new CountDownLatch(1);

        @Override
        public Result advance(RedoJob job) throws IOException {
            jobs.add(job);
            if (failures.getAndUpdate(left -> Math.max(left - 1, 0)) > 0) {
                throw new IOException("no source has the WAL");
            }
            if (errors.getAndUpdate(left -> Math.max(left - 1, 0)) > 0) {
                throw new StackOverflowError("a bug");
            }
            if (blocked) {
                try {
                    new CountDownLatch(1).await();
                } catch (InterruptedException e) {
                    interrupted.countDown();
                    throw new IOException("interrupted", e);
                }
            }
            Manifest made = new Manifest(
                    job.base().timeline(),
                    7,
                    4 << 20,
                    job.image(),
                    job.history().last().generation(),
                    newest.orElse(job.end()),
                    newest.orElse(job.end()),
                    0,
                    List.of(),
                    List.of(),
                    List.of());
            return new Result(Optional.of(made), storedBytes, Optional.empty(), cost);
        }

        @Override
        public boolean collect(TimelineId timeline) throws IOException {
            collections.add(timeline);
            if (collectionFailures.getAndUpdate(left -> Math.max(left - 1, 0)) > 0) {
                throw new IOException("object storage is away");
            }
            return left.getAndUpdate(left -> Math.max(left - 1, 0)) > 0;
        }

        @Override
        public Duration serverCpu(TimelineId timeline) {
            return frozen ? Duration.ZERO : Duration.ofNanos(System.nanoTime());
        }

        void collected() throws InterruptedException {
            assertEquals(BASE.timeline(), collections.poll(HANG_SECONDS, TimeUnit.SECONDS));
        }

        RedoJob next() throws InterruptedException {
            RedoJob job = jobs.poll(HANG_SECONDS, TimeUnit.SECONDS);
            if (job == null) {
                throw new AssertionError("expected a run");
            }
            return job;
        }

        void none() throws InterruptedException {
            assertEquals(null, jobs.poll(100, TimeUnit.MILLISECONDS));
        }
    }

    private void advance(long end, boolean over) {
        advance(end, over, false);
    }

    private void advance(long end, boolean over, boolean booting) {
        advance(pageserver, end, over, booting);
    }

    private void advance(ActorRef<PageserverCommand> told, long end, boolean over, boolean booting) {
        told.tell(PageserverFixtures.advance(
                BASE,
                "image",
                WalHistory.of(1, BASE.start()).append(2, BASE.end()),
                new Lsn(end),
                List.of(),
                over,
                booting,
                asker.getRef()));
    }

    private static PageserverReply.Snapshot snapshot(long end) {
        return new PageserverReply.Snapshot(
                BASE.timeline(), new Lsn(end), new Lsn(end).segmentStart(4 << 20), 1000, Optional.empty(), 0);
    }

    private void expectSnapshot(long end) {
        expectAfterProgress(snapshot(end));
    }

    private void expectAfterProgress(PageserverReply expected) {
        PageserverReply reply = asker.receiveMessage();
        while (reply instanceof PageserverReply.Progress) {
            reply = asker.receiveMessage();
        }
        assertEquals(expected, reply);
    }

    @Test
    void givenAGenerationThatEnded_whenToldOfIt_thenItBecomesASnapshotOnce() throws Exception {
        advance(0x1001000, true);
        assertEquals(new Lsn(0x1001000), maker.next().end());
        expectSnapshot(0x1001000);

        advance(0x1001000, true);
        maker.none();
    }

    @Test
    void givenWalWithoutACheckpoint_whenItsArchiveGrew_thenTheAskerHearsHowMuchIsStored() throws Exception {
        advance(0x1001000, true);
        maker.next();
        expectSnapshot(0x1001000);

        maker.newest = Optional.of(new Lsn(0x1001000));
        maker.storedBytes = 2000;
        advance(0x1401000, false);
        expectAfterProgress(new PageserverReply.Snapshot(
                BASE.timeline(), new Lsn(0x1001000), new Lsn(0x1000000), 2000, Optional.empty(), 0));
    }

    @Test
    void givenARunningWriter_whenThereIsLittleWal_thenItWaitsUntilThereIsEnough() throws Exception {
        advance(0x1001000, true);
        maker.next();
        expectSnapshot(0x1001000);

        advance(0x1002000, false);
        advance(0x1301000, false);
        maker.none();
        advance(0x1401000, false);
        assertEquals(new Lsn(0x1401000), maker.next().end());
        expectSnapshot(0x1401000);
    }

    @Test
    void givenAWriterThatRanBeforeThePageserver_whenItWritesEnough_thenASnapshotIsMade() throws Exception {
        advance(0x9001000, false);
        advance(0x9301000, false);
        maker.none();

        advance(0x9401000, false);

        assertEquals(new Lsn(0x9401000), maker.next().end());
        expectSnapshot(0x9401000);
    }

    private void report(ActorRef<PageserverCommand> told, TimelineBase base, Lsn snapshot, long wal, boolean over) {
        told.tell(new PageserverCommand.Advance(
                base,
                "image",
                WalHistory.of(1, BASE.start()).append(2, BASE.end()),
                snapshot.plus(wal),
                List.of(),
                over,
                false,
                asker.getRef(),
                snapshot,
                Optional.empty(),
                base.timeline().value()));
    }

    private static TimelineBase base(int number) {
        return new TimelineBase(
                new TimelineId("%032x".formatted(number)),
                BASE.systemIdentifier(),
                BASE.segmentSize(),
                BASE.start(),
                new byte[160]);
    }

    @Test
    void givenASnapshot_thenItsTimeGivesTheCostThatTheWriterHears() {
        report(pageserver, BASE, BASE.end(), 1L << 50, true);

        asker.expectMessageClass(PageserverReply.Snapshot.class);
        ReplayCost cost =
                asker.expectMessageClass(PageserverReply.Progress.class).cost();
        assertTrue(cost.secondsPerByte() < ReplayCost.ASSUMED.secondsPerByte(), cost::toString);

        report(pageserver, BASE, BASE.end().plus(1L << 50), 1000, false);
        asker.expectMessage(new PageserverReply.Progress(BASE.timeline(), cost, Optional.empty()));
    }

    @Test
    void givenMuchWalAfterTheCheckpoint_thenTheTimeIsNotChargedToTheLittleBeforeIt() {
        maker.newest = Optional.of(BASE.end().plus(2 << 20));

        report(pageserver, BASE, BASE.end(), 1L << 50, true);

        asker.expectMessageClass(PageserverReply.Snapshot.class);
        ReplayCost cost =
                asker.expectMessageClass(PageserverReply.Progress.class).cost();
        assertTrue(cost.secondsPerByte() < ReplayCost.ASSUMED.secondsPerByte() / 100, cost::toString);
    }

    @Test
    void givenALateSnapshot_thenTheCostRises_andProgressEndsWhileItsServerIsFrozen() throws Exception {
        report(pageserver, BASE, BASE.end(), 1000, true);
        maker.next();
        asker.expectMessageClass(PageserverReply.Snapshot.class);
        asker.expectMessageClass(PageserverReply.Progress.class);
        maker.blocked = true;
        report(pageserver, BASE, BASE.end(), 5 << 20, false);
        maker.next();
        Awaitility.await("a higher cost")
                .until(() -> progress()
                        .filter(cost -> cost.cautiousPerByte() > ReplayCost.ASSUMED.secondsPerByte())
                        .isPresent());

        maker.frozen = true;
        Awaitility.await("no progress").until(() -> progress().isEmpty());
        maker.frozen = false;
        Awaitility.await("progress").until(() -> progress().isPresent());
        KIT.stop(pageserver);
    }

    /** A repeated Advance always gets the newest snapshot, so a Progress would come between two of those. */
    private Optional<ReplayCost> progress() {
        report(pageserver, BASE, BASE.end(), 5 << 20, false);
        report(pageserver, BASE, BASE.end(), 5 << 20, false);
        Optional<ReplayCost> between = Optional.empty();
        for (int snapshots = 0; snapshots < 2; ) {
            if (asker.receiveMessage() instanceof PageserverReply.Progress progress) {
                between = snapshots == 1 ? Optional.of(progress.cost()) : between;
            } else {
                snapshots++;
            }
        }
        return between;
    }

    @Test
    void givenBusyTimelinesOnAllWorkers_whenASmallDatabaseStops_thenItsSnapshotDoesNotWait() throws Exception {
        maker.blocked = true;
        report(pageserver, base(1), BASE.end(), 1L << 30, true);
        maker.next();
        // This one seems cheap, but its writer is still busy.
        report(pageserver, base(2), BASE.end(), 1, false);
        report(pageserver, base(2), BASE.end(), 5 << 20, false);
        maker.none();

        report(pageserver, BASE, BASE.end(), 5 << 20, true);

        assertEquals(BASE.timeline(), maker.next().base().timeline());
        pageserver.tell(new PageserverCommand.Forget(base(2).timeline(), asker.getRef()));
        asker.fishForMessage(
                HANG,
                reply -> reply instanceof PageserverReply.Forgotten
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
        KIT.stop(pageserver);
    }

    @Test
    void givenProgressWithAPlan_whenSerialized_thenItComesBackTheSame() {
        KIT.serializationTestKit()
                .verifySerialization(
                        new PageserverReply.Progress(
                                BASE.timeline(), ReplayCost.ASSUMED, Optional.of(new SnapshotPlan(1, true, true))),
                        true);
    }

    /** Returns a Pageserver with a snapshot at 0x1001000, whose cost 16 MB of WAL pay for. */
    private ActorRef<PageserverCommand> withCostlyWork(Duration age, Clock clock) throws InterruptedException {
        Duration delay = Duration.ofMillis(1);
        PageserverSettings settings = pageserverSettings(1, 16, NEVER, 1, 4 << 20, age, delay, NEVER, delay, NEVER);
        ActorRef<PageserverCommand> told =
                KIT.spawn(Pageserver.create(settings.withMaxWalForSnapshot(64 << 20), maker, clock));
        maker.cost = Optional.of(new SnapshotCost(4 << 20, 8 << 20, 100 << 20));
        // A snapshot of this little WAL does not make the replay seem slow, however long the test's thread takes.
        advance(told, 0x1001000, true, false);
        assertFalse(maker.next().mayWait());
        expectSnapshot(0x1001000);
        asker.expectMessageClass(PageserverReply.Progress.class);
        return told;
    }

    /** Sends the Advance of a writer that follows a plan. */
    private void checkpointed(ActorRef<PageserverCommand> told, long checkpoint, long end) {
        told.tell(new PageserverCommand.Advance(
                BASE,
                "image",
                WalHistory.of(1, BASE.start()).append(2, BASE.end()),
                new Lsn(end),
                List.of(),
                false,
                false,
                asker.getRef(),
                new Lsn(0x1001000),
                Optional.of(new Lsn(checkpoint)),
                "tenant"));
    }

    private void expectPlan(long gap, boolean costly) {
        assertEquals(
                Optional.of(new SnapshotPlan(gap, costly, false)),
                asker.expectMessageClass(PageserverReply.Progress.class).plan());
    }

    @Test
    void givenCostlySnapshots_whenWalArrives_thenTheNextWaitsForACheckpointAfterTheWalThatPaysForIt() throws Exception {
        ActorRef<PageserverCommand> told = withCostlyWork(NEVER, Clock.systemUTC());
        checkpointed(told, 0x2000000, 0x2000100);
        expectPlan(16 << 20, true);
        // A report that only brings a new checkpoint is no request.
        checkpointed(told, 0x2000080, 0x2000100);
        // The Safekeepers lack this checkpoint.
        checkpointed(told, 0x2400000, 0x2400000);
        maker.none();

        checkpointed(told, 0x2400000, 0x2400100);

        RedoJob job = maker.next();
        assertEquals(new Lsn(0x2400100), job.end());
        assertTrue(job.mayWait());
    }

    @Test
    void givenSafekeepersThatAlwaysLackTheLastCheckpoint_thenAnEarlierOneEndsTheGap() throws Exception {
        ActorRef<PageserverCommand> told = withCostlyWork(NEVER, Clock.systemUTC());
        checkpointed(told, 0x3000000, 0x2000000);
        checkpointed(told, 0x4000000, 0x2800000);
        maker.none();

        checkpointed(told, 0x5000000, 0x3000100);

        assertEquals(new Lsn(0x3000100), maker.next().end());
    }

    @Test
    void givenALongGap_whenCommitsWait_thenTheSnapshotIsMadeAtOnce() throws Exception {
        ActorRef<PageserverCommand> told = withCostlyWork(NEVER, Clock.systemUTC());
        checkpointed(told, 0x1400000, 0x1401000);
        checkpointed(told, 0x1400000, 0x1401000);
        assertFalse(maker.next().mayWait());
    }

    @Test
    void givenAWriterThatGoesOnMakingCheckpoints_whenCommitsWait_thenTheSnapshotIsMadeAtOnce() throws Exception {
        ActorRef<PageserverCommand> told = withCostlyWork(NEVER, Clock.systemUTC());
        checkpointed(told, 0x1800000, 0x1400000);
        checkpointed(told, 0x2000000, 0x1400000);
        assertFalse(maker.next().mayWait());
    }

    @Test
    void givenALongGap_whenTheGenerationEnds_thenTheSnapshotIsMadeAtOnce() throws Exception {
        ActorRef<PageserverCommand> told = withCostlyWork(NEVER, Clock.systemUTC());
        advance(told, 0x1002000, true, false);
        expectSnapshot(0x1002000);
    }

    @Test
    void givenALongGap_whenOneSnapshotIsCheap_thenTheGapOnlyHalves() throws Exception {
        ActorRef<PageserverCommand> told = withCostlyWork(NEVER, Clock.systemUTC());
        maker.cost = Optional.empty();
        advance(told, 0x1002000, true, false);
        expectSnapshot(0x1002000);
        asker.expectMessageClass(PageserverReply.Progress.class);

        checkpointed(told, 0x1002000, 0x1003000);

        expectPlan(8 << 20, true);
    }

    @Test
    void givenALongGap_whenTheWriterFollowsNoPlan_thenTheLeastWalIsEnough() throws Exception {
        ActorRef<PageserverCommand> told = withCostlyWork(NEVER, Clock.systemUTC());
        advance(told, 0x1401000, false, false);
        expectSnapshot(0x1401000);
    }

    @Test
    void givenALongGap_whenItsWalIsOld_thenTheSnapshotIsMadeWithoutMoreWal() throws Exception {
        ActorRef<PageserverCommand> told = withCostlyWork(Duration.ofMillis(300), Clock.systemUTC());
        checkpointed(told, 0x1400000, 0x1401000);
        assertEquals(new Lsn(0x1401000), maker.next().end());
    }

    @Test
    void givenALongGap_whenHalfAMinuteHasPassed_thenThePlanHasTheLeastGap() throws Exception {
        AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
        InstantSource time = now::get;
        ActorRef<PageserverCommand> told = withCostlyWork(NEVER, time.withZone(ZoneOffset.UTC));
        checkpointed(told, 0x1001000, 0x1402000);
        expectPlan(16 << 20, true);

        now.set(Instant.EPOCH.plus(SnapshotSpacing.LONGEST_WAIT));
        checkpointed(told, 0x1001000, 0x1403000);
        expectPlan(4 << 20, true);
        checkpointed(told, 0x1403000, 0x1404000);

        assertEquals(new Lsn(0x1404000), maker.next().end());
    }

    @Test
    void givenABusyWriter_whenToldOfItAllTheTime_thenThatDoesNotPutItsSnapshotOff() {
        Duration delay = Duration.ofMillis(200);
        ActorRef<PageserverCommand> patient = KIT.spawn(Pageserver.create(
                pageserverSettings(1, 16, NEVER, 1, 4 << 20, NEVER, delay, NEVER, delay, NEVER),
                maker,
                Clock.systemUTC()));
        AtomicLong end = new AtomicLong(0x1001000);
        Awaitility.await("a run").pollInterval(delay.dividedBy(10)).until(() -> {
            advance(patient, end.addAndGet(0x1000), true, false);
            return !maker.jobs.isEmpty();
        });
    }

    @Test
    void givenARunningWriterWithLittleWal_whenToldTheSameTwice_thenItIsWaitedForAndTheNewestIsSaidAgain()
            throws Exception {
        advance(0x1001000, true);
        maker.next();
        expectSnapshot(0x1001000);

        advance(0x1002000, false);
        maker.none();
        advance(0x1002000, false);
        expectSnapshot(0x1001000);
        assertEquals(new Lsn(0x1002000), maker.next().end());
        expectSnapshot(0x1002000);
    }

    @Test
    void givenAGenerationThatStarts_whenWorkIsDue_thenItWaitsUntilThatHasStarted() throws Exception {
        advance(0x1001000, true, true);
        maker.none();
        advance(0x1001000, true, false);
        assertEquals(new Lsn(0x1001000), maker.next().end());
        expectSnapshot(0x1001000);
    }

    @Test
    void givenStartsWithoutAPause_whenWorkIsDue_thenTheyDoNotPostponeItForEver() {
        // No pause between two starts is as long as the delay.
        PageserverSettings settings =
                pageserverSettings(1, 16, NEVER, 1, 4 << 20, NEVER, NEVER, Duration.ofMillis(500), NEVER, NEVER);
        ActorRef<PageserverCommand> busy = KIT.spawn(Pageserver.create(settings, maker, Clock.systemUTC()));

        Awaitility.await().until(() -> {
            advance(busy, 0x1001000, true, true);
            advance(busy, 0x1001000, true, false);
            return !maker.jobs.isEmpty();
        });
    }

    @Test
    void givenWorkThatFails_whenSomeTimeHasPassed_thenItIsTriedAgainWithWhatIsNewestThen() throws Exception {
        maker.failures.set(2);
        advance(0x1001000, true);
        maker.next();
        advance(0x1002000, true);
        RedoJob last = maker.next();
        while (!last.end().equals(new Lsn(0x1002000))) {
            last = maker.next();
        }
        asker.receiveMessage();
    }

    @Test
    void givenWorkThatEndsWithAnError_whenSomeTimeHasPassed_thenItIsTriedAgain() throws Exception {
        maker.errors.set(1);
        advance(0x1001000, true);
        maker.next();
        maker.next();
        expectSnapshot(0x1001000);
    }

    @Test
    void givenADatabaseThatStopped_whenTheRetentionTimeHasPassed_thenWhatWasReplacedIsDeletedUntilNothingIsLeft()
            throws Exception {
        Duration retention = Duration.ofMillis(300);
        ActorRef<PageserverCommand> forgetful =
                KIT.spawn(Pageserver.create(SETTINGS.withRetention(retention), maker, Clock.systemUTC()));
        maker.left.set(1);
        maker.collectionFailures.set(1);
        long began = System.nanoTime();
        advance(forgetful, 0x1001000, true, false);
        expectSnapshot(0x1001000);
        maker.collected();
        assertTrue(System.nanoTime() - began >= retention.toNanos(), "nothing is deleted before it is old");
        maker.collected();
        maker.collected();
        assertEquals(null, maker.collections.poll(600, TimeUnit.MILLISECONDS), "nothing is left");

        advance(forgetful, 0x1002000, true, false);
        expectSnapshot(0x1002000);
        maker.collected();
    }

    @Test
    void givenADatabaseThatSleeps_whenNothingIsLeftToDelete_thenItsActorEndsUntilTheNextWake() throws Exception {
        ActorRef<PageserverCommand> forgetful =
                KIT.spawn(Pageserver.create(SETTINGS.withRetention(Duration.ZERO), maker, Clock.systemUTC()));
        advance(forgetful, 0x1001000, true, false);
        expectSnapshot(0x1001000);
        maker.collected();

        TestProbe<Object> identities = KIT.createTestProbe();
        identities.awaitAssert(() -> {
            Adapter.toClassic(KIT.system())
                    .actorSelection(forgetful.path().child("*"))
                    .tell(new Identify(1), Adapter.toClassic(identities.getRef()));
            assertEquals(
                    Optional.empty(),
                    identities.expectMessageClass(ActorIdentity.class).getActorRef());
            return Done.getInstance();
        });

        advance(forgetful, 0x1002000, true, false);
        expectSnapshot(0x1002000);
    }

    @Test
    void givenAWorkerAtWork_whenItsTimelineIsForgotten_thenTheAnswerWaitsForItsEnd() throws Exception {
        maker.blocked = true;
        advance(0x1001000, true);
        maker.next();
        pageserver.tell(new PageserverCommand.Forget(BASE.timeline(), asker.getRef()));
        asker.expectMessage(new PageserverReply.Forgotten(BASE.timeline()));
        assertEquals(0, maker.interrupted.getCount(), "the worker was interrupted before the answer");
    }

    @Test
    void givenAnUnknownTimeline_whenForgotten_thenItIsAnsweredAtOnce() {
        pageserver.tell(new PageserverCommand.Forget(BASE.timeline(), asker.getRef()));
        asker.expectMessage(new PageserverReply.Forgotten(BASE.timeline()));
    }

    @Test
    void givenARunningWriterWithLittleWal_whenThatIsOldEnough_thenItBecomesASnapshotWithoutBeingToldAgain()
            throws Exception {
        Duration age = Duration.ofMillis(500);
        ActorRef<PageserverCommand> told = KIT.spawn(Pageserver.create(
                pageserverSettings(
                        1, 16, NEVER, 1, 4 << 20, age, Duration.ofMillis(1), NEVER, Duration.ofMillis(10), NEVER),
                maker,
                Clock.systemUTC()));
        advance(told, 0x1001000, true, false);
        maker.next();
        expectSnapshot(0x1001000);

        long began = System.nanoTime();
        advance(told, 0x1002000, false, false);
        assertEquals(new Lsn(0x1002000), maker.next().end());
        assertTrue(System.nanoTime() - began >= age.toNanos(), "not before it is old");
        expectSnapshot(0x1002000);
    }

    /** Waits for a permit in each run, and knows how many runs there were at once. */
    private static final class Gate implements SnapshotMaker {
        final Semaphore permits = new Semaphore(0);
        final BlockingQueue<TimelineId> begun = new LinkedBlockingQueue<>();
        final AtomicInteger running = new AtomicInteger();
        final AtomicInteger most = new AtomicInteger();

        @Override
        public Result advance(RedoJob job) throws IOException {
            most.accumulateAndGet(running.incrementAndGet(), Math::max);
            begun.add(job.base().timeline());
            try {
                permits.acquire();
            } catch (InterruptedException e) {
                throw new IOException("interrupted", e);
            } finally {
                running.decrementAndGet();
            }
            return new Result(Optional.empty(), 0, Optional.empty(), Optional.empty());
        }

        @Override
        public boolean collect(TimelineId timeline) {
            return false;
        }
    }

    @Test
    void givenMoreTimelinesThanWorkers_whenAllAreDue_thenTheyTakeTurnsAndEachRunsOnce() throws Exception {
        Gate gate = new Gate();
        ActorRef<PageserverCommand> told = KIT.spawn(Pageserver.create(
                pageserverSettings(
                        2, 16, NEVER, 1, 4 << 20, NEVER, Duration.ofMillis(1), NEVER, Duration.ofMillis(10), NEVER),
                gate,
                Clock.systemUTC()));
        for (int i = 0; i < 5; i++) {
            TimelineBase base = base(i + 1);
            for (int again = 0; again < 3; again++) {
                told.tell(PageserverFixtures.advance(
                        base,
                        "image",
                        WalHistory.of(1, BASE.start()).append(2, BASE.end()),
                        new Lsn(0x1001000),
                        List.of(),
                        true,
                        false,
                        asker.getRef()));
            }
        }
        Set<TimelineId> seen = new HashSet<>();
        for (int i = 0; i < 5; i++) {
            if (i >= 2) {
                assertEquals(null, gate.begun.poll(50, TimeUnit.MILLISECONDS), "two run already");
                gate.permits.release();
            }
            TimelineId next = gate.begun.poll(HANG_SECONDS, TimeUnit.SECONDS);
            assertTrue(next != null && seen.add(next), "each once: " + next + " seen=" + seen);
        }
        gate.permits.release(2);
        assertEquals(null, gate.begun.poll(100, TimeUnit.MILLISECONDS), "nothing is left to do");
        assertEquals(2, gate.most.get());
    }

    @Test
    void givenAnotherAsker_whenASnapshotIsKnown_thenItHearsOfItAtOnce() throws Exception {
        advance(0x1001000, true);
        maker.next();
        expectSnapshot(0x1001000);
        TestProbe<PageserverReply> other = KIT.createTestProbe(PageserverReply.class);
        pageserver.tell(PageserverFixtures.advance(
                BASE,
                "image",
                WalHistory.of(1, BASE.start()),
                new Lsn(0x1001000),
                List.of(),
                false,
                false,
                other.getRef()));
        other.expectMessage(snapshot(0x1001000));
    }
}
