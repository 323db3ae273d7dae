package io.spg99.snapshot.retention;

import io.spg99.base.thread.Parallel;
import io.spg99.base.time.FutureStamps;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.ReplacedManifests;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.retention.ManifestHeads.Head;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Deletes the manifests and layers of one timeline that nothing needs. All methods block, and any number of them may
 * run at once, in any number of processes.
 *
 * <p>The order is what makes it safe: it deletes manifests, then lists the remaining ones, then lists the {@link Pins}
 * and the {@link ReaderHolds}, and only then deletes the layers that none of these names.
 */
public final class SnapshotRetention {

    /** The most requests that run at once. An object store makes the same number for one call. */
    public static final int PARALLEL = 32;

    /** No snapshot or seal takes this long from beginning a layer to publishing its manifest. */
    public static final Duration LONGEST_RUN = Duration.ofDays(1);

    private final Duration grace;
    private final int parallel;
    private final ManifestHeads heads;
    private final FutureStamps stamps = new FutureStamps();

    /**
     * @param grace how long a replaced manifest is kept for a reader that has just found it
     * @param parallel the most requests at once; with 1, the caller's thread makes all of them, in a fixed order
     */
    public SnapshotRetention(Duration grace, int parallel) {
        this.grace = grace;
        this.parallel = parallel;
        this.heads = new ManifestHeads(parallel);
    }

    /**
     * @param deleted names of the objects that were deleted
     * @param more    whether there are others that will have to be, once they are old enough or nobody reads them
     */
    public record Collected(List<String> deleted, boolean more) {

        public Collected {
            deleted = List.copyOf(deleted);
        }
    }

    /**
     * What a timeline needs from now on. The parts were read in this order, so a seal that is missing from the pins can
     * only start from one of these manifests, a later one, or the base image if that is still allowed.
     */
    public record Needed(ManifestHeads.Listing manifests, boolean onImage, Pins.Pinned pinned, ReaderHolds readers) {

        /** Returns false if something is damaged or there is no manifest. Nothing may be deleted then. */
        public boolean isKnown() {
            return !manifests.readable().isEmpty()
                    && !manifests.hasDamaged()
                    && !pinned.damaged()
                    && !readers.lacksManifest(manifests.names());
        }

        /** Returns the keys of layers and run tables, whoever owns them. */
        public Set<String> objects() {
            Set<String> keys = new HashSet<>(pinned.pin().objects());
            manifests.readable().forEach(head -> head.objects().forEach(object -> keys.add(object.key())));
            return keys;
        }

        /** Returns the position before which no WAL is needed. It is zero if all WAL may be. */
        public Lsn walFrom() {
            return onImage || !isKnown()
                    ? Lsn.ZERO
                    : Stream.concat(
                                    manifests.readable().stream().map(Head::walStart),
                                    Stream.concat(pinned.pin().walFrom().stream(), readers.walFrom().stream()))
                            .reduce(Lsn::min)
                            .orElseThrow();
        }
    }

    /** Begins a collection that knows which dates in the future the earlier ones have seen. */
    public NextCollection begin(long nowMillis) {
        return new NextCollection(nowMillis, grace, stamps);
    }

    /** Like {@link #thin}, for a caller that does it once. */
    public static Collected collect(SnapshotStore store, long nowMillis, Duration retention) throws IOException {
        return new SnapshotRetention(retention, PARALLEL).thin(store, nowMillis);
    }

    /**
     * Does what is safe for any retention window: it thins the manifests, and deletes the layers that nothing needs.
     *
     * @param nowMillis since 1970
     */
    public Collected thin(SnapshotStore store, long nowMillis) throws IOException {
        NextCollection next = begin(nowMillis);
        List<String> deleted = new ArrayList<>();
        ManifestHeads.Listing listing = heads.list(store);
        if (!listing.readable().isEmpty()) {
            deleted.addAll(new ManifestRetention(store, listing, next).superfluous(Optional.empty()));
            delete(store.objects(), deleted);
        }
        deleteLayers(store, next, deleted);
        return new Collected(deleted, next.due().isPresent());
    }

    /** Thins the manifests, and gives up every starting point that a cut at {@code keepFrom} or later does not need. */
    public void expire(SnapshotStore store, TimelineBase base, Instant keepFrom, NextCollection next)
            throws IOException {
        ManifestHeads.Listing listing = heads.list(store);
        if (listing.readable().isEmpty()) {
            return;
        }
        ManifestRetention manifests = new ManifestRetention(store, listing, next);
        Optional<String> anchor =
                manifests.anchor(keepFrom, new CommitSummaries(store.objects(), store.timeline(), parallel));
        List<String> superfluous = manifests.superfluous(anchor);
        delete(store.objects(), superfluous);
        Set<String> gone = Set.copyOf(superfluous);
        Head oldest = listing.readable().stream()
                .filter(head -> !gone.contains(store.manifests() + head.name()))
                .findFirst()
                .orElseThrow();
        Pins pins = new Pins(store.objects());
        if (anchor.isPresent()
                && oldest.walStart().isAfter(base.start())
                && pins.beginsOnImage(base.timeline())
                && next.hasPassed(
                        next.graceEnd(next.settled(listing.readable().getFirst().madeAtMillis())))) {
            pins.giveUpImage(base.timeline());
        }
    }

    /** Reads what the timeline needs, and deletes nothing. */
    public Needed needed(SnapshotStore store) throws IOException {
        Pins pins = new Pins(store.objects());
        ManifestHeads.Listing manifests = heads.list(store);
        boolean onImage = pins.beginsOnImage(store.timeline());
        return new Needed(manifests, onImage, pins.on(store.timeline(), parallel), ReaderHolds.on(store));
    }

    /** Deletes the timeline's own layers and run tables that no manifest and no pin names. */
    public Needed deleteLayers(SnapshotStore store, NextCollection next) throws IOException {
        return deleteLayers(store, next, new ArrayList<>());
    }

    private Needed deleteLayers(SnapshotStore store, NextCollection next, List<String> deleted) throws IOException {
        List<String> layers = store.objects().list(store.layers());
        Needed needed = needed(store);
        if (!needed.isKnown()) {
            if (needed.manifests().hasDamaged()
                    || needed.pinned().damaged()
                    || !needed.readers().snapshots().isEmpty()) {
                next.poll();
            }
            return needed;
        }
        Set<String> named = needed.objects();
        ReplacedManifests replaced = new ReplacedManifests(store);
        named.addAll(replaced.kept(layers, needed.manifests().names()));
        List<Long> snapshotTimes =
                needed.manifests().readable().stream().map(Head::madeAtMillis).toList();
        List<String> unused = new ArrayList<>(needed.pinned().strayLimits());
        for (String key : layers) {
            String original = TableObject.originalKey(key);
            String name = original.substring(store.layers().length());
            if (!named.contains(original)
                    && (replaced.isOne(key) || (Layer.isName(name) && isAbandoned(name, snapshotTimes, next)))) {
                unused.add(key);
            }
        }
        delete(store.objects(), unused);
        deleted.addAll(unused);
        return needed;
    }

    /**
     * A layer that nothing names may belong to the next manifest, however long its upload takes. Once another snapshot
     * was made after the layer was begun, {@link SnapshotStore#publish} refuses that manifest.
     */
    private static boolean isAbandoned(String layer, List<Long> snapshotTimes, NextCollection next) {
        long begun = next.settled(Layer.madeAtMillis(layer));
        return next.hasPassed(snapshotTimes.stream()
                .filter(madeAt -> madeAt > begun && next.settled(madeAt) == madeAt)
                .min(Comparator.naturalOrder())
                .map(next::graceEnd)
                .orElse(next.graceEnd(begun + LONGEST_RUN.toMillis())));
    }

    /** Deletes objects in parallel, so in no particular order. */
    public void delete(ObjectStore objects, List<String> keys) throws IOException {
        Parallel.map(keys, parallel, key -> {
            objects.delete(key);
            return key;
        });
    }
}
