package io.spg99.pageserver;

import static io.spg99.pageserver.PageserverFixtures.pageserverSettings;
import static io.spg99.pageserver.PageserverFixtures.redoJob;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.spg99.base.thread.Blocking;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.SnapshotMaker;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.Manifest;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** When a seal waits for a snapshot of its source. The test decides how each snapshot ends. */
class WaitingSealsTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final Duration NEVER = Duration.ofDays(1);
    private static final Lsn START = new Lsn(0x1000000);

    /** The assumed cost of this much WAL is well above that of a snapshot. */
    private static final long MUCH = 256 << 20;

    /** One worker for long replays, and no snapshot ever becomes due by itself. */
    private static final PageserverSettings SETTINGS =
            pageserverSettings(1, 16, NEVER, 1, Long.MAX_VALUE / 16, NEVER, NEVER, NEVER, NEVER, NEVER);

    private record Run(RedoJob job, CompletableFuture<Lsn> reaches) {}

    private final BlockingQueue<Run> runs = new LinkedBlockingQueue<>();
    private final TestProbe<Done> seal = KIT.createTestProbe();
    private volatile boolean frozen;

    private final ActorRef<PageserverCommand> pageserver =
            KIT.spawn(Pageserver.create(SETTINGS, new Maker(), Clock.systemUTC()));

    private final class Maker implements SnapshotMaker {

        @Override
        public Result advance(RedoJob job) throws IOException {
            Run run = new Run(job, new CompletableFuture<>());
            runs.add(run);
            Lsn end = Blocking.await(run.reaches());
            return new Result(
                    Optional.of(new Manifest(
                            job.base().timeline(),
                            7,
                            4 << 20,
                            "image",
                            1,
                            end,
                            end,
                            0,
                            List.of(),
                            List.of(),
                            List.of())),
                    0,
                    Optional.empty(),
                    Optional.empty());
        }

        @Override
        public boolean collect(TimelineId timeline) {
            return false;
        }

        @Override
        public Duration serverCpu(TimelineId timeline) {
            return frozen ? Duration.ZERO : Duration.ofNanos(System.nanoTime());
        }
    }

    @AfterEach
    void stopPageserver() {
        KIT.stop(pageserver);
    }

    private static RedoJob job(int timeline, long wal) {
        TimelineBase base =
                new TimelineBase(new TimelineId("%032x".formatted(timeline)), 7, 4 << 20, START, new byte[160]);
        return redoJob(base, "image", WalHistory.of(1, START), START.plus(wal), List.of());
    }

    private void write(int timeline, long wal) {
        RedoJob job = job(timeline, wal);
        pageserver.tell(PageserverFixtures.advance(
                job.base(),
                job.image(),
                job.history(),
                job.end(),
                List.of(),
                false,
                false,
                KIT.system().ignoreRef()));
    }

    private void ask(int timeline, long wal) {
        pageserver.tell(new Pageserver.CatchUp(job(timeline, wal), seal.getRef()));
    }

    private Run nextRun() throws InterruptedException {
        Run run = runs.poll(HANG_SECONDS, TimeUnit.SECONDS);
        assertNotNull(run, "expected a snapshot");
        return run;
    }

    @Test
    void givenMuchWal_thenTheSealGetsASnapshotThatEndsNoLaterThanItsCut() throws Exception {
        write(1, 2 * MUCH);

        ask(1, MUCH);

        Run run = nextRun();
        assertEquals(START.plus(MUCH), run.job().end());
        assertFalse(run.job().mayWait());
        seal.expectNoMessage(Duration.ofMillis(20));
        run.reaches().complete(START.plus(MUCH - 100));
        seal.expectMessage(Done.getInstance());
    }

    @Test
    void givenWalWithoutACheckpoint_thenTheSealWaitsForOneAttempt() throws Exception {
        write(1, MUCH);
        ask(1, MUCH);

        nextRun().reaches().complete(START);

        seal.expectMessage(Done.getInstance());
        assertNull(runs.poll());
    }

    @Test
    void givenLittleWalOrAnUnknownTimeline_thenTheSealDoesNotWait() {
        write(1, 1 << 20);

        ask(1, 1 << 20);
        ask(2, MUCH);

        seal.receiveSeveralMessages(2);
        assertNull(runs.poll());
    }

    @Test
    void givenThatAnotherTimelineHasTheWorker_thenTheSealDoesNotWait() throws Exception {
        write(1, MUCH);
        write(2, MUCH);
        pageserver.tell(new Pageserver.CatchUp(job(1, MUCH), KIT.system().ignoreRef()));
        nextRun();

        ask(2, MUCH);

        seal.expectMessage(Done.getInstance());
    }

    @Test
    void givenARunningSnapshotFarBeyondTheCut_thenTheSealDoesNotWait() throws Exception {
        write(1, 2 * MUCH);
        pageserver.tell(new Pageserver.CatchUp(job(1, 2 * MUCH), KIT.system().ignoreRef()));
        nextRun();

        ask(1, MUCH);

        seal.expectMessage(Done.getInstance());
    }

    @Test
    void whenTheSnapshotFails_thenTheSealGoesOn() throws Exception {
        write(1, MUCH);
        ask(1, MUCH);

        nextRun().reaches().completeExceptionally(new IOException("the bucket is away"));

        seal.expectMessage(Done.getInstance());
    }

    @Test
    void whenTheWorkerIsFrozen_thenTheSealGoesOn() throws Exception {
        frozen = true;
        write(1, MUCH);
        ask(1, MUCH);

        nextRun();

        seal.expectMessage(Done.getInstance());
    }
}
