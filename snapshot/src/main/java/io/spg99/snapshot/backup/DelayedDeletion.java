package io.spg99.snapshot.backup;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.PurgeMarks;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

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

    /** @param unused the catalog in the copy proves that no database uses the timeline */
    void apply(TimelineId timeline, boolean unused) throws IOException {
        transfers.guard().check();
        CopyNotes notes = CopyNotes.read(target, timeline.value());
        List<String> due = notes.goneBy(dueUpTo);
        if (due.contains(TimelineCopy.prefix(timeline))) {
            if (unused) {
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

    /** Completes the deletions that a killed pass has begun, and removes their markers. */
    void sweep() throws IOException {
        transfers.guard().check();
        collector.sweep();
    }
}
