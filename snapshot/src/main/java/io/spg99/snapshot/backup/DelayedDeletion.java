package io.spg99.snapshot.backup;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.PurgeMarks;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Deletes from the copy what the source gave up some days ago. It deletes only manifests and whole timelines. The
 * platform's collector finds the layers and the WAL that nothing needs any more, and writes the markers and the pins.
 * So an object that the source has merely lost stays in the copy. All methods block.
 */
final class DelayedDeletion {

    private final ObjectTransfers transfers;
    private final ObjectStore target;
    private final Instant dueUpTo;
    private final HistoryCollector collector;

    DelayedDeletion(ObjectTransfers transfers, Duration delay, Clock clock) {
        this.transfers = transfers;
        this.target = transfers.target();
        this.dueUpTo = clock.instant().minus(delay);
        this.collector = new HistoryCollector(target, delay, clock, () -> true, transfers.parallel());
    }

    /** @param goneAt when the source gave something up */
    boolean isDue(Instant goneAt) {
        return !goneAt.isAfter(dueUpTo);
    }

    /** @param unused whether the catalog in the copy proves that no database uses a timeline */
    void apply(TimelineId timeline, Predicate<TimelineId> unused) throws IOException {
        transfers.guard().check();
        CopyNotes notes = CopyNotes.read(target, timeline.value());
        List<String> due = notes.goneBy(dueUpTo);
        if (due.contains(TimelineCopy.prefix(timeline))) {
            if (unused.test(timeline)) {
                deleteBareAncestors(timeline, unused);
                collector.delete(timeline);
                new PurgeMarks(target).remove(timeline);
            }
            return;
        }
        SnapshotStore snapshots = new SnapshotStore(target, timeline);
        for (String key : due) {
            if (key.equals(TimelineCopy.trimmed(timeline))) {
                target.putIfAbsent(key, new byte[0]);
            } else if (key.startsWith(snapshots.manifests())) {
                String name = key.substring(snapshots.manifests().length());
                target.delete(snapshots.copies() + name);
                target.delete(key);
                target.delete(snapshots.anchors() + name);
            }
        }
        collector.collectUnneeded(timeline);
        Map<String, Instant> left = new TreeMap<>(notes.gone());
        due.forEach(left::remove);
        transfers.save(timeline.value(), notes, new CopyNotes(notes.verifiedUpTo(), notes.damaged(), left));
    }

    /**
     * Of a branch that the source has deleted before its first pass, the copy has only the pins for its children. No note
     * ever makes it due, so its own pin would keep its parent's layers for good.
     */
    private void deleteBareAncestors(TimelineId timeline, Predicate<TimelineId> unused) throws IOException {
        Pins pins = new Pins(target);
        Set<TimelineId> seen = new HashSet<>();
        List<TimelineId> open = new ArrayList<>(pins.parentsOf(timeline));
        while (!open.isEmpty()) {
            TimelineId ancestor = open.removeLast();
            List<TimelineId> parents =
                    seen.add(ancestor) && unused.test(ancestor) ? pins.parentsOf(ancestor) : List.of();
            if (!parents.isEmpty()
                    && target.list(TimelineCopy.prefix(ancestor)).stream().noneMatch(TimelineCopy::isCopied)) {
                collector.delete(ancestor);
                open.addAll(parents);
            }
        }
    }

    /** Completes the deletions that a killed pass has begun, and removes their markers. */
    void sweep() throws IOException {
        transfers.guard().check();
        collector.sweep();
    }
}
