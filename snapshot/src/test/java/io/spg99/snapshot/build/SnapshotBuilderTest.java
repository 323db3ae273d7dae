package io.spg99.snapshot.build;

import static io.spg99.snapshot.build.SnapshotFixtures.snapshotBlocks;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.CountingStore;
import io.spg99.snapshot.FileRuns;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodec;
import io.spg99.snapshot.ManifestCodecTest;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.ScatteredRead;
import io.spg99.snapshot.SnapshotBlocks;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.SoftBasebackup;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.ReadThroughSettings;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Slow;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots of directories that look like PostgreSQL's, without PostgreSQL. */
@Slow.Storage
class SnapshotBuilderTest {

    private static final TimelineBase BASE =
            new TimelineBase(ManifestCodecTest.TIMELINE, 99, 4 << 20, Lsn.parse("0/1000000"), new byte[160]);
    private static final OsUser NOBODY_ELSE = new OsUser("self", 0, 0, false);

    @TempDir
    Path root;

    private LocalObjectStore objects;
    private SnapshotStore store;
    private Path image;
    private Path data;
    private final Random random = new Random(7);
    private int made;

    @BeforeEach
    void makeImage() throws IOException {
        objects = new LocalObjectStore(root.resolve("objects"));
        store = new SnapshotStore(objects, BASE.timeline());
        image = root.resolve("image");
        data = root.resolve("data");
        write(image, "PG_VERSION", "17\n".getBytes(StandardCharsets.US_ASCII));
        write(image, "base/5/1259", blocks(20));
        write(image, "base/5/2619", blocks(3));
        write(image, "global/pg_control", blocks(1));
        Files.createDirectories(image.resolve("pg_wal"));
        write(image, "postgresql.conf", new byte[0]);
        copy(image, data);
    }

    private byte[] blocks(int count) {
        byte[] bytes = new byte[count * Blocks.SIZE];
        random.nextBytes(bytes);
        return bytes;
    }

    private static void write(Path directory, String path, byte[] content) throws IOException {
        Path file = directory.resolve(path);
        Files.createDirectories(file.getParent());
        Files.write(file, content);
    }

    private void overwrite(String path, int block, byte[] content) throws IOException {
        byte[] bytes = Files.readAllBytes(data.resolve(path));
        System.arraycopy(content, 0, bytes, block * Blocks.SIZE, content.length);
        Files.write(data.resolve(path), bytes);
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> paths = Files.walk(from)) {
            for (Path path : paths.toList()) {
                Files.copy(path, to.resolve(from.relativize(path)), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    private Manifest first() throws IOException {
        return PostgresDirectory.imageManifest(image, "image", BASE);
    }

    private interface Change {
        void apply() throws IOException;
    }

    /** Hydrates, changes, and takes the next snapshot. */
    private Manifest next(Manifest before, Change change) throws IOException {
        hydrate(before);
        PostgresDirectory directory = new PostgresDirectory(data);
        PostgresDirectory.Content untouched = directory.content();
        change.apply();
        made++;
        Manifest manifest = SnapshotBuilder.build(
                store,
                new SnapshotReader(store, before, image),
                directory,
                untouched,
                Optional.empty(),
                new SnapshotBuilder.Target(
                        2, BASE.end().plus(made * 1000L), BASE.end().plus(made * 1000L + 100), at(1000 + made), made),
                root.resolve("scratch"),
                BlockObserver.NONE,
                BaseCache.NONE);
        assertTrue(store.publish(manifest));
        assertFalse(Files.exists(root.resolve("scratch")));
        return manifest;
    }

    private static byte[] lastBlock(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        return Arrays.copyOfRange(bytes, bytes.length - Blocks.SIZE, bytes.length);
    }

    private static Clock at(long millis) {
        return Clock.fixed(Instant.ofEpochMilli(millis), ZoneOffset.UTC);
    }

    private void hydrate(Manifest manifest) throws IOException {
        FileTree.delete(data);
        copy(image, data);
        new PostgresDirectory(data)
                .hydrate(
                        new SnapshotReader(store, manifest, image),
                        new PostgresDirectory(image).content(),
                        NOBODY_ELSE);
    }

    /** All files that belong into a snapshot. */
    private Map<String, byte[]> content() throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        for (String path : new PostgresDirectory(data).content().files().keySet()) {
            files.put(path, Files.readAllBytes(data.resolve(path)));
        }
        return files;
    }

    private void assertRestores(Manifest manifest) throws IOException {
        Map<String, byte[]> expected = content();
        hydrate(store.read(SnapshotStore.name(manifest)));
        Map<String, byte[]> actual = content();
        assertEquals(expected.keySet(), actual.keySet());
        expected.forEach((path, bytes) -> assertArrayEquals(bytes, actual.get(path), path));
    }

    @Test
    void givenChangesOfEveryKind_whenSnapshotsAreTaken_thenEachGivesTheFilesBackByteForByte() throws Exception {
        Manifest one = next(first(), () -> {
            overwrite("base/5/1259", 4, blocks(2));
            write(data, "base/16384/16385", blocks(40));
            write(data, "base/16384/16385_fsm", blocks(3));
            write(data, "base/16384/t3_16390", blocks(1));
            write(data, "pg_xact/0000", blocks(1));
            write(data, "pg_twophase/00000000000002E4", new byte[] {1, 2, 3});
            write(data, "pg_wal/000000010000000000000001", blocks(1));
            Files.delete(data.resolve("base/5/2619"));
        });
        assertFalse(one.file("base/16384/t3_16390").isPresent());
        assertFalse(one.file("pg_wal/000000010000000000000001").isPresent());
        Files.delete(data.resolve("base/16384/t3_16390"));
        assertRestores(one);

        Manifest two = next(one, () -> {
            overwrite("base/16384/16385", 13, blocks(1));
            overwrite("base/16384/16385", 20, new byte[Blocks.SIZE]);
            write(data, "base/5/2619", blocks(2));
            write(data, "base/16384/16385_fsm", blocks(1));
            Files.delete(data.resolve("pg_twophase/00000000000002E4"));
        });
        assertEquals(2, two.layers().size());
        assertEquals(1 + 2 + 1, two.layers().get(1).blocks(), "only what changed is in the new layer");
        assertRestores(two);

        Manifest three = next(two, () -> FileTree.delete(data.resolve("base/16384")));
        assertFalse(three.directories().contains("base/16384"));
        assertRestores(three);
    }

    @Test
    void givenNothingChanged_whenASnapshotIsTaken_thenItHasNoLayer() throws Exception {
        Manifest one = next(first(), () -> write(data, "base/5/1259", Files.readAllBytes(data.resolve("base/5/1259"))));

        assertTrue(one.layers().isEmpty());
        assertEquals(one, store.newest().orElseThrow());
        assertRestores(one);
    }

    @Test
    void givenRandomUpdatesForLong_whenSnapshotsAreTaken_thenLayersAreMergedAndStorageStaysSmall() throws Exception {
        Manifest manifest = next(first(), () -> write(data, "base/16384/16385", blocks(200)));
        for (int round = 0; round < 30; round++) {
            manifest = next(manifest, () -> {
                for (int i = 0; i < 20; i++) {
                    overwrite("base/16384/16385", random.nextInt(200), blocks(1));
                }
            });
            assertTrue(manifest.layers().size() <= Compaction.MOST_SMALL_LAYERS + 1);
            long held = manifest.layers().stream().mapToLong(Layer::blocks).sum();
            assertTrue(held <= 2 * 200 + 40, "round=" + round + " blocks=" + held);
        }
        assertRestores(manifest);
    }

    @Test
    void givenALayerWithAFlippedBit_whenRead_thenItIsReportedByNameAndNeverServed() throws Exception {
        Manifest manifest = next(first(), () -> write(data, "base/16384/16385", blocks(20)));
        String key = store.layerKey(manifest.layers().getFirst().name());
        byte[] bytes = objects.read(key, 0, (int) manifest.layers().getFirst().bytes());
        SnapshotFile file = manifest.file("base/16384/16385").orElseThrow();
        for (int i = 0; i < 120; i++) {
            int bit = i < 80 ? random.nextInt(bytes.length * 8) : (bytes.length - 1) * 8 - (i - 80);
            if (bit < LayerFormat.HEADER * 8) {
                continue;
            }
            byte[] changed = bytes.clone();
            changed[bit / 8] ^= (byte) (1 << bit % 8);
            replace(key, changed);
            CorruptSnapshotException e = assertThrows(
                    CorruptSnapshotException.class,
                    () -> new SnapshotReader(new SnapshotStore(objects, BASE.timeline()), manifest, image)
                            .read(file, 0, 20, (first, count, b, offset) -> {}));
            assertTrue(String.valueOf(e.getMessage()).contains("object=" + key), e.getMessage());
        }
    }

    @Test
    void givenAShortLayer_whenRead_thenItFails() throws Exception {
        Manifest manifest = next(first(), () -> write(data, "base/16384/16385", blocks(20)));
        Layer layer = manifest.layers().getFirst();
        String key = store.layerKey(layer.name());
        byte[] bytes = objects.read(key, 0, (int) layer.bytes());
        replace(key, Arrays.copyOf(bytes, bytes.length - 1));
        SnapshotFile file = manifest.file("base/16384/16385").orElseThrow();

        assertThrows(
                IOException.class,
                () -> new SnapshotReader(store, manifest, image).read(file, 0, 20, (first, count, b, offset) -> {}));
    }

    @Test
    void givenTwoWhoMakeTheSameSnapshot_whenBothPublish_thenTheFirstStays() throws Exception {
        Manifest one = next(first(), () -> write(data, "base/16384/16385", blocks(2)));

        assertFalse(store.publish(one));
        assertEquals(one, store.newest().orElseThrow());
        assertEquals(one, store.newestUpTo(one.end()).orElseThrow());
        assertTrue(store.newestUpTo(new Lsn(one.end().value() - 1)).isEmpty());
    }

    @Test
    void givenAManifestUnderAnotherName_whenRead_thenItIsReportedAndTheOneBeforeItIsNewest() throws Exception {
        Manifest one = next(first(), () -> write(data, "base/16384/16385", blocks(2)));
        String other = store.manifests() + "00000000FFFFFFFF-00000002";
        objects.putIfAbsent(other, ManifestCodec.encode(one));

        CorruptSnapshotException e =
                assertThrows(CorruptSnapshotException.class, () -> store.read("00000000FFFFFFFF-00000002"));

        assertTrue(String.valueOf(e.getMessage()).contains(other), e.getMessage());
        assertEquals(one, store.newest().orElseThrow());
    }

    @Test
    void givenADamagedManifest_whenRead_thenItsCopyIsUsedAndWithoutThatTheSnapshotBeforeIt() throws Exception {
        Manifest one = next(first(), () -> write(data, "base/16384/16385", blocks(20)));
        Manifest two = next(one, () -> write(data, "base/16384/16385", blocks(20)));

        damage(store.manifests(), two);
        assertEquals(two, store.newest().orElseThrow());

        damage(store.copies(), two);
        assertEquals(one, store.newest().orElseThrow());

        damage(store.manifests(), one);
        objects.delete(store.copies() + SnapshotStore.name(one)); // as format 1 has it
        assertTrue(store.newest().isEmpty(), "the base image and the archived WAL are left");
    }

    @Test
    void givenSingleBlocks_whenReadInAnyOrder_thenEachIsTheRightOne() throws Exception {
        byte[] content = blocks(100);
        Manifest manifest = next(first(), () -> write(data, "base/16384/16385", content));
        Manifest changed = next(manifest, () -> overwrite("base/16384/16385", 50, blocks(3)));
        byte[] expected = Files.readAllBytes(data.resolve("base/16384/16385"));
        SnapshotReader reader = new SnapshotReader(store, changed, image);
        SnapshotFile file = changed.file("base/16384/16385").orElseThrow();
        for (int i = 0; i < 300; i++) {
            int from = random.nextInt(100);
            int length = 1 + random.nextInt(100 - from);
            byte[] read = new byte[length * Blocks.SIZE];
            reader.read(
                    file,
                    from,
                    length,
                    (first, count, bytes, offset) ->
                            System.arraycopy(bytes, offset, read, (first - from) * Blocks.SIZE, count * Blocks.SIZE));
            assertArrayEquals(Arrays.copyOfRange(expected, from * Blocks.SIZE, (from + length) * Blocks.SIZE), read);
        }
    }

    @Test
    void givenBlocksChangedAtTheSameTime_whenOneIsAskedFor_thenAllOfItsGroupComeTogether() throws Exception {
        Manifest manifest = next(first(), () -> {
            write(data, "base/16384/16385", blocks(150));
            write(data, "base/16384/16390", new byte[0]);
            write(data, "base/16384/16391", blocks(3));
        });
        for (int round = 0; round < 12; round++) {
            manifest = next(manifest, () -> {
                for (int i = 0; i < 25; i++) {
                    overwrite("base/16384/16385", random.nextInt(150), blocks(1));
                }
                overwrite("base/16384/16391", random.nextInt(3), blocks(1));
                write(data, "pg_xact/0000", blocks(1));
            });
        }
        SnapshotReader reader = new SnapshotReader(store, manifest, image);
        SnapshotBlocks source = snapshotBlocks(reader, Runnable::run);
        Map<Long, List<BlockRange>> expected = groups(manifest);
        List<BlockRange> all = reader.inOrder(everyBlock(manifest));
        assertEquals(
                expected.values().stream().flatMap(List::stream).toList(),
                all.stream()
                        .filter(block ->
                                block.file().database() == 16384 || block.file().isSlru())
                        .toList());
        assertArrayEquals(bytes(all), read(source, all));
        for (int i = 0; i < 50; i++) {
            List<BlockRange> some =
                    all.stream().filter(block -> random.nextInt(10) == 0).toList();
            assertArrayEquals(bytes(some), read(source, some), "blocks=" + some);
        }
        for (SnapshotFile file : manifest.files()) {
            Optional<RelationFile> relation = RelationFile.parseWithSlru(file.path());
            for (int block = 0; relation.isPresent() && block < file.blocks(); block++) {
                SnapshotFile.Run run = new FileRuns(file.runs()).of(block, 1).getFirst();
                if (run.layer() >= 0) {
                    List<BlockRange> together = source.together(relation.get(), block);
                    long group = groupOf(run, block);
                    assertEquals(expected.get(group), singly(together), file.path() + " block " + block);
                    assertArrayEquals(bytes(together), read(source, together));
                }
            }
        }
    }

    @Test
    void givenRangesOfLayersImageAndZeros_whenReadTogetherInAnyOrder_thenEachIsInItsPlace() throws Exception {
        int large = 8 * (ScatteredRead.GROUPS_AT_ONCE + 20) + 3;
        Manifest manifest = next(first(), () -> write(data, "base/5/16385", blocks(large)));
        manifest = next(manifest, () -> {
            overwrite("base/5/1259", 5, blocks(3));
            overwrite("base/5/16385", 100, new byte[12 * Blocks.SIZE]);
            overwrite("base/5/16385", 300, blocks(21));
        });
        SnapshotReader reader = new SnapshotReader(store, manifest, image);
        SnapshotBlocks source = snapshotBlocks(reader, Runnable::run);
        RelationFile table = RelationFile.parse("base/5/16385").orElseThrow();
        RelationFile catalog = RelationFile.parse("base/5/1259").orElseThrow();

        List<BlockRange> whole = List.of(new BlockRange(table, 0, large), new BlockRange(catalog, 0, 20));
        assertArrayEquals(bytes(whole), read(source, whole));
        for (int round = 0; round < 40; round++) {
            List<BlockRange> some = Stream.generate(() -> anyRange(reader, random.nextInt(4) == 0 ? catalog : table))
                    .limit(2 + random.nextInt(8))
                    .toList();
            assertArrayEquals(bytes(some), read(source, some), "blocks=" + some);
        }
    }

    private BlockRange anyRange(SnapshotReader reader, RelationFile file) {
        int first = random.nextInt(reader.blocks(file));
        return new BlockRange(file, first, 1 + random.nextInt(Math.min(20, reader.blocks(file) - first)));
    }

    @Test
    void givenADamagedGroup_whenThoseAroundItAreReadTogether_thenOnlyWhoWantsItFails() throws Exception {
        Manifest manifest = next(first(), () -> write(data, "base/5/16385", blocks(24)));
        Layer layer = manifest.layers().getFirst();
        String key = store.layerKey(layer.name());
        byte[] stored = objects.read(key, 0, (int) layer.bytes());
        stored[stored.length / 2] ^= 1;
        replace(key, stored);
        SnapshotReader reader = new SnapshotReader(store, manifest, image);
        RelationFile table = RelationFile.parse("base/5/16385").orElseThrow();
        List<BlockRange> around = List.of(new BlockRange(table, 7, 1), new BlockRange(table, 16, 1));

        assertArrayEquals(bytes(around), reader.read(around, BaseCache.NONE));
        assertThrows(
                CorruptSnapshotException.class,
                () -> reader.read(List.of(new BlockRange(table, 7, 1), new BlockRange(table, 8, 1)), BaseCache.NONE));
    }

    @Test
    void givenFragmentedFiles_whenRead_thenIndexesAndGroupsTakeOneCallEachAndIndexesAreReadOnce() throws Exception {
        Manifest manifest = fragmented();
        CountingStore counting = new CountingStore(objects);
        SnapshotStore node = new SnapshotStore(counting, BASE.timeline());
        List<BlockRange> table =
                List.of(new BlockRange(RelationFile.parse("base/5/16385").orElseThrow(), 0, 200));

        assertArrayEquals(bytes(table), new SnapshotReader(node, manifest, image).read(table, BaseCache.NONE));
        assertEquals(2, counting.calls.getAndSet(0));
        assertArrayEquals(bytes(table), new SnapshotReader(node, manifest, image).read(table, BaseCache.NONE));
        assertEquals(1, counting.calls.get());
    }

    @Test
    void givenManySmallFiles_whenAStartWritesThem_thenItTakesTwoCallsWhichReadStartMakesToo() throws Exception {
        Manifest manifest = fragmented();
        CountingStore start = new CountingStore(objects);
        SnapshotReader reader = new SnapshotReader(new SnapshotStore(start, BASE.timeline()), manifest, image);
        Path pgdata = root.resolve("pgdata");
        copy(image, pgdata);

        new PostgresDirectory(pgdata).writeControl(reader, NOBODY_ELSE);
        SoftBasebackup.lay(reader, pgdata, new PostgresDirectory(image).content(), NOBODY_ELSE);

        assertEquals(2, start.calls.get());
        for (String path : List.of("global/pg_control", "pg_xact/0000", "pg_xact/0005")) {
            assertArrayEquals(lastBlock(data.resolve(path)), lastBlock(pgdata.resolve(path)), path);
        }
        CountingStore recorded = new CountingStore(objects);
        SnapshotReader recording =
                new SnapshotReader(new SnapshotStore(recorded, BASE.timeline()), manifest, root.resolve("no image"));
        SoftBasebackup.readStart(recording);
        SoftBasebackup.readBlocks(
                recording,
                List.of(
                        new BlockRange(RelationFile.parse("base/5/1259").orElseThrow(), 10, 50),
                        new BlockRange(RelationFile.parse("base/5/2619").orElseThrow(), 3, 1),
                        new BlockRange(RelationFile.parse("base/5/999").orElseThrow(), 0, 1)));
        assertEquals(start.ranges, recorded.ranges);
    }

    @Test
    void givenACacheThatDamagesEveryRange_whenRead_thenIndexesAndGroupsAreReadAgain() throws Exception {
        Manifest manifest = fragmented();
        CountingStore damaging = new CountingStore(objects);
        damaging.damages = true;
        List<BlockRange> table =
                List.of(new BlockRange(RelationFile.parse("base/5/16385").orElseThrow(), 0, 200));

        assertArrayEquals(
                bytes(table),
                new SnapshotReader(new SnapshotStore(damaging, BASE.timeline()), manifest, image)
                        .read(table, BaseCache.NONE));
    }

    @Test
    void givenAFileOfTheImageThatIsReadThrough_whenBlocksAreWrittenUnchanged_thenNoLayerHasThem() throws Exception {
        Manifest before = first();
        SnapshotReader reader = new SnapshotReader(store, before, image);
        RelationFile catalog = RelationFile.parse("base/5/1259").orElseThrow();
        Files.delete(data.resolve(catalog.path()));
        PostgresDirectory directory = new PostgresDirectory(data);
        SoftBasebackup laid = SoftBasebackup.lay(reader, data, directory.content(), NOBODY_ELSE);
        PostgresDirectory.Content untouched = directory.content();
        try (ReadThrough agent = ReadThrough.create(
                data,
                Files.createDirectory(root.resolve("shared")),
                NOBODY_ELSE,
                laid.sizes(),
                new SnapshotBlocks(reader, Runnable::run, true, BaseCache.NONE),
                ReadThroughSettings.DEFAULT)) {
            Files.copy(image.resolve(catalog.path()), data.resolve(catalog.path()));
            overwrite(catalog.path(), 7, blocks(1));
            agent.adopt(catalog);

            Manifest manifest = SnapshotBuilder.build(
                    store,
                    reader,
                    directory,
                    untouched,
                    Optional.of(agent),
                    new SnapshotBuilder.Target(2, BASE.end(), BASE.end().plus(100), at(1000), 1),
                    root.resolve("scratch"),
                    BlockObserver.NONE,
                    BaseCache.NONE);

            assertEquals(1, manifest.file(catalog.path()).orElseThrow().storedBlocks());
        }
    }

    private Manifest fragmented() throws IOException {
        Manifest manifest = next(first(), () -> write(data, "base/5/16385", blocks(200)));
        for (int round = 0; round < 6; round++) {
            String status = "pg_xact/000" + round;
            manifest = next(manifest, () -> {
                for (int i = 0; i < 10; i++) {
                    overwrite("base/5/16385", random.nextInt(200), blocks(1));
                }
                write(data, status, blocks(2));
                write(data, "global/pg_control", blocks(1));
            });
        }
        return manifest;
    }

    /** And some that it does not have. */
    private static Map<RelationFile, BitSet> everyBlock(Manifest manifest) {
        Map<RelationFile, BitSet> blocks = new HashMap<>();
        blocks.put(new RelationFile(16384, 999, RelationFile.Fork.MAIN, 0), BitSet.valueOf(new long[] {1}));
        for (SnapshotFile file : manifest.files()) {
            RelationFile.parseWithSlru(file.path()).ifPresent(relation -> {
                BitSet every = new BitSet();
                every.set(0, file.blocks() + 2);
                blocks.put(relation, every);
            });
        }
        return blocks;
    }

    private static long groupOf(SnapshotFile.Run run, int block) {
        return (long) run.layer() << 32 | (run.position() + block - run.first()) / LayerFormat.GROUP;
    }

    /** By looking at every block of every relation file. */
    private static Map<Long, List<BlockRange>> groups(Manifest manifest) {
        Map<Long, TreeMap<Integer, BlockRange>> groups = new TreeMap<>();
        for (SnapshotFile file : manifest.files()) {
            Optional<RelationFile> relation = RelationFile.parseWithSlru(file.path());
            for (SnapshotFile.Run run : relation.isPresent() ? file.runs() : List.<SnapshotFile.Run>of()) {
                for (int block = run.first(); run.layer() >= 0 && block < run.end(); block++) {
                    groups.computeIfAbsent(groupOf(run, block), key -> new TreeMap<>())
                            .put(run.position() + block - run.first(), new BlockRange(relation.get(), block, 1));
                }
            }
        }
        Map<Long, List<BlockRange>> lists = new TreeMap<>();
        groups.forEach((group, blocks) -> lists.put(group, List.copyOf(blocks.values())));
        return lists;
    }

    private static List<BlockRange> singly(List<BlockRange> ranges) {
        return ranges.stream()
                .flatMap(range -> IntStream.range(range.first(), range.first() + range.count())
                        .mapToObj(block -> new BlockRange(range.file(), block, 1)))
                .toList();
    }

    /** What was written. */
    private byte[] bytes(List<BlockRange> ranges) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (BlockRange range : ranges) {
            byte[] file = Files.readAllBytes(data.resolve(range.file().path()));
            all.write(file, range.first() * Blocks.SIZE, range.count() * Blocks.SIZE);
        }
        return all.toByteArray();
    }

    private static byte[] read(SnapshotBlocks source, List<BlockRange> ranges) throws Exception {
        ByteBuffer blocks = source.read(ranges).toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        byte[] bytes = new byte[blocks.remaining()];
        blocks.get(bytes);
        return bytes;
    }

    @Test
    void givenOldSnapshots_whenCollected_thenOnlyWhatTheKeptOnesNeedIsLeft() throws Exception {
        Manifest milestone = next(first(), () -> write(data, "base/16384/16385", blocks(20)));
        Manifest one = next(milestone, () -> write(data, "base/16384/16385", blocks(20)));
        Manifest two = next(one, () -> overwrite("base/16384/16385", 3, blocks(1)));
        Manifest spare = next(two, () -> write(data, "base/16384/16385", blocks(20)));
        Manifest newest = next(spare, () -> write(data, "base/16384/16385", blocks(20)));
        assertEquals(1, newest.layers().size());
        objects.putIfAbsent(store.layerKey(Layer.name(two.madeAtMillis(), 77)), new byte[] {1});

        // All were made within the retention time, in milliseconds 1001 to 1005.
        assertEquals(
                new SnapshotRetention.Collected(List.of(), true),
                SnapshotRetention.collect(store, 1006, Duration.ofMillis(10)));
        // The second was replaced in 1003, and needed until then plus the retention time.
        SnapshotRetention.collect(store, 1014, Duration.ofMillis(10));
        assertEquals(names(milestone, two, spare, newest), store.names());
        SnapshotFile file = two.file("base/16384/16385").orElseThrow();
        new SnapshotReader(store, two, image).read(file, 0, 20, (first, count, bytes, offset) -> {});
        assertFalse(
                SnapshotRetention.collect(store, 9999, Duration.ofMillis(10)).more());
        assertEquals(names(milestone, spare, newest), store.names());
        assertEquals(3, objects.list(store.layers()).size(), "one that was never published is gone, too");
        hydrate(newest);
        assertRestores(newest);
    }

    private static List<String> names(Manifest... manifests) {
        return Stream.of(manifests).map(SnapshotStore::name).toList();
    }

    @Test
    void givenALayerThatTakesLongToBeStored_whenCollected_thenItStaysUntilThereIsANewerSnapshot() throws Exception {
        Manifest one = next(first(), () -> write(data, "base/16384/16385", blocks(20)));
        String underWay = store.layerKey(Layer.name(one.madeAtMillis() + 1, 77));
        objects.putIfAbsent(underWay, new byte[] {1});

        SnapshotRetention.collect(store, 9999, Duration.ofMillis(10));
        assertTrue(objects.exists(underWay));

        Manifest two = next(one, () -> write(data, "base/16384/16385", blocks(20)));
        Manifest three = next(two, () -> write(data, "base/16384/16385", blocks(20)));
        assertTrue(three.madeAtMillis() > one.madeAtMillis() + 1);
        SnapshotRetention.collect(store, 9999, Duration.ofMillis(10));
        assertFalse(objects.exists(underWay));
    }

    @Test
    void givenADamagedManifestThatIsHeld_whenCollected_thenManifestsGoOnBeingDeletedAndLayersStay() throws Exception {
        Manifest milestone = next(first(), () -> write(data, "base/16384/16385", blocks(20)));
        Manifest one = next(milestone, () -> write(data, "base/16384/16385", blocks(20)));
        Manifest two = next(one, () -> write(data, "base/16384/16385", blocks(20)));
        Manifest three = next(two, () -> write(data, "base/16384/16385", blocks(20)));
        Manifest four = next(three, () -> write(data, "base/16384/16385", blocks(20)));
        store.hold(2, two);
        damage(store.manifests(), two);
        damage(store.copies(), two);

        List<String> deleted =
                SnapshotRetention.collect(store, 9999, Duration.ofMillis(10)).deleted();
        String name = SnapshotStore.name(one);
        assertEquals(List.of(store.copies() + name, store.manifests() + name), deleted);
        assertEquals(5, objects.list(store.layers()).size(), "it cannot be told which ones it names");

        store.release(2, two);
        SnapshotRetention.collect(store, 9999, Duration.ofMillis(10));
        assertEquals(names(milestone, three, four), store.names());
        assertEquals(3, objects.list(store.copies()).size());
        assertEquals(3, objects.list(store.layers()).size());
    }

    private void replace(String key, byte[] content) throws IOException {
        objects.delete(key);
        objects.putIfAbsent(key, content);
    }

    private void damage(String prefix, Manifest manifest) throws IOException {
        String key = prefix + SnapshotStore.name(manifest);
        replace(key, new byte[] {1, 2, 3});
    }

    @Test
    void givenALayerThatWasDeletedMeanwhile_whenPublished_thenItFailsAndThereIsNoSuchSnapshot() throws Exception {
        Manifest one = next(first(), () -> write(data, "base/16384/16385", blocks(20)));
        Manifest unpublished = new Manifest(
                one.timeline(),
                one.systemIdentifier(),
                one.segmentSize(),
                one.image(),
                one.generation(),
                one.redo(),
                one.end().plus(8),
                one.madeAtMillis(),
                one.layers(),
                one.directories(),
                one.files());
        String layer = store.layerKey(one.layers().getFirst().name());
        objects.delete(layer);

        IOException e = assertThrows(IOException.class, () -> store.publish(unpublished));

        assertTrue(String.valueOf(e.getMessage()).contains(layer), e.getMessage());
        assertEquals(one, store.newest().orElseThrow());
    }
}
