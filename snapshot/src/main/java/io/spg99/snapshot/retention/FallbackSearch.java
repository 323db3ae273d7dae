package io.spg99.snapshot.retention;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.damage.SnapshotDamage;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.DamagedWalException;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the {@link FallbackSnapshot}s of one timeline's snapshots. For one thread; methods block. */
public final class FallbackSearch {

    private final ObjectStore objects;
    private final TimelineBase base;
    private final SnapshotDamage damage;
    private final SnapshotStore snapshots;

    /** The WAL between these two has been read, and is intact. */
    private Lsn intactFrom = Lsn.ZERO;

    private Lsn intactTo = Lsn.ZERO;

    public FallbackSearch(ObjectStore objects, TimelineBase base, SnapshotDamage damage) {
        this.objects = objects;
        this.base = base;
        this.damage = damage;
        this.snapshots = new SnapshotStore(objects, base.timeline());
    }

    /** Like {@link #best}, but only a start without any damage counts. A replay over that one cannot meet a lost block. */
    public Optional<FallbackSnapshot> intact(Manifest chosen) throws IOException {
        Optional<FallbackSnapshot> best = best(chosen);
        return best.isPresent() && isIntact(best.get()) ? best : Optional.empty();
    }

    boolean isIntact(FallbackSnapshot fallback) throws IOException {
        return fallback.start().isEmpty()
                || damage.objectsOf(fallback.start().get()).isEmpty();
    }

    /**
     * Returns the newest intact start that has its WAL, or else the one that needs the fewest of the snapshot's damaged
     * objects. The result is empty if the snapshot is intact, or if no start is better.
     */
    public Optional<FallbackSnapshot> best(Manifest chosen) throws IOException {
        Set<String> ofChosen = damage.objectsOf(chosen);
        if (ofChosen.isEmpty()) {
            return Optional.empty();
        }
        Set<String> seen = new HashSet<>(ofChosen);
        List<String> skipped = new ArrayList<>(List.of(SnapshotStore.name(chosen)));
        Optional<FallbackSnapshot> best = Optional.empty();
        long fewest = ofChosen.size();
        for (String name : snapshots.names().reversed()) {
            Optional<Manifest> start = name.compareTo(skipped.getFirst()) < 0 ? read(name) : Optional.empty();
            if (start.isEmpty()) {
                continue;
            }
            // Looking for more damage costs requests, and a history can have hundreds of snapshots.
            Set<String> known = damage.knownObjectsOf(start.get());
            Set<String> own = known.isEmpty() ? damage.objectsOf(start.get()) : known;
            long shared = own.stream().filter(ofChosen::contains).count();
            if (own.isEmpty() || shared < fewest) {
                if (!hasWal(Lsn.max(base.end(), start.get().walStart()), chosen.end())) {
                    return best;
                }
                fewest = shared;
                best = Optional.of(new FallbackSnapshot(
                        start,
                        skipped,
                        seen.stream().filter(key -> !own.contains(key)).collect(Collectors.toSet())));
            }
            if (own.isEmpty()) {
                return best;
            }
            seen.addAll(own);
            skipped.add(name);
        }
        return new Pins(objects).beginsOnImage(base.timeline()) && hasWal(base.end(), chosen.end())
                ? Optional.of(new FallbackSnapshot(Optional.empty(), skipped, seen))
                : best;
    }

    private Optional<Manifest> read(String name) throws IOException {
        try {
            return Optional.of(snapshots.read(name));
        } catch (FileNotFoundException | CorruptSnapshotException e) {
            return Optional.empty();
        }
    }

    /** It reads the WAL, because a replay that fails would also lose the blocks that the damaged snapshot still has. */
    private boolean hasWal(Lsn from, Lsn to) throws IOException {
        if (from.isAfter(intactTo) || to.isBefore(intactFrom)) {
            intactFrom = from;
            intactTo = from;
        }
        if (!isReadable(from, intactFrom) || !isReadable(intactTo, to)) {
            return false;
        }
        intactFrom = Lsn.min(from, intactFrom);
        intactTo = Lsn.max(to, intactTo);
        return true;
    }

    private boolean isReadable(Lsn from, Lsn to) throws IOException {
        if (!from.isBefore(to)) {
            return true;
        }
        // The simulation needs all requests in the caller's thread.
        WalArchive archive = new WalArchive(objects, base.timeline(), base.segmentSize(), 1);
        try {
            if (archive.endFrom(from).isBefore(to)) {
                return false;
            }
            archive.read(
                    base, archive.lineage(archive.end(base, from).history(), from, to), from, to, (at, bytes) -> {});
            return true;
        } catch (DamagedWalException | FileNotFoundException e) {
            return false;
        }
    }
}
