package io.spg99.storage.safekeeper;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LineageChunksTest {

    private static final int SEGMENT = 1024;
    private static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");
    private static final String ROOT = "timelines/" + TIMELINE + "/";
    private static final TimelineBase BASE = new TimelineBase(TIMELINE, 1, SEGMENT, new Lsn(SEGMENT), new byte[2]);
    private static final WalSupplier WAL = WalSupplier.of(BASE.start(), new byte[200 * SEGMENT]);

    private final WatchedBucket bucket = new WatchedBucket();
    private final WalArchive archive = new WalArchive(bucket, TIMELINE, SEGMENT, 1);

    /** Each generation writes two bytes. */
    private static Lsn beginOf(int generation) {
        return BASE.start().plus(2L * (generation - 1));
    }

    private static WalHistory lineage(int first, int last) {
        return new WalHistory(IntStream.rangeClosed(first, last)
                .mapToObj(generation -> new WalHistory.Term(generation, beginOf(generation)))
                .toList());
    }

    private ArchiveWriter writer(int chunk) {
        return new ArchiveWriter(
                archive, BASE, () -> true, new Semaphore(1), ArchiveWriter.Listener.NONE, new LineageChunking(chunk));
    }

    private static void store(ArchiveWriter writer, int first, int last) throws IOException {
        writer.store(lineage(first, last), BASE.start(), beginOf(last + 1), WAL);
    }

    private void storeAsFormat11(int last) throws IOException {
        store(writer(Integer.MAX_VALUE), 1, last);
    }

    private void assertHasTerms(int first, int last) throws IOException {
        WalHistory found = archive.lineage(archive.end(BASE).history(), beginOf(first), beginOf(last + 1));
        assertEquals(lineage(first, last), found.fromGeneration(first).upToGeneration(last));
    }

    private List<String> requestsOf(Parallel.Task<?> work) throws IOException {
        List<String> requests = new ArrayList<>();
        bucket.watcher = (request, key) -> requests.add(key);
        work.call();
        bucket.watcher = (request, key) -> {};
        return requests;
    }

    @Test
    void givenFiftyThousandWakesOfAnOlderRelease_whenCut_thenAWakeStoresOnlyItsOwnChunk_andOldTermsStay()
            throws IOException {
        storeAsFormat11(50_000);
        ArchiveWriter writer = writer(500);
        store(writer, 50_000, 50_001);

        List<String> ofWake = requestsOf(() -> {
            store(writer, 50_000, 50_002);
            return archive.end(BASE);
        });
        List<String> ofBranch = requestsOf(() -> archive.lineage(lineage(50_000, 50_002), beginOf(7), beginOf(9)));

        assertEquals(
                List.of(),
                ofWake.stream().filter(key -> key.contains("/lineage/")).toList());
        assertTrue(bucket.size(ROOT + "wal/" + WalFiles.historyName(50_002)) < 100);
        assertEquals(2, ofBranch.size(), "a listing and one chunk");
        assertHasTerms(2, 50_002);
    }

    @Test
    void givenAnOlderReleasesArchive_whenOnlyTheSafekeepersHaveCut_thenItsHistoryFileGivesTheTerms()
            throws IOException {
        storeAsFormat11(20);

        WalHistory found = archive.lineage(lineage(15, 22), beginOf(3), beginOf(23));

        assertEquals(lineage(3, 22), found.fromGeneration(3));
        assertThrows(
                MissingWalException.class,
                () -> archive.lineage(lineage(22, 23), beginOf(3), beginOf(24)),
                "the file does not say what lies between its last term and the cut");
    }

    @Test
    void whenAnotherWriterReplacesTheListedHistoryFile_thenTheWalIsStored_andNoTermIsLost() throws IOException {
        storeAsFormat11(7);
        bucket.watcher = (request, key) -> {
            if (key.endsWith(WalFiles.historyName(7))) {
                bucket.watcher = (later, other) -> {};
                store(writer(Integer.MAX_VALUE), 1, 8);
            }
        };

        store(writer(5), 5, 9);

        assertHasTerms(2, 9);
    }

    @Test
    void whenWalExpires_thenItsTermsAreNeitherStoredNorKept() throws IOException {
        storeAsFormat11(20_000);
        archive.deleteBefore(beginOf(12_000));
        store(writer(500), 19_000, 20_001);
        assertEquals(2, archive.chunks().list().size());
        assertHasTerms(12_000, 20_001);

        store(writer(500), 20_000, 20_499);
        archive.deleteBefore(beginOf(20_499));

        assertEquals(List.of(), bucket.list(ROOT + "lineage/"));
    }

    @Test
    void givenCrashesAndDifferentCutsAndChunkLengths_thenNoTermIsLost() throws IOException {
        Random random = new Random(Seed.get());
        int archived = 1;
        for (int last = 3; last < 300; last += 1 + random.nextInt(4)) {
            AtomicInteger left = new AtomicInteger(random.nextInt(30));
            bucket.watcher = (request, key) -> {
                if (left.getAndDecrement() == 0) {
                    throw new IOException("crash");
                }
            };
            try {
                store(writer(1 + random.nextInt(20)), Math.max(1, archived - random.nextInt(10)), last);
                archived = last;
            } catch (IOException e) {
                assertTrue(left.get() < 0, e::toString);
            }
            bucket.watcher = (request, key) -> {};
            if (archived > 1) {
                assertHasTerms(2 + random.nextInt(archived - 1), archived);
            }
        }
    }

    @Test
    void givenALostHistoryFile_whenTheNextOneIsCut_thenTheChunksHaveTheRest() throws IOException {
        store(writer(5), 1, 7);
        bucket.objects.keySet().removeIf(key -> key.endsWith(".history"));

        store(writer(5), 5, 8);

        assertHasTerms(2, 8);
    }

    @Test
    void givenAnyWrongBitOrLostEnd_thenTheCopyIsRead_andWithoutItNoWrongTermIs() throws IOException {
        store(writer(5), 1, 7);
        store(writer(5), 5, 8);
        LineageChunks.Chunk chunk = archive.chunks().list().getFirst();
        byte[] sound = Objects.requireNonNull(bucket.objects.get(chunk.key()));
        for (int bit = 0; bit < 8 * sound.length; bit++) {
            byte[] flipped = sound.clone();
            flipped[bit / 8] ^= (byte) (1 << (bit % 8));
            for (byte[] damaged : List.of(flipped, Arrays.copyOf(sound, bit / 8))) {
                bucket.objects.put(chunk.key(), damaged);
                assertHasTerms(2, 8);
            }
        }

        bucket.delete(chunk.copyKey());
        assertThrows(MissingWalException.class, () -> assertHasTerms(2, 8));
        assertHasTerms(5, 8);
    }

    @Test
    void givenGoldenObjects_thenTheyHaveTheirTerms_andTheirNamesAreStillUsed() throws IOException {
        store(writer(2), 1, 3);
        store(writer(2), 2, 4);
        store(writer(2), 4, 5);
        Map<String, String> golden = Map.of(
                "lineage/0000000000000000-0000000000000402-00000002.zst",
                "28b52ffd0448b900003109302f343032096e65772067656e65726174696f6e0a1a52b23d",
                "lineage/0000000000000402-0000000000000406-00000004.zst",
                "28b52ffd0448c5010004032320626567696e7320617420302f3430320a3209302f343034096e6577"
                        + "2067656e65726174696f6e0a3309302f3430360100a0c88402308a647e",
                "wal/00000005.history",
                "2320626567696e7320617420302f3430360a3409302f343038096e65772067656e65726174696f6e" + "0a");
        bucket.objects.keySet().removeIf(key -> key.endsWith(".copy"));

        golden.forEach((name, hex) ->
                assertNotNull(bucket.objects.put(ROOT + name, HexFormat.of().parseHex(hex)), name));

        assertHasTerms(2, 5);
    }

    @Test
    void theFirstWriterOfAChunkBeginsASegment_whateverNumbersAreSkipped_butNotAfterARestore() {
        LineageChunking chunking = LineageChunking.DEFAULT;

        assertFalse(chunking.isSegmentDue(lineage(1, 498), 499));
        assertTrue(chunking.isSegmentDue(lineage(1, 499), 501));
        assertTrue(chunking.isSegmentDue(lineage(1, 501), 502), "the last writer has failed to");
        assertFalse(chunking.isSegmentDue(lineage(501, 502), 503));
        assertFalse(chunking.isSegmentDue(BASE.history(), 500_000));
    }
}
