package io.spg99.snapshot.damage;

import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ObjectBytes;
import io.spg99.snapshot.PatchFiles;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.StoredTable;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.codec.SnapshotBytes;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An object of run tables, as one manifest uses it, for a caller that checks or rebuilds it. Methods block. */
public final class StoredTables {

    /** @param files the paths of those whose table cannot be read */
    public record Fault(String problem, List<String> files) {}

    private static final byte[] HEADER = SnapshotBytes.buffer(TableObject.HEADER)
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

    /** Returns the object with this key, if the manifest names it. */
    public static Optional<StoredTables> find(ObjectStore objects, Manifest manifest, String key) {
        return of(objects, manifest).stream()
                .filter(tables -> tables.key.equals(key))
                .findFirst();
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
        return SnapshotBytes.crc(content, table.offset(), table.length()) == table.checksum();
    }

    /**
     * Returns the stored content of an object or of its copy, in which each damaged table is replaced if the other of the
     * two or one of the places has it. It keeps all other bytes, because an unknown manifest may need them.
     *
     * @param users the same object as several manifests use it
     */
    public static byte[] merge(String which, List<StoredTables> users, List<ObjectBytes> places) throws IOException {
        StoredTables any = users.getFirst();
        List<String> keys = List.of(which, which.equals(any.key) ? TableObject.copyKey(any.key) : any.key);
        byte[] content = new byte[any.bytes];
        int filled = 0;
        for (ObjectBytes place : Stream.concat(Stream.of(ObjectBytes.of(any.store.objects())), places.stream())
                .toList()) {
            for (String key : keys) {
                byte[] copy = place.read(new ObjectRange(key, 0, any.bytes));
                if (copy.length > filled) {
                    System.arraycopy(copy, filled, content, filled, copy.length - filled);
                    filled = copy.length;
                }
                byte[] whole = Arrays.copyOf(copy, any.bytes);
                users.forEach(user -> user.takeTables(whole, content));
            }
        }
        System.arraycopy(HEADER, 0, content, 0, HEADER.length);
        return content;
    }

    private void takeTables(byte[] copy, byte[] content) {
        for (SnapshotFile file : files) {
            StoredTable table = file.table().orElseThrow();
            if (hasTable(copy, file)) {
                System.arraycopy(copy, table.offset(), content, table.offset(), table.length());
            }
        }
    }

    /**
     * Adds the tables that the content lacks, as far as a replay gives them. The manifest's checksums prove each one.
     *
     * @param again a snapshot that was made without this object
     */
    public void fillIn(byte[] content, SnapshotReader again) throws IOException {
        for (SnapshotFile file : files) {
            if (!hasTable(content, file)) {
                int offset = file.table().orElseThrow().offset();
                RunTableRebuild.find(store, manifest, file, again)
                        .ifPresent(found -> System.arraycopy(found, 0, content, offset, found.length));
            }
        }
    }

    /** Returns true if the content has a table that the stored object, or its copy, lacks. */
    public boolean gainsFrom(byte[] content, String which) throws IOException {
        byte[] stored = read(ObjectBytes.of(store.objects()), which);
        return files.stream().anyMatch(file -> hasTable(content, file) && !hasTable(stored, file));
    }

    /** Returns whether the other object has the same length, and one of the same tables at the same place. */
    public boolean resembles(StoredTables other) {
        return bytes == other.bytes && !Collections.disjoint(checksums(), other.checksums());
    }

    private Set<List<Integer>> checksums() {
        return files.stream()
                .map(file -> file.table().orElseThrow())
                .map(table -> List.of(table.offset(), table.checksum()))
                .collect(Collectors.toSet());
    }
}
