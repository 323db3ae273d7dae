package io.spg99.snapshot.build;

import static io.spg99.snapshot.build.SnapshotFixtures.directoryChanges;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodec;
import io.spg99.snapshot.ManifestCodecTest;
import io.spg99.snapshot.MemoryStore;
import io.spg99.snapshot.PatchFiles;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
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
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots with patches. The limits are small, so that a few hundred blocks meet run tables and compaction. */
@Slow.Storage
@Ci
class PatchedSnapshotTest {

    private static final SnapshotLimits LIMITS = new SnapshotLimits(64, 300, 4, 20);
    private static final String TABLE = "base/5/16400";
    private static final List<String> PATHS =
            List.of("base/5/1259", TABLE, TABLE + ".1", TABLE + "_vm", "base/5/16401");

    /** Written by version 3: a manifest, a layer with two blocks, and a layer with a patch for the second. */
    private static final String GOLDEN_MANIFEST =
            "5350474d03000000d70000007323e99228b52ffd20d7c5040082481f2580b5cd013330336446651aa276101b099b600c"
                    + "ce8d08a34484848c764b058c216b634352a60fecbfdc4a4d94013da694903292a6c1cfbcdf5ad7728fa924e1568cd069"
                    + "3ec8f93f62a1834b3474c340c7f421b6d2fe056027d97bcdf21e649ce6c446618bc0e707308da6a321e05aeb774115d0"
                    + "336584afddd2d82a040900472d0e4c59a7515ce07682cc2bc402e3e3067c90b904";

    private static final List<String> GOLDEN_LAYERS = List.of(
            "5350474c010000000123456789abcdef0123456789abcdef28b52ffd60003ff502002405000102030405060708090a0b"
                    + "0c0d0e0f101112131415161718191a1b1c1d1e1f202122232425262700a0a1a2a3a4a5a6a7a8a9aaabacadaeafb0b1b2"
                    + "b3b4b5b6b7b8b9babbbcbdbebfc0c1c2c3c4c5c6c7000200a17ed097507f0ff4680000004b12b0c80200000001000000"
                    + "cccab6245350474c",
            "5350474c010000000123456789abcdef0123456789abcdef28b52ffd60001ffd0000c0655d98d80000a00f000000005f"
                    + "1060f001000000000063000100947f0fc629000000c8c6303b010000000100000015bbc0db5350474c");

    @TempDir
    Path root;

    private final Random random = Seed.random();
    private final MemoryStore objects = new MemoryStore();
    private final SnapshotStore store = new SnapshotStore(objects, ManifestCodecTest.TIMELINE);
    private final SortedMap<String, byte[]> model = new TreeMap<>();
    private final Map<String, BitSet> written = new HashMap<>();

    private Manifest newest = new Manifest(
            ManifestCodecTest.TIMELINE, 1, 4 << 20, "image", 2, Lsn.ZERO, Lsn.ZERO, 0, List.of(), List.of(), List.of());

    private BaseCache cache = BaseCache.NONE;

    /** Keeps every base that it gets. A wrong one makes a patch that cannot be read. */
    private static final class RememberedBases implements BaseCache {

        private final Map<String, Map<Integer, byte[]>> files = new HashMap<>();
        private int hits;

        private Map<Integer, byte[]> of(String path) {
            return files.computeIfAbsent(path, absent -> new HashMap<>());
        }

        @Override
        public synchronized boolean read(String path, int block, byte[] into) {
            // Every third block is fetched, so that the patches of a file come from both sources.
            byte[] base = block % 3 == 0 ? null : of(path).get(block);
            if (base != null) {
                System.arraycopy(base, 0, into, 0, Blocks.SIZE);
                hits++;
            }
            return base != null;
        }

        @Override
        public void offer(String path, int block, byte[] bytes, int offset) {
            replace(path, block, bytes, offset);
        }

        @Override
        public synchronized void invalidate(String path, int blocks, BitSet whole) {
            of(path).keySet().removeIf(block -> block >= blocks || whole.get(block));
        }

        @Override
        public synchronized void replace(String path, int block, byte[] bytes, int offset) {
            // The odd blocks stay unknown.
            if (block % 2 == 0) {
                of(path).put(block, Arrays.copyOfRange(bytes, offset, offset + Blocks.SIZE));
            }
        }
    }

    @BeforeEach
    void makeDirectory() throws IOException {
        Files.createDirectories(root.resolve("base/5"));
    }

    private byte[] content(String path) {
        return model.getOrDefault(path, new byte[0]);
    }

    private int blocks(String path) {
        return content(path).length / Blocks.SIZE;
    }

    private void resize(String path, int blocks) {
        int old = blocks(path);
        model.put(path, Arrays.copyOf(content(path), blocks * Blocks.SIZE));
        for (int block = old; block < blocks; block++) {
            write(path, block, Blocks.SIZE / 2);
        }
    }

    /** Changes so many bytes in a row. No bytes at all make the block zeros. */
    private void write(String path, int block, int length) {
        byte[] bytes = new byte[length == 0 ? Blocks.SIZE : length];
        if (length > 0) {
            random.nextBytes(bytes);
        }
        int at = block * Blocks.SIZE + random.nextInt(Blocks.SIZE - bytes.length + 1);
        System.arraycopy(bytes, 0, content(path), at, bytes.length);
        written.computeIfAbsent(path, key -> new BitSet()).set(block);
    }

    private void update(String path, int count) {
        for (int i = 0; i < count && blocks(path) > 0; i++) {
            write(path, random.nextInt(blocks(path)), random.nextInt(10) > 0 ? 100 : 2000 * random.nextInt(2));
        }
    }

    private void updateEachBlock() {
        for (int block = 0; block < blocks(TABLE); block++) {
            write(TABLE, block, 20);
        }
    }

    private Manifest snapshot(ManifestFormat format) throws IOException {
        List<FileChange> files = new ArrayList<>();
        for (String path : model.keySet()) {
            long size = content(path).length;
            if (written.containsKey(path)) {
                Files.write(root.resolve(path), content(path));
            }
            files.add(newest.file(path)
                    .filter(known -> size > 0)
                    .map(known -> FileChange.of(known, size, written.getOrDefault(path, new BitSet())))
                    .orElseGet(() -> FileChange.whole(path, size)));
        }
        Lsn end = newest.end().plus(100);
        Clock clock = Clock.fixed(Instant.ofEpochMilli(newest.madeAtMillis() + 1), ZoneOffset.UTC);
        Manifest made = new SnapshotBuilder(
                        store,
                        new SnapshotReader(store, newest, root),
                        directoryChanges(root, List.of("base", "base/5"), files).with(BlockObserver.NONE, cache),
                        new SnapshotBuilder.Target(2, end, end, clock, random.nextLong(), format),
                        root.resolve("scratch"),
                        LIMITS)
                .build();
        assertTrue(store.publish(made, newest));
        written.clear();
        newest = store.newest().orElseThrow();
        assertEquals(made, newest);
        return newest;
    }

    private Manifest patched() throws IOException {
        resize(TABLE, 128);
        snapshot(ManifestFormat.WITH_PATCHES);
        updateEachBlock();
        return snapshot(ManifestFormat.WITH_PATCHES);
    }

    /** Reads each file whole, and then in scattered ranges, on a node that has nothing in memory. */
    private void assertHoldsTheModel(Manifest manifest) throws IOException {
        SnapshotReader reader = new SnapshotReader(new SnapshotStore(objects, manifest.timeline()), manifest, root);
        assertEquals(
                List.copyOf(model.keySet()),
                manifest.dataFiles().stream().map(SnapshotFile::path).toList());
        List<BlockRange> ranges = new ArrayList<>();
        ByteArrayOutputStream expected = new ByteArrayOutputStream();
        for (SnapshotFile file : manifest.dataFiles()) {
            ByteArrayOutputStream whole = new ByteArrayOutputStream();
            reader.read(
                    file, 0, file.blocks(), (first, count, bytes, at) -> whole.write(bytes, at, count * Blocks.SIZE));
            assertArrayEquals(content(file.path()), whole.toByteArray(), file.path());
            for (int i = 0; i < 3 && file.blocks() > 0; i++) {
                int first = random.nextInt(file.blocks());
                int count = 1 + random.nextInt(Math.min(20, file.blocks() - first));
                ranges.add(new BlockRange(RelationFile.parse(file.path()).orElseThrow(), first, count));
                expected.write(content(file.path()), first * Blocks.SIZE, count * Blocks.SIZE);
            }
        }
        assertArrayEquals(expected.toByteArray(), reader.read(ranges, BaseCache.NONE));
    }

    @Test
    void givenRandomChangesAndFormats_whenSnapshotsAreMadeAndCollected_thenTheirContentIsRight() throws Exception {
        RememberedBases bases = new RememberedBases();
        cache = bases;
        PATHS.forEach(path -> resize(path, 100));
        int withPatches = 0;
        for (int round = 1; round <= Rounds.of(300, 5000); round++) {
            for (int change = random.nextInt(3); change >= 0; change--) {
                changeAnything(PATHS.get(random.nextInt(PATHS.size())));
            }
            ManifestFormat format = random.nextInt(8) > 0
                    ? ManifestFormat.WITH_PATCHES
                    : List.of(ManifestFormat.values()).get(random.nextInt(ManifestFormat.values().length));
            Manifest made = snapshot(format);

            assertEquals(made.hasPatches(), made.version() == 3);
            withPatches += made.hasPatches() ? 1 : 0;
            assertLayersAreInOrder(made);
            if (round % 5 == 0) {
                SnapshotRetention.collect(store, made.madeAtMillis() + 100, Duration.ZERO);
                assertHoldsTheModel(made);
            }
        }
        assertTrue(bases.hits > 100, "bases from the cache=" + bases.hits);
        assertTrue(withPatches > 200, "snapshots with patches=" + withPatches);
        assertEquals(List.of(root.resolve("base")), FileTree.children(root));
    }

    private void changeAnything(String path) {
        switch (random.nextInt(40)) {
            case 0 -> model.remove(path);
            case 1, 2, 3 -> resize(path, random.nextInt(150));
            case 4, 5, 6, 7 -> update(path, 100);
            default -> update(path, random.nextInt(6));
        }
    }

    /** The counts are right, no layer mixes patches with blocks, and compaction keeps up. */
    private void assertLayersAreInOrder(Manifest made) throws IOException {
        int[] used = new int[made.layers().size()];
        BitSet ofPatches = new BitSet();
        BitSet ofBlocks = new BitSet();
        SnapshotReader reader = new SnapshotReader(store, made, root);
        for (SnapshotFile file : made.files()) {
            reader.runs(file).stream().filter(run -> run.layer() >= 0).forEach(run -> {
                used[run.layer()] += run.count();
                (PatchFiles.isOne(file) ? ofPatches : ofBlocks).set(run.layer());
            });
        }
        assertArrayEquals(used, made.blocksInUse());
        assertFalse(ofPatches.intersects(ofBlocks));
        long held = made.layers().stream().mapToLong(Layer::blocks).sum();
        long patches = ofPatches.stream().mapToLong(layer -> used[layer]).sum();
        long blocks = ofBlocks.stream().mapToLong(layer -> used[layer]).sum();
        assertTrue(held <= 2 * blocks + 4 * patches + 2L * LIMITS.layerBlocks(), "held=" + held);
        assertTrue(made.file(PatchFiles.pathFor("base/5/1259")).isEmpty(), "a catalog has no patches");
        assertTrue(made.file(PatchFiles.pathFor(TABLE + "_vm")).isEmpty(), "a map has no patches");
    }

    @Test
    void givenSmallChangesOfAllBlocks_thenPatchesUploadFarLess_andWholeBlocksEndThem() throws Exception {
        long size = patched().size();
        long before = store.addedBytes();
        updateEachBlock();
        assertEquals(3, snapshot(ManifestFormat.WITH_PATCHES).version());
        long asPatches = store.addedBytes() - before;
        updateEachBlock();

        assertFalse(snapshot(ManifestFormat.VERSION_2_IF_LARGE).hasPatches());

        long whole = store.addedBytes() - before - asPatches;
        assertTrue(whole > 30 * asPatches, "whole=" + whole + " asPatches=" + asPatches);
        assertEquals(128L * Blocks.SIZE, size);
        assertHoldsTheModel(newest);
    }

    @Test
    void givenABranch_thenItReadsThePatchesOfItsParent() throws Exception {
        assertHoldsTheModel(patched().sharedWith(new TimelineId("fedcba9876543210fedcba9876543210")));
    }

    @Test
    void givenADamagedBase_whenItsBlockChanges_thenItIsStoredWhole() throws Exception {
        String bases = store.layerKey(patched().layers().getFirst().name());
        objects.content(bases)[LayerFormat.HEADER + 100] ^= 1;
        updateEachBlock();

        assertFalse(snapshot(ManifestFormat.WITH_PATCHES).hasPatches());
        assertHoldsTheModel(newest);
    }

    @Test
    void givenPatchesWithoutTheirFile_thenThereIsNoSuchManifest() throws Exception {
        Manifest made = patched();

        assertThrows(
                IllegalArgumentException.class,
                () -> made.withContent(List.of(), List.of(made.files().getLast())));
    }

    private static byte[] goldenContent(boolean changed) {
        byte[] content = new byte[2 * Blocks.SIZE];
        for (int i = 0; i < content.length; i++) {
            content[i] = (byte) (i % Blocks.SIZE < 40 ? i % 251 : 0);
        }
        if (changed) {
            System.arraycopy(content, Blocks.SIZE, content, Blocks.SIZE + 4000, 40);
            content[content.length - 1] = 99;
        }
        return content;
    }

    @Test
    void givenBytesOfTheThirdVersion_whenTheyAreRead_thenTheyMeanWhatTheyMeant() throws Exception {
        Manifest manifest = ManifestCodec.decode("x", HexFormat.of().parseHex(GOLDEN_MANIFEST));
        for (int i = 0; i < GOLDEN_LAYERS.size(); i++) {
            objects.putIfAbsent(
                    store.layerKey(manifest.layers().get(i).name()),
                    HexFormat.of().parseHex(GOLDEN_LAYERS.get(i)));
        }
        model.put(TABLE, goldenContent(true));

        assertEquals(3, manifest.version());
        assertHoldsTheModel(manifest);
    }

    @Test
    void givenAManifestOfTheThirdVersion_whenAnyBitIsFlipped_thenItIsReported() throws Exception {
        byte[] bytes = ManifestCodec.encode(patched());
        for (int bit = 0; bit < bytes.length * 8; bit++) {
            byte[] changed = bytes.clone();
            changed[bit / 8] ^= (byte) (1 << bit % 8);
            assertThrows(CorruptSnapshotException.class, () -> ManifestCodec.decodeHead("x", changed));
        }
    }
}
