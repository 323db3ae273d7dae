package io.spg99.pageserver.integrity;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The replays of one round of a repair. It keeps the last ones, because a snapshot often has several damaged objects. */
final class SnapshotReplays {

    /** @param reader of the snapshot that was asked for */
    record Replayed(SnapshotReader reader, LocalReplay replay) {}

    private record Key(TimelineId timeline, String manifest, boolean patches) {}

    /** WAL that ends this much before the next record lacks the last bytes of a checkpoint record. */
    private static final int RECORD_ALIGNMENT = 8;

    private final ObjectStore bucket;
    private final RepairServers postgres;
    private final Path directory;
    private final Map<Key, Replayed> kept = new HashMap<>();
    private final Map<Key, IOException> failed = new HashMap<>();

    /** @param directory belongs to this class alone */
    SnapshotReplays(ObjectStore bucket, RepairServers postgres, Path directory) {
        this.bucket = bucket;
        this.postgres = postgres;
        this.directory = directory;
    }

    /** Makes one snapshot again. The result lasts until the next call with the same choice of patches. */
    Replayed of(StoredTimeline timeline, String manifest, boolean patches) throws IOException {
        Key key = new Key(timeline.id(), manifest, patches);
        IOException earlier = failed.get(key);
        if (earlier != null) {
            throw new IOException(earlier.getMessage(), earlier);
        }
        Replayed replayed = kept.get(key);
        if (replayed == null) {
            try {
                LocalReplay replay = from(timeline, manifest, patches);
                replayed = new Replayed(replay.repeatUpTo(manifest), replay);
            } catch (IOException e) {
                failed.put(key, e);
                throw e;
            }
            kept.put(key, replayed);
        }
        return replayed;
    }

    /** Begins a replay that does without this manifest and all later ones. It lasts as long as a result of {@link #of}. */
    LocalReplay from(StoredTimeline timeline, String manifest, boolean patches) throws IOException {
        kept.keySet().removeIf(key -> key.patches() == patches);
        return new LocalReplay(
                bucket, postgres, timeline, manifest, patches, directory.resolve(patches ? "patched" : "whole"));
    }

    /** Returns the state at the last checkpoint before {@code end}, if the snapshot before {@code manifest} leads there. */
    Optional<SnapshotReader> before(StoredTimeline timeline, String manifest, Lsn end) throws IOException {
        return new LocalReplay(bucket, postgres, timeline, manifest, false, directory.resolve("earlier"))
                .advance(end.plus(-RECORD_ALIGNMENT))
                .filter(made -> made.manifest().end().isBefore(end));
    }

    /** A replay may give more once other objects have been repaired. */
    void forget() {
        kept.clear();
        failed.clear();
    }
}
