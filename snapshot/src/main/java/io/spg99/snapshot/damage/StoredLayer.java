package io.spg99.snapshot.damage;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.LayerCopy;
import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.LayerIndex;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ObjectBytes;
import io.spg99.snapshot.PatchFiles;
import io.spg99.snapshot.RunTables;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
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
import java.util.SortedMap;
import java.util.TreeMap;

/** A layer in object storage, for a caller that checks it. Methods block. */
public final class StoredLayer {

    /** @param groups those that a reader cannot use */
    public record Fault(String problem, BitSet groups) {}

    /**
     * What a reader cannot get from the layer.
     *
     * @param absent the positions of the blocks that a repair has not restored
     */
    public record State(Optional<Fault> fault, BitSet absent) {

        public boolean isComplete() {
            return fault.isEmpty() && absent.isEmpty();
        }

        public String problem() {
            return fault.map(Fault::problem)
                    .orElse("a repair has not restored %d of its blocks".formatted(absent.cardinality()));
        }

        private boolean lacks(int position, boolean ofMap) {
            return (fault.isPresent() && fault.get().groups().get(position / LayerFormat.GROUP))
                    || (absent.get(position) && !ofMap);
        }
    }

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

    /** Returns the layer with this key, if the manifest names it. */
    public static Optional<StoredLayer> find(ObjectStore objects, Manifest manifest, String key) {
        return of(objects, manifest).stream()
                .filter(layer -> layer.key().equals(key))
                .findFirst();
    }

    /** Reads a whole object without a manifest. The result is empty if it is damaged, or is no layer. */
    public static Optional<BitSet> absentBlocks(ObjectBytes place, String key, long bytes) throws IOException {
        if (bytes < LayerFormat.HEADER + LayerFormat.FOOTER) {
            return Optional.empty();
        }
        byte[] end = place.read(new ObjectRange(key, bytes - LayerFormat.FOOTER, LayerFormat.FOOTER));
        ByteBuffer footer =
                ByteBuffer.wrap(Arrays.copyOf(end, LayerFormat.FOOTER)).order(ByteOrder.LITTLE_ENDIAN);
        int blocks = footer.getInt();
        if (footer.getInt(LayerFormat.FOOTER - Integer.BYTES) != LayerFormat.MAGIC
                || blocks <= 0
                || blocks > LayerFormat.MOST_BLOCKS
                || LayerFormat.tail(blocks) > bytes - LayerFormat.HEADER) {
            return Optional.empty();
        }
        TimelineId owner = ownerOf(key);
        LayerCopy copy = new LayerCopy(new LayerIndex.Source(key, owner, blocks, bytes), place);
        return copy.problem().isEmpty() ? Optional.of(copy.absent()) : Optional.empty();
    }

    public static TimelineId ownerOf(String key) {
        return new TimelineId(key.split("/", -1)[1]);
    }

    public String key() {
        return source.key();
    }

    public TimelineId owner() {
        return source.owner();
    }

    public int blocks() {
        return source.blocks();
    }

    /** Returns whether the names and lengths of both layers prove that they were stored with the same bytes. */
    public boolean isSameAs(StoredLayer other) {
        return owner().equals(other.owner()) && entry().isSameAs(other.entry());
    }

    private Layer entry() {
        return new Layer(key().substring(key().lastIndexOf('/') + 1), source.blocks(), source.bytes());
    }

    LayerIndex.Source source() {
        return source;
    }

    ObjectStore objects() {
        return objects;
    }

    /** @param whole false to find only a layer that is missing or too short */
    public State state(boolean whole) throws IOException {
        Optional<String> absence = ObjectFormats.absence(objects, key(), source.bytes());
        if (absence.isPresent() || !whole) {
            BitSet all = new BitSet();
            all.set(0, LayerFormat.groups(source.blocks()));
            return new State(absence.map(problem -> new Fault(problem, all)), new BitSet());
        }
        LayerCopy copy = new LayerCopy(source, ObjectBytes.of(objects));
        return new State(copy.problem().map(problem -> new Fault(problem, copy.unreadable())), copy.absent());
    }

    /** Returns the blocks that a reader of the manifest cannot get from this layer, by the path of their file. */
    public SortedMap<String, BitSet> lostBlocks(State state, Manifest manifest) throws IOException {
        SortedMap<String, BitSet> lost = new TreeMap<>();
        for (Use use : state.isComplete() ? List.<Use>of() : uses(manifest)) {
            SnapshotFile.Run run = use.run();
            boolean ofMap = use.file().isMap();
            for (int i = 0; i < run.count(); i++) {
                if (state.lacks(run.position() + i, ofMap)) {
                    BitSet blocks =
                            lost.computeIfAbsent(PatchFiles.dataPath(use.file().path()), path -> new BitSet());
                    if (run.first() < 0) {
                        blocks.set(0, use.file().blocks());
                        break;
                    }
                    blocks.set(run.first() + i);
                }
            }
        }
        return lost;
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
