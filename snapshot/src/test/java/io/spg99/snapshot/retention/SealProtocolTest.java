package io.spg99.snapshot.retention;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.origin.Origin;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What happens during a replay is what a seal must cope with, so each replay here makes something happen. */
class SealProtocolTest {

    private static final int SEGMENT = 4 << 20;
    private static final TimelineId CHILD = new TimelineId("c".repeat(32));
    private static final TimelineBase SOURCE =
            new TimelineBase(new TimelineId("a".repeat(32)), 1, SEGMENT, new Lsn(SEGMENT), new byte[160]);
    private static final SealRequest REQUEST = new SealRequest(
            CHILD,
            "image",
            SOURCE,
            new SealRequest.Cut(SOURCE.end(), Optional.empty(), Optional.empty()),
            Lsn.ZERO,
            SealRequest.Contents.BRANCH,
            new TimelineOwner("id", "tenant", "name"));

    private final Random random = Seed.random();
    private ObjectStore objects;
    private HistoryCollector collector;
    private SnapshotStore snapshots;

    @BeforeEach
    void openStore(@TempDir Path root) throws IOException {
        objects = new LocalObjectStore(root);
        collector = new HistoryCollector(objects, Duration.ZERO, Clock.systemUTC(), () -> true);
        snapshots = new SnapshotStore(objects, CHILD);
    }

    private Sealed seal(SealProtocol.Replay replay) throws IOException {
        WalArchive archive = new WalArchive(objects, SOURCE.timeline(), SEGMENT);
        return new SealProtocol(objects, collector, archive, Runnable::run, random, REQUEST).run(replay);
    }

    private static String layerName(long identifier) {
        return "%012X-%016X".formatted(1, identifier);
    }

    private static Manifest manifest(long identifier, Lsn end) {
        List<Layer> layers = List.of(new Layer(layerName(identifier), 1, 1000));
        return new Manifest(CHILD, identifier, SEGMENT, "image", 1, end, end, 1, layers, List.of(), List.of());
    }

    /** Stores one layer, as a replay does. */
    private Origin replayed(long identifier) throws IOException {
        objects.putIfAbsent("timelines/" + CHILD + "/layers/" + layerName(identifier), new byte[1000]);
        TimelineBase base = new TimelineBase(CHILD, identifier, SEGMENT, new Lsn(2L * SEGMENT), new byte[160]);
        Sealed sealed = new Sealed("image", base, SOURCE.end(), Optional.empty(), List.of(), 1000);
        return new Origin(sealed, SOURCE.timeline(), REQUEST.owner(), Instant.EPOCH, manifest(identifier, base.end()));
    }

    @Test
    void givenAnotherAttemptThatWins_whenTheSlowOneEnds_thenItReturnsTheWinnerAndDeletesItsOwnLayer() throws Exception {
        Sealed result = seal((start, wal) -> {
            seal((otherStart, otherWal) -> replayed(7));
            return replayed(8);
        });

        assertEquals(7, result.base().systemIdentifier());
        assertEquals(7, snapshots.newest().orElseThrow().systemIdentifier());
        String layers = "timelines/" + CHILD + "/layers/";
        assertEquals(List.of(layers + layerName(7)), objects.list(layers));
    }

    /** Stands for the end of the process: unlike an IOException, it lets the attempt make no further request. */
    private static final class Died extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private void dieDuringTheReplay() {
        assertThrows(
                Died.class,
                () -> seal((start, wal) -> {
                    replayed(8);
                    throw new Died();
                }));
    }

    private void sweepAfterDays(int days) throws IOException {
        new HistoryCollector(objects, Duration.ZERO, Clock.offset(Clock.systemUTC(), Duration.ofDays(days)), () -> true)
                .sweep();
    }

    private void assertOnlyTheWinnerIsLeft() throws IOException {
        assertEquals(List.of(snapshots.layers() + layerName(7)), objects.list(snapshots.layers()));
        assertEquals(List.of(), objects.list(Pins.pins(SOURCE.timeline())));
        assertEquals(List.of(), objects.list("attempts/"));
    }

    @Test
    void givenOneAttempt_whenItSucceeds_thenItLeavesNothingForASweep() throws Exception {
        seal((start, wal) -> replayed(7));

        assertOnlyTheWinnerIsLeft();
    }

    @Test
    void givenAnAttemptThatPinsAfterTheSealHasEndedAndDies_whenNoActorCollects_thenASweepDeletesItsPinAndLayer()
            throws Exception {
        ObjectStore bucket = objects;
        objects = new ForwardingObjectStore(bucket) {
            @Override
            public boolean putIfAbsent(String key, byte[] content) throws IOException {
                if (key.startsWith(Pins.pins(SOURCE.timeline()))) {
                    objects = bucket;
                    seal((start, wal) -> replayed(7));
                }
                return bucket.putIfAbsent(key, content);
            }
        };
        dieDuringTheReplay();
        sweepAfterDays(1);
        assertEquals(1, objects.list(Pins.pins(SOURCE.timeline())).size());
        assertEquals(2, objects.list(snapshots.layers()).size());

        sweepAfterDays(3);

        assertOnlyTheWinnerIsLeft();
    }

    @Test
    void givenAnAttemptThatDied_whenTheSealEndsOnlyAfterASweep_thenALaterSweepDeletesItsLayer() throws Exception {
        dieDuringTheReplay();
        sweepAfterDays(3);
        seal((start, wal) -> replayed(7));

        sweepAfterDays(6);

        assertOnlyTheWinnerIsLeft();
    }

    @Test
    void givenAWinnerThatHasStoredALayerInVain_whenSwept_thenThatLayerIsDeleted() throws Exception {
        seal((start, wal) -> {
            replayed(8);
            return replayed(7);
        });

        sweepAfterDays(3);

        assertOnlyTheWinnerIsLeft();
    }

    @Test
    void givenAGoldenMarkerOfATimelineWithoutObjects_whenItIsDue_thenASweepRemovesIt() throws Exception {
        String key = "attempts/" + CHILD + "-01B8DAC5B400-F00000000000002A";
        objects.putIfAbsent(key, new byte[0]);
        Instant due = Instant.parse("2030-01-01T00:00:00Z");

        new HistoryCollector(objects, Duration.ZERO, Clock.fixed(due, ZoneOffset.UTC), () -> true).sweep();
        assertEquals(List.of(key), objects.list("attempts/"));
        new HistoryCollector(objects, Duration.ZERO, Clock.fixed(due.plusMillis(1), ZoneOffset.UTC), () -> true)
                .sweep();

        assertEquals(List.of(), objects.list("attempts/"));
    }

    @Test
    void givenAnAttemptThatStoppedAfterItsOrigin_whenRepeated_thenTheManifestIsPublishedWithoutAReplay()
            throws Exception {
        Origin origin = replayed(7).putOrRead(objects);

        seal((start, wal) -> fail("replayed again"));

        assertEquals(Optional.of(origin.first()), snapshots.newest());
    }

    @Test
    void givenAFirstManifestThatWasCollected_whenTheSealIsRepeated_thenItIsNotPublishedAgain() throws Exception {
        Lsn end = seal((start, wal) -> replayed(7)).base().end();
        Manifest later = manifest(7, end.plus(1000));
        snapshots.publish(later);
        objects.delete(snapshots.manifests() + snapshots.names().getFirst());

        seal((start, wal) -> fail("replayed again"));

        assertEquals(List.of(SnapshotStore.name(later)), snapshots.names());
    }

    @Test
    void givenAnAttemptThatStallsBeforeItsManifest_whenThatWasCollectedMeanwhile_thenItIsWithdrawn() throws Exception {
        Manifest later = manifest(9, new Lsn(3L * SEGMENT));
        ObjectStore bucket = objects;
        objects = new ForwardingObjectStore(bucket) {
            @Override
            public boolean putIfAbsent(String key, byte[] content) throws IOException {
                if (key.startsWith(snapshots.manifests())) {
                    replayed(9);
                    snapshots.publish(later);
                    bucket.delete("timelines/" + CHILD + "/layers/" + layerName(7));
                }
                return bucket.putIfAbsent(key, content);
            }
        };

        seal((start, wal) -> replayed(7));

        assertEquals(List.of(SnapshotStore.name(later)), snapshots.names());
    }

    @Test
    void givenANewTimelineThatIsDeletedDuringTheReplay_whenTheSealEnds_thenItLeavesNoObjectAndNoPin() throws Exception {
        SealRefusedException refusal = assertThrows(
                SealRefusedException.class,
                () -> seal((start, wal) -> {
                    collector.delete(CHILD);
                    return replayed(7);
                }));

        assertEquals("the new database was deleted while it was being made", refusal.getMessage());
        assertEquals(List.of(), objects.list("timelines/" + CHILD + "/"));
        assertEquals(List.of(), objects.list(Pins.pins(SOURCE.timeline())));
    }

    @Test
    void givenADeletedSource_whenSealed_thenTheRefusalSaysSo() throws Exception {
        collector.delete(SOURCE.timeline());

        SealRefusedException refusal =
                assertThrows(SealRefusedException.class, () -> seal((start, wal) -> fail("replayed")));
        assertTrue(String.valueOf(refusal.getMessage()).startsWith("the source database was deleted"));
    }

    @Test
    void givenAReplayThatFails_whenTheSealEnds_thenItIsNoRefusalAndThePinIsGone() throws Exception {
        IOException failure = new IOException("the disk is full");

        assertEquals(
                failure,
                assertThrows(
                        IOException.class,
                        () -> seal((start, wal) -> {
                            throw failure;
                        })));
        assertEquals(List.of(), objects.list(Pins.pins(SOURCE.timeline())));
    }

    /** Publishes a snapshot of the source at the start of a segment, with a layer of its own. Returns that layer's key. */
    private String snapshotOfSource(int segment) throws IOException {
        SnapshotStore store = new SnapshotStore(objects, SOURCE.timeline());
        objects.putIfAbsent(segmentKey(segment - 1), new byte[SEGMENT]);
        objects.putIfAbsent(store.layers() + layerName(segment), new byte[1000]);
        Lsn end = new Lsn((long) segment * SEGMENT);
        List<Layer> layers = List.of(new Layer(layerName(segment), 1, 1000));
        store.publish(
                new Manifest(SOURCE.timeline(), 1, SEGMENT, "image", 1, end, end, 1, layers, List.of(), List.of()));
        return store.layers() + layerName(segment);
    }

    private String segmentKey(int segment) {
        return new WalArchive(objects, SOURCE.timeline(), SEGMENT).key(SOURCE.history(), segment);
    }

    /** Seals the source, and returns the segment at which the replay has begun: 0 for the base image. */
    private long segmentOfStart() throws IOException {
        List<Long> starts = new ArrayList<>();
        seal((start, wal) -> {
            assertEquals(new Lsn(4L * SEGMENT), wal.end());
            starts.add(start.map(manifest -> manifest.end().segment(SEGMENT)).orElse(0L));
            return replayed(7);
        });
        assertOnlyTheWinnerIsLeft();
        return starts.getLast();
    }

    @ParameterizedTest
    @CsvSource({"0, 4", "1, 3", "2, 2", "3, 0"})
    void givenSnapshotsThatLackALayer_whenSealed_thenTheNewestCompleteOneIsReplayedToTheEnd(int lacking, long start)
            throws Exception {
        List<String> layers = List.of(snapshotOfSource(2), snapshotOfSource(3), snapshotOfSource(4));
        for (String layer : layers.reversed().subList(0, lacking)) {
            objects.delete(layer);
        }

        assertEquals(start, segmentOfStart());
    }

    @Test
    void givenAMissingLayerAndAGapInTheEarlierWal_whenSealed_thenTheNewestSnapshotIsStillUsed() throws Exception {
        snapshotOfSource(2);
        snapshotOfSource(3);
        objects.delete(snapshotOfSource(4));
        objects.delete(segmentKey(3));

        assertEquals(4, segmentOfStart());
    }

    @Test
    void givenAMissingLayerAndDamageInTheEarlierWal_whenSealed_thenTheNewestSnapshotIsStillUsed() throws Exception {
        snapshotOfSource(2);
        snapshotOfSource(3);
        objects.delete(snapshotOfSource(4));
        objects.delete(segmentKey(3));
        objects.putIfAbsent(segmentKey(3), new byte[SEGMENT / 2]);

        assertEquals(4, segmentOfStart());
    }
}
