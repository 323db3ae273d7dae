package io.spg99.server.adoption;

import io.spg99.control.cluster.UnknownTimelines.Leftovers;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.system.TimelineDeletion;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.history.TimelineOwner;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;

/** Finds out what the bucket still has of a deleted timeline, and why, and deletes what nobody uses. All methods block. */
record TimelineLeftovers(UploadFence objects, Pins pins, TimelineDeletion deletion) {

    private static final Leftovers UNFINISHED = new Leftovers(1, List.of(), Optional.empty());

    /** The answer covers only this node's uploads, so every Pageserver must be asked. */
    Leftovers of(TimelineId timeline) throws IOException {
        if (!objects.close(timeline)) {
            return UNFINISHED;
        }
        if (isEmpty(timeline, false)) {
            return Leftovers.NONE;
        }
        if (!pins.isDeleted(timeline)) {
            Optional<Instant> until = deletion.deferredUntil();
            return new Leftovers(1, List.of(), until);
        }
        SequencedSet<TimelineId> family = new LinkedHashSet<>(List.of(timeline));
        List<TimelineOwner> users = users(timeline, family);
        // An upload that began before the deletion can end after it, and the next sweep can be minutes away.
        for (TimelineId member : users.isEmpty() ? family.reversed() : Set.of(timeline)) {
            if (pins.isDeleted(member)) {
                deletion.delete(member);
            }
        }
        return new Leftovers(isEmpty(timeline, !users.isEmpty()) ? 0 : 1, users, Optional.empty());
    }

    /** A pin has only the names of objects. */
    private boolean isEmpty(TimelineId timeline, boolean apartFromLayers) throws IOException {
        SnapshotStore snapshots = new SnapshotStore(objects, timeline);
        return objects.list("timelines/" + timeline + "/").stream()
                .allMatch(key -> key.startsWith(Pins.pins(timeline)) || (apartFromLayers && snapshots.owns(key)));
    }

    /** A deleted child only passes on what its own children need. Adds the descendants that it visits to {@code seen}. */
    private List<TimelineOwner> users(TimelineId timeline, Set<TimelineId> seen) throws IOException {
        List<TimelineOwner> users = new ArrayList<>();
        List<TimelineId> open = new ArrayList<>(List.of(timeline));
        while (!open.isEmpty() && users.size() < Leftovers.MOST_USERS) {
            TimelineId next = open.removeLast();
            if (pins.isDeleted(next)) {
                pins.on(next, 1).children().stream().filter(seen::add).forEach(open::add);
            } else {
                Origin.read(objects, next).map(Origin::owner).ifPresent(users::add);
            }
        }
        return users;
    }
}
