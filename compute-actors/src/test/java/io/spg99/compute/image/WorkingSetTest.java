package io.spg99.compute.image;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.RelationFile;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WorkingSetTest {

    private static final RelationFile FILE = RelationFile.parse("base/5/16384").orElseThrow();
    private static final RelationFile OTHER = RelationFile.parse("base/5/16385").orElseThrow();

    private static List<BlockRange> every(int step, int ranges) {
        return Stream.of(FILE, OTHER)
                .flatMap(
                        file -> IntStream.range(0, ranges / 2).mapToObj(range -> new BlockRange(file, range * step, 1)))
                .toList();
    }

    @Test
    void onlyAListThatIsTooLongIsJoined() {
        int most = WorkingSet.MOST_RANGES;

        assertEquals(every(2, most), WorkingSet.shorten(every(2, most)));
        assertEquals(
                List.of(new BlockRange(FILE, 0, most + 1), new BlockRange(OTHER, 0, most + 1)),
                WorkingSet.shorten(every(2, most + 2)));
    }

    @Test
    void anIndexComesBeforeTheLargerTableThatWasCreatedFirst() {
        List<BlockRange> table = List.of(new BlockRange(FILE, 0, 2), new BlockRange(FILE, 20, 10));
        BlockRange index = new BlockRange(OTHER, 0, 5);

        assertEquals(
                List.of(index, table.getFirst(), table.getLast()),
                WorkingSet.smallFilesFirst(List.of(table.getFirst(), table.getLast(), index)));
    }

    @Test
    void aStandbyTakesNoMoreBlocksThanItsCacheHolds() {
        List<BlockRange> ranges =
                List.of(new BlockRange(FILE, 0, 10), new BlockRange(FILE, 20, 10), new BlockRange(OTHER, 0, 1));

        assertEquals(List.of(ranges.getFirst(), new BlockRange(FILE, 20, 5)), WorkingSet.first(ranges, 15));
    }

    @Test
    void theUseOfAFileIsCountedFromItsListAndEstimatedIfTheListIsFull() {
        List<BlockRange> list =
                List.of(new BlockRange(FILE, 0, 40), new BlockRange(FILE, 120, 40), new BlockRange(OTHER, 0, 20));

        assertEquals(Map.of(FILE, 80, OTHER, 20), WorkingSet.blocksByFile(list, 1000, file -> 10_000));
        assertEquals(Map.of(FILE, 5000, OTHER, 20), WorkingSet.blocksByFile(list, 100, file -> 10_000));
    }

    @Test
    void aUseThatIsConfinedToOnePartOfAFileCountsAsLessThanAnEighthOfIt() {
        List<BlockRange> latestRows = List.of(new BlockRange(FILE, 13_500, 2500));
        List<BlockRange> scattered = IntStream.range(0, 2500)
                .mapToObj(i -> new BlockRange(FILE, i * 6, 1))
                .toList();

        assertEquals(Map.of(FILE, 1999), WorkingSet.blocksByFile(latestRows, 8192, file -> 16_000));
        assertEquals(Map.of(FILE, 1999), WorkingSet.blocksByFile(latestRows, 2500, file -> 16_000));
        assertEquals(Map.of(FILE, 2500), WorkingSet.blocksByFile(scattered, 8192, file -> 16_000));
    }
}
