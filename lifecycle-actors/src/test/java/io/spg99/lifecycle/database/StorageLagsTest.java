package io.spg99.lifecycle.database;

import static io.spg99.lifecycle.database.DatabaseFixtures.advanced;
import static io.spg99.lifecycle.database.DatabaseFixtures.historyServices;
import static io.spg99.lifecycle.database.DatabaseFixtures.load;
import static io.spg99.lifecycle.database.DatabaseFixtures.snapshot;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.lifecycle.actor.FakeHistories;
import io.spg99.lifecycle.actor.World;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.pageserver.PageserverCommand.Advance;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.testrules.MutableClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The gauges of lag follow the awake databases of a node. */
class StorageLagsTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private static final long MIB = 1 << 20;
    private static final String SNAPSHOT = "spg99.snapshot.lag.bytes";
    private static final String RECOVERY = "spg99.recovery.estimate.seconds";
    private static final String ARCHIVE = "spg99.archive.lag.seconds";

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final FakeHistories histories = new FakeHistories();
    private final MutableClock scrapeTime = new MutableClock();
    private final StorageLags lags = new StorageLags(scrapeTime, 8 * MIB, new DatabaseProblems());
    private final World world = new World(KIT, historyServices(histories, 0, lags));

    StorageLagsTest() {
        lags.bindTo(meters);
    }

    private Advance write(long end) {
        world.say(advanced(2, WalHistory.of(1, new Lsn(0)).append(2, new Lsn(100)), new Lsn(end), List.of(), false));
        return world.pageserver.expectMessageClass(Advance.class);
    }

    private void await(String gauge, double expected) {
        Awaitility.await(gauge)
                .untilAsserted(
                        () -> assertEquals(expected, meters.get(gauge).gauge().value()));
    }

    private Advance behind() {
        world.create();
        world.wake(2);
        write(100 * MIB);
        Advance advance = write(140 * MIB);
        scrapeTime.advance(Duration.ofSeconds(30));
        await(SNAPSHOT, 40 * MIB);
        await(ARCHIVE, 30);
        return advance;
    }

    @Test
    void givenLags_whenStorageCatchesUp_thenAnIdleDatabaseHasNone() {
        Advance advance = behind();

        // Too little WAL is left for another snapshot.
        Lsn snapshot = new Lsn(139 * MIB);
        advance.replyTo().tell(snapshot(advance.timeline(), snapshot, snapshot, 123));
        await(SNAPSHOT, 0);
        world.timePasses(Duration.ofSeconds(3));
        world.expectQuorum(QuorumCommand.Confirm.class).replyTo().tell(Optional.empty());
        histories.nextArchive().answer().complete(new HistoryAnswer.Archived(Optional.empty()));
        await(ARCHIVE, 0);
    }

    @Test
    void givenALongGap_thenItsWalIsNoLag_untilThePageserverFallsSilent() {
        Advance advance = behind();
        Optional<SnapshotPlan> plan = Optional.of(new SnapshotPlan(64 * MIB, true, false));

        advance.replyTo().tell(new PageserverReply.Progress(advance.timeline(), ReplayCost.ASSUMED, plan));
        world.report(load(2, Duration.ZERO, 0, 0, 0));
        await(SNAPSHOT, 0);

        world.timePasses(Duration.ofSeconds(31));
        world.report(load(2, Duration.ZERO, 0, 0, 0));
        await(SNAPSHOT, 40 * MIB);
    }

    @Test
    void givenLags_whenTheDatabaseStops_thenItLeavesTheGauges() {
        behind();
        world.database.tell(new Database.Stop(world.replies.getRef()));
        await(SNAPSHOT, 0);
        await(ARCHIVE, 0);
    }

    @Test
    void givenLags_whenTheActorEndsAbruptly_thenItLeavesTheGauges() {
        behind();
        KIT.stop(world.database);
        await(SNAPSHOT, 0);
        await(ARCHIVE, 0);
    }

    @Test
    void givenAWritersEstimateOfARecovery_thenTheGaugeHasItUntilTheDatabaseStops() {
        behind();
        world.report(load(2, Duration.ZERO, 0, 0, 0, false, Optional.of(Duration.ofMillis(12_500))));
        await(RECOVERY, 12.5);
        world.database.tell(new Database.Stop(world.replies.getRef()));
        await(RECOVERY, 0);
    }

    @Test
    void givenTwoQuorums_thenASafekeepersLagIsTheLargerOne() {
        SafekeeperId id = SafekeeperId.ALL.getLast();
        Consumer<Map<SafekeeperId, Long>> one = lags.quorumReporter(SafekeeperGroup.FIRST);
        one.accept(Map.of(id, 700L));
        lags.quorumReporter(SafekeeperGroup.FIRST).accept(Map.of(id, 20L));
        assertEquals(700, safekeeperLag(id));
        assertEquals(0, safekeeperLag(SafekeeperId.ALL.getFirst()));
        one.accept(Map.of());
        assertEquals(20, safekeeperLag(id));
    }

    private double safekeeperLag(SafekeeperId id) {
        return meters.get("spg99.safekeeper.lag.bytes")
                .tag("safekeeper", id.value())
                .gauge()
                .value();
    }
}
