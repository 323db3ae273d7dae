package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.snapshot;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DatabaseProblems;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.StorageLags;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.Retention;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.WalContents;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverCommand.Advance;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.testrules.Slow;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the Database actor lets the WAL of a sleeping database wait for its snapshot. */
@Slow.Control
class SnapshotDelayTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private static final Optional<WalContents> NOTHING = Optional.of(new WalContents(false, false));
    private static final Optional<WalContents> CHANGES = Optional.of(new WalContents(true, false));

    private final FakeHistories histories = new FakeHistories();

    @AutoClose
    private final World world = new World(
            KIT,
            DatabaseFixtures.historyServices(
                    histories, 0, new StorageLags(Clock.systemUTC(), 8 << 20, new DatabaseProblems())));

    private final List<Advance> told = new CopyOnWriteArrayList<>();

    private WalHistory lineage = Samples.BASE.history();
    private Lsn end = Samples.BASE.end();
    private int generation = 1;
    private boolean isPromised;

    /** Generation 2 gets its snapshot at once, because the timeline has none. */
    @BeforeEach
    void sleepWithSnapshot() {
        world.owner.set(Optional.of(KIT.spawn(Behaviors.<PageserverCommand>receiveMessage(command -> {
            told.add((Advance) command);
            return Behaviors.same();
        }))));
        world.create();
        cycle(1000, Optional.empty());
        makeSnapshot();
    }

    private void wake() {
        world.database.tell(DatabaseFixtures.start(world.replies.getRef()));
        world.accepted();
        if (!isPromised) {
            promise();
        }
        generation = world.started.getLast().generation();
        lineage = lineage.append(generation, end);
        world.following(world.accepting(generation));
        world.configured(generation);
        world.expectReady(generation);
    }

    private void promise() {
        QuorumCommand.Prepare prepare = world.expectQuorum(QuorumCommand.Prepare.class);
        world.answer(prepare, new QuorumReply.Prepared(prepare.generation(), lineage, end, List.of()));
        world.awaitIdle();
        isPromised = true;
    }

    private void write(long bytes, boolean over) {
        end = end.plus(bytes);
        world.say(new QuorumEvent.Advanced(generation, lineage, end, List.of(), over, false));
        world.awaitIdle();
    }

    private void becomeIdle() {
        world.clockAdvances(Duration.ofSeconds(2));
        world.say(new PoolsEvent.Idle(generation));
        world.awaitIdle();
        world.report(new GenerationEvent.Maintained(generation));
        world.expectState("stopping");
    }

    private void end(String reason, Optional<WalContents> contents) {
        world.ended(generation, reason);
        world.expectState("stopped");
        write(100, true);
        promise();
        archive(contents);
    }

    private void archive(Optional<WalContents> contents) {
        histories.nextArchive().answer().complete(new HistoryAnswer.Archived(contents));
        world.awaitIdle();
    }

    private void cycle(long bytes, Optional<WalContents> contents) {
        wake();
        write(bytes, false);
        becomeIdle();
        end("stopped", contents);
    }

    private void requestStop() {
        world.database.tell(new Database.Stop(world.replies.getRef()));
        world.accepted();
    }

    private void restart() {
        world.restart();
        world.awaitIdle();
        isPromised = false;
    }

    /** Asserts that the Pageserver was asked for a snapshot of all WAL, and answers. */
    private void makeSnapshot() {
        assertFalse(told.isEmpty(), "no snapshot was asked for");
        Advance last = told.getLast();
        assertEquals(end, last.end());
        assertTrue(last.over());
        answer(last);
    }

    private void answer(Advance advance) {
        advance.replyTo().tell(snapshot(advance.timeline(), advance.end(), Samples.BASE.start(), 1));
        world.expectQuorum(QuorumCommand.Horizon.class);
        told.clear();
    }

    /** The Pageserver may hear again of the WAL that its snapshot has. */
    private void assertWaits() {
        assertEquals(
                List.of(),
                told.stream()
                        .filter(advance -> advance.end().isAfter(advance.snapshot()))
                        .toList());
    }

    private Instant due() {
        return world.catalog.views.getLast().history().historyDueAt().orElseThrow();
    }

    @Test
    void givenShortWakes_thenEveryThirtySecondGetsASnapshot() {
        List<Integer> snapshots = new ArrayList<>();
        for (int cycle = 1; cycle <= 66; cycle++) {
            cycle(200, NOTHING);
            if (told.stream().anyMatch(advance -> advance.end().equals(end))) {
                snapshots.add(cycle);
                makeSnapshot();
            }
            assertWaits();
        }
        assertEquals(List.of(32, 64), snapshots);
    }

    @Test
    void givenAMegabyteOfWal_thenItGetsItsSnapshot() {
        cycle(600_000, CHANGES);
        assertWaits();
        cycle(600_000, CHANGES);
        makeSnapshot();
    }

    @Test
    void givenWalThatReachesAnotherSegment_thenItGetsItsSnapshot() {
        cycle((16 << 20) - 5000, CHANGES);
        makeSnapshot();
        cycle(5000, NOTHING);
        makeSnapshot();
    }

    @Test
    void givenWalThatFreesSpace_orAPageserverThatCannotTell_thenItGetsItsSnapshot() {
        cycle(200, Optional.of(new WalContents(true, true)));
        makeSnapshot();
        cycle(200, Optional.empty());
        makeSnapshot();
    }

    @Test
    void givenARequestedStop_thenItGetsItsSnapshot_alsoWhileTheDatabaseFallsAsleepOrSleeps() {
        wake();
        requestStop();
        end("stopped", NOTHING);
        makeSnapshot();

        wake();
        becomeIdle();
        requestStop();
        end("stopped", NOTHING);
        makeSnapshot();

        cycle(200, NOTHING);
        assertWaits();
        requestStop();
        makeSnapshot();
    }

    @Test
    void givenAWriterThatIsKilledWhileItFallsAsleep_thenItsWalDoesNotWait_norDoesThatOfTheNext() {
        wake();
        becomeIdle();
        end("killed", NOTHING);
        assertEquals(end, told.getLast().end());

        wake();
        write(200, false);
        assertEquals(end, told.getLast().end());
    }

    @Test
    void givenAWakeBeforeTheLastSnapshotIsMade_thenOnlyThatOneIsAskedFor() {
        cycle(2 << 20, CHANGES);
        Lsn asked = end;
        wake();
        write(200, false);
        Advance last = told.getLast();
        assertEquals(asked, last.end());
        assertFalse(last.booting());
        answer(last);

        becomeIdle();
        end("stopped", NOTHING);
        assertWaits();
    }

    @Test
    void givenAWriterThatStaysAwake_thenItsLittleWalIsAskedForAfterTenMinutes() {
        wake();
        write(200, false);
        world.timePasses(Duration.ofMinutes(9));
        assertWaits();

        world.timePasses(Duration.ofMinutes(2));
        assertEquals(
                2, told.stream().filter(advance -> advance.end().equals(end)).count());
    }

    @Test
    void givenChanges_whenTheActorLeavesMemory_thenTheCatalogHasItMakeTheSnapshotAfterSixHours() {
        Instant written = world.clock.instant();
        cycle(200, CHANGES);
        assertEquals(written.plus(Duration.ofHours(6)), due());
        world.timePasses(world.timings.get().passivateAfter());
        PoolsCommand asked = world.pools.receiveMessage();
        while (!(asked instanceof PoolsCommand.GetActivity question)) {
            asked = world.pools.receiveMessage();
        }
        question.replyTo().tell(world.activity(0, 0, 0));
        world.expectPassivation();
        assertWaits();

        // The platform was stopped for longer than a lost snapshot is asked for.
        world.clockAdvances(Duration.ofDays(2));
        restart();
        world.timePassesUntilItActs(Duration.ofSeconds(2));
        promise();
        archive(Optional.empty());
        assertTrue(due().isBefore(world.clock.instant()));
        makeSnapshot();
        assertTrue(due().isAfter(world.clock.instant()));
    }

    @Test
    void givenChanges_whenTheRetentionIsShortened_thenTheyWaitForHalfOfIt() {
        cycle(200, CHANGES);
        Retention hour = new Retention(Duration.ofHours(1), Optional.empty());
        world.database.tell(new Database.Change(Samples.TUNABLES.with(hour), Optional.empty(), world.replies.getRef()));
        world.accepted();
        world.timePasses(Duration.ofMinutes(29));
        assertWaits();

        world.timePasses(Duration.ofMinutes(1));
        makeSnapshot();
    }

    @Test
    void givenAShortRetention_thenChangesDoNotWait_becauseTheGracePeriodWouldEndAfterIt() {
        Retention brief = new Retention(Duration.ofMinutes(10), Optional.empty());
        world.database.tell(
                new Database.Change(Samples.TUNABLES.with(brief), Optional.empty(), world.replies.getRef()));
        world.accepted();
        cycle(200, NOTHING);
        assertWaits();

        cycle(200, CHANGES);
        makeSnapshot();
    }

    /** Otherwise the next changes would thin that snapshot, and the dropped table would stay for another retention. */
    @Test
    void givenASnapshotThatIsNoMilestone_thenTheFirstWakeOfALaterHourGetsOne_evenWithoutChanges() {
        cycle(200, Optional.of(new WalContents(true, true)));
        makeSnapshot();
        cycle(200, NOTHING);
        assertWaits();

        world.clockAdvances(Duration.ofHours(1));
        cycle(200, NOTHING);
        makeSnapshot();

        world.clockAdvances(Duration.ofHours(1));
        cycle(200, NOTHING);
        assertWaits();
    }

    @Test
    void givenTheFirstChangesOfAnHour_thenTheyGetTheirSnapshot_butWalWithoutChangesWaitsForEver() {
        world.clockAdvances(Duration.ofHours(1));
        cycle(200, NOTHING);
        world.timePasses(Duration.ofDays(3));
        assertWaits();

        cycle(200, CHANGES);
        makeSnapshot();
        cycle(200, CHANGES);
        assertWaits();
    }

    @Test
    void givenWalThatWaits_whenANewActorWakesTheDatabase_thenTheWriterIsToldOfTheStartObject_andTheWalStillWaits() {
        cycle(200, NOTHING);
        restart();
        cycle(200, NOTHING);
        assertEquals(2, world.started.getLast().previous());
        assertWaits();

        requestStop();
        int last = generation;
        wake();
        assertEquals(last, world.started.getLast().previous());
    }

    @Test
    void givenWalThatWaits_whenTheDatabaseIsCopied_thenItGetsItsSnapshot() {
        cycle(200, CHANGES);
        world.deliver(new Database.Locate(Moment.NOW, KIT.system().ignoreRef()));
        makeSnapshot();
    }
}
