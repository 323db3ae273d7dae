package io.spg99.snapshot.damage;

import static io.spg99.snapshot.build.SnapshotFixtures.snapshotBlocks;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.LayerIndex;
import io.spg99.snapshot.LayerWriter;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodecTest;
import io.spg99.snapshot.MemoryStore;
import io.spg99.snapshot.ObjectBytes;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotFile.Run;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.UnreadableBlocksException;
import io.spg99.testrules.Seed;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Random layers get random damage. A rebuilt layer keeps its length, and never gives a wrong block. */
class LayerRebuildTest {

    private static final String PATH = "base/1/16400";
    private static final ObjectBytes NO_CACHE = range -> new byte[0];

    /** Written by 0.3.0: ten blocks, each filled with its number from 1 on. */
    private static final String FORMAT_9 =
            "5350474c010000000123456789abcdef0123456789abcdef28b52ffd6000fffd00004801010203040506070808140030"
                    + "fc2ffc7ffccff85ff8fff89ff1bfd87f2c28b52ffd60003f7500001809090a0200fc0f7ab1ff3dc0022900000094f963"
                    + "491800000090b2bec60a0000000200000019b150c75350474c";

    /** The same layer as 0.3.0 has repaired it for a manifest that needs three blocks. */
    private static final String FORMAT_9_REPAIRED =
            "5350474c010000000123456789abcdef0123456789abcdef28b52ffd6000ffad0000280101020300041000fc1f5df8bf"
                    + "3ffeefd9fef76d28b52ffd60003f4d00001000000100fb9f0758502a4d1807000000000000000000001f000000e21739"
                    + "3222000000309404db0a0000000200000066f6f9015350474c";

    private static final String FORMAT_10 =
            "5350474c010000000123456789abcdef0123456789abcdef28b52ffd6000fffd00004801010203040506070808140030"
                    + "fc2ffc7ffccff85ff8fff89ff1bfd87f2c502a4d18040000006535cf3928b52ffd60003f7500001809090a0200fc0f7a"
                    + "b1ff3dc002502a4d1804000000231299173500000041eca87424000000ec6531b00a000000020000002ef9c8bc535047"
                    + "4c";

    private static final String FORMAT_10_REPAIRED =
            "5350474c010000000123456789abcdef0123456789abcdef28b52ffd6000ffad0000280101020300041000fc1f5df8bf"
                    + "3ffeefd9fef76d502a4d18040000006314911828b52ffd60003f4d00001000000100fb9f0758502a4d181300000018b5"
                    + "fb5e0000000000000000000000000000002b0000001cc552dd2e000000f05ca5430a0000000200000041a4ef65535047"
                    + "4c";

    @TempDir
    Path directory;

    private final Random random = new Random(Seed.get());
    private final MemoryStore objects = new MemoryStore();
    private final SnapshotStore store = new SnapshotStore(objects, ManifestCodecTest.TIMELINE);

    /** Some blocks cannot be compressed at all, which leaves a rebuilt layer no room to grow. */
    private byte[] blocks(int count) {
        byte[] blocks = new byte[count * Blocks.SIZE];
        int randomBytes = random.nextBoolean() ? Blocks.SIZE : 1 + random.nextInt(Blocks.SIZE);
        for (int i = 0; i < blocks.length; i++) {
            blocks[i] = i % Blocks.SIZE < randomBytes ? (byte) (random.nextInt() | (i % Blocks.SIZE == 0 ? 1 : 0)) : 0;
        }
        return blocks;
    }

    /** Stores a layer, and returns a manifest whose only file has the layer's first blocks. */
    private Manifest store(byte[] blocks, int used) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        LayerWriter writer = new LayerWriter(store.timeline(), bytes);
        for (int at = 0; at < blocks.length; at += Blocks.SIZE) {
            writer.add(blocks, at);
        }
        writer.finish();
        return store(bytes.toByteArray(), writer.blocks(), used);
    }

    private Manifest store(byte[] content, int blocks, int used) throws IOException {
        Layer layer = new Layer(Layer.name(1, random.nextLong()), blocks, content.length);
        objects.putIfAbsent(store.layerKey(layer.name()), content);
        return using(layer, PATH, used);
    }

    private Manifest golden(String layer) throws IOException {
        return store(HexFormat.of().parseHex(layer), 10, 10);
    }

    private static byte[] goldenBlocks() {
        byte[] blocks = new byte[10 * Blocks.SIZE];
        for (int i = 0; i < blocks.length; i++) {
            blocks[i] = (byte) (1 + i / Blocks.SIZE);
        }
        return blocks;
    }

    private String keyOf(Manifest manifest) {
        return store.objectsOf(manifest).getFirst().key();
    }

    private void overwrite(Manifest manifest, byte[] content) throws IOException {
        objects.delete(keyOf(manifest));
        objects.putIfAbsent(keyOf(manifest), content);
    }

    /** Returns a manifest that the repair does not know, and that uses the whole layer. */
    private Manifest older(Manifest manifest) {
        Layer layer = manifest.layers().getFirst();
        return using(layer, PATH, layer.blocks());
    }

    private Manifest using(Layer layer, String path, int used) {
        SnapshotFile file = new SnapshotFile(path, (long) used * Blocks.SIZE, List.of(new Run(0, used, 0, 0)));
        return new Manifest(
                store.timeline(),
                1,
                1 << 22,
                "image",
                2,
                Lsn.ZERO,
                Lsn.ZERO,
                0,
                List.of(layer),
                List.of(),
                List.of(file));
    }

    private void damage(String key) throws IOException {
        byte[] bytes = objects.content(key);
        int offset = random.nextBoolean() ? random.nextInt(bytes.length) : bytes.length - 1 - random.nextInt(24);
        if (random.nextBoolean()) {
            bytes[offset] ^= (byte) (1 + random.nextInt(255));
        } else {
            objects.delete(key);
            objects.putIfAbsent(key, Arrays.copyOf(bytes, offset));
        }
    }

    private Optional<LayerRebuild.Result> rebuild(Manifest manifest, Optional<Manifest> replayed) throws IOException {
        StoredLayer layer = StoredLayer.of(objects, manifest).getFirst();
        assertTrue(layer.state(true).fault().isPresent());
        LayerRebuild rebuild = new LayerRebuild(layer, NO_CACHE, List.of(manifest));
        if (replayed.isPresent()) {
            rebuild.useReplay(manifest, new SnapshotReader(store, replayed.get(), directory));
        }
        Path file = directory.resolve("layer");
        Optional<LayerRebuild.Result> result = rebuild.write(file);
        if (result.isPresent()) {
            assertEquals(manifest.layers().getFirst().bytes(), Files.size(file));
            objects.replace(layer.key(), file);
            assertEquals(
                    result.get().lost(),
                    layer.lostBlocks(layer.state(true), manifest).values().stream()
                            .flatMapToInt(BitSet::stream)
                            .map(block -> block / LayerFormat.GROUP)
                            .distinct()
                            .count());
        }
        return result;
    }

    /** Returns how many blocks can be read. The store remembers indexes, as a node that runs does. */
    private int readable(Manifest manifest, byte[] expected) {
        SnapshotFile file = manifest.files().getFirst();
        SnapshotReader reader = new SnapshotReader(store, manifest, directory);
        int readable = 0;
        for (int block = 0; block < file.blocks(); block++) {
            byte[] wanted = Arrays.copyOfRange(expected, block * Blocks.SIZE, (block + 1) * Blocks.SIZE);
            try {
                reader.read(
                        file,
                        block,
                        1,
                        (first, count, bytes, offset) ->
                                assertArrayEquals(wanted, Arrays.copyOfRange(bytes, offset, offset + Blocks.SIZE)));
                readable++;
            } catch (IOException e) {
                assertTrue(
                        String.valueOf(e.getMessage())
                                .contains(manifest.layers().getFirst().name()),
                        e::toString);
            }
        }
        return readable;
    }

    @Test
    void withAReplayAllBlocksComeBackAgainAndAgain() throws IOException {
        for (int round = 0; round < 60; round++) {
            int count = 1 + random.nextInt(40);
            int used = 1 + random.nextInt(count);
            byte[] blocks = blocks(count);
            Manifest manifest = store(blocks, used);
            Manifest replayed = store(blocks, used);
            for (int repair = 0; repair < 3; repair++) {
                assertEquals(used, readable(manifest, blocks));
                damage(store.objectsOf(manifest).getFirst().key());
                assertEquals(
                        0,
                        rebuild(manifest, Optional.of(replayed)).orElseThrow().lost());
                assertTrue(readable(older(manifest), blocks) >= used);
            }
            assertEquals(used, readable(manifest, blocks));
        }
    }

    @Test
    void withoutAReplayALostBlockStaysUnreadable() throws IOException {
        int partly = 0;
        for (int round = 0; round < 150; round++) {
            int count = 1 + random.nextInt(40);
            int used = 1 + random.nextInt(count);
            byte[] blocks = blocks(count);
            Manifest manifest = store(blocks, used);
            damage(store.objectsOf(manifest).getFirst().key());
            Optional<LayerRebuild.Result> result = rebuild(manifest, Optional.empty());
            if (result.isPresent()) {
                assertEquals(result.get().lost() == 0, readable(manifest, blocks) == used);
                assertTrue(readable(older(manifest), blocks) >= readable(manifest, blocks));
                partly += Math.min(1, result.get().lost());
            }
        }
        assertTrue(partly > 0, "no layer was rebuilt in part");
    }

    @Test
    void goldenLayersGiveTheirBlocks_andAnErrorForEachOneThatARepairHasLeftOut() throws IOException {
        assertEquals(10, readable(golden(FORMAT_9), goldenBlocks()));
        assertEquals(10, readable(golden(FORMAT_10), goldenBlocks()));
        for (String repaired : List.of(FORMAT_9_REPAIRED, FORMAT_10_REPAIRED)) {
            Manifest manifest = golden(repaired);
            SnapshotDamage damage = new SnapshotDamage(objects, new NewestObjectsCheck(objects));

            assertEquals(3, readable(manifest, goldenBlocks()));
            assertEquals(Set.of(keyOf(manifest)), damage.objectsOf(manifest));
            assertEquals(Set.of(), damage.objectsOf(using(manifest.layers().getFirst(), PATH, 3)));
        }
    }

    /** A repair can prove a replay only while the same blocks give the same bytes, also with a newer zstd. */
    @Test
    void thisBuildWritesTheGoldenBytes() throws IOException {
        Manifest manifest = store(goldenBlocks(), 3);
        assertEquals(FORMAT_10, HexFormat.of().formatHex(objects.content(keyOf(manifest))));

        objects.delete(keyOf(manifest));
        rebuild(manifest, Optional.of(store(goldenBlocks(), 3)));

        assertEquals(FORMAT_10_REPAIRED, HexFormat.of().formatHex(objects.content(keyOf(manifest))));
    }

    @Test
    void anAbsentBlockOfAMapIsAnEmptyPage() throws IOException {
        Layer layer = golden(FORMAT_9_REPAIRED).layers().getFirst();
        byte[] expected = goldenBlocks();
        Arrays.fill(expected, 3 * Blocks.SIZE, expected.length, (byte) 0);

        assertEquals(10, readable(using(layer, PATH + "_vm", 10), expected));
        assertEquals(10, readable(using(layer, PATH + "_fsm", 10), expected));
    }

    @Test
    void aReaderThatHasMetAnAbsentBlockGetsItAfterTheNextRepair() throws IOException {
        Manifest manifest = golden(FORMAT_10_REPAIRED);
        SnapshotFile file = manifest.files().getFirst();
        SnapshotReader reader = new SnapshotReader(store, manifest, directory);
        assertEquals(1, reader.block(file, 0)[0]);
        assertThrows(CorruptSnapshotException.class, () -> reader.block(file, 3));

        overwrite(manifest, HexFormat.of().parseHex(FORMAT_10));

        assertEquals(4, reader.block(file, 3)[0]);
    }

    @Test
    void noGroupIsKeptWithoutAChecksum() throws IOException {
        for (String layer : List.of(FORMAT_9, FORMAT_10)) {
            int end = layer.length() / 2 - LayerFormat.tail(10);
            for (int offset = LayerFormat.HEADER; offset < end; offset++) {
                Manifest manifest = golden(layer);
                byte[] harmed = Arrays.copyOf(objects.content(keyOf(manifest)), end);
                harmed[offset] ^= 0x10;
                overwrite(manifest, harmed);

                if (rebuild(manifest, Optional.empty()).isPresent()) {
                    assertTrue(readable(manifest, goldenBlocks()) < 10);
                } else {
                    assertArrayEquals(harmed, objects.content(keyOf(manifest)));
                }
            }
        }
    }

    @Test
    void anOlderLayerNeedsNoOtherSourceForOneByteOfItsIndex() throws IOException {
        for (int fromEnd = 1; fromEnd <= LayerFormat.tail(10); fromEnd++) {
            Manifest manifest = golden(FORMAT_9);
            byte[] content = objects.content(keyOf(manifest));
            content[content.length - fromEnd] ^= 0x10;

            rebuild(manifest, Optional.empty());

            assertEquals(FORMAT_9, HexFormat.of().formatHex(objects.content(keyOf(manifest))));
        }
    }

    @Test
    void anotherLayerUnderTheSameKeyGivesNoBlock() throws IOException {
        for (int round = 0; round < 20; round++) {
            Manifest manifest = store(blocks(20), 20);
            overwrite(manifest, objects.content(keyOf(store(blocks(round % 2 == 0 ? 11 : 37), 1))));

            assertEquals(Optional.empty(), rebuild(manifest, Optional.empty()));
        }
    }

    @Test
    void aReplayWithOtherBytesThanTheIndexKnowsIsRefused() throws IOException {
        Manifest manifest = golden(FORMAT_9);
        objects.content(keyOf(manifest))[LayerFormat.HEADER + 12] ^= 0x10;
        byte[] other = goldenBlocks();
        other[100]++;

        IOException refusal = assertThrows(IOException.class, () -> rebuild(manifest, Optional.of(store(other, 10))));

        assertEquals("a replay gives other bytes than the layer had", refusal.getMessage());
    }

    @Test
    void theGroupsAfterADamagedOneOutlastTheRepairOfALayerWithoutItsIndex() throws IOException {
        for (int lostBytes : List.of(1, LayerFormat.tail(32))) {
            byte[] blocks = blocks(32);
            Manifest manifest = store(blocks, 32);
            assertEquals(32, readable(manifest, blocks));
            LayerIndex index = store.indexes()
                    .peek(store.indexOf(manifest.layers().getFirst()))
                    .orElseThrow();
            byte[] content = objects.content(keyOf(manifest));
            content[(int) index.range(1, 1).offset()] ^= 0x10;
            overwrite(manifest, Arrays.copyOf(content, content.length - lostBytes));

            assertEquals(lostBytes == 1, rebuild(manifest, Optional.empty()).isPresent());

            assertEquals(24, readable(manifest, blocks));
        }
    }

    @Test
    void aServerDoesNotRepeatTheReadOfATruncatedLayer() throws IOException {
        Manifest manifest = golden(FORMAT_10);
        overwrite(manifest, new byte[LayerFormat.HEADER]);

        CompletionStage<ByteBuffer> read = snapshotBlocks(new SnapshotReader(store, manifest, directory), Runnable::run)
                .read(RelationFile.parse(PATH).orElseThrow(), 0, 1);

        assertEquals(
                UnreadableBlocksException.class,
                read.toCompletableFuture().exceptionNow().getClass());
    }
}
