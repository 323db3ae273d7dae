package io.spg99.snapshot.retention;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.CountingStore;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.MemoryStore;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.retention.HistoryChecker.Window;
import io.spg99.snapshot.retention.RuleViolation.Rule;
import io.spg99.storage.history.Retained;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What a collection keeps. The simulation of history covers crashes and races. */
class HistoryCollectorTest {

    private static final int SEGMENT = 4 << 20;
    private static final Duration GRACE = Duration.ofMinutes(10);
    private static final Instant BEGIN = Instant.parse("2030-01-01T00:00:00Z");
    private static final TimelineBase ROOT = base(0);

    private final MemoryStore objects = new MemoryStore();
    private final CountingStore counting = new CountingStore(objects);
    private final SnapshotStore store = new SnapshotStore(objects, ROOT.timeline());
    private final WalArchive archive = new WalArchive(objects, ROOT.timeline(), SEGMENT);
    private final Pins pins = new Pins(objects);
    private final HistoryChecker checker = new HistoryChecker(objects, SnapshotRetention.PARALLEL);
    private Instant now = BEGIN;
    private boolean mayDelete = true;
    private final InstantSource time = () -> now;
    private final HistoryCollector collector =
            new HistoryCollector(counting, GRACE, time.withZone(ZoneOffset.UTC), () -> mayDelete);
    private long layers;

    @Test
    void givenManifestsInTheWindow_whenTheirGraceIsOver_thenOneStaysForEach128Megabytes() throws Exception {
        for (int megabytes = 8; megabytes <= 320; megabytes += 8) {
            snapshot(megabytes, layer());
        }
        assertTrue(collector.collect(ROOT, BEGIN).again().isPresent());
        assertEquals(40, store.names().size());

        now = now.plus(GRACE).plusSeconds(1);
        Retained later = collector.collect(ROOT, BEGIN);

        assertEquals(List.of(8L, 128L, 256L, 312L, 320L), megabytes());
        assertEquals(5, objects.list(store.layers()).size());
        assertEquals(ROOT.end(), later.earliest());
        assertRulesHold(BEGIN);
    }

    @Test
    void givenAWindow_whenItMovesOn_thenTheLastMilestoneBeforeItStaysWithItsWal() throws Exception {
        snapshot(8, layer());
        Manifest anchor = snapshot(128, layer());
        snapshot(136, layer());
        Instant keepFrom = now;
        now = now.plusSeconds(100);
        snapshot(256, layer());
        Instant lastCommit = now;
        snapshot(264, layer());
        now = now.plus(GRACE).plusSeconds(1);

        Retained retained = collector.collect(ROOT, keepFrom);

        assertEquals(List.of(128L, 256L, 264L), megabytes());
        assertEquals(anchor.end(), retained.earliest());
        assertEquals(anchor.walStart(), archive.begin(ROOT));
        assertEquals(
                Optional.of(now.plus(Duration.between(keepFrom, lastCommit)).plusMillis(1)), retained.again());
        assertEquals(Pins.Outcome.GONE, pins.pinImage(base(1).timeline(), ROOT, 1));
        collector.delete(base(1).timeline());
        assertRulesHold(keepFrom);
        assertEquals(List.of(Rule.H2), rules(checker.branchable(new Window(ROOT, BEGIN))));
    }

    @Test
    void givenNoRetention_whenTheLastTwoSnapshotsShareNothing_thenOnlyTheNewestStays() throws Exception {
        snapshot(8, layer());
        snapshot(16, layer());
        Manifest newest = snapshot(24, layer());
        now = now.plus(GRACE).plusSeconds(1);

        Retained retained = collector.collect(ROOT, now);

        assertEquals(List.of(24L), megabytes());
        assertEquals(newest.walStart(), archive.begin(ROOT));
        assertEquals(newest.layers().getFirst().bytes(), retained.liveBytes());
        assertEquals(Optional.empty(), retained.again());
        assertRulesHold(now);
    }

    @Test
    void givenNoRetention_whenTheSnapshotBeforeTheNewestCostsLittle_thenItStaysAsASpare() throws Exception {
        Layer large = new Layer(layer().name(), 1, 1 << 30);
        snapshot(8, large);
        snapshot(16, large, layer());
        snapshot(24, large, layer());
        now = now.plus(GRACE).plusSeconds(1);

        collector.collect(ROOT, now);

        assertEquals(List.of(16L, 24L), megabytes());
    }

    @Test
    void givenManyManifests_whenCollectedAgain_thenTheyAreNotReadAgain() throws Exception {
        Layer shared = layer();
        for (int megabytes = 1; megabytes <= 300; megabytes++) {
            snapshot(megabytes, shared);
        }
        collector.collect(ROOT, BEGIN);
        counting.calls.set(0);

        collector.collect(ROOT, BEGIN);

        assertTrue(counting.calls.get() < 40, "requests=" + counting.calls);
    }

    @Test
    void givenAClockInDoubt_whenCollectedDeletedAndSwept_thenOnlyAChildlessTimelineGoes() throws Exception {
        Manifest first = snapshot(8, layer());
        snapshot(16, layer());
        Manifest child = branch(first, 1);
        now = now.plus(Duration.ofDays(1));
        List<String> before = objects.list(prefix(ROOT.timeline()));
        mayDelete = false;

        assertTrue(collector.collect(ROOT, now).again().isPresent());
        collector.delete(ROOT.timeline());
        collector.delete(child.timeline());
        collector.sweep();

        assertEquals(before, objects.list(prefix(ROOT.timeline())));
        assertEquals(List.of(), objects.list(prefix(child.timeline())));
        mayDelete = true;
        collector.sweep();
        assertEquals(List.of(), objects.list("timelines/"));
    }

    @Test
    void givenADamagedPin_whenItsParentIsCollectedAndDeleted_thenLayersStayUntilTheChildIsDeleted() throws Exception {
        Manifest child = branch(snapshot(8, layer()), 1);
        snapshot(16, layer());
        snapshot(24, layer());
        for (String key : objects.list(Pins.pins(ROOT.timeline()))) {
            objects.content(key)[20] ^= 1;
        }
        now = now.plus(Duration.ofDays(1));

        collector.collect(ROOT, now);
        assertEquals(ROOT.start(), archive.begin(ROOT));
        collector.delete(ROOT.timeline());
        assertEquals(3, objects.list(store.layers()).size());

        collector.delete(child.timeline());
        assertEquals(List.of(), objects.list("timelines/"));
    }

    @Test
    void givenAChainOfAThousandDeletedParents_whenTheLastChildIsDeleted_thenNothingIsLeft() throws Exception {
        Manifest last = snapshot(8, layer());
        for (int number = 1; number <= 1000; number++) {
            Manifest parent = last;
            last = branch(parent, number);
            collector.delete(parent.timeline());
        }
        assertEquals(1, objects.list(store.layers()).size());

        collector.delete(last.timeline());

        assertEquals(List.of(), objects.list("timelines/"));
        now = now.plus(Duration.ofMinutes(61));
        collector.sweep();
        assertEquals(List.of(), objects.list(""));
    }

    @Test
    void givenADeletedTimeline_whenALateWriterAddsAnObject_thenASweepRemovesItAndLaterTheMarker() throws Exception {
        collector.delete(ROOT.timeline());
        String marker = "deleted/" + ROOT.timeline();
        assertEquals("2030-01-01T00:00:00Z", new String(objects.content(marker), US_ASCII));
        objects.putIfAbsent(store.holds() + "late", new byte[0]);

        now = now.plus(Duration.ofMinutes(59));
        collector.sweep();
        assertEquals(List.of(marker), objects.list(""));

        now = now.plus(Duration.ofMinutes(2));
        collector.sweep();
        assertEquals(List.of(), objects.list(""));
    }

    @Test
    void givenASnapshotFromAnOutdatedOne_whenPublished_thenItIsRefusedUnlessTheNewerOneIsDamaged() throws Exception {
        Manifest before = snapshot(8, layer());
        String newer = SnapshotStore.name(snapshot(16, layer()));
        Manifest late = manifest(ROOT, 24, before.layers());

        assertThrows(IOException.class, () -> store.publish(late, before));
        assertFalse(store.has(late));

        objects.content(store.manifests() + newer)[20] ^= 1;
        objects.content(store.copies() + newer)[20] ^= 1;
        assertTrue(store.publish(late, before));
    }

    @Test
    void givenAMissingLayerSegmentOrPin_whenChecked_thenEachBreaksTheFirstRule() throws Exception {
        Manifest first = snapshot(8, layer());
        Manifest child = branch(first, 1);
        snapshot(24, layer());
        assertEquals(List.of(), checker.checkAll());

        objects.delete(objects.list(store.layers()).getLast());
        objects.delete(archive.key(ROOT.history(), 4));
        objects.deleteAll(Pins.pins(ROOT.timeline()));

        assertEquals(List.of(Rule.H1, Rule.H1), rules(checker.complete(ROOT.timeline())));
        assertEquals(List.of(Rule.H1), rules(checker.complete(child.timeline())));
    }

    @Test
    void givenASlot_whenItAdvancesAndIsDropped_thenItKeepsItsWalAndNoLayers() throws Exception {
        Manifest first = snapshot(8, layer());
        WalHold hold = new WalHold(objects, ROOT);
        assertTrue(hold.keepFrom(first.end()));
        assertEquals(List.of(readers() + "wal-0000000000800000"), objects.list(readers()));
        Manifest second = snapshot(16, layer());
        Manifest last = snapshot(24, layer());
        now = now.plus(Duration.ofDays(30));

        assertTrue(collector.collect(ROOT, now).again().isPresent());
        assertEquals(first.end(), archive.begin(ROOT));
        assertEquals(1, objects.list(store.layers()).size());

        assertTrue(hold.keepFrom(second.end()));
        hold.release(second.end());
        collector.collect(ROOT, now);
        assertEquals(second.end(), archive.begin(ROOT));

        hold.release(last.end());
        assertFalse(hold.keepFrom(second.end()), "a collector may be deleting that WAL");
        collector.collect(ROOT, now);
        assertEquals(last.end(), archive.begin(ROOT));
    }

    @Test
    void givenAManifestThatIsDeletedAsAReplicaHoldsIt_thenItsLayersStayUntilTheHoldExpires() throws Exception {
        Manifest first = snapshot(8, layer());
        snapshot(24, layer());
        now = BEGIN.plus(Duration.ofHours(1));
        SnapshotHold hold = SnapshotHold.take(store, first, time, 7).orElseThrow();
        assertEquals(
                List.of(readers()
                        + "snapshot-000001B8DB05CA40-0000000000800000-0000000000000007-0000000000800000-00000001"),
                objects.list(readers()));
        store.withdraw(first);

        collector.collect(ROOT, now);
        assertEquals(2, objects.list(store.layers()).size());
        assertFalse(hold.renew());

        now = now.plus(Duration.ofHours(1));
        collector.collect(ROOT, now);
        assertEquals(1, objects.list(store.layers()).size());
        assertEquals(Optional.empty(), SnapshotHold.take(store, first, time, 8));
        assertRulesHold(now);
    }

    private static String readers() {
        return prefix(ROOT.timeline()) + "readers/";
    }

    private void assertRulesHold(Instant keepFrom) throws IOException {
        Window window = new Window(ROOT, keepFrom);
        assertEquals(List.of(), checker.checkAll());
        assertEquals(List.of(), checker.branchable(window));
        assertEquals(List.of(), checker.minimal(List.of(window), now));
    }

    private static List<Rule> rules(List<RuleViolation> findings) {
        return findings.stream().map(RuleViolation::rule).toList();
    }

    private List<Long> megabytes() throws IOException {
        return store.names().stream()
                .map(name -> SnapshotStore.endOf(name).value() >> 20)
                .toList();
    }

    private Layer layer() throws IOException {
        String name = "%012X-%016X".formatted(now.toEpochMilli(), ++layers);
        objects.putIfAbsent(store.layers() + name, new byte[100]);
        return new Layer(name, 1, 100);
    }

    /** Publishes a snapshot of the root timeline a second later. The segments are empty, as only their names matter. */
    private Manifest snapshot(int megabytes, Layer... named) throws IOException {
        now = now.plusSeconds(1);
        Manifest manifest = manifest(ROOT, megabytes, List.of(named));
        for (long segment = 1; segment <= manifest.end().segment(SEGMENT); segment++) {
            objects.putIfAbsent(archive.key(ROOT.history(), segment), new byte[0]);
        }
        assertTrue(store.publish(manifest));
        return manifest;
    }

    /** Makes a child that shares all layers of the source. */
    private Manifest branch(Manifest source, int number) throws IOException {
        TimelineBase base = base(number);
        assertEquals(Pins.Outcome.PINNED, pins.pin(base.timeline(), source, number));
        List<Layer> shared = new ArrayList<>();
        for (Layer layer : source.layers()) {
            shared.add(new Layer(layer.name(), 1, layer.bytes(), Optional.of(ROOT.timeline()), 0));
        }
        Manifest first = manifest(base, 4, shared);
        new SnapshotStore(objects, base.timeline()).publishFirst(first);
        pins.narrow(source.timeline(), first);
        return first;
    }

    private Manifest manifest(TimelineBase base, int megabytes, List<Layer> named) {
        Lsn end = new Lsn((long) megabytes << 20);
        return new Manifest(
                base.timeline(), 1, SEGMENT, "image", 1, end, end, now.toEpochMilli(), named, List.of(), List.of());
    }

    private static String prefix(TimelineId timeline) {
        return "timelines/" + timeline + "/";
    }

    private static TimelineBase base(int number) {
        return new TimelineBase(new TimelineId("%032x".formatted(number)), 1, SEGMENT, new Lsn(SEGMENT), new byte[8]);
    }

    @Test
    void givenObjectsOfAClockThatWasAhead_whenItIsCorrected_thenTheyExpireAfterTheUsualPeriods() throws Exception {
        snapshot(8, layer());
        now = BEGIN.plus(Duration.ofDays(400));
        Manifest wrong = snapshot(16, layer());
        assertTrue(SnapshotHold.take(store, wrong, time, 1).isPresent());
        List<CommitSummary.Setback> setbacks = List.of(new CommitSummary.Setback(wrong.end(), now, BEGIN));
        now = BEGIN.plusSeconds(60);

        for (int megabytes = 24; megabytes <= 40; megabytes += 8) {
            new CommitSummaries(store)
                    .put(
                            SnapshotStore.name(snapshot(megabytes, layer())),
                            new CommitSummary(Optional.of(now), Instant.EPOCH, List.of(), setbacks),
                            List.of());
            collector.collect(ROOT, now);
            assertEquals(megabytes == 24, megabytes().containsAll(List.of(8L, 16L)));
            now = now.plus(GRACE.multipliedBy(3));
        }
        collector.collect(ROOT, now);

        assertEquals(List.of(40L), megabytes());
        assertEquals(1, objects.list(store.layers()).size());
    }
}
