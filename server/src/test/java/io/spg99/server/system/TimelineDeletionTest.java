package io.spg99.server.system;

import static io.spg99.server.system.SystemFixtures.systemTimeline;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.model.Base;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.PurgeMarks;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TimelineDeletionTest {

    private static final TimelineId PLATFORM = new TimelineId("a".repeat(32));
    private static final TimelineId TIMELINE = new TimelineId("b".repeat(32));
    private static final String WAL = "timelines/" + TIMELINE + "/wal/1";

    @TempDir
    private Path directory;

    private ObjectStore bucket;

    @BeforeEach
    void storeTimeline() throws IOException {
        bucket = new LocalObjectStore(directory);
        bucket.putIfAbsent(WAL, new byte[1]);
    }

    /** Each call is another node, so all that they share is in the bucket. */
    private TimelineDeletion node(int recovery, int hour) {
        return node(recovery, hour, DeletionTime::of);
    }

    private TimelineDeletion node(int recovery, int hour, Function<Instant, DeletionTime> time) {
        Clock clock = Clock.fixed(Instant.parse("2026-01-01T00:00:00Z").plus(Duration.ofHours(hour)), ZoneOffset.UTC);
        return new TimelineDeletion(
                new SystemTimeline(bucket, PLATFORM, recovery),
                new HistoryCollector(bucket, Duration.ZERO, clock, () -> true),
                () -> time.apply(clock.instant()));
    }

    private void recover(int number) throws IOException {
        TimelineBase base = new TimelineBase(PLATFORM, 1, 1 << 22, new Lsn(1 << 22), new byte[] {4, 5});
        systemTimeline(bucket, PLATFORM).putSuccessor(number, new Base("pg17", base));
    }

    @Test
    void aPlatformThatWasNeverRecoveredDeletesAtOnce() throws IOException {
        node(0, 0).delete(TIMELINE);

        assertFalse(bucket.exists(WAL));
    }

    @Test
    void theOldPlatformDeletesNothing() throws IOException {
        recover(1);

        assertThrows(IOException.class, () -> node(0, 0).delete(TIMELINE));
        node(0, 48).sweep();

        assertTrue(bucket.exists(WAL));
    }

    @Test
    void theNewPlatformDeletesOnlyAfterItsFirstDay_andWritesTheFormatsOfTheManual() throws IOException {
        recover(1);
        Path system = directory.resolve("system/" + PLATFORM);

        node(1, 0).delete(TIMELINE);
        node(1, 24).delete(TIMELINE);
        node(1, 24).sweep();
        node(0, 24).sweep();

        assertTrue(bucket.exists(WAL));
        assertEquals("2026-01-01T00:00:00Z", Files.readString(system.resolve("recoveries/000000001/first-run")));
        assertEquals("", Files.readString(system.resolve("deferred/000000001/" + TIMELINE)));

        node(1, 25).sweep();

        assertFalse(bucket.exists(WAL));
        assertEquals(List.of(), systemTimeline(bucket, PLATFORM).deferredDeletions(1));
    }

    @Test
    void aPurgedTimelineIsDeletedWhenItIsDueAndTheFirstDayIsOver_unlessItsMarkWasRemoved() throws IOException {
        TimelineId later = new TimelineId("c".repeat(32));
        TimelineId wanted = new TimelineId("d".repeat(32));
        PurgeMarks marks = new PurgeMarks(bucket);
        marks.put(TIMELINE, Instant.EPOCH);
        for (TimelineId timeline : List.of(later, wanted)) {
            bucket.putIfAbsent("timelines/" + timeline + "/wal/1", new byte[1]);
            marks.put(timeline, Instant.parse("2026-01-03T00:00:00Z"));
        }
        recover(1);

        node(1, 0).sweep();
        node(1, 24).sweep();
        assertEquals(3, bucket.list("timelines/").size());

        node(1, 47).sweep();
        node(1, 720, DeletionTime.of(Instant.parse("2026-01-02T23:00:00Z"))::at).sweep();
        assertFalse(bucket.exists(WAL));
        assertEquals(2, bucket.list("timelines/").size());

        marks.remove(wanted);
        node(1, 48).sweep();
        assertEquals(List.of("timelines/" + wanted + "/wal/1"), bucket.list("timelines/"));
        assertEquals(List.of(), bucket.list(PurgeMarks.PREFIX));
    }

    @Test
    void aGapInTimeDoesNotEndTheFirstDay() throws IOException {
        recover(1);
        node(1, 0).delete(TIMELINE);

        node(1, 720, DeletionTime.of(Instant.parse("2026-01-01T01:00:00Z"))::at).sweep();

        assertTrue(bucket.exists(WAL));
    }

    @Test
    void aNodeThatDoubtsAllTimeLeavesADeletionToOneThatKnowsTheGaps() throws IOException {
        recover(1);
        node(1, 0).sweep();
        TimelineDeletion withoutCatalog = node(1, 720, DeletionTime.of(Instant.EPOCH)::at);

        withoutCatalog.delete(TIMELINE);
        withoutCatalog.sweep();
        assertTrue(bucket.exists(WAL));

        node(1, 720).sweepDeferred();
        assertFalse(bucket.exists(WAL));
    }

    @Test
    void aLaterRecoveryCancelsTheDeferredDeletions() throws IOException {
        recover(1);
        node(1, 0).delete(TIMELINE);
        recover(2);

        assertThrows(IOException.class, () -> node(1, 25).sweep());
        node(2, 25).sweep();
        node(2, 50).sweep();

        assertTrue(bucket.exists(WAL));
    }

    @Test
    void givenADamagedTime_thenTheDayBeginsAgain() throws IOException {
        recover(1);
        node(1, 0).delete(TIMELINE);
        Files.writeString(directory.resolve("system/" + PLATFORM + "/recoveries/000000001/first-run"), "2026-");

        node(1, 25).sweep();
        assertTrue(bucket.exists(WAL));

        node(1, 50).sweep();
        assertFalse(bucket.exists(WAL));
    }
}
