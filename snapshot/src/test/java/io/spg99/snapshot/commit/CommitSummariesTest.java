package io.spg99.snapshot.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.luben.zstd.Zstd;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.SnapshotBytes;
import io.spg99.storage.history.NotableCommit;
import io.spg99.storage.history.NotableCommit.Change;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommitSummariesTest {

    private static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");
    private static final Instant NOON = Instant.parse("2026-12-26T12:00:00.123456Z");

    private static final CommitSummary SUMMARY = new CommitSummary(
            Optional.of(NOON),
            Instant.ofEpochMilli(1_700_000_000_123L),
            List.of(new CommitSummary.Pending(-2, true, "1\0ü\0")));

    private static final CommitCodec.Notable NOTABLE = new CommitCodec.Notable(
            NOON.plusSeconds(1),
            List.of(new NotableCommit(
                    NOON,
                    Lsn.parse("1/28"),
                    "app",
                    List.of(
                            new Change("drop", "table", "public.\"Größe\"", Optional.empty()),
                            new Change("delete", "table", "public.sale", Optional.of(5_000_000_000L))),
                    3)));

    private static final byte[] GOLDEN_SUMMARY = HexFormat.of()
            .parseHex("5350474301000000b6a3ebca28b52ffd20200101000180b1fdb20d8094ef3a80c49fd50cc0a9d33a01fe"
                    + "ffffff0f01053100c3bc00");
    private static final byte[] GOLDEN_NOTABLE = HexFormat.of()
            .parseHex("5350474e010000008da633db28b52ffd205c9d0200740482b1fdb20d8094ef3a01802800000001000000"
                    + "0361707003020464726f70057461626c65107075626c69632e224772c3b6c39f6522000664656c657465"
                    + "0b73616c6581e497d0120300200b116ac012c50b");

    private ObjectStore objects;
    private CommitSummaries summaries;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        objects = new LocalObjectStore(directory);
        summaries = new CommitSummaries(objects, TIMELINE);
    }

    private static String name(long end) {
        return "%016X-00000002".formatted(end);
    }

    private static Instant second(long second) {
        return Instant.ofEpochSecond(second);
    }

    private static CommitSummary upTo(long second) {
        return new CommitSummary(Optional.of(second(second)), Instant.EPOCH, List.of());
    }

    /** Stores a summary that ends at a position. A commit's position is also its time. */
    private void put(int end, int... commits) throws IOException {
        summaries.put(
                name(end),
                upTo(end),
                IntStream.of(commits)
                        .mapToObj(at -> new NotableCommit(second(at), new Lsn(at), "app", List.of(), 0))
                        .toList());
    }

    private List<Integer> listed(int since, int before, int limit) throws IOException {
        return summaries.notable(second(since), new Lsn(before), limit).stream()
                .map(commit -> (int) commit.before().value())
                .toList();
    }

    @Test
    void givenGoldenBytes_whenRead_thenTheyMeanWhatTheyMeant() throws Exception {
        assertEquals(SUMMARY, CommitCodec.decodeSummary("key", GOLDEN_SUMMARY));
        assertEquals(NOTABLE, CommitCodec.decodeNotable("key", GOLDEN_NOTABLE));
        assertEquals(SUMMARY, CommitCodec.decodeSummary("key", CommitCodec.encode(SUMMARY)));
        assertEquals(NOTABLE, CommitCodec.decodeNotable("key", CommitCodec.encode(NOTABLE)));
    }

    @Test
    void givenAWrongBitOrAShortObject_whenRead_thenItIsDamaged() {
        byte[] stored = CommitCodec.encode(NOTABLE);
        for (int bit = 0; bit < stored.length * 8; bit++) {
            byte[] wrong = stored.clone();
            wrong[bit / 8] ^= (byte) (1 << bit % 8);
            byte[] cut = Arrays.copyOf(stored, bit / 8);
            assertThrows(CorruptSnapshotException.class, () -> CommitCodec.decodeNotable("key", wrong));
            assertThrows(CorruptSnapshotException.class, () -> CommitCodec.decodeNotable("key", cut));
        }
    }

    @Test
    void givenAMutatedBodyWithARightChecksum_whenRead_thenItIsParsedOrDamaged() {
        Random random = Seed.random();
        int damaged = 0;
        for (int round = 0; round < Rounds.of(2000, 200_000); round++) {
            boolean summary = random.nextBoolean();
            byte[] stored = summary ? CommitCodec.encode(SUMMARY) : CommitCodec.encode(NOTABLE);
            byte[] body = Zstd.decompress(Arrays.copyOfRange(stored, 12, stored.length), 1000);
            int from = random.nextInt(body.length);
            Arrays.fill(body, from, Math.min(body.length, from + 1 + random.nextInt(9)), (byte) random.nextInt());
            byte[] frame = Zstd.compress(body);
            byte[] mutated = SnapshotBytes.buffer(12 + frame.length)
                    .put(stored, 0, 8)
                    .putInt(SnapshotBytes.crc(frame, 0, frame.length))
                    .put(frame)
                    .array();
            try {
                if (summary) {
                    CommitCodec.decodeSummary("key", mutated);
                } else {
                    CommitCodec.decodeNotable("key", mutated);
                }
            } catch (CorruptSnapshotException e) {
                damaged++;
            }
        }
        assertTrue(damaged > 0);
    }

    @Test
    void givenThousandsOfManifests_whenATimeIsSought_thenFewSummariesAreRead() throws Exception {
        AtomicInteger reads = new AtomicInteger();
        ObjectStore generated = new ForwardingObjectStore(objects) {
            @Override
            public InputStream open(String key) {
                reads.incrementAndGet();
                long end = SnapshotStore.endOf(key.substring(key.lastIndexOf('/') + 1))
                        .value();
                // Three manifests in a row have the same latest commit.
                return new ByteArrayInputStream(CommitCodec.encode(upTo(10 + end / 3)));
            }
        };
        List<String> names =
                IntStream.range(0, 3999).mapToObj(CommitSummariesTest::name).toList();
        CommitSummaries many = new CommitSummaries(generated, TIMELINE);
        Random random = Seed.random();

        assertEquals(Optional.empty(), many.newestUpTo(second(9), names));
        assertEquals(Optional.of(names.getLast()), many.newestUpTo(second(5000), names));
        for (int round = 0; round < 30; round++) {
            int group = random.nextInt(1333);
            reads.set(0);
            assertEquals(Optional.of(name(3 * group + 2)), many.newestUpTo(second(10 + group), names));
            assertTrue(reads.get() <= 64, "reads=" + reads);
        }
    }

    @Test
    void givenManifestsWithoutSummariesOrDeletedOnes_whenATimeIsSought_thenNoneWithALaterCommitIsChosen()
            throws Exception {
        put(10);
        put(30);
        objects.putIfAbsent("timelines/" + TIMELINE + "/commits/summaries/" + name(50), new byte[20]);
        for (int end : List.of(20, 50)) {
            new SnapshotStore(objects, TIMELINE)
                    .publish(new Manifest(
                            TIMELINE,
                            1,
                            1 << 20,
                            "image",
                            2,
                            Lsn.ZERO,
                            new Lsn(end),
                            (end + 15) * 1000L,
                            List.of(),
                            List.of(),
                            List.of()));
        }
        List<String> names = IntStream.of(5, 10, 20, 30, 40, 50)
                .mapToObj(CommitSummariesTest::name)
                .toList();

        assertEquals(Optional.empty(), summaries.newestUpTo(second(9), names));
        assertEquals(Optional.of(name(10)), summaries.newestUpTo(second(29), names));
        assertEquals(Optional.of(name(30)), summaries.newestUpTo(second(64), names));
        assertEquals(Optional.of(name(50)), summaries.newestUpTo(second(65), names));
        assertEquals(Optional.of(CommitSummary.unseen(second(65))), summaries.of(name(50)));
        assertEquals(Optional.of(second(30)), summaries.upperBound(name(30)));
    }

    @Test
    void givenOverlappingSnapshots_whenPagedThrough_thenEachCommitIsListedOnce() throws Exception {
        for (int end = 10; end <= 200; end += 10) {
            put(end, end - 7, end - 2);
            if (end % 30 == 0) {
                put(end + 5, end - 17, end - 12, end - 7, end - 2, end + 3);
            }
        }
        List<Integer> all =
                IntStream.iterate(198, at -> at > 0, at -> at - 5).boxed().toList();

        assertEquals(all, listed(0, 1000, 1000));
        for (int i = 0; i < all.size(); i++) {
            assertEquals(all.subList(i, Math.min(all.size(), i + 17)), listed(0, all.get(i) + 5, 17));
        }
        assertEquals(all.subList(0, 20), listed(103, 1000, 1000));
    }

    @Test
    void givenTheOldestManifestThatIsKept_whenWhatIsBeforeItIsDeleted_thenItKeepsItsTime() throws Exception {
        put(10, 5);
        put(20, 15);
        put(30, 25);

        summaries.deleteBefore(new Lsn(20));

        assertEquals(Optional.empty(), summaries.read(name(10)));
        assertEquals(Optional.of(second(20)), summaries.upperBound(name(20)));
        assertEquals(List.of(25), listed(0, 1000, 10));
    }

    @Test
    void givenGoldenBytesWithASetback_whenRead_thenTheyMeanWhatTheyMeant() throws Exception {
        CommitSummary summary = new CommitSummary(
                Optional.of(second(200)),
                Instant.EPOCH,
                List.of(),
                List.of(new CommitSummary.Setback(new Lsn(4096), second(9000), second(100))));
        String golden = "53504743010000001c77e1e128b52ffd2017b9000001900300000000010010000000000000d08c0100c80100";

        assertEquals(summary, CommitCodec.decodeSummary("key", CommitCodec.encode(summary)));
        assertEquals(summary, CommitCodec.decodeSummary("key", HexFormat.of().parseHex(golden)));
    }
}
