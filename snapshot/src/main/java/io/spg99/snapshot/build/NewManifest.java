package io.spg99.snapshot.build;

import io.spg99.snapshot.FileRuns;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.LayerSet;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PatchFiles;
import io.spg99.snapshot.RunTable;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotFile.Run;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.SoftBasebackup;
import io.spg99.snapshot.StoredTable;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.codec.SnapshotBytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Puts the next manifest together file by file, and stores long lists of runs as run tables. Until {@link #finish},
 * layers have the numbers of the previous manifest, and new layers the numbers after those. For one thread.
 */
final class NewManifest {

    private final SnapshotStore store;
    private final Manifest before;
    private final boolean withTables;
    private final SnapshotLimits limits;
    private final Supplier<String> names;
    private final List<SnapshotFile> files = new ArrayList<>();

    /** For each layer, the blocks that run tables refer to. */
    private int[] inTables;

    /** The object of run tables that is being filled, and its name. */
    private final ByteArrayOutputStream tables = new ByteArrayOutputStream();

    private String tablesName = "";
    private final Map<String, TableObject> storedObjects = new HashMap<>();

    NewManifest(
            SnapshotStore store, Manifest before, boolean withTables, SnapshotLimits limits, Supplier<String> names) {
        this.store = store;
        this.before = before;
        this.withTables = withTables;
        this.limits = limits;
        this.names = names;
        this.inTables = before.layers().stream().mapToInt(Layer::blocksInTables).toArray();
    }

    /** Whether a file of the previous manifest has its runs where this manifest wants them. */
    boolean canKeep(SnapshotFile file) {
        return file.table().isPresent() ? withTables : !needsTable(file.path(), file.runs());
    }

    /** What a start needs stays in the manifest: files that it writes, and runs in the base image. */
    private boolean needsTable(String path, List<Run> runs) {
        return withTables
                && runs.size() > limits.inlineRuns()
                && runs.size() <= RunTable.MOST_RUNS
                && SoftBasebackup.isReadThrough(PatchFiles.dataPath(path))
                && runs.stream().noneMatch(run -> run.isIn(SnapshotFile.IMAGE));
    }

    /** Adds a file of the previous manifest as it is. It shares its run table with that manifest. */
    void keep(SnapshotFile file) {
        files.add(file);
    }

    /** Notes that a file of the previous manifest is not kept. */
    void release(SnapshotFile file, FileRuns runs) {
        if (file.table().isPresent()) {
            count(runs.all(), -1);
        }
    }

    void add(String path, long size, List<Run> runs) throws IOException {
        if (!needsTable(path, runs)) {
            files.add(new SnapshotFile(path, size, runs));
            return;
        }
        BitSet numbers = new BitSet();
        int storedBlocks = 0;
        for (Run run : runs) {
            if (run.layer() >= 0) {
                numbers.set(run.layer());
                storedBlocks += run.count();
            }
        }
        count(runs, 1);
        LayerSet layers = LayerSet.of(numbers);
        byte[] encoded = RunTable.encode(runs, layers.toArray());
        int offset = append(encoded);
        // The object's final length replaces this one in finish().
        TableObject object = new TableObject(tablesName, tables.size(), Optional.empty());
        int checksum = SnapshotBytes.crc(encoded, 0, encoded.length);
        SnapshotFile file = new SnapshotFile(
                path,
                size,
                new StoredTable(object, offset, encoded.length, checksum, runs.size(), storedBlocks, layers));
        // Decoding proves that the table can be read, and the next snapshot will probably need it.
        RunTable.Source source = store.tableOf(file);
        store.indexes().put(source, source.decode(encoded));
        files.add(file);
        if (tables.size() >= limits.tableObjectBytes()) {
            storeTables();
        }
    }

    private void count(List<Run> runs, int sign) {
        for (Run run : runs) {
            if (run.layer() >= inTables.length) {
                inTables = Arrays.copyOf(inTables, 2 * run.layer() + 1);
            }
            if (run.layer() >= 0) {
                inTables[run.layer()] += sign * run.count();
            }
        }
    }

    /** Returns the table's offset. */
    private int append(byte[] table) {
        if (tables.size() == 0) {
            tablesName = names.get();
            tables.writeBytes(SnapshotBytes.buffer(TableObject.HEADER)
                    .putInt(TableObject.MAGIC)
                    .putInt(TableObject.VERSION)
                    .array());
        }
        tables.writeBytes(table);
        return tables.size() - table.length;
    }

    private void storeTables() throws IOException {
        if (tables.size() > 0) {
            store.putTables(tablesName, tables.toByteArray());
            storedObjects.put(tablesName, new TableObject(tablesName, tables.size(), Optional.empty()));
            tables.reset();
        }
    }

    /**
     * Stores the last run tables. The result names only the layers that its files refer to. That is decided from the
     * files themselves, so a wrong count of blocks could delay compaction but never lose a layer.
     */
    Manifest finish(SnapshotBuilder.Target target, List<String> directories, List<Layer> added) throws IOException {
        storeTables();
        List<Layer> all = new ArrayList<>(before.layers());
        all.addAll(added);
        BitSet needed = new BitSet();
        BitSet ofTables = new BitSet();
        for (SnapshotFile file : files) {
            file.table()
                    .ifPresent(table -> Arrays.stream(table.layers().toArray()).forEach(ofTables::set));
            for (Run run : file.inlineRuns()) {
                if (run.layer() >= 0) {
                    needed.set(run.layer());
                }
            }
        }
        needed.or(ofTables);
        List<Layer> layers = new ArrayList<>();
        int[] numbers = new int[all.size()];
        for (int old = needed.nextSetBit(0); old >= 0; old = needed.nextSetBit(old + 1)) {
            numbers[old] = layers.size();
            layers.add(all.get(old).withBlocksInTables(ofTables.get(old) ? inTables[old] : 0));
        }
        return new Manifest(
                before.timeline(),
                before.systemIdentifier(),
                before.segmentSize(),
                before.image(),
                target.generation(),
                target.redo(),
                target.end(),
                target.clock().millis(),
                layers,
                directories,
                files.stream()
                        .sorted(Comparator.comparing(SnapshotFile::path))
                        .map(file -> renumbered(file, numbers))
                        .toList());
    }

    private SnapshotFile renumbered(SnapshotFile file, int[] numbers) {
        if (file.table().isPresent()) {
            StoredTable table = file.table().get();
            BitSet layers = new BitSet();
            Arrays.stream(table.layers().toArray()).forEach(old -> layers.set(numbers[old]));
            TableObject object = storedObjects.getOrDefault(table.object().name(), table.object());
            return new SnapshotFile(file.path(), file.size(), table.with(object, LayerSet.of(layers)));
        }
        if (file.runs().stream().allMatch(run -> run.layer() < 0 || numbers[run.layer()] == run.layer())) {
            return file;
        }
        List<Run> runs = file.runs().stream()
                .map(run ->
                        run.layer() < 0 ? run : new Run(run.first(), run.count(), numbers[run.layer()], run.position()))
                .toList();
        return new SnapshotFile(file.path(), file.size(), runs);
    }
}
