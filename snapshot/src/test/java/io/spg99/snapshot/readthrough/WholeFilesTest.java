package io.spg99.snapshot.readthrough;

import static io.spg99.snapshot.readthrough.ReadThrough.MOST_BLOCKS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.snapshot.readthrough.WholeFileBudget.Use;
import io.spg99.snapshot.readthrough.WholeFiles.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules by which files are fetched whole. {@link FetchOrderTest} has them with a running agent. */
class WholeFilesTest {

    private static final int BLOCKS = PresenceMap.SEGMENT_BLOCKS;
    private static final RelationFile TABLE = new RelationFile(5, 16384, RelationFile.Fork.MAIN, 0);
    private static final RelationFile INDEX = new RelationFile(5, 16385, RelationFile.Fork.MAIN, 0);
    private static final int INDEX_BLOCKS = 1000;
    private static final int IN_TABLE = 0;
    private static final int IN_INDEX = 1;

    private PresenceMap map;
    private Use use = Use.ALONE;
    private final WholeFileBudget budget = new WholeFileBudget(2, () -> use);
    private boolean far;
    private long room = Long.MAX_VALUE;

    @BeforeEach
    void createMap(@TempDir Path directory) throws IOException {
        map = PresenceMap.create(
                directory.resolve("map"),
                new TreeMap<>(Map.of(TABLE, BLOCKS, INDEX, INDEX_BLOCKS)),
                Duration.ofSeconds(1));
    }

    private WholeFiles cache(Map<RelationFile, Integer> usedLastTime) {
        return new WholeFiles(map, budget, () -> far, () -> room, usedLastTime);
    }

    private WholeFiles cacheWithDueTable() {
        WholeFiles cache = cache(Map.of());
        miss(cache, IN_TABLE, WholeFiles.NEAR_SHORT_SESSION + 1);
        return cache;
    }

    private static void miss(WholeFiles cache, int file, int times) {
        for (int i = 0; i < times; i++) {
            cache.countMiss(file);
        }
    }

    /** Returns how many misses it takes until a request begins, and ends that request. */
    private static int missesUntilRequest(WholeFiles cache, int file) {
        for (int misses = 1; misses <= BLOCKS; misses++) {
            cache.countMiss(file);
            Optional<Request> request = cache.next();
            if (request.isPresent()) {
                end(cache, request.get(), true);
                return misses;
            }
        }
        return -1;
    }

    private static List<Request> beginAll(WholeFiles cache) {
        List<Request> begun = new ArrayList<>();
        for (Optional<Request> next = cache.next(); next.isPresent(); next = cache.next()) {
            begun.add(next.get());
        }
        return begun;
    }

    private static void end(WholeFiles cache, Request request, boolean succeeded) {
        cache.returnToBudget(request, request.blocks().count());
        cache.onEnd(request, succeeded);
    }

    private static List<FilePiece> fetchAll(WholeFiles cache) {
        List<FilePiece> fetched = new ArrayList<>();
        for (Optional<Request> next = cache.next(); next.isPresent(); next = cache.next()) {
            fetched.add(next.get().blocks());
            end(cache, next.get(), true);
        }
        return fetched;
    }

    @Test
    void aShortSessionStartsNothingEvenInASmallFile() {
        assertEquals(WholeFiles.NEAR_SHORT_SESSION + 1, missesUntilRequest(cache(Map.of()), IN_INDEX));
    }

    @Test
    void eachFileNeedsItsOwnMisses() {
        WholeFiles cache = cache(Map.of());
        miss(cache, IN_INDEX, WholeFiles.NEAR_SHORT_SESSION + 1);
        fetchAll(cache);

        assertEquals(BLOCKS / 256, missesUntilRequest(cache, IN_TABLE));
    }

    @Test
    void aFileIsDueAtOnceWhenTheSourceTurnsFarAfterMoreMissesThanThatNeeds() {
        WholeFiles cache = cache(Map.of());
        miss(cache, IN_TABLE, 100);
        far = true;

        assertEquals(1, missesUntilRequest(cache, IN_TABLE));
    }

    @Test
    void aDatabaseThatRepeatsItsLastWorkFetchesNoWholeFileUnlessThatCostsLess() {
        assertEquals(BLOCKS / 256 + 2 * 3000, missesUntilRequest(cache(Map.of(TABLE, 3000)), IN_TABLE));
        assertEquals(BLOCKS / 8, missesUntilRequest(cache(Map.of(TABLE, BLOCKS / 9)), IN_TABLE));
        assertEquals(WholeFiles.NEAR_SHORT_SESSION + 1, missesUntilRequest(cache(Map.of(TABLE, BLOCKS / 8)), IN_TABLE));
    }

    @Test
    void aFetchEndsSoonAfterTheLastMissAndGoesOnAtTheNext() {
        WholeFiles cache = cacheWithDueTable();

        assertEquals(WholeFiles.NEAR_LEAD, FilePiece.blocks(fetchAll(cache)));
        cache.countMiss(IN_TABLE);
        assertEquals(
                new FilePiece(IN_TABLE, WholeFiles.NEAR_LEAD, MOST_BLOCKS),
                fetchAll(cache).getFirst());
    }

    @Test
    void dueFilesTakeTurnsInAlignedRequestsThatSkipLocalBlocks() {
        map.markPresent(IN_TABLE, 0, 70, PresenceMap.READABLE);
        WholeFiles cache = cacheWithDueTable();
        miss(cache, IN_INDEX, 16);

        List<FilePiece> fetched = fetchAll(cache);

        assertEquals(
                List.of(
                        new FilePiece(IN_TABLE, 70, 58),
                        new FilePiece(IN_INDEX, 0, 64),
                        new FilePiece(IN_TABLE, 128, 64)),
                fetched.subList(0, 3));
        assertEquals(new FilePiece(IN_INDEX, 960, 40), fetched.getLast());
    }

    @Test
    void aFileBeginsOnlyIfItFitsBesideThoseThatHaveBegunAndStopsWhenTheRoomIsGone() {
        room = BLOCKS + INDEX_BLOCKS - 1;
        WholeFiles cache = cacheWithDueTable();
        miss(cache, IN_INDEX, 16);
        assertTrue(fetchAll(cache).stream().allMatch(piece -> piece.file() == IN_TABLE));

        cache.countMiss(IN_TABLE);
        room = MOST_BLOCKS - 1;
        assertEquals(List.of(), fetchAll(cache));
        assertEquals(-1, missesUntilRequest(cache, IN_TABLE));
    }

    @Test
    void afterAFailureNothingFollowsUntilTheNextMissWhichSkipsTheFailedBlocks() {
        WholeFiles cache = cacheWithDueTable();

        end(cache, cache.next().orElseThrow(), false);

        assertEquals(List.of(), fetchAll(cache));
        cache.countMiss(IN_TABLE);
        assertEquals(MOST_BLOCKS, fetchAll(cache).getFirst().first());
    }

    @Test
    void theRequestsInFlightFollowTheSourceAndWhatElseTheNodeDoes() {
        assertEquals(List.of(3, 1, 0), List.of(inFlight(Use.ALONE), inFlight(Use.SHARED), inFlight(Use.STARTING)));
        far = true;
        assertEquals(List.of(24, 8, 0), List.of(inFlight(Use.ALONE), inFlight(Use.SHARED), inFlight(Use.STARTING)));
    }

    private int inFlight(Use now) {
        use = now;
        WholeFiles cache = cacheWithDueTable();
        List<Request> begun = beginAll(cache);
        begun.forEach(request -> end(cache, request, true));
        return begun.size();
    }

    @Test
    void aCacheThatWasRefusedGetsTheNextTurn() {
        use = Use.SHARED;
        WholeFiles first = cacheWithDueTable();
        WholeFiles second = cacheWithDueTable();
        Request running = first.next().orElseThrow();
        assertFalse(second.next().isPresent());

        end(first, running, true);

        assertFalse(first.next().isPresent());
        assertTrue(second.next().isPresent());
    }
}
