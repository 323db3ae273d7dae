package io.spg99.snapshot.retention;

import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.damage.SnapshotDamage;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Where a replay begins instead of a damaged snapshot. A replay reads only the blocks that the WAL changes,
 * so it could succeed over that snapshot, and leave a timeline with blocks that nobody can read.
 *
 * @param start an earlier snapshot that has less of the damage; empty for the base image
 * @param skipped the names of the snapshots after it
 * @param missing the keys of the objects that are missing or damaged in those snapshots, and that the start does without
 */
public record FallbackSnapshot(Optional<Manifest> start, List<String> skipped, Set<String> missing) {

    public FallbackSnapshot {
        skipped = List.copyOf(skipped);
        missing = Set.copyOf(missing);
    }

    /** See {@link FallbackSearch#best}. Blocks. */
    public static Optional<FallbackSnapshot> from(ObjectStore objects, TimelineBase base, Manifest chosen)
            throws IOException {
        return new FallbackSearch(objects, base, new SnapshotDamage(objects)).best(chosen);
    }
}
