package io.spg99.snapshot.build;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodecTest;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpgradeFilesTest {

    private static final String TABLE = UpdatedTable.FILE.path();
    private static final int BLOCKS = 600;

    @TempDir
    Path root;

    private UpdatedTable table;
    private SnapshotStore store;
    private UpgradeFiles files;
    private Path pgdata;

    @BeforeEach
    void layOut() throws IOException {
        table = new UpdatedTable(root, BLOCKS, SnapshotLimits.DEFAULT, Seed.random());
        table.update(BLOCKS / 3);
        store = new SnapshotStore(table.objects, ManifestCodecTest.TIMELINE);
        files = new UpgradeFiles(
                new SnapshotReader(store, table.newest(), root),
                new UpgradeFiles.Relations(UpdatedTable.FILE.database(), Set.of(), Set.of(TABLE)));
        pgdata = root.resolve("pgdata");
        files.layOut(pgdata, new OsUser("self", 0, 0, false));
    }

    @Test
    void theNewSnapshotHasTheOldBlocksAndPatchesOfAPlaceholder() throws IOException {
        Lsn end = table.newest().end().plus(100);

        Manifest made = files.store(
                store,
                pgdata,
                new SnapshotBuilder.Target(1, end, end, Clock.systemUTC(), 1, ManifestFormat.UNCHANGED, false),
                root.resolve("scratch"));

        assertTrue(made.hasPatches());
        assertEquals(table.newest().layers(), made.layers());
        byte[] content = new byte[BLOCKS * Blocks.SIZE];
        new SnapshotReader(store, made, root.resolve("no-image"))
                .read(
                        made.file(TABLE).orElseThrow(),
                        0,
                        BLOCKS,
                        (first, count, bytes, offset) ->
                                System.arraycopy(bytes, offset, content, first * Blocks.SIZE, count * Blocks.SIZE));
        assertArrayEquals(table.content(0, BLOCKS), content);
    }

    @Test
    void aPlaceholderThatIsEmptiedWrittenReplacedOrMissingIsFound() throws IOException {
        assertEquals(Optional.empty(), files.findChanged(pgdata));

        for (String content : List.of("", TABLE + "\0".repeat(Blocks.SIZE), "base/5/16401")) {
            Files.writeString(pgdata.resolve(TABLE), content);
            assertEquals(Optional.of(TABLE), files.findChanged(pgdata));
        }
        Files.delete(pgdata.resolve(TABLE));
        assertEquals(Optional.of(TABLE), files.findChanged(pgdata));
    }
}
