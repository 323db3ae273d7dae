package io.spg99.snapshot.readthrough;

import static io.spg99.snapshot.readthrough.ReadThrough.MOST_BLOCKS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which blocks of a table that is larger than the cache are offered to eviction first. */
class LargeScansTest {

    private static final int BLOCKS = 65_536;

    private LargeScans scans;

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        PresenceMap map = PresenceMap.create(
                directory.resolve("map"), new TreeMap<>(Map.of(ReadThroughTest.TABLE, BLOCKS)), Duration.ofSeconds(1));
        scans = new LargeScans(map, 0);
    }

    private int offeredAfterFetching(int first, int end, int room) {
        for (int block = first; block < end; block += MOST_BLOCKS) {
            scans.note(new FilePiece(0, block, MOST_BLOCKS), room);
        }
        int offered = 0;
        for (Optional<FilePiece> next = scans.takePassed(BLOCKS); next.isPresent(); next = scans.takePassed(BLOCKS)) {
            offered += next.get().count();
        }
        return offered;
    }

    @Test
    void aRangeThatFitsStaysFromItsSecondScanOn() {
        offeredAfterFetching(0, BLOCKS, 8192);

        assertEquals(4096, offeredAfterFetching(16_384, 20_480, 8192));
        assertEquals(0, offeredAfterFetching(16_384, 20_480, 8192));
    }

    @Test
    void aRangeThatDoesNotFitGoesFirstEachTime() {
        assertEquals(16_384, offeredAfterFetching(0, 16_384, 8192));
        assertEquals(16_384, offeredAfterFetching(0, 16_384, 8192));
    }

    @Test
    void theRestOfATableThatNearlyFitsGoesFirstEachTime() {
        int room = BLOCKS - 8192;
        offeredAfterFetching(0, BLOCKS, room);

        assertEquals(8192, offeredAfterFetching(room, BLOCKS, room));
        assertEquals(8192, offeredAfterFetching(room, BLOCKS, room));
    }
}
