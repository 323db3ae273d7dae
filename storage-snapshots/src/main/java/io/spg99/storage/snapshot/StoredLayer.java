package io.spg99.storage.snapshot;

import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.wal.TimelineId;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/** A layer in object storage, for a caller that checks it. Methods block. */
public final class StoredLayer {

    /** @param groups those that a reader cannot use */
    public record Fault(String problem, BitSet groups) {}

    /** Blocks of a file that are in this layer. */
    record Use(SnapshotFile file, SnapshotFile.Run run) {}

    private final ObjectStore objects;
    private final LayerIndex.Source source;

    private StoredLayer(ObjectStore objects, LayerIndex.Source source) {
        this.objects = objects;
        this.source = source;
    }

    /** Returns the layers that a manifest names, the oldest first. */
    public static List<StoredLayer> of(ObjectStore objects, Manifest manifest) {
        SnapshotStore store = new SnapshotStore(objects, manifest.timeline());
        return manifest.layers().stream()
                .map(layer -> new StoredLayer(objects, store.indexOf(layer)))
                .toList();
    }

    /** Reads a whole object without a manifest. Returns false if it is damaged, or is no layer. */
    public static boolean isIntact(ObjectStore objects, String key, long bytes) throws IOException {
        return isIntact(ObjectBytes.of(objects), key, bytes);
    }

    /** The same for a copy of the object in any place. */
    public static boolean isIntact(ObjectBytes place, String key, long bytes) throws IOException {
        if (bytes < LayerFormat.HEADER + LayerFormat.FOOTER) {
            return false;
        }
        byte[] end = place.read(new ObjectRange(key, bytes - LayerFormat.FOOTER, LayerFormat.FOOTER));
        ByteBuffer footer =
                ByteBuffer.wrap(Arrays.copyOf(end, LayerFormat.FOOTER)).order(ByteOrder.LITTLE_ENDIAN);
        int blocks = footer.getInt();
        if (footer.getInt(LayerFormat.FOOTER - Integer.BYTES) != LayerFormat.MAGIC
                || blocks <= 0
                || blocks > LayerFormat.MOST_BLOCKS
                || LayerFormat.tail(blocks) > bytes - LayerFormat.HEADER) {
            return false;
        }
        TimelineId owner = new TimelineId(key.split("/", -1)[1]);
        return new LayerCopy(new LayerIndex.Source(key, owner, blocks, bytes), place)
                .problem()
                .isEmpty();
    }

    public String key() {
        return source.key();
    }

    public TimelineId owner() {
        return source.owner();
    }

    LayerIndex.Source source() {
        return source;
    }

    ObjectStore objects() {
        return objects;
    }

    /** @param whole false to find only a layer that is missing or too short */
    public Optional<Fault> check(boolean whole) throws IOException {
        Optional<String> absence = ObjectFormats.absence(objects, key(), source.bytes());
        if (absence.isPresent()) {
            BitSet all = new BitSet();
            all.set(0, LayerFormat.groups(source.blocks()));
            return Optional.of(new Fault(absence.get(), all));
        }
        if (!whole) {
            return Optional.empty();
        }
        LayerCopy copy = new LayerCopy(source, ObjectBytes.of(objects));
        return copy.problem().map(problem -> new Fault(problem, copy.unreadable()));
    }

    /** Returns the paths of the manifest's files that have blocks in these groups, or may have. */
    public List<String> filesIn(BitSet groups, Manifest manifest) throws IOException {
        return uses(manifest).stream()
                .filter(use -> {
                    int next = groups.nextSetBit(use.run().position() / LayerFormat.GROUP);
                    return next >= 0
                            && next * LayerFormat.GROUP
                                    < use.run().position() + use.run().count();
                })
                .map(use -> PatchFiles.dataPath(use.file().path()))
                .distinct()
                .toList();
    }

    /** If the run table of a file cannot be read, the result says that the file uses the whole layer, from block -1. */
    List<Use> uses(Manifest manifest) throws IOException {
        SnapshotStore store = new SnapshotStore(objects, manifest.timeline());
        int number = manifest.layers().stream().map(store::indexOf).toList().indexOf(source);
        RunTables tables = new RunTables(store, manifest);
        List<Use> uses = new ArrayList<>();
        for (SnapshotFile file : number < 0 ? List.<SnapshotFile>of() : manifest.files()) {
            if (file.table().isPresent()
                    && Arrays.binarySearch(file.table().get().layers().toArray(), number) < 0) {
                continue;
            }
            try {
                tables.forEach(
                        List.of(file),
                        (i, runs) -> runs.all().stream()
                                .filter(run -> run.isIn(number))
                                .forEach(run -> uses.add(new Use(file, run))));
            } catch (CorruptSnapshotException | FileNotFoundException | EOFException e) {
                uses.add(new Use(file, new SnapshotFile.Run(-1, source.blocks(), number, 0)));
            }
        }
        return uses;
    }
}
