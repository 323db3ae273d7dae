package io.spg99.pageserver.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.ReadThroughSettings;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The limit and the lifetime of kept files. {@link KeptFilesTest} checks their blocks. */
class KeptDirectoriesTest {

    private static final RelationFile TABLE = new RelationFile(5, 20_000, RelationFile.Fork.MAIN, 0);
    private static final int BLOCKS = 64;
    private static final long BYTES = BLOCKS * RelationFile.BLOCK;

    @TempDir
    Path root;

    @TempDir
    Path scratch;

    private KeptDirectories directories(long limit, Duration idleLimit) {
        return new KeptDirectories(new RedoDirectories(root), limit, idleLimit, Runnable::run);
    }

    private static Manifest snapshot(int timeline, long madeAt) {
        SnapshotFile file = new SnapshotFile(TABLE.path(), BYTES, List.of(new SnapshotFile.Run(0, BLOCKS, 0, 0)));
        Layer layer = new Layer("000000000001-0000000000000001", BLOCKS, BYTES);
        Lsn end = new Lsn(0x1000000);
        TimelineId id = new TimelineId("%032x".formatted(timeline));
        return new Manifest(id, 7, 4 << 20, "image", 1, end, end, madeAt, List.of(layer), List.of(), List.of(file));
    }

    /** Does what a replay does that changes every block of the table, and returns its directory. */
    private KeptDirectory keep(KeptDirectories all, Manifest made) throws IOException {
        Path pgdata = Files.createTempDirectory(scratch, "data");
        Path file = pgdata.resolve(TABLE.path());
        FileTree.makeParentOpen(file);
        Files.write(file, new byte[(int) BYTES]);
        BitSet changed = new BitSet();
        changed.set(0, BLOCKS);
        try (KeptDirectories.Lease lease = all.take(made);
                ReadThrough agent = ReadThrough.create(
                        pgdata,
                        pgdata,
                        OsUser.forPostgres(),
                        new TreeMap<>(Map.of(TABLE, BLOCKS)),
                        (name, first, count) -> new CompletableFuture<>(),
                        ReadThroughSettings.DEFAULT)) {
            agent.adopt(TABLE);
            lease.directory()
                    .openBases(made, Map.of(TABLE, changed), lease.room())
                    .close();
            lease.keep(room -> lease.directory().takeFrom(pgdata, agent, made, made, Map.of(TABLE, changed), room, 1));
            return lease.directory();
        }
    }

    private int directoriesOnDisk() throws IOException {
        return FileTree.children(root).size();
    }

    @Test
    void givenRoomForOneTimeline_thenTheSecondKeepsNothingUntilTheFirstIsDiscarded() throws Exception {
        KeptDirectories all = directories(BYTES, Duration.ofDays(1));

        assertFalse(keep(all, snapshot(1, 0)).isEmpty());
        assertTrue(keep(all, snapshot(2, 0)).isEmpty());
        assertEquals(BYTES, all.bytes());

        all.discard(snapshot(1, 0).timeline());
        assertEquals(0, directoriesOnDisk());
        assertFalse(keep(all, snapshot(2, 0)).isEmpty());
    }

    @Test
    void givenBasesThatTakeTheRoomOfAFile_thenTheyAreGivenUp() throws Exception {
        KeptDirectories all = directories(2 * BYTES, Duration.ofDays(1));
        keep(all, snapshot(1, 0));
        assertEquals(2 * BYTES, all.bytes());
        assertTrue(keep(all, snapshot(2, 0)).isEmpty());

        keep(all, snapshot(1, 1));

        assertEquals(BYTES, all.bytes());
        assertFalse(keep(all, snapshot(2, 0)).isEmpty());
    }

    @Test
    void givenAnotherManifestOfTheSameName_thenTheFilesAreDeleted() throws Exception {
        KeptDirectories all = directories(BYTES, Duration.ofDays(1));
        KeptDirectory kept = keep(all, snapshot(1, 0));

        try (KeptDirectories.Lease lease = all.take(snapshot(1, 1))) {
            assertNotSame(kept, lease.directory());
            assertEquals(0, directoriesOnDisk());
            assertEquals(0, all.bytes());
        }
    }

    @Test
    void givenAReplayThatPublishesNothing_thenTheFilesAreDeleted() throws Exception {
        KeptDirectories all = directories(BYTES, Duration.ofDays(1));
        KeptDirectory kept = keep(all, snapshot(1, 0));

        try (KeptDirectories.Lease lease = all.take(snapshot(1, 0))) {
            assertSame(kept, lease.directory());
        }

        assertEquals(0, directoriesOnDisk());
        assertEquals(0, all.bytes());
    }

    @Test
    void givenNoFurtherSnapshot_thenTheFilesExpire() throws Exception {
        KeptDirectories all = directories(BYTES, Duration.ofMillis(1));

        assertFalse(keep(all, snapshot(1, 0)).isEmpty());

        Awaitility.await("the deletion").until(() -> directoriesOnDisk() == 0 && all.bytes() == 0);
    }
}
