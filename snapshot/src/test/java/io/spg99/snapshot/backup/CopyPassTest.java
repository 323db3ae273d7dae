package io.spg99.snapshot.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.spg99.base.time.DeletionTime;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.SampleObjects;
import io.spg99.snapshot.backup.CopiedPlatform.Database;
import io.spg99.snapshot.backup.CopyPass.Checked;
import io.spg99.snapshot.retention.HistoryChecker;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.PurgeMarks;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.safekeeper.WalSupplier;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The order of a copy, its delayed deletions and its refusals. {@code RecoveryIT} recovers a platform from one. */
@Slow.Storage
@Ci
class CopyPassTest {

    private static final Duration DELAY = Duration.ofDays(7);
    private static final TimelineId PLATFORM = CopiedPlatform.CATALOG.timeline();

    /** Written by version 1. */
    private static final String GOLDEN_NOTES =
            "28b52ffd0458250200a403737067393920636f7079206e6f74657320310a76657273696f6e20612f6220372d"
                    + "323033302d30312d30315430303a5a0a676f6e6520612f6320020041bdbfad2b039bb528ef";

    @TempDir
    private Path scratch;

    private CopiedPlatform platform;
    private WatchedStore copy;
    private boolean superseded;
    private List<TimelineId> deferred = List.of();
    private Duration clockError = Duration.ZERO;

    /** Stands for the end of the process: unlike an IOException, it lets the pass make no further request. */
    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    @BeforeEach
    void startPlatform() throws IOException {
        platform = new CopiedPlatform();
        copy = new WatchedStore();
        platform.create("shop");
        platform.write("shop");
        platform.branch("shop", "preview");
        platform.branch("preview", "nested");
        platform.write("shop");
    }

    private CopyPass begin(ObjectStore source, TimelineId id, ObjectStore target) throws IOException {
        return new CopyPass(
                new CopyPass.Source(source, id, CopiedPlatform.CATALOG, () -> superseded, () -> deferred),
                target,
                new CopyPass.Settings(scratch, DELAY, 1, Clock.offset(platform.clock, clockError)),
                new CopyPass.Progress() {});
    }

    private Checked pass(ObjectStore target) throws IOException {
        return begin(platform.bucket, PLATFORM, target).run(platform::check);
    }

    private void passAndCheck(ObjectStore target) throws IOException {
        assertEquals(List.of(), pass(target).problems());
        assertEquals(Optional.of(platform.databases()), platform.catalogIn(target));
        assertEquals(List.of(), platform.check(target).problems());
    }

    private void changeEverything() throws IOException {
        platform.write("shop");
        platform.write("preview");
        platform.create("new");
        platform.write("new");
        platform.branch("shop", "nested");
        platform.expire("shop");
        platform.expire("preview");
    }

    private static List<String> data(ObjectStore store) throws IOException {
        return store.list("").stream().filter(key -> !key.startsWith("backup/")).toList();
    }

    private static List<String> snapshotsAndWal(ObjectStore store) throws IOException {
        return store.list("timelines/").stream()
                .filter(key -> key.matches(".*/(layers|snapshots|snapshot-copies|wal)/.*"))
                .toList();
    }

    /** Kills a pass before its first write, then one before its second write, and so on. */
    private void killAtEveryWrite() throws IOException {
        Optional<Map<String, Database>> before = platform.catalogIn(copy);
        WatchedStore completed = copy.duplicate();
        pass(completed);
        for (int writes = 0; ; writes++) {
            WatchedStore target = copy.duplicate();
            AtomicInteger left = new AtomicInteger(writes);
            target.writes = key -> {
                if (left.getAndDecrement() <= 0) {
                    throw new Killed();
                }
            };
            try {
                pass(target);
                assertTrue(writes > 20, "writes=" + writes);
                return;
            } catch (Killed e) {
                target.writes = WatchedStore.Watcher.NONE;
            }
            String when = "killed after %d writes".formatted(writes);
            Optional<Map<String, Database>> found = platform.catalogIn(target);
            assertTrue(found.equals(before) || found.equals(Optional.of(platform.databases())), when);
            if (found.isPresent()) {
                assertEquals(List.of(), platform.check(target).problems(), when);
            }
            platform.readAllSnapshots(target);
            assertEquals(
                    List.of(),
                    new HistoryChecker(target, 1)
                            .checkAll().stream()
                                    // The source has deleted some WAL between two passes.
                                    .filter(finding -> !finding.toString().contains("the WAL from"))
                                    .toList(),
                    when);
            passAndCheck(target);
            assertEquals(snapshotsAndWal(completed), snapshotsAndWal(target), when);
        }
    }

    @Test
    void givenAFirstPass_whenKilledAtAnyWrite_thenTheCopyHasNoPlatformOrAllOfIt() throws IOException {
        platform.expire("shop");

        killAtEveryWrite();
    }

    @Test
    void givenACopy_whenALaterPassIsKilledAtAnyWrite_thenTheOldOrTheNewStateIsRecoverable() throws IOException {
        passAndCheck(copy);
        changeEverything();

        killAtEveryWrite();
    }

    @Test
    void givenDeletionsThatAreDue_whenThePassIsKilledAtAnyWrite_thenTheNextOneCompletesThem() throws IOException {
        passAndCheck(copy);
        changeEverything();
        passAndCheck(copy);
        platform.pass(DELAY);

        killAtEveryWrite();
    }

    @Test
    void givenCompactionAndARestoreAtAnyRead_thenThePassChoosesAgainAndHasAllEarlierCommits() throws IOException {
        for (int reads = 0; ; reads++) {
            startPlatform();
            Database shop = platform.database("shop");
            AtomicInteger left = new AtomicInteger(reads);
            platform.bucket.reads = key -> {
                if (left.getAndDecrement() == 0) {
                    changeEverything();
                }
            };

            assertEquals(List.of(), pass(copy).problems(), "reads=" + reads);

            platform.bucket.reads = WatchedStore.Watcher.NONE;
            assertEquals(List.of(), platform.check(copy).problems(), "reads=" + reads);
            assertFalse(Objects.requireNonNull(
                            platform.catalogIn(copy).orElseThrow().get("shop"))
                    .end()
                    .isBefore(shop.end()));
            assertEquals(List.of(), copy.list(Pins.DELETED));
            if (left.get() >= 0) {
                return;
            }
        }
    }

    @Test
    void givenNoChange_whenCopiedAgainIntoADirectory_thenNoDataIsReadOrWritten(@TempDir Path directory)
            throws IOException {
        platform.bucket.writes = key -> fail("wrote to the source: " + key);
        ObjectStore target = new LocalObjectStore(directory);
        passAndCheck(target);
        assertEquals(snapshotsAndWal(platform.bucket), snapshotsAndWal(target));
        Object before = target.describe("timelines/");
        platform.bucket.reads = key -> assertFalse(key.matches(".*/(layers/.+|tail/.+|wal/.+zst)"), key);

        passAndCheck(target);

        assertEquals(before, target.describe("timelines/"));
    }

    @Test
    void givenDeletionsInTheSource_thenTheCopyFollowsOnlyAfterTheDelay() throws IOException {
        passAndCheck(copy);
        List<String> first = data(copy);
        changeEverything();
        platform.delete("shop");
        passAndCheck(copy);
        platform.pass(DELAY.minusSeconds(1));
        passAndCheck(copy);
        assertTrue(data(copy).containsAll(first));
        assertEquals(
                List.of(),
                data(copy).stream()
                        .filter(key -> key.matches("deleted/.*|.*/wal-begin/.*|.*/trimmed"))
                        .toList());

        platform.pass(Duration.ofSeconds(1));
        passAndCheck(copy);

        assertEquals(snapshotsAndWal(platform.bucket), snapshotsAndWal(copy));
        assertEquals(List.of(), new HistoryChecker(copy, 1).checkAll());

        for (String name : platform.databases().keySet()) {
            platform.delete(name);
        }
        for (int week = 0; week < 3; week++) {
            passAndCheck(copy);
            platform.pass(DELAY);
        }
        assertEquals(
                List.of(),
                copy.list("").stream()
                        .filter(key -> !key.contains(PLATFORM.value()) && !key.matches(".*(images|passes|index).*"))
                        .toList());
    }

    private TimelineId timeline(String database) {
        return platform.database(database).base().timeline();
    }

    private Map<TimelineId, Instant> marks() throws IOException {
        return new PurgeMarks(copy).all();
    }

    @Test
    void givenPurgesWhoseMarkersNoPassHasSeen_thenTheCopyMarksThem_andDeletesThemAfterTheDelay() throws IOException {
        platform.create("unsnapshotted");
        platform.writeOnlyWal("unsnapshotted");
        platform.writeOnlyWal("nested");
        passAndCheck(copy);
        List<TimelineId> purged = List.of(timeline("unsnapshotted"), timeline("nested"));
        platform.delete("unsnapshotted");
        platform.delete("nested");
        platform.pass(Duration.ofHours(2));
        platform.collector().sweep();
        assertEquals(List.of(), platform.bucket.list(Pins.DELETED));
        Instant due = platform.clock.instant().plus(DELAY);

        passAndCheck(copy);
        platform.pass(DELAY.minusSeconds(1));
        passAndCheck(copy);

        assertEquals(Map.of(purged.getFirst(), due, purged.getLast(), due), marks());
        assertFalse(copy.list(TimelineCopy.prefix(purged.getFirst()) + "wal/").isEmpty());

        platform.pass(Duration.ofSeconds(1));
        passAndCheck(copy);

        assertEquals(Map.of(), marks());
        for (TimelineId timeline : purged) {
            assertEquals(List.of(), copy.list(TimelineCopy.prefix(timeline)));
        }
    }

    @Test
    void givenAPurgedParent_whenARecoveredPlatformDeletesIt_thenItsBranchesKeepTheirLayers() throws IOException {
        passAndCheck(copy);
        Set<TimelineId> purged = Set.of(timeline("shop"), timeline("preview"));
        platform.delete("shop");
        platform.delete("preview");
        passAndCheck(copy);
        assertEquals(purged, marks().keySet());

        for (TimelineId timeline : purged) {
            new HistoryCollector(copy, Duration.ZERO, platform.clock, () -> true, 1).delete(timeline);
        }

        assertEquals(List.of(), platform.check(copy).problems());
        assertEquals(snapshotsAndWal(platform.bucket), snapshotsAndWal(copy));
    }

    @Test
    void givenABranchThatWasPurgedBeforeItsFirstPass_whenItsParentAndChildArePurged_thenNoLayerStays()
            throws IOException {
        String parent = TimelineCopy.prefix(timeline("shop"));
        platform.delete("preview");
        passAndCheck(copy);
        platform.delete("nested");
        platform.delete("shop");
        passAndCheck(copy);
        assertFalse(copy.list(parent + "layers/").isEmpty());

        platform.pass(DELAY.plusHours(1));
        platform.create("other");
        passAndCheck(copy);

        assertEquals(List.of(), copy.list(parent));
    }

    @Test
    void givenThatTheCopyKeepsItsEarlierCatalog_thenItMarksAPurgeButNotTheTimelineThatRecoversADatabase()
            throws IOException {
        platform.create("erased");
        platform.write("erased");
        passAndCheck(copy);
        TimelineId erased = timeline("erased");
        platform.delete("erased");
        platform.branch("shop", "nested");
        platform.bucket.deleteAll(platform.snapshots("nested").manifests());

        assertEquals(Set.of("nested"), pass(copy).lost());

        assertTrue(platform.catalogIn(copy).orElseThrow().containsKey("erased"));
        assertEquals(Set.of(erased), marks().keySet());
    }

    @Test
    void givenARecoveredSource_thenItsDeferredDeletionsAreMarked_andWhatItHasMarkedIsNotCopied() throws IOException {
        platform.create("erased");
        platform.write("erased");
        TimelineId erased = platform.unlist("erased");
        new PurgeMarks(platform.bucket).put(erased, Instant.EPOCH);
        deferred = List.of(platform.unlist("nested"));

        passAndCheck(copy);

        assertEquals(Set.copyOf(deferred), marks().keySet());
        assertEquals(List.of(), copy.list(TimelineCopy.prefix(erased)));

        // An operator has taken both back.
        new PurgeMarks(platform.bucket).remove(erased);
        deferred = List.of();
        passAndCheck(copy);

        assertEquals(Map.of(), marks());
        assertEquals(snapshotsAndWal(platform.bucket), snapshotsAndWal(copy));
    }

    private void assertKeptForTheDelay(Duration errorWhenNoted, Duration errorLater) throws IOException {
        passAndCheck(copy);
        List<String> first = data(copy);
        changeEverything();
        platform.delete("shop");
        clockError = errorWhenNoted;
        passAndCheck(copy);

        clockError = errorLater;
        platform.pass(DELAY.minusSeconds(1));
        passAndCheck(copy);
        assertTrue(data(copy).containsAll(first));

        platform.pass(Duration.ofSeconds(2));
        passAndCheck(copy);
        assertEquals(snapshotsAndWal(platform.bucket), snapshotsAndWal(copy));
    }

    @Test
    void givenAClockThatIsAhead_thenDeletionsStillWaitForTheDelay() throws IOException {
        assertKeptForTheDelay(Duration.ZERO, Duration.ofDays(30));
    }

    @Test
    void givenThatThePlatformHasTheSameWrongClock_thenDeletionsWaitUntilItTrustsTheGap() throws IOException {
        passAndCheck(copy);
        List<String> first = data(copy);
        changeEverything();
        platform.delete("shop");
        passAndCheck(copy);

        platform.noted = Optional.of(DeletionTime.of(platform.clock.instant()));
        platform.pass(Duration.ofDays(30));
        passAndCheck(copy);
        assertTrue(data(copy).containsAll(first));

        platform.noted = Optional.of(DeletionTime.of(platform.clock.instant()));
        passAndCheck(copy);
        assertEquals(snapshotsAndWal(platform.bucket), snapshotsAndWal(copy));
    }

    @Test
    void givenAClockThatWasBehindWhenDeletionsWereNoted_thenTheyStillWaitForTheDelay() throws IOException {
        assertKeptForTheDelay(Duration.ofDays(-30), Duration.ZERO);
    }

    @Test
    void givenAHistoryThatIsShorterThanTheInterval_thenTheCopyHasBothStatesAndLaterOnlyTheNewOne() throws IOException {
        passAndCheck(copy);
        List<String> first = data(copy);
        for (int i = 0; i < 3; i++) {
            platform.write("shop");
        }
        platform.expire("shop");

        passAndCheck(copy);
        assertTrue(data(copy).containsAll(first));
        platform.pass(DELAY);
        passAndCheck(copy);

        assertEquals(snapshotsAndWal(platform.bucket), snapshotsAndWal(copy));
    }

    @Test
    void givenASourceThatHasLostTheObjectsOfADatabase_thenTheCopyKeepsThemForEver() throws IOException {
        passAndCheck(copy);
        List<String> before = data(copy);
        platform.bucket.deleteAll(platform.snapshots("shop").layers());
        platform.bucket.deleteAll(platform.snapshots("nested").manifests());
        platform.bucket.deleteAll(
                TimelineCopy.prefix(platform.database("preview").base().timeline()));

        for (int week = 0; week < 3; week++) {
            passAndCheck(copy);
            platform.pass(DELAY);
        }

        assertEquals(before, data(copy));
    }

    @Test
    void givenARestoreWhoseTimelineTheSourceHasLost_thenTheCopyKeepsTheCatalogThatRecoversTheDatabase()
            throws IOException {
        passAndCheck(copy);
        Map<String, Database> before = platform.databases();
        platform.branch("shop", "nested");
        platform.bucket.deleteAll(platform.snapshots("nested").manifests());

        assertEquals(Set.of("nested"), pass(copy).lost());
        assertEquals(Optional.of(before), platform.catalogIn(copy));

        platform.delete("nested");
        platform.branch("shop", "broken");
        platform.bucket.deleteAll(platform.snapshots("broken").manifests());
        assertEquals(Set.of("broken"), pass(copy).lost());
        assertEquals(Optional.of(platform.databases()), platform.catalogIn(copy), "a new database holds up nothing");
    }

    @Test
    void whenAListingHasTheFirstCutHistoryFileButNotItsChunk_thenTheCopyHasEveryTerm() throws IOException {
        passAndCheck(copy);
        TimelineBase base = platform.database("shop").base();
        Lsn end = platform.database("shop").end();
        WalHistory whole = base.history().append(2, base.end()).append(3, end).append(500, end.plus(8));
        WalArchive source = new WalArchive(platform.bucket, base.timeline(), base.segmentSize());
        WalSupplier wal = (from, to, sink) -> sink.accept(from, ByteBuffer.allocate((int) to.minus(from)));
        source.store(base, whole, end.plus(16), true, wal);
        source.store(base, whole.fromGeneration(500).append(501, end.plus(16)), end.plus(24), true, wal);
        WatchedStore later = platform.bucket.duplicate();
        platform.bucket.deleteAll(source.chunks().prefix());
        platform.bucket.reads = key -> {
            if (key.endsWith(WalFiles.historyName(501))) {
                for (String chunk : later.list(source.chunks().prefix())) {
                    platform.bucket.putIfAbsent(chunk, later.content(chunk));
                }
            }
        };

        passAndCheck(copy);
        passAndCheck(copy);

        WalArchive copied = new WalArchive(copy, base.timeline(), base.segmentSize());
        assertEquals(
                3, copied.lineage(copied.end(base).history(), end, end.plus(8)).generationAt(end));
    }

    @Test
    void givenAReplacedObject_thenADamagedCopyIsReplacedAndAnIntactOneStays() throws IOException {
        String manifest =
                platform.bucket.list(platform.snapshots("shop").manifests()).getFirst();
        TimelineId other = new TimelineId("0123456789abcdef0123456789abcdef");
        String name = "000000000001-0000000000000001";
        String layer = TimelineCopy.prefix(other) + "layers/" + name;
        String history = TimelineCopy.prefix(PLATFORM) + "wal/00000002.history";
        SampleObjects.putLayer(platform.bucket, other, name);
        copy.putIfAbsent("backup/platform/" + PLATFORM, new byte[0]);
        SampleObjects.putLayer(copy, other, name);
        passAndCheck(copy);
        platform.write("shop");
        platform.bucket.overwrite(history, "garbage".getBytes(US_ASCII));
        assertThrows(IOException.class, () -> pass(copy));
        platform.bucket.overwrite(history, copy.content(history));

        for (String key : List.of(manifest, layer)) {
            byte[] intact = platform.bucket.content(key).clone();
            byte[] damaged = intact.clone();
            damaged[30] ^= 1;
            platform.bucket.overwrite(key, damaged);
            passAndCheck(copy);
            assertArrayEquals(intact, copy.content(key), key);

            copy.overwrite(key, damaged);
            platform.bucket.overwrite(key, intact);
            passAndCheck(copy);
            assertArrayEquals(intact, copy.content(key), key);
        }
    }

    private void assertRefused(String reason, Executable pass) throws IOException {
        List<String> before = data(copy);
        String message = assertThrows(CopyRefusedException.class, pass).toString();
        assertTrue(message.contains(reason), message);
        assertEquals(before, data(copy));
    }

    @Test
    void givenAWrongSourceOrTarget_thenThePassIsRefusedAndChangesNothing() throws IOException {
        passAndCheck(copy);
        platform.pass(DELAY.multipliedBy(2));
        WatchedStore withoutTimelines = platform.bucket.duplicate();
        withoutTimelines.deleteAll("timelines/");
        WatchedStore unreadable = platform.bucket.duplicate();
        unreadable.reads = key -> {
            throw new IOException("access denied");
        };
        TimelineId other = CopiedPlatform.base(99).timeline();

        assertRefused("another platform", () -> begin(new WatchedStore(), PLATFORM, copy));
        assertRefused(
                "has lost objects",
                () -> begin(withoutTimelines, PLATFORM, copy).run(platform::check));
        assertRefused("another platform", () -> begin(platform.bucket, other, copy));
        assertRefused("neither empty nor a copy", () -> begin(platform.bucket, PLATFORM, platform.bucket));
        assertRefused("is a copy itself", () -> begin(copy, PLATFORM, platform.bucket));
        assertThrows(IOException.class, () -> begin(unreadable, PLATFORM, copy));

        passAndCheck(copy);
    }

    @Test
    void givenASecondPass_whenTheFirstGoesOn_thenItEndsAndTheCopyIsRecoverable() throws IOException {
        CopyPass first = begin(platform.bucket, PLATFORM, copy);

        String message = assertThrows(
                        CopyRefusedException.class,
                        () -> first.run(trial -> {
                            Checked checked = platform.check(trial);
                            changeEverything();
                            passAndCheck(copy);
                            return checked;
                        }))
                .toString();

        assertTrue(message.contains("has begun a pass"), message);
        assertEquals(Optional.of(platform.databases()), platform.catalogIn(copy));
    }

    @Test
    void givenARecoveryFromTheCopy_thenNoPassWritesToIt() throws IOException {
        passAndCheck(copy);
        changeEverything();
        WatchedStore byEarlierRelease = copy.duplicate();
        byEarlierRelease.putIfAbsent(CopiedPlatform.SYSTEM + "recoveries/000000001/begin", new byte[1]);
        CopyPass running = begin(platform.bucket, PLATFORM, copy);

        new CopyRecords(copy).markRecovered(1);

        assertFalse(new CopyRecords(copy).isCopiedRecovery(1));
        assertRefused("was recovered from the target", () -> running.run(platform::check));
        assertRefused("was recovered from the target", () -> pass(copy));
        assertRefused("was recovered from the target", () -> pass(byEarlierRelease));
    }

    @Test
    void givenARecoveryInTheSource_thenItsNumberIsCopiedFirstAndItCountsOnlyWithItsCompletePass() throws IOException {
        passAndCheck(copy);
        String recovery = CopiedPlatform.SYSTEM + "recoveries/000000001/";
        changeEverything();
        CopyPass running = begin(platform.bucket, PLATFORM, copy);
        platform.bucket.putIfAbsent(recovery + "begin", new byte[1]);
        platform.bucket.putIfAbsent(recovery + "created", new byte[0]);
        superseded = true;
        assertRefused("has just been recovered", () -> running.run(platform::check));
        superseded = false;
        List<String> written = new ArrayList<>();
        copy.writes = written::add;

        passAndCheck(copy);

        written.removeIf(key -> key.startsWith("backup/passes/") || key.equals(CopyIndex.KEY));
        assertEquals(recovery + "begin", written.getFirst());
        assertEquals(recovery + "created", written.getLast());
        assertTrue(new CopyRecords(copy).isCopiedRecovery(1));
    }

    @Test
    void givenGoldenRecords_whenRead_thenTheyMeanWhatTheyMeant() throws IOException {
        Instant time = Instant.parse("2030-01-01T00:00:00Z");
        CopyNotes notes = new CopyNotes(Instant.EPOCH, Set.of(), Map.of("a/c", time));
        copy.putIfAbsent("backup/catalog/" + PLATFORM + "/0000000000400010-01B8DAC5B400", new byte[0]);

        assertEquals(notes, CopyNotes.decode(notes.encode()));
        assertEquals(notes, CopyNotes.decode(HexFormat.of().parseHex(GOLDEN_NOTES)));
        assertEquals(CopyNotes.NONE, CopyNotes.decode(HexFormat.of().parseHex(GOLDEN_NOTES.substring(0, 60))));
        CopyRecords.CompletePass pass = new CopyRecords(copy).lastPass(PLATFORM).orElseThrow();
        assertEquals("0/400010 " + time, pass.catalogEnd() + " " + pass.beganAt());
    }
}
