package io.spg99.snapshot.pages;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which snapshot a generation is given. */
class BasebackupsTest {

    private static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");
    private static final String SHUTDOWN_OF_2 = "0000000002000000-00000002";
    private static final String DURING_3 = "0000000003000000-00000003";

    private final ObjectStore objects;
    private final Basebackups basebackups;

    BasebackupsTest(@TempDir Path directory) throws IOException {
        objects = new LocalObjectStore(directory);
        basebackups = new Basebackups(objects, Runnable::run);
    }

    private static String manifestKey(String name) {
        return "timelines/" + TIMELINE + "/snapshots/" + name;
    }

    private void shutDown2() throws IOException {
        objects.putIfAbsent(manifestKey(SHUTDOWN_OF_2), new byte[] {2});
        objects.putIfAbsent(
                PageKeys.startObject(TIMELINE, 2),
                new Basebackup.Builder()
                        .buildStartObject(SHUTDOWN_OF_2, Optional.of("list"))
                        .encode());
    }

    @Test
    void givenNoSnapshot_whenAsked_thenThereIsNone() throws IOException {
        assertEquals(Optional.empty(), basebackups.find(TIMELINE, 1).snapshot());
    }

    @Test
    void givenACleanShutdown_whenTheNextGenerationAsks_thenItDoesNotWaitForAListing() throws IOException {
        shutDown2();

        Basebackup found = new Basebackups(objects, neverRuns -> {}).find(TIMELINE, 2);

        assertEquals(Optional.of(SHUTDOWN_OF_2), found.snapshot());
    }

    @Test
    void givenLaterGenerationsWithoutASnapshot_whenAsked_thenTheOldStartObjectIsUsed() throws IOException {
        shutDown2();

        assertEquals(Optional.of("list"), basebackups.find(TIMELINE, 6).prewarmList());
    }

    @Test
    void givenANewerSnapshotOfACrashedGeneration_whenAsked_thenThatIsUsed() throws IOException {
        shutDown2();
        objects.putIfAbsent(manifestKey(DURING_3), new byte[] {3});

        Basebackup found = basebackups.find(TIMELINE, 3);

        assertEquals(Optional.of(DURING_3), found.snapshot());
        assertArrayEquals(new byte[] {3}, found.object(manifestKey(DURING_3)).orElseThrow());
    }

    @Test
    void givenADamagedStartObject_whenAsked_thenTheManifestIsUsed() throws IOException {
        objects.putIfAbsent(manifestKey(SHUTDOWN_OF_2), new byte[] {2});
        objects.putIfAbsent(PageKeys.startObject(TIMELINE, 2), new byte[100]);

        assertEquals(Optional.of(SHUTDOWN_OF_2), basebackups.find(TIMELINE, 2).snapshot());
    }
}
