package io.spg99.nodes.pageserver.integrity;

import io.spg99.nodes.pageserver.RedoJob;
import io.spg99.storage.file.FileTree;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.OverlayStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.snapshot.CorruptSnapshotException;
import io.spg99.storage.snapshot.Manifest;
import io.spg99.storage.snapshot.Pins;
import io.spg99.storage.snapshot.SnapshotReader;
import io.spg99.storage.snapshot.SnapshotStore;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.WalHistory;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Makes a snapshot again from the one before it and the archived WAL. An ordinary redo worker does that, over a view
 * of the bucket that hides the snapshot and keeps all writes on the local disk. Only the last result is kept.
 */
final class SnapshotReplays {

    /** @param added the objects that the replay has written */
    record Replayed(SnapshotReader reader, ObjectStore added) {}

    /** WAL that ends this much before the next record lacks the last bytes of a checkpoint record. */
    private static final int RECORD_ALIGNMENT = 8;

    private final ObjectStore bucket;
    private final RepairServers postgres;
    private final Path directory;

    private String lastKey = "";
    private @Nullable Replayed last;

    /** @param directory belongs to this class alone */
    SnapshotReplays(ObjectStore bucket, RepairServers postgres, Path directory) {
        this.bucket = bucket;
        this.postgres = postgres;
        this.directory = directory;
    }

    Replayed of(StoredTimeline timeline, String manifest) throws IOException {
        String key = timeline.id() + "/" + manifest;
        if (last == null || !key.equals(lastKey)) {
            last = replay(timeline, manifest, SnapshotStore.endOf(manifest))
                    .filter(made -> SnapshotStore.name(made.reader().manifest()).equals(manifest))
                    .orElseThrow(() -> new IOException("the replay did not reach the snapshot " + manifest));
            lastKey = key;
        }
        return last;
    }

    /** Returns the state at the last checkpoint before {@code end}, if the snapshot before {@code manifest} leads there. */
    Optional<SnapshotReader> before(StoredTimeline timeline, String manifest, Lsn end) throws IOException {
        return replay(timeline, manifest, end.plus(-RECORD_ALIGNMENT))
                .map(Replayed::reader)
                .filter(made -> made.manifest().end().isBefore(end));
    }

    private Optional<Replayed> replay(StoredTimeline timeline, String manifest, Lsn end) throws IOException {
        last = null;
        FileTree.delete(directory);
        ObjectStore added = new LocalObjectStore(directory);
        ObjectStore view = new OverlayStore(bucket, added);
        SnapshotStore store = new SnapshotStore(view, timeline.id());
        for (String prefix : List.of(store.manifests(), store.copies())) {
            for (String name : store.namesBelow(prefix)) {
                if (name.compareTo(manifest) >= 0) {
                    view.delete(prefix + name);
                }
            }
        }
        if (store.names().isEmpty() && !new Pins(bucket).beginsOnImage(timeline.id())) {
            throw new IOException("no older snapshot is left");
        }
        TimelineBase base = timeline.base();
        WalHistory lineage = new WalArchive(bucket, timeline.id(), base.segmentSize())
                .end(base, end)
                .history();
        Optional<Manifest> made = postgres.redoOver(view, hasPatches(timeline, manifest))
                .advance(new RedoJob(base, timeline.image(), lineage.upTo(end), end, List.of()))
                .newest();
        if (made.isEmpty()) {
            return Optional.empty();
        }
        Path image = postgres.images().files(made.get().image());
        return Optional.of(new Replayed(new SnapshotReader(store, made.get(), image), added));
    }

    /** Run tables can be found again only if the replay stores the same blocks as patches. */
    private boolean hasPatches(StoredTimeline timeline, String manifest) throws IOException {
        try {
            return new SnapshotStore(bucket, timeline.id()).read(manifest).hasPatches();
        } catch (CorruptSnapshotException | FileNotFoundException e) {
            return false;
        }
    }
}
