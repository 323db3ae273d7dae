package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.advanced;
import static io.spg99.lifecycle.database.DatabaseFixtures.delete;
import static io.spg99.lifecycle.database.DatabaseFixtures.load;
import static io.spg99.lifecycle.database.DatabaseFixtures.snapshot;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.Samples;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverCommand.Advance;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.testrules.Slow;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The last report of the WAL reaches the Pageserver that owns the timeline now. */
@Slow.Control
class StorageProgressTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private static final Lsn END = new Lsn(5000);

    private final World world = new World(KIT);
    private final TestProbe<PageserverCommand> other = KIT.createTestProbe();

    private void report(boolean over) {
        world.say(advanced(2, WalHistory.of(1, new Lsn(0)).append(2, new Lsn(100)), END, List.of(), over));
    }

    private Advance running() {
        world.create();
        world.wake(2);
        report(false);
        return world.pageserver.expectMessageClass(Advance.class);
    }

    private void stopped() {
        world.create();
        world.wake(2);
        world.database.tell(new Database.Stop(world.replies.getRef()));
        world.accepted();
        world.ended(2, "stopped");
        world.expectState("stopped");
        report(true);
    }

    /** Lets the actor check {@code count} times. */
    private void checks(int count) {
        for (int check = 0; check < count; check++) {
            awaitMailbox();
            world.timePasses(Duration.ofSeconds(5));
        }
        awaitMailbox();
    }

    /** The actor answers after it has handled all earlier messages, and so after it has set its timer. */
    private void awaitMailbox() {
        world.database.tell(new Database.Create(Samples.spec(world.id), world.replies.getRef()));
        world.replies.receiveMessage();
    }

    private static void assertNothingSent(TestProbe<PageserverCommand> pageserver) {
        pageserver.expectNoMessage(Duration.ofMillis(20));
    }

    @Test
    void givenAWriter_whenItsCacheNeedsASnapshot_thenTheReportIsRepeated() {
        Advance first = running();
        world.report(load(2, Duration.ZERO, 0, 0, 0));
        awaitMailbox();
        assertNothingSent(world.pageserver);

        world.report(DatabaseFixtures.load(2, Duration.ZERO, 0, 0, 0, true, Optional.empty()));
        assertEquals(first, world.pageserver.receiveMessage());
    }

    private void reportCheckpoint(long at) {
        world.report(new GenerationEvent.Load(
                2,
                Duration.ZERO,
                0,
                0,
                0,
                false,
                Optional.empty(),
                Optional.of(new Lsn(at)),
                false,
                Optional.empty(),
                0,
                Optional.empty(),
                Duration.ZERO,
                Optional.empty()));
    }

    /** Returns the checkpoint that the Pageserver hears with this end of the WAL. */
    private Optional<Lsn> checkpointWith(long end, boolean diskLow) {
        WalHistory history = WalHistory.of(1, new Lsn(0)).append(2, new Lsn(100));
        world.say(new QuorumEvent.Advanced(2, history, new Lsn(end), List.of(), false, diskLow));
        return world.pageserver.expectMessageClass(Advance.class).checkpoint();
    }

    @Test
    void givenANewCheckpoint_thenThePageserverHearsOfItOnce_unlessASafekeepersDiskIsLow() {
        assertEquals(Optional.empty(), running().checkpoint());
        long far = 1L << 32;
        reportCheckpoint(far);
        awaitMailbox();
        assertNothingSent(world.pageserver);
        assertEquals(Optional.of(new Lsn(far)), checkpointWith(2 * far, false));

        reportCheckpoint(far + 1);
        reportCheckpoint(far + 1);
        awaitMailbox();
        assertEquals(
                Optional.of(new Lsn(far + 1)),
                world.pageserver.expectMessageClass(Advance.class).checkpoint());
        assertNothingSent(world.pageserver);

        assertEquals(Optional.empty(), checkpointWith(3 * far, true));
    }

    @Test
    void givenReportsEachSecond_thenTheWriterHearsOfProgressAndTheCatalogOfNothing() {
        Advance advance = running();
        Lsn end = new Lsn(4000);
        PageserverReply snapshot = snapshot(advance.timeline(), end, new Lsn(3000), 123);
        advance.replyTo().tell(snapshot);
        world.awaitIdle();
        int views = world.catalog.views.size();

        advance.replyTo().tell(snapshot);
        Optional<SnapshotPlan> plan = Optional.of(new SnapshotPlan(1 << 26, true, false));
        advance.replyTo().tell(new PageserverReply.Progress(advance.timeline(), ReplayCost.ASSUMED, plan));
        world.report(load(2, Duration.ZERO, 0, 0, 0, true, Optional.of(Duration.ofSeconds(40))));

        assertEquals(views, world.catalog.views.size());
        assertEquals(end, world.pageserver.expectMessageClass(Advance.class).snapshot());
        GenerationCommand progress =
                new GenerationCommand.SnapshotPublished(end, Optional.of(ReplayCost.ASSUMED), plan);
        world.generation.fishForMessage(
                HANG,
                command -> command.equals(progress) ? FishingOutcomes.complete() : FishingOutcomes.continueAndIgnore());
    }

    @Test
    void givenAWriter_whenItsTimelineMoves_thenOnlyTheNewPageserverIsToldAgain() {
        Advance first = running();
        checks(3);
        world.owner.set(Optional.of(other.getRef()));
        checks(3);
        assertEquals(first, other.receiveMessage());
        assertNothingSent(other);
        assertNothingSent(world.pageserver);
    }

    @Test
    void givenAWriter_whenItsPageserverWasUnreachable_thenItIsToldAgain() {
        Advance first = running();
        world.owner.set(Optional.empty());
        checks(1);
        world.owner.set(Optional.of(world.pageserver.getRef()));
        checks(1);
        assertEquals(first, world.pageserver.receiveMessage());
    }

    @Test
    void givenAStopWithoutAPageserver_whenOneArrives_thenItIsTold() {
        world.owner.set(Optional.empty());
        stopped();
        checks(2);
        world.owner.set(Optional.of(other.getRef()));
        checks(1);
        assertEquals(END, other.expectMessageClass(Advance.class).end());
    }

    @Test
    void givenAStop_whenNoSnapshotFollows_thenTheReportIsRepeatedAtGrowingIntervals() {
        stopped();
        checks(15);
        // The report itself, and the checks 1, 2, 4 and 8.
        world.pageserver.receiveSeveralMessages(5);
        assertNothingSent(world.pageserver);
    }

    @Test
    void givenASnapshotOfAllWal_whenTheTimelineMoves_thenNothingIsRepeated() {
        Advance advance = running();
        advance.replyTo().tell(snapshot(advance.timeline(), END, new Lsn(3000), 123));
        world.quorum.expectMessageClass(QuorumCommand.Horizon.class);
        world.owner.set(Optional.of(other.getRef()));
        checks(2);
        assertNothingSent(other);
    }

    @Test
    void givenADeletion_whenTheTimelineMoves_thenNothingIsRepeated() {
        running();
        world.database.tell(delete(true, world.replies.getRef()));
        world.accepted();
        world.owner.set(Optional.of(other.getRef()));
        checks(1);
        assertNothingSent(other);
    }
}
