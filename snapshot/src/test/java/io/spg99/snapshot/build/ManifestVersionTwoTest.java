package io.spg99.snapshot.build;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.luben.zstd.Zstd;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodec;
import io.spg99.snapshot.ManifestCodecTest;
import io.spg99.snapshot.MemoryStore;
import io.spg99.snapshot.RunTable;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotFile.Run;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.SnapshotBytes;
import io.spg99.storage.object.ObjectRange;
import io.spg99.testrules.Seed;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The bytes of version 2 of the manifest, and of its run tables. */
class ManifestVersionTwoTest {

    /** Written by version 2. */
    private static final String GOLDEN_MANIFEST =
            "5350474d0200000035010000bbbfb20a28b52ffd6035000d0600340a203031323334353637383961626364656600863b"
                    + "a101000000808080020a706731372d696d616765032800000400000000a00c0000000120666564636261393837363534"
                    + "33323130031d30412d30464664f0a204010f424509882700004607a01f0002011d30432d3030371c0002000462617365"
                    + "04022f350206052f3132353980c001000202010001030408043633383580800a01040814bfc1e1840b1104000101010b"
                    + "00e00cb071a3ee02c83d8ae3e00cdc36ce4486196e56b27790b904";

    private static final String GOLDEN_TABLES = "535047540100000028b52ffd200b5900000a015002020a030005015d";

    private static final TimelineId PARENT = new TimelineId("fedcba9876543210fedcba9876543210");
    private static final String TABLES = "00000000000C-0000000000000007";
    private static final String PATH = "base/5/16385";
    private static final List<Run> RUNS = List.of(
            new Run(0, 10, 0, 40), new Run(10, 2, 2, 5), new Run(12, 3, SnapshotFile.ZEROS, 0), new Run(15, 5, 0, 3));
    private static final SnapshotFile CATALOG = new SnapshotFile(
            "base/5/1259", 3 * 8192L, List.of(new Run(0, 2, SnapshotFile.IMAGE, 0), new Run(2, 1, 1, 4)));

    private final MemoryStore objects = new MemoryStore();
    private final SnapshotStore store = new SnapshotStore(objects, ManifestCodecTest.TIMELINE);

    private Manifest sample() throws Exception {
        List<Layer> layers = List.of(
                new Layer("00000000000A-00000000000000FF", 100, 70_000, Optional.of(PARENT), 0),
                new Layer("00000000000B-00000000000000FE", 9, 5_000),
                new Layer("00000000000B-00000000000000FF", 7, 4_000));
        Lsn end = Lsn.parse("0/40000A0");
        Manifest before = new Manifest(
                ManifestCodecTest.TIMELINE,
                7_000_000_000L,
                4 << 20,
                "pg17-image",
                3,
                end,
                end,
                0,
                layers,
                List.of(),
                List.of());
        SnapshotBuilder.Target target = new SnapshotBuilder.Target(
                3, Lsn.parse("0/4000028"), end, Clock.fixed(Instant.ofEpochMilli(12), ZoneOffset.UTC), 7);
        NewManifest manifest = new NewManifest(store, before, true, new SnapshotLimits(64, 1000, 1, 0), target.names());
        manifest.add(CATALOG.path(), CATALOG.size(), CATALOG.runs());
        manifest.add(PATH, 20 * 8192L, RUNS);
        return manifest.finish(target, List.of("base", "base/5"), List.of());
    }

    @Test
    void givenBytesOfTheSecondVersion_whenDecoded_thenTheyMeanWhatTheyMeant() throws Exception {
        objects.putIfAbsent(store.layerKey(TABLES), HexFormat.of().parseHex(GOLDEN_TABLES));

        Manifest manifest = ManifestCodec.decode("x", HexFormat.of().parseHex(GOLDEN_MANIFEST));

        assertEquals(2, manifest.version());
        assertEquals(Lsn.parse("0/4000028"), manifest.redo());
        assertEquals(
                List.of(
                        new Layer("00000000000A-00000000000000FF", 100, 70_000, Optional.of(PARENT), 15),
                        new Layer("00000000000B-00000000000000FE", 9, 5_000),
                        new Layer("00000000000B-00000000000000FF", 7, 4_000, Optional.empty(), 2)),
                manifest.layers());
        assertEquals(CATALOG, manifest.files().getFirst());
        SnapshotReader reader = new SnapshotReader(store, manifest, Path.of("no image"));
        assertEquals(RUNS, reader.runs(manifest.file(PATH).orElseThrow()));
        assertEquals(18 * 8192, manifest.storedBytes());
    }

    @Test
    void givenAManifest_whenAnyBitIsFlippedOrItIsCut_thenItIsReported() throws Exception {
        byte[] bytes = ManifestCodec.encode(sample());
        for (int bit = 0; bit < bytes.length * 8; bit++) {
            byte[] changed = bytes.clone();
            changed[bit / 8] ^= (byte) (1 << bit % 8);
            assertThrows(CorruptSnapshotException.class, () -> ManifestCodec.decode("x", changed));
            assertThrows(CorruptSnapshotException.class, () -> ManifestCodec.decodeHead("x", changed));
        }
        for (int length = 0; length < bytes.length; length++) {
            byte[] cut = Arrays.copyOf(bytes, length);
            assertThrows(CorruptSnapshotException.class, () -> ManifestCodec.decode("x", cut));
        }
    }

    /** Changes a few bytes, often to the beginning of a huge number. */
    private static byte[] mutated(byte[] body, Random random) {
        byte[] changed = Arrays.copyOf(body, body.length + (random.nextInt(10) == 0 ? random.nextInt(7) - 3 : 0));
        for (int i = random.nextInt(3); i >= 0; i--) {
            int at = random.nextInt(changed.length);
            if (random.nextInt(4) == 0) {
                Arrays.fill(changed, at, Math.min(changed.length, at + 1 + random.nextInt(9)), (byte) 0xFF);
            } else {
                changed[at] = (byte) random.nextInt(random.nextBoolean() ? 8 : 256);
            }
        }
        return changed;
    }

    @Test
    void givenAChangedManifestUnderAGoodChecksum_whenDecoded_thenItIsReportedOrValid() throws Exception {
        byte[] stored = ManifestCodec.encode(sample());
        byte[] body = Zstd.decompress(Arrays.copyOfRange(stored, 16, stored.length), 1000);
        Random random = Seed.random();
        int refused = 0;
        for (int i = 0; i < 5_000; i++) {
            byte[] changed = mutated(body, random);
            byte[] compressed = Zstd.compress(changed);
            byte[] bytes = SnapshotBytes.buffer(16 + compressed.length)
                    .put(stored, 0, 8)
                    .putInt(changed.length)
                    .putInt(SnapshotBytes.crc(compressed, 0, compressed.length))
                    .put(compressed)
                    .array();
            Manifest manifest;
            try {
                manifest = ManifestCodec.decode("x", bytes);
            } catch (CorruptSnapshotException e) {
                refused++;
                continue;
            }
            for (SnapshotFile file : manifest.files()) {
                file.table()
                        .ifPresent(table -> assertTrue(Arrays.stream(
                                        table.layers().toArray())
                                .allMatch(layer -> layer < manifest.layers().size())));
            }
        }
        assertTrue(refused > 2_500 && refused < 5_000, "refused=" + refused);
    }

    @Test
    void givenAChangedTableUnderAGoodChecksum_whenDecoded_thenItIsReportedOrMakesUpTheFile() {
        byte[] body = Zstd.decompress(RunTable.encode(RUNS, new int[] {0, 2}), 1000);
        Random random = Seed.random();
        int refused = 0;
        for (int i = 0; i < 5_000; i++) {
            byte[] stored = random.nextInt(10) == 0
                    ? mutated(Zstd.compress(body), random)
                    : Zstd.compress(mutated(body, random));
            try {
                List<Run> runs = source(stored, RUNS.size()).decode(stored).runs(new int[] {0, 2});
                assertEquals(20, new SnapshotFile(PATH, 20 * 8192L, runs).blocks());
                assertTrue(runs.stream().allMatch(run -> run.position() >= 0));
            } catch (CorruptSnapshotException e) {
                refused++;
            }
        }
        assertTrue(refused > 2_500 && refused < 5_000, "refused=" + refused);
    }

    @Test
    void givenATableThatIsLongerThanItsRunsCanBe_whenDecoded_thenItIsRefusedBeforeItIsDecompressed() {
        byte[] stored = Zstd.compress(new byte[1 << 20]);

        CorruptSnapshotException e = assertThrows(
                CorruptSnapshotException.class, () -> source(stored, 4).decode(stored));

        assertTrue(String.valueOf(e.getMessage()).contains("its length is wrong"), e.getMessage());
    }

    private static RunTable.Source source(byte[] stored, int runs) {
        return new RunTable.Source(
                new ObjectRange("x", 8, stored.length), SnapshotBytes.crc(stored, 0, stored.length), runs, 20, 2);
    }
}
