package io.spg99.pageserver.replay;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A wrong base would make a patch that nobody can read. {@link KeptFilesTest} has real snapshots. */
class KeptBasesTest {

    private static final String TABLE = "base/5/20000";
    private static final int BLOCKS = 4;

    @TempDir
    Path directory;

    private KeptBases bases;

    @BeforeEach
    void keepAllBases() throws IOException {
        bases = new KeptBases(directory);
        bases.add(TABLE, BLOCKS);
        try (KeptBases.Use use = bases.open(true)) {
            for (int block = 0; block < BLOCKS; block++) {
                use.offer(TABLE, block, filled(1), 0);
            }
        }
    }

    private static byte[] filled(int value) {
        byte[] block = new byte[RelationFile.BLOCK];
        Arrays.fill(block, (byte) value);
        return block;
    }

    private static BitSet only(int block) {
        BitSet blocks = new BitSet();
        blocks.set(block);
        return blocks;
    }

    /** Returns the first byte of each base that the next replay gets, or 0. */
    private byte[] known() throws IOException {
        byte[] firsts = new byte[BLOCKS];
        try (KeptBases.Use use = bases.open(true)) {
            for (int block = 0; block < BLOCKS; block++) {
                byte[] base = new byte[RelationFile.BLOCK];
                firsts[block] = use.read(TABLE, block, base) ? base[0] : 0;
            }
        }
        return firsts;
    }

    @Test
    void givenABlockThatIsStoredWhole_thenItIsTheNewBase() throws Exception {
        try (KeptBases.Use use = bases.open(true)) {
            use.invalidate(TABLE, BLOCKS, only(1));
            use.replace(TABLE, 1, filled(2), 0);
        }
        assertArrayEquals(new byte[] {1, 2, 1, 1}, known());
    }

    @Test
    void givenASnapshotWithoutPatches_thenItsBlocksLoseTheirBases() throws Exception {
        try (KeptBases.Use use = bases.open(false)) {
            use.invalidate(TABLE, BLOCKS, only(1));
            use.replace(TABLE, 1, filled(2), 0);
        }
        assertArrayEquals(new byte[] {1, 0, 1, 1}, known());
    }

    @Test
    void givenATruncation_whenTheFileGrowsAgain_thenItsOldBasesAreGone() throws Exception {
        for (int blocks : new int[] {2, BLOCKS}) {
            try (KeptBases.Use use = bases.open(true)) {
                use.invalidate(TABLE, blocks, new BitSet());
            }
        }
        assertArrayEquals(new byte[] {1, 1, 0, 0}, known());
    }

    @Test
    void givenAFetchThatEndsLate_thenItsBaseIsIgnored() throws Exception {
        KeptBases.Use earlier = bases.open(true);
        earlier.close();
        try (KeptBases.Use use = bases.open(true)) {
            use.invalidate(TABLE, BLOCKS, only(1));
            use.offer(TABLE, 1, filled(1), 0);
            earlier.offer(TABLE, 1, filled(1), 0);
        }
        assertArrayEquals(new byte[] {1, 0, 1, 1}, known());
    }

    @Test
    void givenThatTheDiskChangesOrLosesBases_thenTheyAreUnknown() throws Exception {
        Path file = FileTree.children(directory).getFirst();
        byte[] content = Files.readAllBytes(file);
        content[100]++;
        Files.write(file, Arrays.copyOf(content, 3 * RelationFile.BLOCK - 1));

        assertArrayEquals(new byte[] {0, 1, 0, 0}, known());
    }

    @Test
    void givenNoRoom_thenTheFileIsDeleted() throws Exception {
        bases.retain(List.of(TABLE), bytes -> bytes == BLOCKS * RelationFile.BLOCK);
        assertFalse(bases.admits(TABLE));

        bases.retain(List.of(TABLE), bytes -> false);

        assertTrue(bases.admits(TABLE));
        assertEquals(List.of(), FileTree.children(directory));
    }
}
