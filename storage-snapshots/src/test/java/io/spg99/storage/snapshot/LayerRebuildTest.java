package io.spg99.storage.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.snapshot.SnapshotFile.Run;
import io.spg99.storage.wal.Lsn;
import io.spg99.testing.rules.Seed;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Random layers get random damage. A rebuilt layer keeps its length, and never gives a wrong block. */
class LayerRebuildTest {

    private static final String PATH = "base/1/16400";
    private static final ObjectBytes NO_CACHE = range -> new byte[0];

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
            blocks[i] = i % Blocks.SIZE < randomBytes ? (byte) random.nextInt() : 0;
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
        Layer layer = new Layer(Layer.name(1, random.nextLong()), writer.blocks(), writer.length());
        objects.putIfAbsent(store.layerKey(layer.name()), bytes.toByteArray());
        SnapshotFile file = new SnapshotFile(PATH, (long) used * Blocks.SIZE, List.of(new Run(0, used, 0, 0)));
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
        assertTrue(layer.check(true).isPresent());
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
                    layer.check(true).map(fault -> fault.groups().cardinality()).orElse(0));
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
                partly += Math.min(1, result.get().lost());
            }
        }
        assertTrue(partly > 0, "no layer was rebuilt in part");
    }
}
