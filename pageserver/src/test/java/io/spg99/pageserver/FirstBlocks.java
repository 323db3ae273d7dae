package io.spg99.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.Blocks;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/** Checks rule H5: it remembers each block as its snapshot first gave it, and compares any bucket with that. */
public final class FirstBlocks {

    private static final int AT_ONCE = 32;

    private final Path image;

    /** The checksums of the blocks, by snapshot and path. */
    private final Map<String, Map<Integer, Long>> checksums = new HashMap<>();

    private final Set<String> seen = new HashSet<>();

    public FirstBlocks(Path image) {
        this.image = image;
    }

    /** Reads the snapshots that are new. */
    public void remember(ObjectStore bucket, List<TimelineId> timelines) throws IOException {
        read(bucket, timelines, seen::add);
    }

    /** Returns the blocks that can be read, by snapshot and path. Fails if one has other bytes than at first. */
    public Map<String, BitSet> readable(ObjectStore bucket, List<TimelineId> timelines) throws IOException {
        return read(bucket, timelines, snapshot -> true);
    }

    /** Fails if a snapshot that still exists has lost a block. */
    public static void assertKept(Map<String, BitSet> before, Map<String, BitSet> after) {
        before.forEach((file, blocks) -> {
            BitSet lost = (BitSet) blocks.clone();
            lost.andNot(after.getOrDefault(file, blocks));
            assertEquals(0, lost.cardinality(), "blocks that could be read before are lost: " + file);
        });
    }

    private Map<String, BitSet> read(ObjectStore bucket, List<TimelineId> timelines, Predicate<String> wanted)
            throws IOException {
        Map<String, BitSet> readable = new HashMap<>();
        for (TimelineId timeline : timelines) {
            SnapshotStore store = new SnapshotStore(bucket, timeline);
            for (ManifestHeads.Head head : new ManifestHeads(1).list(store).readable()) {
                String snapshot = store.manifests() + head.name();
                if (!wanted.test(snapshot)) {
                    continue;
                }
                SnapshotReader reader = new SnapshotReader(store, store.read(head.name()), image);
                for (SnapshotFile file : reader.manifest().dataFiles()) {
                    // The maps and the time in the control file are hints, which a repair need not restore.
                    if (file.storedBlocks() > 0 && !file.path().matches(".*(_fsm|_vm|pg_control)")) {
                        String name = snapshot + " " + file.path();
                        readable.put(name, read(reader, file, name));
                    }
                }
            }
        }
        return readable;
    }

    private BitSet read(SnapshotReader reader, SnapshotFile file, String name) {
        BitSet readable = new BitSet();
        int blocks = Blocks.count(file.size());
        for (int first = 0; first < blocks; first += AT_ONCE) {
            int end = Math.min(blocks, first + AT_ONCE);
            boolean all = read(reader, file, name, first, end);
            for (int block = first; block < end; block++) {
                readable.set(block, all || read(reader, file, name, block, block + 1));
            }
        }
        return readable;
    }

    private boolean read(SnapshotReader reader, SnapshotFile file, String name, int from, int to) {
        Map<Integer, Long> known = checksums.computeIfAbsent(name, first -> new HashMap<>());
        try {
            reader.read(file, from, to - from, (first, count, bytes, offset) -> {
                for (int i = 0; i < count; i++) {
                    int block = first + i;
                    CRC32C crc = new CRC32C();
                    crc.update(bytes, offset + i * Blocks.SIZE, Blocks.SIZE);
                    assertEquals(
                            known.computeIfAbsent(block, unknown -> crc.getValue()),
                            crc.getValue(),
                            () -> "block %d has other bytes than at first: %s".formatted(block, name));
                }
            });
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
