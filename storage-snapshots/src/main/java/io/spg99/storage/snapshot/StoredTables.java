package io.spg99.storage.snapshot;

import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** An object of run tables, as one manifest uses it, for a caller that checks or rebuilds it. Methods block. */
public final class StoredTables {

    /** @param files the paths of those whose table cannot be read */
    public record Fault(String problem, List<String> files) {}

    /** Makes the manifest's snapshot again, from an older one. */
    @FunctionalInterface
    public interface Replay {
        SnapshotReader run() throws IOException;
    }

    private static final byte[] HEADER = LayerFormat.buffer(TableObject.HEADER)
            .putInt(TableObject.MAGIC)
            .putInt(TableObject.VERSION)
            .array();

    private final SnapshotStore store;
    private final Manifest manifest;
    private final List<SnapshotFile> files;
    private final String key;
    private final int bytes;

    private StoredTables(SnapshotStore store, Manifest manifest, List<SnapshotFile> files) {
        this.store = store;
        this.manifest = manifest;
        this.files = files;
        this.key = store.tableOf(files.getFirst()).range().key();
        this.bytes = files.getFirst().table().orElseThrow().object().bytes();
    }

    /** Returns the objects of run tables that a manifest names. */
    public static List<StoredTables> of(ObjectStore objects, Manifest manifest) {
        SnapshotStore store = new SnapshotStore(objects, manifest.timeline());
        return manifest.files().stream()
                .filter(file -> file.table().isPresent())
                .collect(Collectors.groupingBy(
                        file -> file.table().orElseThrow().object(), LinkedHashMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(files -> new StoredTables(store, manifest, files))
                .toList();
    }

    public String key() {
        return key;
    }

    /** Returns true if an object begins as one of run tables does, and so is no layer. */
    public static boolean hasHeader(ObjectBytes place, String key) throws IOException {
        return Arrays.equals(HEADER, place.read(new ObjectRange(key, 0, HEADER.length)));
    }

    /** Returns true if the content has the object's length, and all tables that the manifest uses. */
    public boolean areIn(byte[] content) {
        return content.length == bytes && files.stream().allMatch(file -> hasTable(content, file));
    }

    /** @param which the key of the object, or of its copy */
    public Optional<Fault> check(String which) throws IOException {
        byte[] content = read(ObjectBytes.of(store.objects()), which);
        List<String> damaged = files.stream()
                .filter(file -> !hasTable(content, file))
                .map(file -> PatchFiles.dataPath(file.path()))
                .toList();
        return ObjectFormats.absence(store.objects(), which, bytes)
                .or(() -> damaged.isEmpty()
                        ? Optional.empty()
                        : Optional.of("the checksum is wrong in %d of its run tables".formatted(damaged.size())))
                .or(() -> Arrays.equals(content, 0, HEADER.length, HEADER, 0, HEADER.length)
                        ? Optional.empty()
                        : Optional.of("its header is damaged"))
                .map(problem -> new Fault(problem, damaged));
    }

    private byte[] read(ObjectBytes place, String which) throws IOException {
        return Arrays.copyOf(place.read(new ObjectRange(which, 0, bytes)), bytes);
    }

    private static boolean hasTable(byte[] content, SnapshotFile file) {
        StoredTable table = file.table().orElseThrow();
        return LayerFormat.crc(content, table.offset(), table.length()) == table.checksum();
    }

    /**
     * Returns the object's content, with each table from the first source that has it: the object, its copy, the cache
     * or a replay. A table that none of them has stays damaged.
     */
    public byte[] rebuild(ObjectBytes cache, Replay replay) throws IOException {
        ObjectBytes bucket = ObjectBytes.of(store.objects());
        List<byte[]> copies = List.of(read(bucket, key), read(bucket, TableObject.copyKey(key)), read(cache, key));
        // A branch may need tables that this manifest does not name, so the best copy is the base.
        byte[] content = copies.stream()
                .max(Comparator.comparingLong(copy ->
                        files.stream().filter(file -> hasTable(copy, file)).count()))
                .orElseThrow()
                .clone();
        System.arraycopy(HEADER, 0, content, 0, HEADER.length);
        for (SnapshotFile file : files) {
            StoredTable table = file.table().orElseThrow();
            Optional<byte[]> intact = copies.stream()
                    .filter(copy -> hasTable(copy, file))
                    .findFirst()
                    .map(copy -> Arrays.copyOfRange(copy, table.offset(), table.offset() + table.length()));
            if (intact.isEmpty()) {
                intact = RunTableRebuild.find(store, manifest, file, replay.run());
            }
            intact.ifPresent(found -> System.arraycopy(found, 0, content, table.offset(), found.length));
        }
        return content;
    }
}
