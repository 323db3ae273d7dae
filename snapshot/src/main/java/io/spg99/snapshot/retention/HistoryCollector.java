package io.spg99.snapshot.retention;

import io.spg99.base.time.ClusterClock;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.retention.ManifestHeads.Head;
import io.spg99.snapshot.retention.SnapshotRetention.Needed;
import io.spg99.storage.history.Retained;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/** Deletes the objects that no history, branch, generation or reader needs. Blocks. Any number may run at once. */
public final class HistoryCollector {

    /** How long sweeps skip a deleted timeline of which only pinned layers are left. Its children collect it. */
    private static final Duration REST = Duration.ofHours(6);

    private final ObjectStore objects;
    private final Duration grace;
    private final Clock clock;
    private final BooleanSupplier mayDelete;
    private final int parallel;
    private final Pins pins;
    private final SnapshotRetention snapshots;
    private final DeletedTimelines deleted;

    /** Until when sweeps skip a deleted timeline. */
    private final Map<TimelineId, Instant> resting = new ConcurrentHashMap<>();

    /**
     * @param grace how long a replaced snapshot, and an object that nothing names, is kept for a reader that has just
     *     found it
     * @param mayDelete false while the clock may be wrong
     */
    public HistoryCollector(ObjectStore objects, Duration grace, Clock clock, BooleanSupplier mayDelete) {
        this(objects, grace, clock, mayDelete, SnapshotRetention.PARALLEL);
    }

    /** @param parallel the most requests at once; with 1, the caller's thread makes all of them, in a fixed order */
    public HistoryCollector(ObjectStore objects, Duration grace, Clock clock, BooleanSupplier mayDelete, int parallel) {
        this.objects = objects;
        this.grace = grace;
        this.clock = clock;
        this.mayDelete = mayDelete;
        this.parallel = parallel;
        this.pins = new Pins(objects);
        this.snapshots = new SnapshotRetention(grace, parallel);
        this.deleted = new DeletedTimelines(objects, snapshots, clock, parallel, pins);
    }

    /**
     * Keeps what is needed to cut the timeline at {@code keepFrom} and at any later time. {@link Retained#again}
     * assumes that the window keeps its length, which is the time from {@code keepFrom} to now.
     */
    public Retained collect(TimelineBase base, Instant keepFrom) throws IOException {
        TimelineId timeline = base.timeline();
        SnapshotStore store = new SnapshotStore(objects, timeline);
        NextCollection next = snapshots.begin(clock.millis());
        if (!mayDelete.getAsBoolean()) {
            next.poll();
            return retained(base, store, snapshots.needed(store), next);
        }
        if (pins.isDeleted(timeline)) {
            return retained(base, store, snapshots.needed(store), next);
        }
        snapshots.expire(store, base, keepFrom, next);
        Needed needed = snapshots.deleteLayers(store, next);
        if (needed.isKnown()) {
            deleteWal(timeline, base.segmentSize(), needed);
            if (needed.readers().slotsFrom().equals(Optional.of(needed.walFrom()))) {
                // The slots may move on after the last snapshot of their writer.
                next.pollSince(needed.manifests().readable().getLast().madeAtMillis());
            }
            snapshots.delete(
                    objects,
                    StartHints.stale(
                            objects, timeline, needed.manifests().names().getLast()));
            release(timeline, store.foreign(needed.objects()));
        }
        if (!needed.pinned().sealing().isEmpty()) {
            next.poll();
            endSeals(timeline, needed.pinned().sealing());
        }
        return retained(base, store, needed, next);
    }

    /** Keeps all manifests, and deletes the layers and the WAL that neither they nor a pin need. */
    public void collectUnneeded(TimelineId timeline) throws IOException {
        SnapshotStore store = new SnapshotStore(objects, timeline);
        Needed needed = snapshots.deleteLayers(store, snapshots.begin(clock.millis()));
        if (needed.isKnown()) {
            deleteWal(timeline, needed.manifests().readable().getFirst().segmentSize(), needed);
            release(timeline, store.foreign(needed.objects()));
        }
    }

    private void deleteWal(TimelineId timeline, int segmentSize, Needed needed) throws IOException {
        new WalArchive(objects, timeline, segmentSize, parallel).deleteBefore(needed.walFrom());
        if (!needed.onImage()) {
            Lsn oldest = needed.manifests().readable().getFirst().end();
            summaries(timeline)
                    .deleteBefore(
                            Lsn.min(oldest, needed.pinned().pin().walFrom().orElse(oldest)));
        }
    }

    /** Returns a timeline's summaries, which make no more requests at once than this collector does. */
    CommitSummaries summaries(TimelineId timeline) {
        return new CommitSummaries(objects, timeline, parallel);
    }

    private static Retained retained(TimelineBase base, SnapshotStore store, Needed needed, NextCollection next)
            throws IOException {
        List<Head> manifests = needed.manifests().readable();
        Lsn earliest = needed.onImage() || manifests.isEmpty()
                ? base.end()
                : manifests.getFirst().end();
        long stored = store.storedBytes();
        long live =
                manifests.isEmpty() ? 0 : store.liveBytes(manifests.getLast().objects());
        return new Retained(earliest, stored, Math.min(live, stored), next.due());
    }

    /** Deletes a timeline, except for what its children need. Repeating it is harmless. */
    public void delete(TimelineId timeline) throws IOException {
        deleted.mark(timeline);
        if (mayDelete.getAsBoolean()) {
            finish(timeline);
        } else if (pins.on(timeline, parallel).children().isEmpty()) {
            deleted.reclaim(timeline);
        }
    }

    /**
     * Continues every deletion that is unfinished, and deletes what the attempts of seals have left. One timeline that
     * fails does not hold up the others.
     */
    public void sweep() throws IOException {
        if (!mayDelete.getAsBoolean()) {
            return;
        }
        Instant now = clock.instant();
        resting.values().removeIf(until -> until.isBefore(now) || ClusterClock.isAhead(until.minus(REST), now));
        List<Sweep> sweeps = new ArrayList<>();
        SealAttempt.due(objects, now).forEach(attempt -> sweeps.add(() -> sweep(attempt)));
        pins.timelines(Pins.DELETED).forEach(timeline -> sweeps.add(() -> sweep(timeline)));
        IOException failure = null;
        for (Sweep sweep : sweeps) {
            try {
                sweep.run();
            } catch (InterruptedIOException e) {
                throw e;
            } catch (IOException e) {
                failure = failure == null ? e : failure;
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    private interface Sweep {
        void run() throws IOException;
    }

    /** Returns the marker of an attempt that begins now. The attempt's last layer is abandoned when that is due. */
    SealAttempt attempt(TimelineId child, long number) {
        Duration untilDue = SnapshotRetention.LONGEST_RUN.multipliedBy(2).plus(grace);
        return new SealAttempt(child, clock.millis() + untilDue.toMillis(), number);
    }

    private void sweep(SealAttempt attempt) throws IOException {
        TimelineId child = attempt.child();
        Optional<Set<String>> needed = reclaim(child);
        if (needed.isPresent()) {
            release(child, needed.get());
        } else if (!pins.parentsOf(child).isEmpty()
                || !objects.list(DeletedTimelines.prefix(child)).isEmpty()) {
            // The seal has not ended yet, or something is damaged, so nothing could be deleted this time.
            objects.putIfAbsent(attempt(child, attempt.number()).key(), new byte[0]);
        }
        objects.delete(attempt.key());
    }

    private void sweep(TimelineId timeline) throws IOException {
        if (resting.containsKey(timeline)) {
            return;
        }
        // A writer that began before the deletion has ended by the time at which the marker is old.
        boolean old = DeletedTimelines.isOld(objects, timeline, clock.instant());
        Pins.Pinned pinned = finish(timeline);
        if (old && pinned.children().isEmpty()) {
            deleted.forgetIfEmpty(timeline);
        } else if (old && pinned.sealing().isEmpty() && !pinned.damaged()) {
            resting.put(timeline, clock.instant().plus(REST));
        }
    }

    private Pins.Pinned finish(TimelineId timeline) throws IOException {
        Pins.Pinned pinned = deleted.reclaim(timeline);
        if (!pinned.damaged()) {
            release(
                    timeline,
                    new SnapshotStore(objects, timeline).foreign(pinned.pin().objects()));
        }
        endSeals(timeline, pinned.sealing());
        return pinned;
    }

    /** Narrows the pins that an attempt has left when it crashed after its seal, or its child, had come to an end. */
    private void endSeals(TimelineId parent, List<TimelineId> sealing) throws IOException {
        for (TimelineId child : sealing) {
            if (pins.parentsOf(child).contains(parent)) {
                Optional<Set<String>> needed = reclaim(child);
                if (needed.isPresent()) {
                    release(child, needed.get());
                }
            } else if (new SnapshotStore(objects, child).names().isEmpty()) {
                // The link is put before the pin, and removed only with the marker of the child's deletion.
                pins.limit(child, parent, Set.of());
                pins.removeSuperseded(child, parent);
            }
        }
    }

    /** A timeline, and the objects of its ancestors that it and its descendants need. */
    private record Need(TimelineId timeline, Set<String> objects) {}

    private record Edge(TimelineId child, TimelineId parent) {}

    /**
     * Narrows a timeline's pin, collects the parent, and goes on upwards while pins change. What a new limit supersedes
     * is removed last and from the top down, so after a crash the next call finds the way up again.
     */
    private void release(TimelineId timeline, Set<String> needed) throws IOException {
        List<Edge> narrowed = new ArrayList<>();
        List<Need> open = new ArrayList<>(List.of(new Need(timeline, needed)));
        while (!open.isEmpty()) {
            Need child = open.removeLast();
            for (TimelineId parent : pins.parentsOf(child.timeline())) {
                Edge edge = new Edge(child.timeline(), parent);
                if (!narrowed.contains(edge) && pins.limit(child.timeline(), parent, child.objects())) {
                    narrowed.add(edge);
                    reclaim(parent).ifPresent(keys -> open.add(new Need(parent, keys)));
                }
            }
        }
        for (Edge edge : narrowed.reversed()) {
            pins.removeSuperseded(edge.child(), edge.parent());
            resting.remove(edge.parent());
        }
    }

    /** Deletes what can go under any window. Returns the foreign objects that the timeline needs, if they are known. */
    private Optional<Set<String>> reclaim(TimelineId timeline) throws IOException {
        SnapshotStore store = new SnapshotStore(objects, timeline);
        if (pins.isDeleted(timeline)) {
            Pins.Pinned pinned = deleted.reclaim(timeline);
            return pinned.damaged()
                    ? Optional.empty()
                    : Optional.of(store.foreign(pinned.pin().objects()));
        }
        Needed needed = snapshots.deleteLayers(store, snapshots.begin(clock.millis()));
        return needed.isKnown() ? Optional.of(store.foreign(needed.objects())) : Optional.empty();
    }
}
