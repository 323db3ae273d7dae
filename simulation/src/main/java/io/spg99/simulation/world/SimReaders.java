package io.spg99.simulation.world;

import static io.spg99.simulation.world.SimTasks.MINUTE;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.SnapshotHold;
import io.spg99.snapshot.retention.WalHold;
import java.io.IOException;
import java.time.Clock;
import java.util.List;
import java.util.Optional;

/** Stands in for replicas and replication slots, which take holds and then read what those must keep. */
record SimReaders(
        SimBucket bucket, SimScheduler scheduler, SimTasks tasks, Clock clock, HistoryRules rules, Coverage coverage) {

    /** A replica holds any snapshot, also one that a collector is about to delete, and outlives generations. */
    void startReplica(SimTimeline timeline) {
        tasks.start("replica", () -> runReplica(timeline), succeeded -> {});
    }

    private void runReplica(SimTimeline timeline) throws IOException {
        SnapshotStore store = new SnapshotStore(bucket, timeline.id());
        List<String> names = store.names();
        if (names.isEmpty()) {
            return;
        }
        Manifest manifest = store.read(names.get(scheduler.random().nextInt(names.size())));
        scheduler.ownFiber().pause(scheduler.chance(0.5) ? 1 : scheduler.between(1, 25 * MINUTE));
        Optional<SnapshotHold> hold =
                SnapshotHold.take(store, manifest, clock, scheduler.random().nextLong());
        if (hold.isEmpty()) {
            coverage.count(HistoryVisited.REPLICA_HOLDS_REFUSED);
            return;
        }
        // No collector can have decided to delete a manifest that is still the newest after its hold was put.
        boolean mustLast = store.names().stream().allMatch(name -> name.compareTo(SnapshotStore.name(manifest)) <= 0);
        for (int renewals = scheduler.random().nextInt(20); renewals > 0; renewals--) {
            scheduler.ownFiber().pause(scheduler.between(MINUTE, 8 * MINUTE));
            scheduler.at(null, 0, () -> checkReplica(timeline, manifest, hold.get()));
            if (!hold.get().renew()) {
                if (mustLast && !hold.get().isExpired() && !timeline.deleted) {
                    throw new Violation("H1", "a manifest was deleted under a replica's hold: " + timeline.id());
                }
                coverage.count(HistoryVisited.REPLICA_HOLDS_LOST);
                break;
            }
        }
        hold.get().release();
    }

    /** A replica takes its hold after a collector has decided to delete that manifest. Call it outside a task. */
    void raceCollector(SimTimeline timeline, String deletedCopy) throws IOException {
        SnapshotStore store = new SnapshotStore(bucket, timeline.id());
        String name = deletedCopy.substring(store.copies().length());
        if (deletedCopy.startsWith(store.copies()) && bucket.has(store.manifests() + name)) {
            Manifest manifest = store.read(name);
            SnapshotHold.take(store, manifest, clock, scheduler.random().nextLong())
                    .ifPresent(hold -> scheduler.at(null, 9 * MINUTE, () -> checkReplica(timeline, manifest, hold)));
        }
    }

    private void checkReplica(SimTimeline timeline, Manifest manifest, SnapshotHold hold) {
        if (timeline.deleted || hold.isExpired()) {
            return;
        }
        try {
            rules.read(manifest);
            rules.checkWal(timeline, manifest.walStart(), "a replica");
            if (!new SnapshotStore(bucket, timeline.id()).names().getLast().equals(SnapshotStore.name(manifest))) {
                coverage.count(HistoryVisited.REPLICA_READS_OF_REPLACED_SNAPSHOTS);
            }
        } catch (IOException e) {
            throw new Violation("H1", "a replica cannot read what it holds: " + e.getMessage(), e);
        }
    }

    /** Creates, advances or drops the timeline's slot. Calls overlap, as those of a former writer do. */
    void changeSlot(SimTimeline timeline) {
        WalHold hold = new WalHold(bucket, timeline.base());
        Lsn end = timeline.end();
        if (timeline.slot.isEmpty()) {
            create(timeline, hold, end);
        } else if (scheduler.chance(0.25)) {
            coverage.count(HistoryVisited.SLOTS_DROPPED);
            timeline.slot = Optional.empty();
            scheduler.at(
                    null,
                    scheduler.between(0, 10 * MINUTE),
                    () -> tasks.start("drop slot", () -> hold.release(end), succeeded -> {}));
            if (scheduler.chance(0.5)) {
                create(timeline, hold, end);
            }
        } else {
            coverage.count(HistoryVisited.SLOTS_ADVANCED);
            advance(
                    timeline,
                    hold,
                    new Lsn(scheduler.between(timeline.slot.get().value(), end.value())));
        }
    }

    private void create(SimTimeline timeline, WalHold hold, Lsn from) {
        if (!timeline.isCreatingSlot) {
            timeline.isCreatingSlot = true;
            tasks.start(
                    "create slot",
                    () -> timeline.slot = hold.keepFrom(from) ? Optional.of(from) : Optional.empty(),
                    succeeded -> timeline.isCreatingSlot = false);
        }
    }

    private void advance(SimTimeline timeline, WalHold hold, Lsn to) {
        timeline.slot = Optional.of(to);
        SimTasks.Work work = () -> {
            if (!hold.keepFrom(to) && timeline.slot.equals(Optional.of(to)) && !timeline.deleted) {
                throw new Violation(
                        "H1", "a slot that has only advanced is told that its WAL is gone: " + timeline.id());
            }
        };
        tasks.start("advance slot", work, succeeded -> {});
    }

    /** Call it outside a task. */
    void checkSlot(SimTimeline timeline) throws IOException {
        if (timeline.slot.isEmpty()) {
            return;
        }
        Lsn from = timeline.slot.get();
        rules.checkWal(timeline, from, "a slot");
        if (!new Pins(bucket).beginsOnImage(timeline.id())
                && new SnapshotStore(bucket, timeline.id())
                        .newestUpTo(from.plus(2 * SimTimeline.SEGMENT))
                        .isEmpty()) {
            coverage.count(HistoryVisited.SLOT_READS_BEFORE_THE_OLDEST_SNAPSHOT);
        }
    }
}
