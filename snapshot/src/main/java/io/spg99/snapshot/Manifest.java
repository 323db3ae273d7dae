package io.spg99.snapshot;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.Blocks;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot: the complete state of a timeline's files at {@code end}. A standby that starts on these files needs the
 * WAL from {@code redo} on.
 *
 * @param systemIdentifier PostgreSQL's system identifier, as in the files' {@code pg_control}
 * @param segmentSize the size of a WAL segment in bytes
 * @param image the key of the base image, which holds the blocks that have never changed
 * @param generation the generation whose WAL ends at {@code end}
 * @param redo where PostgreSQL begins to replay
 * @param end the end of the checkpoint record that was the target of redo; no byte of the snapshot is newer
 * @param madeAtMillis when it was made, in milliseconds since 1970
 * @param layers the layers that {@code files} refer to; a later snapshot keeps their order
 * @param directories all directories, parents first
 * @param files all files in the order of their paths, including the {@link PatchFiles}
 */
public record Manifest(
        TimelineId timeline,
        long systemIdentifier,
        int segmentSize,
        String image,
        int generation,
        Lsn redo,
        Lsn end,
        long madeAtMillis,
        List<Layer> layers,
        List<String> directories,
        List<SnapshotFile> files) {

    public Manifest {
        layers = List.copyOf(layers);
        directories = List.copyOf(directories);
        files = List.copyOf(files);
        if (redo.isAfter(end)) {
            throw new IllegalArgumentException("redo beyond the end: redo=" + redo + " end=" + end);
        }
        directories.forEach(SnapshotFile::requirePath);
        String before = "";
        for (SnapshotFile file : files) {
            if (file.path().compareTo(before) <= 0) {
                throw new IllegalArgumentException("files are not in order: path=" + file.path());
            }
            before = file.path();
            for (SnapshotFile.Run run : file.inlineRuns()) {
                requireInLayer(file, run, layers);
            }
            if (file.table().isPresent() && file.table().get().layers().end() > layers.size()) {
                throw new IllegalArgumentException("run table refers to a layer that is missing: path=" + file.path());
            }
            if (PatchFiles.isOne(file)) {
                requireDataFile(file, files);
            }
        }
    }

    private static void requireDataFile(SnapshotFile patches, List<SnapshotFile> files) {
        if (find(files, PatchFiles.dataPath(patches.path()))
                .filter(data -> data.size() == patches.size())
                .isEmpty()) {
            throw new IllegalArgumentException("patches belong to no file of their size: path=" + patches.path());
        }
    }

    /** The files that a data directory has. */
    public List<SnapshotFile> dataFiles() {
        return hasPatches()
                ? files.stream().filter(file -> !PatchFiles.isOne(file)).toList()
                : files;
    }

    public boolean hasPatches() {
        return !files.isEmpty() && PatchFiles.isOne(files.getLast());
    }

    /** Returns the uncompressed size in bytes of the files' blocks that are in layers. */
    public long storedBytes() {
        return Blocks.SIZE
                * files.stream().mapToLong(SnapshotFile::storedBlocks).sum();
    }

    private static void requireInLayer(SnapshotFile file, SnapshotFile.Run run, List<Layer> layers) {
        boolean exists = run.layer() < 0
                ? run.layer() >= SnapshotFile.ZEROS && run.position() == 0
                : run.layer() < layers.size()
                        && run.position() >= 0
                        && run.position() <= layers.get(run.layer()).blocks() - run.count();
        if (!exists) {
            throw new IllegalArgumentException("blocks that are in no layer: path=" + file.path() + " run=" + run);
        }
    }

    /** Start of the first WAL segment that a server started on these files needs. */
    public Lsn walStart() {
        return redo.segmentStart(segmentSize);
    }

    /** The file of that path, if there is one. */
    public Optional<SnapshotFile> file(String path) {
        return find(files, path);
    }

    private static Optional<SnapshotFile> find(List<SnapshotFile> files, String path) {
        int low = 0;
        int high = files.size() - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            int order = files.get(middle).path().compareTo(path);
            if (order == 0) {
                return Optional.of(files.get(middle));
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return Optional.empty();
    }

    /** The size of its layers that belong to other timelines. */
    public long sharedBytes() {
        return layers.stream()
                .filter(layer -> layer.owner().isPresent())
                .mapToLong(Layer::bytes)
                .sum();
    }

    /** The same files as a snapshot of a new timeline, which refers to this one's objects under their owners. */
    public Manifest sharedWith(TimelineId child) {
        List<Layer> shared = layers.stream()
                .map(layer -> new Layer(
                        layer.name(), layer.blocks(), layer.bytes(), orOwn(layer.owner()), layer.blocksInTables()))
                .toList();
        List<SnapshotFile> sharing = files.stream().map(this::shared).toList();
        return with(child, systemIdentifier, image, shared, directories, sharing);
    }

    private SnapshotFile shared(SnapshotFile file) {
        if (file.table().isEmpty()) {
            return file;
        }
        StoredTable table = file.table().get();
        TableObject object = table.object();
        TableObject owned = new TableObject(object.name(), object.bytes(), orOwn(object.owner()));
        return new SnapshotFile(file.path(), file.size(), table.with(owned, table.layers()));
    }

    private Optional<TimelineId> orOwn(Optional<TimelineId> owner) {
        return Optional.of(owner.orElse(timeline));
    }

    public Manifest withSystemIdentifier(long identifier) {
        return with(timeline, identifier, image, layers, directories, files);
    }

    /** The oldest version of the stored format that can express this manifest. */
    public int version() {
        if (hasPatches()) {
            return 3;
        }
        return hasTables() || layers.stream().anyMatch(layer -> layer.owner().isPresent()) ? 2 : 1;
    }

    public boolean hasTables() {
        return files.stream().anyMatch(file -> file.table().isPresent());
    }

    /** The objects that hold its run tables. */
    public List<TableObject> tableObjects() {
        return files.stream()
                .flatMap(file -> file.table().stream())
                .map(StoredTable::object)
                .distinct()
                .toList();
    }

    /** For each layer, how many of its blocks the files refer to. */
    public int[] blocksInUse() {
        int[] used = layers.stream().mapToInt(Layer::blocksInTables).toArray();
        for (SnapshotFile file : files) {
            for (SnapshotFile.Run run : file.inlineRuns()) {
                if (run.layer() >= 0) {
                    used[run.layer()] += run.count();
                }
            }
        }
        return used;
    }

    /** Bytes of all data files. */
    public long size() {
        return dataFiles().stream().mapToLong(SnapshotFile::size).sum();
    }

    /** The same files over a copy of the base image that has another key. */
    public Manifest withImage(String copy) {
        return with(timeline, systemIdentifier, copy, layers, directories, files);
    }

    public Manifest withContent(List<String> paths, List<SnapshotFile> content) {
        return with(timeline, systemIdentifier, image, layers, paths, content);
    }

    private Manifest with(
            TimelineId owner,
            long identifier,
            String key,
            List<Layer> stored,
            List<String> paths,
            List<SnapshotFile> content) {
        return new Manifest(
                owner, identifier, segmentSize, key, generation, redo, end, madeAtMillis, stored, paths, content);
    }
}
