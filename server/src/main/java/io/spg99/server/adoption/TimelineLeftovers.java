package io.spg99.server.adoption;

import io.spg99.control.cluster.UnknownTimelines.Leftovers;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.system.TimelineDeletion;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;

/** Finds out what the bucket still has of a deleted timeline, and why, and deletes what nobody uses. All methods block. */
record TimelineLeftovers(ObjectStore objects, Pins pins, TimelineDeletion deletion) {

    private static final Leftovers UNFINISHED = new Leftovers(1, List.of(), Optional.empty());

    Leftovers of(TimelineId timeline) throws IOException {
        if (isEmpty(timeline)) {
            return Leftovers.NONE;
        }
        if (!pins.isDeleted(timeline)) {
            Optional<Instant> until = deletion.deferredUntil();
            return new Leftovers(1, List.of(), until);
        }
        SequencedSet<TimelineId> family = new LinkedHashSet<>(List.of(timeline));
        List<TimelineOwner> users = users(timeline, family);
        if (!users.isEmpty()) {
            return new Leftovers(0, users, Optional.empty());
        }
        // An upload that began before the deletion can end after it, and the next sweep can be minutes away.
        for (TimelineId member : family.reversed()) {
            if (pins.isDeleted(member)) {
                deletion.delete(member);
            }
        }
        return isEmpty(timeline) ? Leftovers.NONE : UNFINISHED;
    }

    /** A pin has only the names of objects. */
    private boolean isEmpty(TimelineId timeline) throws IOException {
        return objects.list("timelines/" + timeline + "/").stream()
                .allMatch(key -> key.startsWith(Pins.pins(timeline)));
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
