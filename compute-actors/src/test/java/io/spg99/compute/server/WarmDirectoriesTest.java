package io.spg99.compute.server;

import static io.spg99.compute.generation.GenerationFixtures.generationSpec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.typesafe.config.ConfigFactory;
import io.spg99.compute.generation.GenerationMessagesTest;
import io.spg99.compute.image.Estate;
import io.spg99.compute.image.WarmFiles;
import io.spg99.compute.placement.KeepingNodes;
import io.spg99.compute.placement.KeptDirectoryExchange;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.IdleActors;
import io.spg99.testrules.MutableClock;
import io.spg99.testrules.Waits;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class WarmDirectoriesTest {

    private static final Lsn END = new Lsn(0x4000078);

    private final MutableClock clock = new MutableClock();
    private final List<String> deleted = new CopyOnWriteArrayList<>();
    private final List<Runnable> deletions = new CopyOnWriteArrayList<>();
    private final WarmDirectories kept = table();

    private static final class NoOtherNodes implements WarmDirectories.Listener {
        @Override
        public void onKept(String databaseId, int generation) {}

        @Override
        public void onStarted(String databaseId, int generation) {}
    }

    @Test
    void givenKeptFiles_whenAGenerationBeginsAtTheirEnd_thenOnlyThatOneGetsThem() {
        keep(kept, "a", 4, 100);

        assertEquals(Optional.of(files("a", 4, 100)), kept.take(spec("a", 7), recovery(4, END)));

        assertEquals(Optional.empty(), kept.take(spec("a", 8), recovery(4, END)));
        assertEquals(List.of(), deleted);
    }

    @Test
    void givenKeptFiles_whenTheHistoryDiffersInAnyWay_thenTheyAreDeleted() {
        TimelineBase base = GenerationMessagesTest.BASE;
        TimelineBase restored = new TimelineBase(
                new TimelineId("ff".repeat(16)),
                base.systemIdentifier(),
                base.segmentSize(),
                base.start(),
                new byte[3]);
        TimelineBase other = new TimelineBase(base.timeline(), 99, base.segmentSize(), base.start(), new byte[3]);

        assertRefused(spec("a", 6), recovery(5, END));
        assertRefused(spec("a", 5), recovery(4, END.plus(8)));
        // The quorum has not got the shutdown checkpoint.
        assertRefused(spec("a", 5), recovery(4, new Lsn(0x4000000)));
        assertRefused(spec("image", restored), recovery(4, END));
        assertRefused(spec("image", other), recovery(4, END));
        assertRefused(spec("other", base), recovery(4, END));
    }

    @Test
    void givenAGenerationThatIsEnding_whenItsFilesAreDiscardedBeforeTheyAreListed_thenOnlyALaterOneIsKept() {
        kept.onStarting(spec("a", 4));
        assertTrue(kept.mayKeep(spec("a", 4)));

        kept.discard("a", 4);
        kept.add(spec("a", 4), files("a", 4, 100));

        assertEquals(List.of("a-4"), deleted);
        keep(kept, "a", 5, 100);
        kept.discard("a", 4);
        assertTrue(kept.has(spec("a", 6)), "a late request is harmless");
    }

    @Test
    void givenTheSystemDatabaseOrAClosedNode_whenAGenerationEnds_thenNothingIsKept() {
        keep(kept, "a", 4, 100);
        keep(kept, GenerationSpec.SYSTEM_DATABASE_ID, 4, 100);

        kept.close();
        keep(kept, "b", 4, 100);

        assertEquals(List.of("system-4", "a-4", "b-4"), deleted);
    }

    @Test
    void givenTooManyOrTooOldDirectories_thenTheOldestGo() {
        Instant first = clock.instant();
        for (int i = 0; i <= WarmDirectories.MOST; i++) {
            keep(kept, "db" + i, 4, 100);
            clock.advance(Duration.ofSeconds(1));
        }
        assertEquals(List.of("db0-4"), deleted);

        clock.set(first.plus(WarmDirectories.LONGEST).plusSeconds(2));
        kept.discardOld();

        assertEquals(List.of("db0-4", "db1-4"), deleted);
    }

    @Test
    void givenDiscardedFiles_whenTheDatabaseWakes_thenTheLogSaysThatTheWakeIsColdAndWhy() {
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        Logger logger = (Logger) LoggerFactory.getLogger(WarmDirectories.class);
        logger.addAppender(log);
        try {
            keep(kept, "logged", 4, 100);
            kept.countWake(spec("logged", 5), true);
            kept.shrinkTo(0);
            kept.countWake(spec("logged", 6), false);
            keep(kept, "logged", 6, 100);
            clock.advance(WarmDirectories.LONGEST.plusSeconds(1));
            kept.discardOld();
            keep(kept, "logged", 7, 100);
            kept.close();
        } finally {
            logger.detachAppender(log);
        }

        assertEquals(
                List.of(
                        "the wake is warm: database=logged generation=5",
                        "the kept files are discarded: database=logged generation=4 reason=the disk needs the room",
                        "the wake is cold: database=logged generation=6",
                        "the kept files are discarded: database=logged generation=6 reason=they are too old",
                        "the kept files are discarded: database=logged generation=7 reason=the node keeps no files now"),
                log.list.stream()
                        .map(ILoggingEvent::getFormattedMessage)
                        .filter(line -> line.contains("database=logged "))
                        .toList());
    }

    @Test
    void givenTooLittleRoom_whenTheTableShrinks_thenALargeDirectoryGoesFirstAndCountsUntilItIsDeleted() {
        keep(kept, "old", 4, 100);
        clock.advance(Duration.ofMinutes(5));
        keep(kept, "new", 4, 100);
        keep(kept, "large", 4, 10_000);

        kept.shrinkTo(5000);
        kept.shrinkTo(5000);

        assertEquals(List.of("large-4"), deleted);
        assertEquals(10_200, kept.bytes());
        deletions.forEach(Runnable::run);
        assertEquals(200, kept.bytes());
        kept.shrinkTo(150);
        assertEquals(List.of("large-4", "old-4"), deleted);
    }

    @Test
    void givenTwoNodes_whenOneDiscardsOrStartsADatabase_thenTheOtherDeletesItsDirectory() {
        ActorTestKit kit = ActorTestKit.create();
        try {
            WarmDirectories there = table();
            KeepingNodes nodes = KeptDirectoryExchange.start(kit::spawn, kept, () -> true);
            KeptDirectoryExchange.start(kit::spawn, there, () -> true);
            for (String database : List.of("a", "b")) {
                Waits.await("the nodes know each other", () -> {
                    keep(there, database, 4, 100);
                    return nodes.otherNodeOf(database).isPresent();
                });
            }
            assertTrue(there.has(spec("a", 5)) && there.has(spec("b", 5)));

            Waits.await("the first node knows the second", () -> {
                nodes.discard("a", 4);
                return !there.has(spec("a", 5));
            });
            kept.onStarting(spec("b", 5));

            Waits.await("the outdated directory is gone", () -> !there.has(spec("b", 5)));
        } finally {
            kit.shutdownTestKit();
        }
    }

    @Test
    void givenANodeThatKnowsNoOtherYet_whenItDiscardsADirectory_thenTheRequestReachesThemLater() {
        ActorTestKit kit = kitWithManualTime();
        try {
            WarmDirectories there = table();
            keep(there, "a", 4, 100);
            keep(there, "b", 4, 100);

            KeptDirectoryExchange.start(kit::spawn, kept, () -> true).discard("a", 4);
            IdleActors.await(kit.system().executionContext());
            KeptDirectoryExchange.start(kit::spawn, there, () -> true);
            tick(kit);

            assertEquals(List.of("a-4"), deleted);
        } finally {
            kit.shutdownTestKit();
        }
    }

    @Test
    void givenKeptFiles_whenTheNodeIsDrained_thenItKeepsNoneUntilItTakesDatabasesAgain() {
        ActorTestKit kit = kitWithManualTime();
        try {
            AtomicBoolean open = new AtomicBoolean();
            KeptDirectoryExchange.start(kit::spawn, kept, open::get);
            keep(kept, "a", 4, 100);

            tick(kit);
            keep(kept, "b", 4, 100);
            open.set(true);
            tick(kit);
            keep(kept, "c", 4, 100);

            assertEquals(List.of("a-4", "b-4"), deleted);
        } finally {
            kit.shutdownTestKit();
        }
    }

    /** The receptionist shares the actors' dispatcher, so that {@link IdleActors} waits for it too. */
    private static ActorTestKit kitWithManualTime() {
        return ActorTestKit.create(
                ConfigFactory.parseString("pekko.actor.internal-dispatcher = pekko.actor.default-dispatcher")
                        .withFallback(ManualTime.config()));
    }

    private static void tick(ActorTestKit kit) {
        IdleActors.moveTime(
                kit.system().executionContext(),
                () -> ManualTime.get(kit.system()).timePasses(Duration.ofSeconds(5)));
    }

    private void assertRefused(GenerationSpec next, Recovery recovery) {
        deleted.clear();
        keep(kept, "a", 4, 100);
        assertEquals(Optional.empty(), kept.take(next, recovery));
        assertEquals(List.of("a-4"), deleted);
        assertFalse(kept.has(next));
    }

    private WarmDirectories table() {
        WarmDirectories table = new WarmDirectories(
                (directory, after) -> {
                    deleted.add(directory.toString());
                    deletions.add(after);
                },
                clock);
        table.open(new NoOtherNodes());
        return table;
    }

    private static void keep(WarmDirectories table, String database, int generation, long bytes) {
        table.onStarting(spec(database, generation));
        table.add(spec(database, generation), files(database, generation, bytes));
        table.onEnded(spec(database, generation));
    }

    private static WarmFiles files(String database, int generation, long bytes) {
        Path directory = Path.of(database + "-" + generation);
        return new WarmFiles(directory, generation, END, Estate.NONE, Lsn.ZERO, FileTime.fromMillis(0), bytes);
    }

    private static Recovery recovery(int parent, Lsn end) {
        return new Recovery(WalHistory.of(parent, new Lsn(0x3000000)), end, List.of());
    }

    private static GenerationSpec spec(String database, int generation) {
        return GenerationMessagesTest.spec(database, generation, OptionalInt.empty(), 0);
    }

    private static GenerationSpec spec(String image, TimelineBase base) {
        return generationSpec(
                "a", "app", "tnt_1", image, base, 5, 3, ServerProfile.L1, OptionalInt.empty(), 0, Optional.empty());
    }
}
