package io.spg99.snapshot.damage;

import io.spg99.snapshot.Layer;
import io.spg99.snapshot.LayerCopy;
import io.spg99.snapshot.LayerFormat;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ObjectBytes;
import io.spg99.snapshot.RunList;
import io.spg99.snapshot.RunTable;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.StoredTable;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.codec.SnapshotBytes;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Makes a lost run table again. A replay gives the content of the file, and each of its blocks is then looked for in
 * the layers that the manifest lists for the file. The manifest's checksum of the table proves the result.
 */
final class RunTableRebuild {

    private RunTableRebuild() {}

    /**
     * Returns the table as it was stored. It reads all layers of the file. Blocks.
     *
     * @param again a snapshot with the same end as {@code manifest}, which was made without this table
     */
    static Optional<byte[]> find(SnapshotStore store, Manifest manifest, SnapshotFile file, SnapshotReader again)
            throws IOException {
        StoredTable table = file.table().orElseThrow();
        Optional<SnapshotFile> replayed =
                again.manifest().file(file.path()).filter(found -> found.size() == file.size());
        if (replayed.isEmpty()) {
            return Optional.empty();
        }
        Map<UUID, Deque<Integer>> wanted = new HashMap<>();
        again.withoutPatches().read(replayed.get(), 0, file.blocks(), (first, count, bytes, offset) -> {
            for (int i = 0; i < count; i++) {
                wanted.computeIfAbsent(digest(bytes, offset + i * Blocks.SIZE), _ -> new ArrayDeque<>())
                        .add(first + i);
            }
        });
        int[] layerOf = new int[file.blocks()];
        int[] positionOf = new int[file.blocks()];
        Arrays.fill(layerOf, SnapshotFile.ZEROS);
        int[] layers = table.layers().toArray();
        // If compaction has copied a block, the table names the newer layer.
        for (int rank = layers.length - 1; rank >= 0; rank--) {
            Layer layer = manifest.layers().get(layers[rank]);
            LayerCopy copy = new LayerCopy(store.indexOf(layer), ObjectBytes.of(store.objects()));
            for (int group = 0; group < LayerFormat.groups(layer.blocks()); group++) {
                byte[] blocks = copy.isVerified(group) ? copy.blocks(group) : new byte[0];
                for (int at = 0; at < blocks.length; at += Blocks.SIZE) {
                    Deque<Integer> same = wanted.get(digest(blocks, at));
                    Integer block = same == null ? null : same.poll();
                    if (block != null) {
                        layerOf[block] = layers[rank];
                        positionOf[block] = group * LayerFormat.GROUP + at / Blocks.SIZE;
                    }
                }
            }
        }
        RunList runs = new RunList();
        for (int block = 0; block < layerOf.length; block++) {
            runs.add(1, layerOf[block], positionOf[block]);
        }
        return Optional.of(RunTable.encode(runs.finish(), layers))
                .filter(found -> found.length == table.length()
                        && SnapshotBytes.crc(found, 0, found.length) == table.checksum());
    }

    private static UUID digest(byte[] bytes, int offset) {
        return UUID.nameUUIDFromBytes(Arrays.copyOfRange(bytes, offset, offset + Blocks.SIZE));
    }
}
