package io.spg99.snapshot.backup;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.backup.CopyPass.Checked;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.PurgeMarks;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Gives {@link PurgeMarks} to the timelines that the copy keeps only for its delay, so that a recovery does not bring
 * them back. The source removes the marker of a deletion after an hour. So a timeline also counts as deleted if the
 * source has none of its objects, and the catalog does not use it. All methods block.
 *
 * @param now the time for a deletion that the notes do not have
 */
record CopiedPurges(ObjectTransfers transfers, CopyIndex index, Duration delay, Instant now) {

    /**
     * Adds the new marks, and removes those of timelines that the source has again.
     *
     * @param checked of the source's catalog
     * @param kept of the earlier catalog, if the copy keeps that
     */
    void mark(ListedTimelines timelines, Checked checked, Optional<Checked> kept) throws IOException {
        PurgeMarks marks = new PurgeMarks(transfers.target());
        Set<TimelineId> marked = marks.all().keySet();
        Set<TimelineId> spared = spared(checked, kept);
        Set<TimelineId> inUse = checked.inUse();
        // A database whose events cannot be read may use any timeline.
        boolean knowsAll = checked.timelines().keySet().containsAll(checked.lost());
        List<TimelineId> candidates = timelines.all().stream()
                .filter(timeline -> !spared.contains(timeline))
                .filter(timeline -> marked.contains(timeline)
                        || timelines.isDeletedOrDeferred(timeline)
                        || (knowsAll && !inUse.contains(timeline) && hasGivenUpAnything(timeline)))
                .toList();
        Set<TimelineId> copied = copiedTimelines();
        Parallel.map(candidates, transfers.parallel(), timeline -> {
            Optional<Instant> deletedAt = copied.contains(timeline) ? deletedAt(timeline, timelines) : Optional.empty();
            if (deletedAt.isPresent() && !marked.contains(timeline)) {
                transfers.guard().check();
                marks.put(timeline, deletedAt.get().plus(delay));
            } else if (deletedAt.isEmpty() && marked.contains(timeline)) {
                transfers.guard().check();
                marks.remove(timeline);
            }
            return timeline;
        });
    }

    /** Returns the timelines of databases that still exist, and that a recovery may find on no other timeline. */
    private static Set<TimelineId> spared(Checked checked, Optional<Checked> kept) {
        Set<TimelineId> spared = new HashSet<>();
        checked.lost().forEach(id -> spared.addAll(checked.timelines().getOrDefault(id, List.of())));
        kept.map(Checked::timelines).orElse(Map.of()).forEach((id, earlier) -> {
            if (checked.timelines().containsKey(id) || checked.lost().contains(id)) {
                spared.addAll(earlier);
            }
        });
        return spared;
    }

    private boolean hasGivenUpAnything(TimelineId timeline) {
        return index.entry(timeline.value())
                .filter(entry -> entry.goneAt().isBefore(Instant.MAX))
                .isPresent();
    }

    private Optional<Instant> deletedAt(TimelineId timeline, ListedTimelines timelines) throws IOException {
        CopyNotes notes = CopyNotes.read(transfers.target(), timeline.value());
        return Optional.ofNullable(notes.gone().get(TimelineCopy.prefix(timeline)))
                .or(() -> Optional.of(now).filter(time -> timelines.isDeletedOrDeferred(timeline)));
    }

    /** Returns the timelines of which the copy has objects, and whose deletion it has not begun. */
    private Set<TimelineId> copiedTimelines() throws IOException {
        ObjectStore target = transfers.target();
        Set<TimelineId> copied = new HashSet<>();
        target.listDirectories("timelines/").stream()
                .filter(name -> name.matches("[0-9a-f]{32}"))
                .forEach(name -> copied.add(new TimelineId(name)));
        new Pins(target).timelines(Pins.DELETED).forEach(copied::remove);
        return copied;
    }
}
