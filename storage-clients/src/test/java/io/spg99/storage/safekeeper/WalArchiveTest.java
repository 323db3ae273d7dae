package io.spg99.storage.safekeeper;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testsupport.TestCa;
import java.io.ByteArrayOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WalArchiveTest {

    private static final int SEGMENT = 1024;
    private static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");
    private static final String ROOT = "timelines/" + TIMELINE + "/";
    private static final byte[] WAL = wal(20 * SEGMENT);
    private static final WalSupplier SUPPLIER = WalSupplier.of(at(1, 0), WAL);
    private static final TimelineBase BASE = new TimelineBase(TIMELINE, 1, SEGMENT, at(1, 0), Arrays.copyOf(WAL, 9));
    private static final WalHistory HISTORY = BASE.history().append(2, BASE.end());

    private final WatchedBucket bucket = new WatchedBucket();
    private final WalArchive archive = new WalArchive(bucket, TIMELINE, SEGMENT);
    private final AtomicLong uploaded = new AtomicLong();
    private final AtomicLong growth = new AtomicLong();
    private final ArchiveWriter writer = writer(archive, BASE);

    private static Lsn at(int segment, int offset) {
        return new Lsn((long) segment * SEGMENT + offset);
    }

    private static byte[] wal(int length) {
        byte[] wal = new byte[length];
        for (int i = 0; i < length; i++) {
            wal[i] = (byte) (i % 7 + i / SEGMENT);
        }
        return wal;
    }

    private ArchiveWriter writer(WalArchive target, TimelineBase base) {
        return new ArchiveWriter(
                target,
                base,
                () -> true,
                new Semaphore(4),
                new ArchiveWriter.Listener() {
                    @Override
                    public void stored(long walBytes, long storedBytes) {
                        uploaded.addAndGet(walBytes);
                        growth.addAndGet(storedBytes);
                    }

                    @Override
                    public void deleted(long storedBytes) {
                        growth.addAndGet(-storedBytes);
                    }
                },
                LineageChunking.DEFAULT);
    }

    private void store(WalHistory history, Lsn end) throws IOException {
        writer.store(history, BASE.start(), end, SUPPLIER);
    }

    private List<String> names() {
        return bucket.objects.keySet().stream()
                .map(key -> key.substring(ROOT.length()))
                .toList();
    }

    private List<String> recordRequests() {
        List<String> requests = new CopyOnWriteArrayList<>();
        bucket.watcher = (request, key) -> requests.add(request);
        return requests;
    }

    private byte[] read(WalHistory history, Lsn from, Lsn to) throws IOException {
        ByteArrayOutputStream got = new ByteArrayOutputStream();
        archive.read(
                BASE, history, from, to, (at, bytes) -> Channels.newChannel(got).write(bytes));
        return got.toByteArray();
    }

    private void assertReads(WalHistory history, Lsn from, Lsn to) throws IOException {
        byte[] expected = Arrays.copyOfRange(WAL, (int) from.minus(BASE.start()), (int) to.minus(BASE.start()));
        assertArrayEquals(expected, read(history, from, to));
    }

    @Test
    void givenAnEmptyArchive_whenAsked_thenItHasTheFirstWalOfTheBase() throws IOException {
        store(HISTORY, BASE.end());

        assertEquals(List.of(), names());
        assertEquals(BASE.start(), archive.begin(BASE));
        assertEquals(new WalArchive.End(BASE.history(), BASE.end()), archive.end(BASE));
        assertReads(BASE.history(), at(1, 2), BASE.end());
    }

    @Test
    void givenGoldenObjects_whenRead_thenTheyHaveTheirWalAndTheirNamesAreStillUsed() throws IOException {
        Map<String, String> golden = Map.of(
                "wal-begin/0000000000000800", "",
                "wal/000000050000000000000002.zst", "28b52ffd044875000038030405060701020100f6551523254ab4e2",
                "wal/00000005.history",
                        "3109302f343039096e65772067656e65726174696f6e0a"
                                + "3209302f383634096e65772067656e65726174696f6e0a",
                "tail/0000000000000C00-0000000000000C14-00000005",
                        "28b52ffd04486d0000380607080203040501003a8a11f10a40a2");
        golden.forEach(
                (name, hex) -> bucket.objects.put(ROOT + name, HexFormat.of().parseHex(hex)));
        WalHistory history = HISTORY.append(5, at(2, 100));

        assertEquals(at(2, 0), archive.begin(BASE));
        assertEquals(new WalArchive.End(history, at(3, 20)), archive.end(BASE));
        assertReads(history, at(2, 0), at(3, 20));

        bucket.objects.clear();
        archive.store(BASE, history, at(3, 20), true, SUPPLIER);
        archive.deleteBefore(at(2, 7));
        assertEquals(golden.keySet().stream().sorted().toList(), names());
    }

    @Test
    void givenNodesThatReadOnlyRawSegments_whenArchived_thenSegmentsArePostgresFiles() throws IOException {
        archive.store(BASE, HISTORY, at(3, 0), false, SUPPLIER);

        assertArrayEquals(Arrays.copyOfRange(WAL, SEGMENT, 2 * SEGMENT), bucket.objects.get(archive.key(HISTORY, 2)));
        store(HISTORY, at(4, 5));
        assertEquals(SEGMENT + 5, uploaded.get(), "no segment is stored in both forms");
        assertReads(HISTORY, at(1, 100), at(4, 5));
    }

    @Test
    void givenAKnownEnd_whenALittleIsAddedOrALateEndArrives_thenItCostsOnePutOrNothing() throws IOException {
        store(HISTORY, at(2, 10));
        List<String> requests = recordRequests();
        uploaded.set(0);

        store(HISTORY, at(2, 30));
        store(HISTORY, at(2, 30));
        store(BASE.history(), BASE.end());
        store(HISTORY, at(1, 500));

        assertEquals(List.of("put"), requests);
        assertEquals(20, uploaded.get());
    }

    @Test
    void givenSmallWritesAllDay_whenArchived_thenTailsStayFewAndLittleIsUploadedAgain() throws IOException {
        int segmentSize = 16 << 20;
        int calls = Rounds.of(2_000, 21_600);
        int bytes = 20;
        TimelineBase base = new TimelineBase(TIMELINE, 1, segmentSize, new Lsn(segmentSize), new byte[1]);
        ArchiveWriter day = writer(new WalArchive(bucket, TIMELINE, segmentSize, 1), base);
        WalSupplier wal = WalSupplier.of(base.start(), new byte[calls * bytes]);
        day.store(base.history(), base.start(), base.start().plus(bytes), wal);
        bucket.watcher = (request, key) -> assertTrue(request.equals("put") || request.equals("delete"), request);

        for (int call = 2; call <= calls; call++) {
            day.store(base.history(), base.start(), base.start().plus((long) call * bytes), wal);
            assertTrue(bucket.objects.size() <= ArchiveWriter.MOST_TAILS);
        }

        assertTrue(uploaded.get() < 15L * calls * bytes, "uploaded: " + uploaded);
    }

    @Test
    void givenNewGenerations_whenArchived_thenOnlyTheLastHistoryStaysAndTheSizesAddUp() throws IOException {
        store(HISTORY, at(2, 9));
        WalHistory history = HISTORY.append(3, at(2, 9)).append(4, at(2, 20)).append(16, at(2, 20));
        store(history, at(2, 20));
        store(history, at(3, 1));

        assertEquals(
                List.of(
                        "tail/0000000000000C00-0000000000000C01-00000010",
                        "wal/000000020000000000000001.zst",
                        "wal/00000010.history",
                        "wal/000000100000000000000002.zst"),
                names());
        assertEquals(bucket.size(ROOT), growth.get());
        assertReads(HISTORY, at(2, 0), at(2, 9));
    }

    @Test
    void givenAFailedParallelUpload_whenArchivedAgain_thenOnlyTheGapIsFilled() throws IOException {
        archive.store(BASE, HISTORY, at(6, 0), false, SUPPLIER);
        bucket.delete(archive.key(HISTORY, 1));
        bucket.delete(archive.key(HISTORY, 4));
        assertEquals(BASE.end(), archive.end(BASE).end());
        FileNotFoundException gap = assertThrows(FileNotFoundException.class, () -> read(HISTORY, at(2, 0), at(6, 0)));
        assertTrue(gap.toString().contains("missing_from=" + at(4, 0)), gap.getMessage());

        store(HISTORY, at(5, 3));

        assertEquals(2 * SEGMENT, uploaded.get());
        assertEquals(new WalArchive.End(HISTORY, at(6, 0)), archive.end(BASE));
    }

    @Test
    void givenAllWalDeleted_whenASlowWriterStoresAnOldSegment_thenTheEndAndTheLineageStay() throws IOException {
        store(HISTORY, at(5, 0));
        archive.deleteBefore(at(9, 0));
        bucket.putIfAbsent(archive.key(HISTORY, 1), Arrays.copyOf(WAL, SEGMENT));

        assertEquals(at(5, 0), archive.begin(BASE));
        assertEquals(new WalArchive.End(HISTORY, at(5, 0)), archive.end(BASE));
        archive.deleteBefore(Lsn.ZERO);
        assertEquals(List.of("wal-begin/0000000000001400", "wal/00000002.history"), names());
    }

    @Test
    void givenNewWalThatIsDeletedDuringAListing_whenTheEndIsRead_thenItHasTheNewLineage() throws IOException {
        WalHistory history = HISTORY.append(3, at(1, 50));
        store(HISTORY, at(1, 50));
        bucket.watcher = (request, key) -> {
            if (key.endsWith("/wal-begin/")) {
                bucket.watcher = (laterRequest, laterKey) -> {};
                store(history, at(2, 0));
                archive.deleteBefore(at(2, 0));
            }
        };

        assertEquals(new WalArchive.End(history, at(2, 0)), archive.end(BASE));
    }

    @Test
    void givenTheHistoryFileOfAGenerationThatNeverWrote_whenTheOneBeforeGoesOn_thenItsWalCounts() throws IOException {
        archive.objects().putHistory(HISTORY.append(3, at(1, 50)));

        store(HISTORY, at(1, 80));

        assertEquals(new WalArchive.End(HISTORY, at(1, 80)), archive.end(BASE));
    }

    @Test
    void givenAGenerationThatBeganBeforeTheEnd_whenArchived_thenTheAbandonedWalIsNotRead() throws IOException {
        byte[] abandoned = WAL.clone();
        Arrays.fill(abandoned, SEGMENT + 50, abandoned.length, (byte) -1);
        writer.store(HISTORY, BASE.start(), at(4, 70), WalSupplier.of(BASE.start(), abandoned));
        WalHistory history = HISTORY.append(3, at(2, 50));

        store(history, at(2, 60));
        assertEquals(new WalArchive.End(history, at(2, 60)), archive.end(BASE));
        store(history, at(4, 10));
        store(history, at(4, 90));

        assertEquals(new WalArchive.End(history, at(4, 90)), archive.end(BASE));
        assertReads(history, at(1, 0), at(4, 90));
    }

    @Test
    void givenASupplierThatEndsEarly_whenArchived_thenNothingIsStored() {
        WalSupplier tooShort = (from, to, sink) -> SUPPLIER.read(from, to.plus(-1), sink);

        assertThrows(IOException.class, () -> writer.store(BASE.history(), BASE.start(), at(3, 5), tooShort));

        assertEquals(List.of(), names());
    }

    @Test
    void givenADamagedOrTruncatedObject_whenRead_thenTheErrorNamesItOrTheWalIsRight() throws IOException {
        store(HISTORY, at(2, 300));
        for (ArchivedWal object : archive.objects().list().wal().toList()) {
            byte[] sound = bucket.open(object.key()).readAllBytes();
            for (int bit = 0; bit < sound.length * 8; bit++) {
                byte[] damaged = sound.clone();
                damaged[bit / 8] ^= (byte) (1 << bit % 8);
                bucket.objects.put(object.key(), damaged);
                try {
                    assertReads(HISTORY, at(1, 100), at(2, 100));
                } catch (IOException e) {
                    assertTrue(e.toString().contains(object.key()), e.toString());
                }
            }
            for (int length = 0; length < sound.length; length++) {
                bucket.objects.put(object.key(), Arrays.copyOf(sound, length));
                IOException e = assertThrows(IOException.class, () -> read(HISTORY, at(1, 100), at(2, 100)));
                assertTrue(e.toString().contains(object.key()), e.toString());
            }
            bucket.objects.put(object.key(), sound);
        }
    }

    @Test
    void givenADamagedObject_whenRead_thenTheSinkHasTheWalBeforeIt() throws IOException {
        store(HISTORY, at(2, 300));
        ArchivedWal last = archive.objects().list().tails().getLast();
        bucket.objects.put(last.key(), new byte[] {1});
        AtomicLong passed = new AtomicLong();
        assertThrows(
                DamagedWalException.class,
                () -> archive.read(
                        BASE,
                        HISTORY,
                        at(1, 100),
                        at(2, 100),
                        (position, bytes) -> passed.addAndGet(bytes.remaining())));
        assertEquals(last.from().minus(at(1, 100)), passed.get());
    }

    @Test
    void givenRandomTextInAHistoryFile_whenTheEndIsRead_thenItIsALineageOrAnErrorThatNamesTheFile() throws IOException {
        WalHistory history = HISTORY.append(7, at(1, 50));
        store(history, at(1, 80));
        String key = ROOT + "wal/00000007.history";
        byte[] sound = bucket.open(key).readAllBytes();
        byte[] characters = "0179AF/-\t\n x".getBytes(StandardCharsets.US_ASCII);
        Random random = Seed.random();
        for (int i = 0; i < 500; i++) {
            byte[] damaged = Arrays.copyOf(sound, sound.length - random.nextInt(2) * random.nextInt(sound.length));
            damaged[random.nextInt(damaged.length)] = characters[random.nextInt(characters.length)];
            bucket.objects.put(key, damaged);
            try {
                assertEquals(BASE.start(), archive.end(BASE).history().begin());
            } catch (IOException e) {
                assertTrue(e.toString().contains(key), e.toString());
            }
        }
    }

    @Test
    void givenNoSafekeeper_whenWalIsFetched_thenTheArchiveDeliversItUpToItsEnd(@TempDir Path directory)
            throws IOException {
        WalHistory history = HISTORY.append(3, at(5, 9));
        store(history, at(19, 40));
        WalFetch fetch = new WalFetch(TIMELINE, new TestCa(directory).issue("reader"), "test");
        ByteArrayOutputStream got = new ByteArrayOutputStream();
        WalSink sink = (at, bytes) -> Channels.newChannel(got).write(bytes);

        archive.fetch(fetch, List.of(), history, BASE.start(), at(19, 7), sink);
        assertThrows(
                ReplicationException.class, () -> archive.fetch(fetch, List.of(), history, at(19, 7), at(20, 0), sink));

        assertArrayEquals(Arrays.copyOf(WAL, 18 * SEGMENT + 40), got.toByteArray());
    }
}
