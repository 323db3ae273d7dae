package io.spg99.snapshot.build;

import io.spg99.snapshot.Layer;
import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.LayerWriter;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.StoredTable;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.SnapshotBytes;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Copies a snapshot to other timelines. A copy gets its own copies of the objects that the snapshot's timeline owns, so
 * it does not depend on that timeline. It names the same foreign objects. Thread-safe; all methods block.
 */
public final class SnapshotCopy {

    /** Own objects up to this total stay in memory, so that copies still work after their timeline was deleted. */
    private static final int MOST_KEPT_BYTES = 1 << 20;

    /** One read takes this many groups, which is at most 2 MB. */
    private static final int GROUPS_AT_ONCE = 32;

    private final SnapshotStore source;
    private final Manifest manifest;
    private final Map<String, byte[]> kept = new HashMap<>();

    public SnapshotCopy(ObjectStore objects, Manifest manifest) throws IOException {
        this.source = new SnapshotStore(objects, manifest.timeline());
        this.manifest = manifest;
        List<StoredObject> all = source.objectsOf(manifest);
        boolean small = source.liveBytes(all) <= MOST_KEPT_BYTES;
        for (StoredObject object : all) {
            if (small && source.owns(object.key())) {
                kept.put(object.key(), objects.read(object.key(), 0, (int) object.bytes()));
            }
        }
    }

    /**
     * Stores the objects of a copy under new names, and returns its manifest, which is not published yet.
     *
     * @param path a file of one block that the copy has with other content
     * @param scratch name for a temporary file of at most one layer
     */
    public Manifest to(SnapshotStore store, SnapshotBuilder.Target target, String path, byte[] block, Path scratch)
            throws IOException {
        Supplier<String> names = target.names();
        List<Layer> layers = new ArrayList<>();
        for (Layer layer : manifest.layers()) {
            layers.add(layer.owner().isPresent() ? layer : copy(layer, store, names.get(), scratch));
        }
        Map<TableObject, TableObject> tables = new HashMap<>();
        for (TableObject object : manifest.tableObjects()) {
            if (object.owner().isEmpty()) {
                tables.put(object, copy(object, store, names.get()));
            }
        }
        SnapshotFile replaced =
                new SnapshotFile(path, Blocks.SIZE, List.of(new SnapshotFile.Run(0, 1, layers.size(), 0)));
        layers.add(storeBlock(block, store, names.get()));
        List<SnapshotFile> files = manifest.files().stream()
                .map(file -> file.path().equals(path) ? replaced : withTables(file, tables))
                .toList();
        return new Manifest(
                store.timeline(),
                manifest.systemIdentifier(),
                manifest.segmentSize(),
                manifest.image(),
                target.generation(),
                target.redo(),
                target.end(),
                target.clock().millis(),
                layers,
                manifest.directories(),
                files);
    }

    private static SnapshotFile withTables(SnapshotFile file, Map<TableObject, TableObject> copies) {
        return file.table()
                .map(table -> table.with(copies.getOrDefault(table.object(), table.object()), table.layers()))
                .map(table -> new SnapshotFile(file.path(), file.size(), table))
                .orElse(file);
    }

    private static Layer storeBlock(byte[] block, SnapshotStore store, String name) throws IOException {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        try (LayerWriter writer = new LayerWriter(store.timeline(), content)) {
            writer.add(block, 0);
            writer.finish();
        }
        store.put(store.layerKey(name), content.toByteArray());
        return new Layer(name, 1, content.size());
    }

    private TableObject copy(TableObject object, SnapshotStore store, String name) throws IOException {
        String key = source.layerKey(object.name());
        byte[] content = read(key, 0, object.bytes());
        List<StoredTable> tables = manifest.files().stream()
                .flatMap(file -> file.table().stream())
                .filter(table -> table.object().equals(object))
                .toList();
        for (StoredTable table : tables) {
            requireIntact(key, table.checksum() == SnapshotBytes.crc(content, table.offset(), table.length()));
        }
        store.putTables(name, content);
        return new TableObject(name, object.bytes(), Optional.empty());
    }

    /** Only the header and the footer depend on the timeline, so the blocks stay compressed. */
    private Layer copy(Layer layer, SnapshotStore store, String name, Path scratch) throws IOException {
        String key = source.layerKey(layer.name());
        byte[] index = readIndex(key, layer);
        byte[] header = LayerFormat.header(store.timeline().uuid());
        Layer copy = new Layer(name, layer.blocks(), layer.bytes(), Optional.empty(), layer.blocksInTables());
        try {
            try (OutputStream out = Files.newOutputStream(scratch)) {
                out.write(header);
                copyGroups(key, index, out);
                out.write(index);
                out.write(LayerFormat.footer(header, index, layer.blocks()));
            }
            store.putLayer(copy, scratch);
        } finally {
            Files.deleteIfExists(scratch);
        }
        return copy;
    }

    private byte[] readIndex(String key, Layer layer) throws IOException {
        int length = LayerFormat.tail(layer.blocks());
        byte[] tail = read(key, layer.bytes() - length, length);
        byte[] index = Arrays.copyOf(tail, length - LayerFormat.FOOTER);
        byte[] footer = LayerFormat.footer(LayerFormat.header(source.timeline().uuid()), index, layer.blocks());
        requireIntact(key, Arrays.equals(footer, Arrays.copyOfRange(tail, index.length, length)));
        return index;
    }

    private void copyGroups(String key, byte[] index, OutputStream out) throws IOException {
        ByteBuffer entries = SnapshotBytes.buffer(index.length).put(index).flip();
        long offset = LayerFormat.HEADER;
        while (entries.hasRemaining()) {
            int count = Math.min(GROUPS_AT_ONCE, entries.remaining() / LayerFormat.INDEX_ENTRY);
            int total = IntStream.range(0, count)
                    .map(i -> entries.getInt(entries.position() + i * LayerFormat.INDEX_ENTRY))
                    .sum();
            byte[] groups = read(key, offset, total);
            int at = 0;
            for (int i = 0; i < count; i++) {
                int length = entries.getInt();
                requireIntact(key, entries.getInt() == SnapshotBytes.crc(groups, at, length));
                at += length;
            }
            out.write(groups);
            offset += total;
        }
    }

    private byte[] read(String key, long offset, int length) throws IOException {
        byte[] content = kept.get(key);
        return content == null
                ? source.objects().read(key, offset, length)
                : Arrays.copyOfRange(content, (int) offset, (int) offset + length);
    }

    private static void requireIntact(String key, boolean intact) throws CorruptSnapshotException {
        if (!intact) {
            throw new CorruptSnapshotException(key, "a checksum is wrong");
        }
    }
}
