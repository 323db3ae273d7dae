package io.spg99.snapshot;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.SnapshotBytes;
import io.spg99.storage.object.ObjectStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.BitSet;
import java.util.Optional;
import java.util.Random;

/** Small objects with right checksums, for tests outside this package. */
public final class SampleObjects {

    private static final int TABLE_BYTES = 8;

    private SampleObjects() {}

    /** Stores a layer of one block. */
    public static Layer putLayer(ObjectStore objects, TimelineId timeline, String name) throws IOException {
        byte[] block = new byte[Blocks.SIZE];
        System.arraycopy(noise(name, 64), 0, block, 0, 64);
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        try (LayerWriter writer = new LayerWriter(timeline, content)) {
            writer.add(block, 0);
            writer.finish();
        }
        objects.putIfAbsent(new SnapshotStore(objects, timeline).layerKey(name), content.toByteArray());
        return new Layer(name, 1, content.size());
    }

    /** Stores an object of run tables and its twin, and returns the file that uses it. The table cannot be decoded. */
    public static SnapshotFile putTables(ObjectStore objects, TimelineId timeline, String name) throws IOException {
        byte[] content = SnapshotBytes.buffer(TableObject.HEADER + TABLE_BYTES)
                .putInt(TableObject.MAGIC)
                .putInt(TableObject.VERSION)
                .put(noise(name, TABLE_BYTES))
                .array();
        new SnapshotStore(objects, timeline).putTables(name, content);
        return new SnapshotFile(
                "base/5/16384",
                Blocks.SIZE,
                new StoredTable(
                        new TableObject(name, content.length, Optional.empty()),
                        TableObject.HEADER,
                        TABLE_BYTES,
                        SnapshotBytes.crc(content, TableObject.HEADER, TABLE_BYTES),
                        1,
                        0,
                        LayerSet.of(new BitSet())));
    }

    private static byte[] noise(String name, int length) {
        byte[] bytes = new byte[length];
        new Random(name.hashCode()).nextBytes(bytes);
        return bytes;
    }
}
