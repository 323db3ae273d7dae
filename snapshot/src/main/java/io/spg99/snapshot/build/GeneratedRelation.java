package io.spg99.snapshot.build;

import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodec;
import io.spg99.snapshot.RunList;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * Adds a large relation to a snapshot, to measure what the size of a database costs. The relation looks as if it had
 * been loaded and then updated at random. Its run tables are stored, but its layers are only named, so nothing may read
 * its blocks. Only for benchmarks and tests.
 */
public final class GeneratedRelation {

    private static final int FILE_BLOCKS = (1 << 30) / Blocks.SIZE;
    private static final int LAYER_BLOCKS = SnapshotLimits.DEFAULT.layerBlocks();
    private static final double UPDATED = 0.05;

    private final SplittableRandom random;
    private final int firstLoadLayer;
    private final int firstUpdateLayer;

    /** The blocks so far in each layer of updates. Each of these layers has blocks of all files. */
    private final int[] updates;

    private long loaded;

    private GeneratedRelation(int firstLayer, long blocks, long seed) {
        random = new SplittableRandom(seed);
        firstLoadLayer = firstLayer;
        firstUpdateLayer = firstLayer + (int) Math.ceilDiv(blocks, LAYER_BLOCKS);
        updates = new int[1 + (int) (blocks * UPDATED / (0.9 * LAYER_BLOCKS))];
    }

    /**
     * Replaces a snapshot by one of the same name that also has the relation. No other program may use the timeline
     * meanwhile. Blocks.
     *
     * @param relation its first file, which the snapshot must not have
     * @param bytes    its size
     */
    public static Manifest addTo(SnapshotStore store, Manifest snapshot, RelationFile relation, long bytes, long seed)
            throws IOException {
        Clock clock = Clock.fixed(Instant.ofEpochMilli(snapshot.madeAtMillis()), ZoneOffset.UTC);
        SnapshotBuilder.Target target =
                new SnapshotBuilder.Target(snapshot.generation(), snapshot.redo(), snapshot.end(), clock, seed << 32);
        Supplier<String> names = target.names();
        long blocks = bytes / Blocks.SIZE;
        boolean withTables = 2 * UPDATED * blocks > SnapshotLimits.DEFAULT.version2Runs();
        NewManifest manifest = new NewManifest(store, snapshot, withTables, SnapshotLimits.DEFAULT, names);
        snapshot.files().forEach(manifest::keep);
        GeneratedRelation generated = new GeneratedRelation(snapshot.layers().size(), blocks, seed);
        for (int segment = 0; generated.loaded < blocks; segment++) {
            int count = (int) Math.min(FILE_BLOCKS, blocks - generated.loaded);
            String path = relation.path() + (segment == 0 ? "" : "." + segment);
            manifest.add(path, (long) count * Blocks.SIZE, generated.nextFile(count));
        }
        Manifest made = manifest.finish(target, snapshot.directories(), generated.layers(names));
        byte[] encoded = ManifestCodec.encode(made);
        for (String prefix : List.of(store.manifests(), store.copies())) {
            store.objects().delete(prefix + SnapshotStore.name(made));
            store.objects().putIfAbsent(prefix + SnapshotStore.name(made), encoded);
        }
        return made;
    }

    private List<SnapshotFile.Run> nextFile(int blocks) {
        RunList runs = new RunList();
        long end = loaded + blocks;
        while (loaded < end) {
            // The distance to the next updated block has a geometric distribution.
            long updated = Math.min(end, loaded + (long) (random.nextExponential() / -Math.log1p(-UPDATED)));
            while (loaded < updated) {
                int position = (int) (loaded % LAYER_BLOCKS);
                int count = (int) Math.min(updated - loaded, LAYER_BLOCKS - position);
                runs.add(count, firstLoadLayer + (int) (loaded / LAYER_BLOCKS), position);
                loaded += count;
            }
            if (loaded < end) {
                int layer = random.nextInt(updates.length);
                runs.add(1, firstUpdateLayer + layer, updates[layer]++);
                loaded++;
            }
        }
        return runs.finish();
    }

    /** None of them is small or half empty in a large relation, so compaction does not read them. */
    private List<Layer> layers(Supplier<String> names) {
        List<Layer> layers = new ArrayList<>();
        for (long first = 0; first < loaded; first += LAYER_BLOCKS) {
            layers.add(layer(names, (int) Math.min(LAYER_BLOCKS, loaded - first)));
        }
        for (int blocks : updates) {
            layers.add(layer(names, Math.max(1, blocks)));
        }
        return layers;
    }

    private Layer layer(Supplier<String> names, int blocks) {
        return new Layer(names.get(), blocks, (long) blocks * Blocks.SIZE / 2 + random.nextInt(blocks * 64));
    }
}
