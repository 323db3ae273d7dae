package io.spg99.snapshot.readthrough;

import static io.spg99.snapshot.readthrough.PresenceMap.SEGMENT_BLOCKS;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.Programs;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The map of a table of 1 TB costs what is touched of it. */
class LargePresenceMapTest {

    private static final int SEGMENTS = 1024;
    private static final int CHANGED = PresenceMap.DIRTY_UNUSED | PresenceMap.USED;

    private Path path;
    private PresenceMap map;

    private static RelationFile segment(int number) {
        return new RelationFile(5, 16384, RelationFile.Fork.MAIN, number);
    }

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        SortedMap<RelationFile, Integer> sizes = new TreeMap<>();
        for (int i = 0; i < SEGMENTS; i++) {
            sizes.put(segment(i), SEGMENT_BLOCKS);
        }
        path = directory.resolve("map");
        map = PresenceMap.create(path, sizes, Duration.ofSeconds(1));
        // PostgreSQL opens every segment to find the size of a table.
        for (int i = 0; i < SEGMENTS; i++) {
            map.markPresent(i, 0, 0, PresenceMap.READABLE);
        }
    }

    @Test
    void givenATerabyte_whenItsMapIsCreated_thenLessThanAMegabyteIsWritten() throws IOException {
        String sectors = Programs.run(List.of("/usr/bin/stat", "-c", "%b", path.toString()), Map.of(), "", HANG);

        assertTrue(Long.parseLong(sectors.strip()) * 512 < 1 << 20, "sectors=" + sectors);
    }

    @Test
    void givenOneTouchedPage_whenTheMapIsScanned_thenNoOtherStatesAreRead() throws IOException {
        int file = 700;
        int block = 8191;
        assertTrue(map.change(file, block, PresenceMap.MISSING, CHANGED));
        markChangedUnnoticed(file, block + 1);

        assertEquals(new PresenceMap.Local(1, 1, 1), map.local(file));
        assertEquals(new PresenceMap.Local(0, 0, 0), map.local(file + 1));
        assertEquals(List.of(new BlockRange(segment(file), block, 1)), map.used(100));
        assertEquals(
                List.of(block),
                map.changed(segment(file)).orElseThrow().stream().boxed().toList());
        assertTrue(map.hasChangedBlocks(file));
        assertFalse(map.hasChangedBlocks(file + 1));
        assertTrue(map.needsSourceFrom(file + 1, 0));
        assertEquals(SEGMENT_BLOCKS, map.nextKnown(file, block + 1, SEGMENT_BLOCKS));
    }

    /** Overwrites the states of a segment's worth of blocks in the file, so that a scan that read them would show it. */
    private void markChangedUnnoticed(int file, int first) throws IOException {
        byte[] states = new byte[SEGMENT_BLOCKS / 2];
        Arrays.fill(states, (byte) (CHANGED << 4 | CHANGED));
        try (RandomAccessFile bytes = new RandomAccessFile(path.toFile(), "rw")) {
            bytes.seek(88 + 32L * file + 24); // the entry's offset of its states
            bytes.seek(Integer.reverseBytes(bytes.readInt()) + first / 2L);
            bytes.write(states);
        }
    }
}
