package io.spg99.storage.retention;

import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.pages.PageKeys;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.snapshot.CorruptSnapshotException;
import io.spg99.storage.snapshot.Manifest;
import io.spg99.storage.snapshot.Pins;
import io.spg99.storage.snapshot.SnapshotStore;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Where a replay begins instead of a snapshot that lacks a layer. A replay reads only the blocks that the WAL changes,
 * so it could succeed over that snapshot, and leave a timeline with blocks that nobody can read.
 *
 * @param start the newest earlier snapshot that has all its objects; empty for the base image
 * @param skipped the names of the snapshots after it
 * @param missing the keys of the objects that those snapshots lack
 */
public record Fallback(Optional<Manifest> start, List<String> skipped, Set<String> missing) {

    public Fallback {
        skipped = List.copyOf(skipped);
        missing = Set.copyOf(missing);
    }

    /** Returns empty if the snapshot is complete, or if no earlier start has all its objects and its WAL. Blocks. */
    public static Optional<Fallback> from(ObjectStore objects, TimelineBase base, Manifest chosen) throws IOException {
        SnapshotStore snapshots = new SnapshotStore(objects, base.timeline());
        Map<TimelineId, Set<String>> layers = new HashMap<>();
        Set<String> missing = missing(objects, chosen, layers);
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        List<String> skipped = new ArrayList<>(List.of(SnapshotStore.name(chosen)));
        Optional<Manifest> start = Optional.empty();
        for (String name : snapshots.names().reversed()) {
            if (start.isPresent() || name.compareTo(skipped.getFirst()) >= 0) {
                continue;
            }
            start = read(snapshots, name);
            Set<String> lacking = start.isPresent() ? missing(objects, start.get(), layers) : Set.of();
            if (!lacking.isEmpty()) {
                missing.addAll(lacking);
                skipped.add(name);
                start = Optional.empty();
            }
        }
        if (start.isEmpty() && !new Pins(objects).beginsOnImage(base.timeline())) {
            return Optional.empty();
        }
        Lsn from = Lsn.max(base.end(), start.map(Manifest::walStart).orElse(Lsn.ZERO));
        // The simulation needs all requests in the caller's thread.
        Lsn end = new WalArchive(objects, base.timeline(), base.segmentSize(), 1).endFrom(from);
        return end.isBefore(chosen.end()) ? Optional.empty() : Optional.of(new Fallback(start, skipped, missing));
    }

    private static Optional<Manifest> read(SnapshotStore snapshots, String name) throws IOException {
        try {
            return Optional.of(snapshots.read(name));
        } catch (FileNotFoundException | CorruptSnapshotException e) {
            return Optional.empty();
        }
    }

    /** @param layers the listings so far, by the timeline that owns the objects */
    private static Set<String> missing(ObjectStore objects, Manifest manifest, Map<TimelineId, Set<String>> layers)
            throws IOException {
        Set<String> missing = new HashSet<>();
        for (StoredObject object : new SnapshotStore(objects, manifest.timeline()).objectsOf(manifest)) {
            TimelineId owner = PageKeys.timelineOf(object.key());
            Set<String> stored = layers.get(owner);
            if (stored == null) {
                stored = Set.copyOf(objects.list(new SnapshotStore(objects, owner).layers()));
                layers.put(owner, stored);
            }
            if (!stored.contains(object.key())) {
                missing.add(object.key());
            }
        }
        return missing;
    }
}
