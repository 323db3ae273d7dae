package io.spg99.snapshot.retention;

import io.spg99.base.time.ClusterClock;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.retention.ManifestHeads.Head;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides, for one collection, which manifests of a timeline are deleted. All methods block.
 *
 * <p><b>Thinning</b> keeps the milestones: the first manifest of each 128 MB of WAL and of each hour. It is safe for
 * any window. <b>Expiry</b> deletes all manifests before the anchor, from which the window's first moment is replayed.
 *
 * <p>Collectors with different windows run at once, so the anchor must be a manifest that none of them thins. It is a
 * milestone, or else the newest manifest, after it has got a mark under {@code anchors/}.
 */
final class ManifestRetention {

    /** The longest replay of a seal, apart from the WAL of one snapshot. */
    private static final long WAL_BETWEEN_MILESTONES = 128L << 20;

    /** Without this limit, a database that writes little would keep deleted data for weeks beyond its window. */
    private static final long MILLIS_BETWEEN_MILESTONES = Duration.ofHours(1).toMillis();

    /** The manifest before the newest outlasts the window if it costs at most one part in so many of the live data. */
    private static final int SPARE_SHARE = 4;

    private final SnapshotStore store;
    private final ObjectStore objects;
    private final ManifestHeads.Listing listing;
    private final NextCollection next;
    private final Map<String, Head> heads = new HashMap<>();
    private final List<String> milestones = new ArrayList<>();

    /** @param listing has a readable manifest */
    ManifestRetention(SnapshotStore store, ManifestHeads.Listing listing, NextCollection next) {
        this.store = store;
        this.objects = store.objects();
        this.listing = listing;
        this.next = next;
        Head before = null;
        for (Head head : listing.readable()) {
            heads.put(head.name(), head);
            if (before == null || head.isMilestoneAfter(before)) {
                milestones.add(head.name());
            }
            before = head;
        }
    }

    static boolean sameWal(String name, String other) {
        return SnapshotStore.endOf(name).value() / WAL_BETWEEN_MILESTONES
                == SnapshotStore.endOf(other).value() / WAL_BETWEEN_MILESTONES;
    }

    static long hour(Head head) {
        return head.madeAtMillis() / MILLIS_BETWEEN_MILESTONES;
    }

    /** Returns the last manifest that can be the anchor and has no commit after {@code keepFrom}. */
    Optional<String> anchor(Instant keepFrom, CommitSummaries summaries) throws IOException {
        String newest = listing.readable().getLast().name();
        List<String> candidates = new ArrayList<>(milestones);
        if (!milestones.getLast().equals(newest)) {
            candidates.add(newest);
        }
        Optional<String> anchor = lastUpTo(keepFrom, candidates, summaries);
        if (anchor.isPresent() && !milestones.contains(anchor.get()) && !mark(newest)) {
            next.poll();
            return lastUpTo(keepFrom, milestones, summaries);
        }
        return anchor;
    }

    /** A binary search. If the times are out of order, the result is older than it could be, but still right. */
    private Optional<String> lastUpTo(Instant keepFrom, List<String> candidates, CommitSummaries summaries)
            throws IOException {
        Instant now = Instant.ofEpochMilli(next.nowMillis());
        List<String> names = new ArrayList<>(candidates);
        int low = 0;
        int high = names.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            Optional<Instant> lastCommit = summaries.of(names.get(middle)).map(summary -> summary.upperBound(now));
            if (lastCommit.isEmpty()) {
                next.poll();
                high = middle;
            } else if (middle < high - 1 && ClusterClock.isAhead(lastCommit.get(), now)) {
                // A wrong time says nothing about the manifests after it.
                names.remove(middle);
                high--;
            } else if (lastCommit.get().isAfter(keepFrom)) {
                next.dueAt(next.nowMillis()
                        + Duration.between(keepFrom, lastCommit.get()).toMillis()
                        + 1);
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low == 0 ? Optional.empty() : Optional.of(names.get(low - 1));
    }

    /**
     * A collector thins a manifest only after it has seen a newer one, and it lists the marks after that. It therefore
     * sees every mark that was put while its manifest was the newest.
     */
    private boolean mark(String newest) throws IOException {
        objects.putIfAbsent(store.anchors() + newest, new byte[0]);
        return objects.listAfter(store.manifests(), store.manifests() + newest).isEmpty();
    }

    /** Returns the keys of the manifests to delete, and of the copies, marks and holds that have no purpose. */
    List<String> superfluous(Optional<String> anchor) throws IOException {
        List<String> keys = new ArrayList<>();
        Set<String> marked = Set.copyOf(store.namesBelow(store.anchors()));
        Set<String> held = held(keys);
        Set<String> kept = new HashSet<>(milestones);
        kept.addAll(marked);
        Set<String> remaining = new HashSet<>(listing.names());
        List<String> names = listing.names();
        Head successor = null;
        for (int i = names.size() - 1; i >= 0; i--) {
            String name = names.get(i);
            Head head = heads.get(name);
            boolean expired = anchor.isPresent() && name.compareTo(anchor.get()) < 0;
            // A damaged manifest may be a milestone that only this collector cannot read.
            boolean thinned = !kept.contains(name) && (head != null || (i > 0 && sameWal(names.get(i - 1), name)));
            if (successor != null && (expired || thinned) && !isSpare(head, successor, expired)) {
                long freeAt = next.graceEnd(next.settled(successor.madeAtMillis()));
                if (next.hasPassed(freeAt)) {
                    if (held.contains(name)) {
                        next.pollSince(freeAt);
                    } else {
                        remaining.remove(name);
                    }
                }
            }
            successor = head == null ? successor : head;
        }
        keys.addAll(without(store.copies(), listing.copies(), remaining));
        keys.addAll(without(store.manifests(), names, remaining));
        keys.addAll(without(store.anchors(), marked.stream().sorted().toList(), remaining));
        return keys;
    }

    /** What has the name of a manifest that is newer than the listing, or that was lost, is left alone. */
    private List<String> without(String prefix, List<String> names, Set<String> remaining) {
        String newest = listing.readable().getLast().name();
        return names.stream()
                .filter(name -> name.compareTo(newest) < 0 && !remaining.contains(name))
                .map(name -> prefix + name)
                .toList();
    }

    /** The manifest before the newest takes over if the newest and its copy are damaged. */
    private boolean isSpare(@Nullable Head head, Head successor, boolean expired) {
        Head newest = listing.readable().getLast();
        if (head == null || !successor.name().equals(newest.name())) {
            return false;
        }
        Set<StoredObject> shared = Set.copyOf(newest.objects());
        long cost = newest.walStart().minus(Lsn.min(head.walStart(), newest.walStart()))
                + bytes(head.objects().stream()
                        .filter(object -> !shared.contains(object))
                        .toList());
        return !expired || cost <= bytes(newest.objects()) / SPARE_SHARE;
    }

    private static long bytes(List<StoredObject> objects) {
        return objects.stream().mapToLong(StoredObject::bytes).sum();
    }

    /** Returns the manifests that generations and replicas read. Holds that are void or expired go to {@code stale}. */
    private Set<String> held(List<String> stale) throws IOException {
        Set<String> held = new HashSet<>();
        for (String key : objects.list(store.holds())) {
            store.heldBy(key, listing.names().getLast()).ifPresentOrElse(held::add, () -> stale.add(key));
        }
        for (ReaderHolds.Renewal renewal : ReaderHolds.on(store).snapshots()) {
            long lifetime = SnapshotHold.LIFETIME.toMillis();
            if (next.hasPassed(next.graceEnd(next.settled(renewal.untilMillis() - lifetime) + lifetime))) {
                stale.add(renewal.key());
            } else {
                renewal.manifest().ifPresent(held::add);
            }
        }
        return held;
    }
}
