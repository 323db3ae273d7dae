package io.spg99.storage.retention;

import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.DamagedWalException;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.snapshot.CorruptSnapshotException;
import io.spg99.storage.snapshot.Manifest;
import io.spg99.storage.snapshot.Pins;
import io.spg99.storage.snapshot.SnapshotDamage;
import io.spg99.storage.snapshot.SnapshotStore;
import io.spg99.storage.wal.Lsn;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Where a replay begins instead of a damaged snapshot. A replay reads only the blocks that the WAL changes,
 * so it could succeed over that snapshot, and leave a timeline with blocks that nobody can read.
 *
 * @param start the newest earlier snapshot that is intact; empty for the base image
 * @param skipped the names of the snapshots after it
 * @param missing the keys of the objects that are missing or damaged in those snapshots
 */
public record Fallback(Optional<Manifest> start, List<String> skipped, Set<String> missing) {

    public Fallback {
        skipped = List.copyOf(skipped);
        missing = Set.copyOf(missing);
    }

    /** Returns empty if the snapshot is intact, or if no earlier start is intact and has its WAL. Blocks. */
    public static Optional<Fallback> from(ObjectStore objects, TimelineBase base, Manifest chosen) throws IOException {
        return from(objects, base, chosen, new SnapshotDamage(objects, SnapshotDamage.Suspects.NONE));
    }

    /** Does the same for a caller that knows more about the damage. */
    public static Optional<Fallback> from(
            ObjectStore objects, TimelineBase base, Manifest chosen, SnapshotDamage damage) throws IOException {
        SnapshotStore snapshots = new SnapshotStore(objects, base.timeline());
        Set<String> missing = damage.objectsOf(chosen);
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
            Set<String> lacking = start.isPresent() ? damage.objectsOf(start.get()) : Set.of();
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
        return hasWal(objects, base, from, chosen.end())
                ? Optional.of(new Fallback(start, skipped, missing))
                : Optional.empty();
    }

    /** It reads the WAL, because a replay that fails would also lose the blocks that the damaged snapshot still has. */
    private static boolean hasWal(ObjectStore objects, TimelineBase base, Lsn from, Lsn to) throws IOException {
        // The simulation needs all requests in the caller's thread.
        WalArchive archive = new WalArchive(objects, base.timeline(), base.segmentSize(), 1);
        try {
            if (archive.endFrom(from).isBefore(to)) {
                return false;
            }
            archive.read(base, archive.end(base, from).history(), from, to, (at, bytes) -> {});
            return true;
        } catch (DamagedWalException | FileNotFoundException e) {
            return false;
        }
    }

    private static Optional<Manifest> read(SnapshotStore snapshots, String name) throws IOException {
        try {
            return Optional.of(snapshots.read(name));
        } catch (FileNotFoundException | CorruptSnapshotException e) {
            return Optional.empty();
        }
    }
}
