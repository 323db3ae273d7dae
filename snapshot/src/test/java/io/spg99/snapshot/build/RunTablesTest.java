package io.spg99.snapshot.build;

import static io.spg99.snapshot.build.SnapshotFixtures.directoryChanges;
import static io.spg99.snapshot.build.SnapshotFixtures.snapshotBlocks;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.CountingStore;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodec;
import io.spg99.snapshot.ManifestCodecTest;
import io.spg99.snapshot.MemoryStore;
import io.spg99.snapshot.SnapshotBlocks;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.StoredTable;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.storage.object.StoredObject;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots with run tables and many layers. The limits are small, so that a few hundred blocks reach all of them. */
class RunTablesTest {

    private static final SnapshotLimits LIMITS = new SnapshotLimits(64, 300, 4, 20);
    private static final String FIRST = "base/5/100";
    private static final String SECOND = "base/5/101";

    @TempDir
    Path root;

    private final Random random = Seed.random();
    private final MemoryStore objects = new MemoryStore();
    private final SnapshotStore store = new SnapshotStore(objects, ManifestCodecTest.TIMELINE);

    /** What the files should hold: each block begins with its number here, and has zeros after it. */
    private final SortedMap<String, long[]> model = new TreeMap<>();

    private final Map<String, BitSet> written = new HashMap<>();
    private Manifest newest = new Manifest(
            ManifestCodecTest.TIMELINE, 1, 4 << 20, "image", 2, Lsn.ZERO, Lsn.ZERO, 0, List.of(), List.of(), List.of());

    @BeforeEach
    void makeDirectory() throws IOException {
        Files.createDirectories(root.resolve("base/5"));
    }

    private void resize(String path, int blocks) throws IOException {
        long[] old = model.getOrDefault(path, new long[0]);
        model.put(path, Arrays.copyOf(old, blocks));
        try (RandomAccessFile file = new RandomAccessFile(root.resolve(path).toFile(), "rw")) {
            file.setLength((long) blocks * Blocks.SIZE);
        }
        for (int block = old.length; block < blocks; block++) {
            write(path, block, random.nextLong());
        }
    }

    private long[] blocksOf(String path) {
        return model.getOrDefault(path, new long[0]);
    }

    private void write(String path, int block, long value) throws IOException {
        blocksOf(path)[block] = value;
        written.computeIfAbsent(path, key -> new BitSet()).set(block);
        try (RandomAccessFile file = new RandomAccessFile(root.resolve(path).toFile(), "rw")) {
            file.seek((long) block * Blocks.SIZE);
            file.write(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
        }
    }

    private void update(String path, int count) throws IOException {
        for (int i = 0; i < count && blocksOf(path).length > 0; i++) {
            write(path, random.nextInt(blocksOf(path).length), random.nextInt(20) == 0 ? 0 : random.nextLong());
        }
    }

    private void drop(String path) throws IOException {
        model.remove(path);
        Files.deleteIfExists(root.resolve(path));
    }

    private Manifest build(SnapshotStore through, ManifestFormat format) throws IOException {
        List<FileChange> files = new ArrayList<>();
        model.forEach((path, blocks) -> files.add(newest.file(path)
                .filter(known -> blocks.length > 0)
                .map(known -> FileChange.of(
                        known, (long) blocks.length * Blocks.SIZE, written.getOrDefault(path, new BitSet())))
                .orElseGet(() -> FileChange.whole(path, (long) blocks.length * Blocks.SIZE))));
        Lsn end = newest.end().plus(100);
        Clock clock = Clock.fixed(Instant.ofEpochMilli(newest.madeAtMillis() + 1), ZoneOffset.UTC);
        return new SnapshotBuilder(
                        through,
                        new SnapshotReader(through, newest, root),
                        directoryChanges(root, List.of("base", "base/5"), files),
                        new SnapshotBuilder.Target(2, end, end, clock, random.nextLong(), format),
                        root.resolve("scratch"),
                        LIMITS)
                .build();
    }

    private Manifest snapshot(SnapshotStore through, ManifestFormat format) throws IOException {
        Manifest made = build(through, format);
        assertTrue(through.publish(made, newest));
        written.clear();
        newest = store.newest().orElseThrow();
        assertEquals(made, newest);
        return newest;
    }

    private Manifest snapshot() throws IOException {
        return snapshot(store, ManifestFormat.VERSION_2_IF_LARGE);
    }

    /** Two files with run tables, in layers of their own. */
    private Manifest fragmented() throws IOException {
        resize(FIRST, 128);
        resize(SECOND, 128);
        snapshot();
        for (int block = 1; block < 128; block += 4) {
            write(FIRST, block, random.nextLong());
            write(SECOND, block, random.nextLong());
        }
        return snapshot();
    }

    /** A reader on a node that has nothing in memory. */
    private SnapshotReader coldReader(Manifest manifest) {
        return new SnapshotReader(new SnapshotStore(objects, manifest.timeline()), manifest, root);
    }

    private void assertHolds(Manifest manifest, Map<String, long[]> expected) throws IOException {
        SnapshotReader reader = coldReader(manifest);
        assertEquals(
                expected.keySet(),
                manifest.files().stream().map(SnapshotFile::path).collect(Collectors.toSet()));
        for (SnapshotFile file : manifest.files()) {
            long[] actual = new long[file.blocks()];
            reader.read(file, 0, file.blocks(), (first, count, bytes, offset) -> {
                for (int i = 0; i < count; i++) {
                    actual[first + i] = ByteBuffer.wrap(bytes).getLong(offset + i * Blocks.SIZE);
                }
            });
            assertArrayEquals(expected.get(file.path()), actual, file.path());
        }
    }

    private static StoredTable tableOf(Manifest manifest, String path) {
        return manifest.file(path).orElseThrow().table().orElseThrow();
    }

    @Test
    void givenRandomChangesAndFormats_whenSnapshotsAreMadeAndCollected_thenContentIsRightAndCostsStayBounded()
            throws Exception {
        List<String> paths =
                IntStream.range(0, 6).mapToObj(i -> "base/5/" + (100 + i)).toList();
        for (String path : paths) {
            resize(path, 100);
        }
        Manifest pinned = snapshot();
        Map<String, long[]> pinnedContent = copyOfModel();
        store.hold(2, pinned);
        int withTables = 0;
        for (int round = 1; round <= Rounds.of(300, 5000); round++) {
            String path = paths.get(random.nextInt(paths.size()));
            switch (random.nextInt(40)) {
                case 0 -> drop(path);
                case 1, 2, 3 -> resize(path, random.nextInt(200));
                case 4, 5, 6, 7 -> update(path, 100);
                default -> update(path, random.nextInt(6));
            }
            long writtenBlocks =
                    written.values().stream().mapToLong(BitSet::cardinality).sum();
            Manifest before = newest;
            Manifest made = snapshot();

            withTables += made.hasTables() ? 1 : 0;
            assertBounded(before, made, writtenBlocks);
            if (round % 10 == 0) {
                SnapshotRetention.collect(store, made.madeAtMillis() + 100, Duration.ZERO);
                assertHolds(made, model);
                assertHolds(pinned, pinnedContent);
                store.release(2, pinned);
                pinned = made;
                pinnedContent = copyOfModel();
                store.hold(2, pinned);
            }
        }
        assertTrue(withTables > 200, "snapshots with run tables=" + withTables);
        store.release(2, pinned);
        snapshot();
        SnapshotRetention.collect(store, newest.madeAtMillis() + 100, Duration.ZERO);
        assertEquals(3, store.names().size(), "the first and the last two");
        Set<StoredObject> needed = new HashSet<>();
        for (String name : store.names()) {
            needed.addAll(store.objectsOf(store.read(name)));
            store.read(name)
                    .tableObjects()
                    .forEach(tables -> needed.add(
                            new StoredObject(TableObject.copyKey(store.layerKey(tables.name())), tables.bytes())));
        }
        assertEquals(
                needed.stream().map(StoredObject::key).collect(Collectors.toSet()),
                Set.copyOf(objects.list(store.layers())));
        assertEquals(
                objects.size(store.layers()),
                needed.stream().mapToLong(StoredObject::bytes).sum());
    }

    private Map<String, long[]> copyOfModel() {
        Map<String, long[]> copy = new HashMap<>();
        model.forEach((path, blocks) -> copy.put(path, blocks.clone()));
        return copy;
    }

    private void assertBounded(Manifest before, Manifest made, long writtenBlocks) throws IOException {
        int[] used = new int[made.layers().size()];
        SnapshotReader reader = new SnapshotReader(store, made, root);
        for (SnapshotFile file : made.files()) {
            reader.runs(file).stream().filter(run -> run.layer() >= 0).forEach(run -> used[run.layer()] += run.count());
        }
        assertArrayEquals(used, made.blocksInUse());
        assertTrue(made.layers().stream().allMatch(layer -> layer.blocks() <= LIMITS.layerBlocks()));

        long added = made.layers().stream()
                .filter(layer -> Layer.madeAtMillis(layer.name()) == made.madeAtMillis())
                .mapToLong(Layer::blocks)
                .sum();
        long freed = Math.max(0, before.storedBytes() - made.storedBytes()) / Blocks.SIZE + writtenBlocks;
        assertTrue(added - writtenBlocks <= LIMITS.leastBudget() + freed, "added=" + added + " freed=" + freed);

        long held = made.layers().stream().mapToLong(Layer::blocks).sum();
        long live = made.storedBytes() / Blocks.SIZE;
        assertTrue(held <= 2 * live + 2L * LIMITS.layerBlocks(), "held=" + held + " live=" + live);
        long small = Arrays.stream(used)
                .filter(blocks -> blocks < LIMITS.smallLayer())
                .count();
        assertTrue(small <= Compaction.MOST_SMALL_LAYERS + 1, "small layers=" + small);
    }

    @Test
    void givenManyHalfEmptyLayers_whenLittleChanges_thenEachSnapshotCompactsOnlyItsBudgetUntilNoneIsLeft()
            throws Exception {
        resize(FIRST, 20 * LIMITS.layerBlocks());
        snapshot();
        for (int block = 0; block < blocksOf(FIRST).length; block++) {
            if (block % 8 < 5) {
                write(FIRST, block, random.nextLong());
            }
        }
        long changed = written.values().stream().mapToLong(BitSet::cardinality).sum();
        List<Long> copied = new ArrayList<>();
        for (int round = 0; round < 9; round++) {
            Manifest made = snapshot();
            copied.add(made.layers().stream()
                            .filter(layer -> Layer.madeAtMillis(layer.name()) == made.madeAtMillis())
                            .mapToLong(Layer::blocks)
                            .sum()
                    - (round == 0 ? changed : 0));
        }

        // Twenty layers have 24 blocks in use each. The cap is 256 blocks, and the least budget is 32.
        assertEquals(List.of(256L, 32L, 32L, 32L, 32L, 32L, 32L, 32L, 0L), copied);
        assertHolds(newest, model);
    }

    @Test
    void givenEachFormat_whenASnapshotIsMade_thenOnlyALargeOneThatIsAllowedToHasVersionTwo() throws Exception {
        resize(FIRST, 128);
        assertEquals(1, snapshot().version(), "few runs");
        update(FIRST, 40);
        assertEquals(1, snapshot(store, ManifestFormat.UNCHANGED).version());
        assertEquals(2, snapshot().version());
        assertEquals(2, snapshot(store, ManifestFormat.UNCHANGED).version());
        assertHolds(newest, model);
    }

    @Test
    void givenAnUnchangedFile_whenAnotherChanges_thenItsTableIsSharedAndNotRead() throws Exception {
        resize("base/5/102", 128);
        snapshot();
        update("base/5/102", 40);
        StoredTable unchanged = tableOf(snapshot(), "base/5/102");
        fragmented();
        update(FIRST, 1);
        CountingStore counting = new CountingStore(objects);
        StoredTable changed = tableOf(newest, FIRST);

        snapshot(new SnapshotStore(counting, newest.timeline()), ManifestFormat.UNCHANGED);

        assertEquals(unchanged.object(), tableOf(newest, "base/5/102").object());
        assertTrue(counting.ranges.stream()
                .noneMatch(range -> range.key().endsWith(unchanged.object().name())));
        assertTrue(counting.ranges.stream()
                .anyMatch(range -> range.key().endsWith(changed.object().name())));
    }

    @Test
    void givenATableThatIsNotInMemory_whenAskedWhatComesTogether_thenNothingIsReadUntilTheBlockIs() throws Exception {
        CountingStore counting = new CountingStore(objects);
        Manifest manifest = fragmented();
        SnapshotReader reader = new SnapshotReader(new SnapshotStore(counting, manifest.timeline()), manifest, root);
        SnapshotBlocks source = snapshotBlocks(reader, Runnable::run);
        RelationFile file = RelationFile.parse(FIRST).orElseThrow();

        List<BlockRange> alone = source.together(file, 3);
        assertEquals(List.of(new BlockRange(file, 3, 1)), alone);
        assertEquals(0, counting.calls.get());

        reader.read(alone, BaseCache.NONE);
        assertEquals(
                List.of(new BlockRange(file, 0, 1), new BlockRange(file, 2, 3), new BlockRange(file, 6, 2)),
                source.together(file, 3));
        assertEquals(3, counting.calls.get(), "the table, the index and the group");
    }

    @Test
    void givenADamagedTable_whenUsed_thenOnlyItsFileFailsAndThatFileCanBeDropped() throws Exception {
        StoredTable table = tableOf(fragmented(), FIRST);
        String key = store.layerKey(table.object().name());
        objects.content(key)[table.offset() + table.length() / 2] ^= 1;
        SnapshotReader reader = coldReader(newest);
        List<BlockRange> damaged =
                List.of(new BlockRange(RelationFile.parse(FIRST).orElseThrow(), 0, 1));

        CorruptSnapshotException e =
                assertThrows(CorruptSnapshotException.class, () -> reader.read(damaged, BaseCache.NONE));
        assertTrue(String.valueOf(e.getMessage()).contains("object=" + key), e.getMessage());
        assertEquals(
                Blocks.SIZE,
                reader.read(List.of(new BlockRange(RelationFile.parse(SECOND).orElseThrow(), 0, 1)), BaseCache.NONE)
                        .length);

        update(SECOND, 10);
        snapshot(new SnapshotStore(objects, newest.timeline()), ManifestFormat.UNCHANGED);
        drop(FIRST);
        snapshot(new SnapshotStore(objects, newest.timeline()), ManifestFormat.UNCHANGED);
        assertHolds(newest, model);
    }

    @Test
    void givenADamagedLayerThatCompactionWants_whenASnapshotIsMade_thenItIsMadeWithoutCompaction() throws Exception {
        resize(FIRST, 64);
        Layer damaged = snapshot().layers().getFirst();
        objects.content(store.layerKey(damaged.name()))[LayerFormat.HEADER] ^= 1;
        for (int block = 8; block < 64; block++) {
            write(FIRST, block, random.nextLong());
        }

        assertEquals(
                List.of(64, 56), snapshot().layers().stream().map(Layer::blocks).toList());
        assertFalse(Files.exists(root.resolve("scratch")));
    }

    @Test
    void givenObjectsThatWereDeletedMeanwhile_whenPublished_thenItIsRefused() throws Exception {
        Manifest before = fragmented();
        update(FIRST, 1);
        Manifest withoutTable = build(store, ManifestFormat.UNCHANGED);
        objects.delete(store.layerKey(tableOf(withoutTable, FIRST).object().name()));
        assertThrows(FileNotFoundException.class, () -> store.publish(withoutTable, before));

        // Another Pageserver has replaced the previous snapshot, and has deleted it and one of its layers.
        Manifest withoutOldLayer = build(store, ManifestFormat.UNCHANGED);
        objects.delete(store.manifests() + SnapshotStore.name(before));
        objects.delete(store.layerKey(before.layers().getFirst().name()));
        assertThrows(FileNotFoundException.class, () -> store.publish(withoutOldLayer, before));
        assertFalse(store.has(withoutOldLayer));
    }

    @Test
    void givenLayersOfAnotherTimeline_whenRead_thenKeyAndChecksumAreThoseOfTheOwner() throws Exception {
        resize(FIRST, 10);
        Manifest parent = snapshot();
        Layer layer = parent.layers().getFirst();
        TimelineId child = new TimelineId("f".repeat(32));
        SnapshotStore childStore = new SnapshotStore(objects, child);

        childStore.publish(new Manifest(
                child,
                1,
                4 << 20,
                "image",
                2,
                parent.redo(),
                parent.end(),
                5,
                List.of(new Layer(layer.name(), layer.blocks(), layer.bytes(), Optional.of(parent.timeline()), 0)),
                parent.directories(),
                parent.files()));

        Manifest read = childStore.newest().orElseThrow();
        assertHolds(read, model);
        assertEquals(store.objectsOf(parent), childStore.objectsOf(read));
    }

    @Test
    void givenASnapshotWithOwnAndForeignObjects_whenCopied_thenTheCopyNeedsOnlyTheForeignOnes() throws Exception {
        SnapshotStore first = new SnapshotStore(objects, new TimelineId("e".repeat(32)));
        SnapshotStore second = new SnapshotStore(objects, new TimelineId("f".repeat(32)));
        String replaced = "base/5/102";
        newest = fragmented().sharedWith(first.timeline());
        update(FIRST, 150);
        resize(replaced, 1);
        Manifest original = build(first, ManifestFormat.UNCHANGED);
        SnapshotBuilder.Target target = new SnapshotBuilder.Target(2, Lsn.ZERO, Lsn.ZERO, Clock.systemUTC(), 1);
        byte[] block = ByteBuffer.allocate(Blocks.SIZE).putLong(77).array();
        Path scratch = root.resolve("scratch");
        SnapshotCopy intact = new SnapshotCopy(objects, original);

        for (StoredObject object : first.objectsOf(original).stream()
                .filter(own -> first.owns(own.key()))
                .toList()) {
            byte[] content = objects.read(object.key(), 0, (int) object.bytes());
            byte[] damaged = content.clone();
            damaged[random.nextInt(LayerFormat.HEADER, damaged.length)] ^= 1;
            objects.delete(object.key());
            objects.putIfAbsent(object.key(), damaged);
            SnapshotCopy broken = new SnapshotCopy(objects, original);
            assertThrows(CorruptSnapshotException.class, () -> broken.to(second, target, replaced, block, scratch));
            objects.delete(object.key());
            objects.putIfAbsent(object.key(), content);
        }
        for (String key : objects.list(first.layers())) {
            objects.delete(key);
        }
        Manifest copy = intact.to(second, target, replaced, block, scratch);

        model.put(replaced, new long[] {77});
        assertEquals(Optional.empty(), tableOf(copy, FIRST).object().owner());
        assertHolds(ManifestCodec.decode("copy", ManifestCodec.encode(copy)), model);
    }

    @Test
    void givenASharedSnapshot_whenTheChildChangesIt_thenItCopiesOnlySparseLayersUnlessVersionOneIsRequired()
            throws Exception {
        Manifest parent = fragmented();
        SnapshotStore child = new SnapshotStore(objects, new TimelineId("f".repeat(32)));
        newest = parent.sharedWith(child.timeline());
        assertEquals(store.objectsOf(parent), child.objectsOf(build(child, ManifestFormat.UNCHANGED)));

        for (int block = 0; block < 48; block++) {
            write(FIRST, block, random.nextLong());
        }
        Manifest compacted = build(child, ManifestFormat.UNCHANGED);
        assertHolds(compacted, model);
        assertEquals(
                parent.layers().stream().skip(1).map(Layer::name).toList(),
                compacted.layers().stream()
                        .filter(layer -> layer.owner().isPresent())
                        .map(Layer::name)
                        .toList());

        assertHolds(compacted, model);
    }
}
