package io.spg99.compute.image;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.SnapshotHold;
import io.spg99.storage.object.LocalObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which snapshot a replica reads, and what becomes of its hold. */
class ReplicaSnapshotTest {

    private static final TimelineId TIMELINE = new TimelineId("00112233445566778899aabbccddeeff");

    private record NoFiles(Lsn end) implements StartFiles.Chosen {

        @Override
        public void begin(Path pgdata) {}

        @Override
        public void lay(Path pgdata) {}
    }

    private final Path directory;
    private final LocalObjectStore objects;
    private final ReplicaSnapshot snapshot;
    private Instant now = Instant.parse("2026-11-22T10:00:00Z");

    ReplicaSnapshotTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        this.objects = new LocalObjectStore(directory);
        SnapshotStore store = new SnapshotStore(objects, TIMELINE);
        for (long end = 100; end <= 300; end += 100) {
            store.publish(manifest(end));
        }
        this.snapshot = new ReplicaSnapshot(new NoFiles(new Lsn(100)), store, manifest(100), (_, _) -> true, () -> now);
    }

    private static Manifest manifest(long end) {
        return new Manifest(
                TIMELINE, 1, 1 << 22, "image", 2, new Lsn(end), new Lsn(end), 0, List.of(), List.of(), List.of());
    }

    private long endAfterReplayTo(long replayed) throws IOException {
        snapshot.advance(directory, new Lsn(300), new Lsn(replayed));
        return snapshot.end().value();
    }

    private List<String> holds() throws IOException {
        return objects.list("timelines/" + TIMELINE + "/readers/");
    }

    @Test
    void givenNewerSnapshots_whenReplayAdvances_thenOnlyAReplayedOneIsReadAndHeld() throws IOException {
        assertEquals(100, endAfterReplayTo(199));
        assertEquals(200, endAfterReplayTo(299));
        assertEquals(300, endAfterReplayTo(300));
        assertEquals(1, holds().size());
        assertFalse(snapshot.isLost());

        snapshot.release();
        assertEquals(List.of(), holds());
    }

    @Test
    void givenAHold_whenItsRenewalsPause_thenItIsLostForGood() throws IOException {
        for (int renewal = 0; renewal < 15; renewal++) {
            now = now.plus(SnapshotHold.RENEW_EVERY);
            snapshot.renewIfDue();
            assertFalse(snapshot.isLost());
        }

        now = now.plus(Duration.ofHours(1));
        assertTrue(snapshot.isLost());
        snapshot.renewIfDue();
        assertTrue(snapshot.isLost());
    }
}
